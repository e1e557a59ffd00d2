//! Locates the steps of a log in their run.

use kvs_process::time::Time;
use kvs_sim::Replay;

use super::Step;

/// The moment of a step of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct When {
    /// The [number of steps](Replay::progress) up to and including this one.
    pub progress: u64,
    /// The simulated time.
    pub time: Time,
}

impl When {
    pub(crate) fn of(step: &Step) -> Self {
        Self {
            progress: step.progress,
            time: step.at.time,
        }
    }

    pub(crate) fn after(replay: &Replay) -> Self {
        Self {
            progress: replay.progress(),
            time: replay.moment().time,
        }
    }
}
