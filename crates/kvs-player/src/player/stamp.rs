//! Moments of a run, ordered more finely than by simulated time.

use kvs_process::time::Time;

/// A moment of a run.
///
/// Several inputs, such as a crash and a restart, can happen at the same simulated time. Counting the inputs puts them
/// in order, along with the events that they cause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Stamp {
    /// The simulated time.
    pub time: Time,
    /// The number of inputs that have been applied since the run began.
    pub inputs: usize,
}

impl Stamp {
    /// Returns the earliest stamp with this time.
    pub fn start_of(time: Time) -> Self {
        Self { time, inputs: 0 }
    }

    /// Returns the latest stamp with this time.
    pub fn end_of(time: Time) -> Self {
        Self {
            time,
            inputs: usize::MAX,
        }
    }
}
