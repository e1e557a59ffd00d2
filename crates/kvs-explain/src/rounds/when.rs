//! Locates the steps of an episode in their run.

use kvs_process::time::Time;
use kvs_sim::Replay;

use crate::events::Step;

/// The moment of a step of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct When {
    /// The [number of steps](Replay::progress) up to and including this one.
    pub progress: u64,
    /// The simulated time.
    pub time: Time,
}

impl When {
    pub(super) fn of(step: &Step) -> Self {
        Self {
            progress: step.progress,
            time: step.at.time,
        }
    }

    pub(super) fn after(replay: &Replay) -> Self {
        Self {
            progress: replay.progress(),
            time: replay.moment().time,
        }
    }
}
