//! Shrinks failures within a time limit. A user's steps can be slow, so a number of attempts would limit nothing.

use std::sync::Arc;
use std::time::{Duration, Instant};

use kvs_sim::explore::{CustomSearch, Finding, shrink_custom};

use crate::guard::warn;

/// After this long, the user is told the reason for the wait.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// Shrinking mostly takes a few seconds, so that even a busy machine gets the same result.
const TIME_MAX: Duration = Duration::from_secs(120);

pub(super) struct Shrinking {
    start: Instant,
    /// The lines that are not printed yet, each with the time after which it is due.
    notices: Vec<(Duration, String)>,
}

impl Shrinking {
    /// Starts the clock when the first failure is found.
    pub(super) fn new(seed: u64, first: &Finding) -> Self {
        let (name, what) = (first.breach.name(), first.what());
        let notices = vec![
            (SILENCE_MAX, format!("The run with seed {seed} fails ({name}): {what}\nLooking for a smaller run…")),
            (TIME_MAX, format!("Shrinking stops after {TIME_MAX:?}, with the smallest run so far.")),
        ];
        Self { start: Instant::now(), notices }
    }

    pub(super) fn shrink(&mut self, finding: &Finding, search: &Arc<dyn CustomSearch>) -> Finding {
        shrink_custom(finding, search, &mut |_| self.may_go_on())
    }

    /// Prints the notices that are due. Returns whether there is time left.
    pub(super) fn may_go_on(&mut self) -> bool {
        let elapsed = self.start.elapsed();
        for (_, notice) in self.notices.extract_if(.., |(due, _)| *due <= elapsed) {
            warn(&notice);
        }
        elapsed < TIME_MAX
    }
}
