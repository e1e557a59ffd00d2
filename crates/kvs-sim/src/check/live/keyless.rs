//! The part of the [`LiveCheck`](super::LiveCheck) for stores that hold a single set or counter instead of keys.

use kvs_process::model::Workload;
use kvs_process::store::Guarantee;
use kvs_process::time::Time;

use crate::check::{Anomaly, AnomalyKind, WrongRead};
use crate::world::{Moment, World};
use crate::{History, HistoryEvent, Input};

/// Checks each read of a set or a counter against all updates so far.
#[derive(Clone)]
pub(super) struct KeylessCheck {
    workload: Workload,
    pub(super) history: History,
    /// A read that is missing an update confirmed long before. It is kept here until [`Self::settle_outdated_read`]
    /// decides whether a fault excuses it.
    outdated_read: Option<WrongRead>,
}

impl KeylessCheck {
    pub(super) fn new(workload: Workload) -> Self {
        Self {
            workload,
            history: History::default(),
            outdated_read: None,
        }
    }

    /// Returns an anomaly if the reply that was just added to the history is wrong regardless of faults.
    ///
    /// A reply that is merely out of date is stored in `outdated_read`, to be judged later. A partition or a crash
    /// would excuse it, and we can't see those in the history.
    pub(super) fn check_last_reply(&mut self, now: Time) -> Option<Anomaly> {
        let HistoryEvent::Returned(index) = *self.history.events().last()? else {
            return None;
        };
        let wrong_read = WrongRead::detect(self.workload, self.history.operations(), index)?;
        if wrong_read.excused_after.is_some() {
            self.outdated_read = Some(wrong_read);
            return None;
        }
        Some(to_anomaly(&wrong_read, now))
    }

    /// Takes the outdated read that was set aside, and returns it as an anomaly unless a fault excuses it.
    pub(super) fn settle_outdated_read(&mut self, world: &World, inputs: &[(Moment, Input)]) -> Option<Anomaly> {
        let read = self.outdated_read.take()?;
        (!read.is_excused(world, inputs)).then(|| to_anomaly(&read, world.now()))
    }
}

fn to_anomaly(wrong_read: &WrongRead, at: Time) -> Anomaly {
    Anomaly {
        kind: AnomalyKind::WrongAnswer,
        operations: wrong_read.operations(),
        subject: wrong_read.read,
        guarantee: Guarantee::Replies,
        at,
    }
}
