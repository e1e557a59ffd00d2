//! Shows how far the simulation of a run has come.

use indicatif::ProgressBar;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::Observer;

use crate::command::output::progress;

const US_PER_SECOND: u64 = 1_000_000;

/// A progress bar that follows the simulated time. It disappears when dropped.
pub(super) struct RunProgress {
    bar: ProgressBar,
    /// The whole seconds that the bar shows.
    seconds: u64,
}

impl RunProgress {
    /// Starts the bar for a run whose end isn't known yet.
    pub(super) fn simulating() -> Self {
        let bar = progress(
            0,
            "{spinner} simulating: at second {human_pos} of the run, after {elapsed}",
        );
        Self { bar, seconds: 0 }
    }

    /// Starts the bar for a replay up to `end`. `purpose` says what the replay is for.
    pub(super) fn replaying(purpose: &'static str, end: Time) -> Self {
        let template = "{spinner} {msg}: at second {human_pos} of {human_len}, after {elapsed}";
        let bar = progress(end.as_us() / US_PER_SECOND, template).with_message(purpose);
        Self { bar, seconds: 0 }
    }

    /// Goes back to the start of the run, for a replay with another purpose.
    pub(super) fn start_over(&mut self, purpose: &'static str) {
        self.seconds = 0;
        self.bar.set_position(0);
        self.bar.set_message(purpose);
    }
}

impl Observer for RunProgress {
    fn on_event(&mut self, now: Time, _event: WorldEvent<'_>) {
        let seconds = now.as_us() / US_PER_SECOND;
        if seconds != self.seconds {
            self.seconds = seconds;
            self.bar.set_position(seconds);
        }
    }
}
