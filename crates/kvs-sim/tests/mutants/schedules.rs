//! Helpers for the tests that play schedules from files.

use kvs_search::explore::first_violation;
use kvs_sim::check::Violation;
use kvs_sim::schedule::{Schedule, ScheduleOutcome};

use crate::support::parse_schedule;

/// Returns the scene of the book, or the file in `tests/schedules`, with this name.
pub(super) fn known_schedule(name: &str) -> Schedule {
    parse_schedule(&crate::known::schedules()[name]).expect("a valid schedule")
}

/// Returns the first violation of an invariant, or of a guarantee that the store claims.
pub(super) fn violation(run: &ScheduleOutcome) -> Option<Violation> {
    let checks_invariants = true;
    first_violation(&run.recording, run.end, checks_invariants).map(|found| found.violation)
}
