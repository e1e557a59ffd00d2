//! Helpers for the tests of the schedule language.

use kvs_sim::Recording;
use kvs_sim::schedule::{Schedule, Statement};

use crate::support::parse_schedule;

/// Runs a schedule, in which all expectations must hold.
pub(super) fn holds(text: &str) -> Recording {
    let outcome = parse_schedule(text)
        .unwrap_or_else(|error| panic!("{error}\n{text}"))
        .run(&mut ());
    assert_eq!(outcome.failure.map(|failure| failure.to_string()), None, "{text}");
    outcome.recording
}

/// Returns the statements without their line numbers, which printing changes.
pub(super) fn statements(schedule: &Schedule) -> Vec<&Statement> {
    schedule.lines.iter().map(|line| &line.statement).collect()
}
