//! Runs a schedule as a test: nothing may break that it doesn't expect.

use alloc::string::ToString;

use super::{Counterexample, RunCheck, first_found, first_violation};
use crate::check::play;
use crate::schedule::{LineError, Problem, Schedule, ScheduleOutcome, Statement};
use crate::world::Observer;

/// Like [`play`], but also checks the store's invariants and guarantees after every step.
///
/// The first violated invariant must be named by a line such as `expect invariant "leader completeness" broken`. A
/// guarantee may break only in a schedule that expects something to be broken, because one mistake often breaks
/// several. Otherwise the last line fails. This takes some times longer than [`play`].
pub fn verify(schedule: &Schedule, observer: &mut dyn Observer) -> ScheduleOutcome {
    let mut outcome = play(schedule, observer);
    if outcome.failure.is_none() {
        outcome.failure = check_invariants(schedule, &outcome).or_else(|| check_guarantees(schedule, &outcome));
    }
    outcome
}

fn check_invariants(schedule: &Schedule, outcome: &ScheduleOutcome) -> Option<LineError> {
    let mut watch = RunCheck::for_invariants(&outcome.recording.config);
    let found = first_found(&mut watch, &outcome.recording, outcome.end);
    let mut expected = expected_violations(schedule).peekable();
    if expected.peek().is_none() {
        return found.map(|found| unexpected(schedule, &found));
    }
    let (line, id) = expected.find(|(_, id)| found.as_ref().is_none_or(|found| found.violation.name() != *id))?;
    let found = found.map_or_else(|| "all invariants hold".to_string(), |found| found.describe());
    Some(LineError { line, problem: Problem::Expected { expected: format!("invariant \"{id}\" broken"), found } })
}

fn check_guarantees(schedule: &Schedule, outcome: &ScheduleOutcome) -> Option<LineError> {
    if outcome.verdicts.iter().any(|verdict| !verdict.holds) || expected_violations(schedule).next().is_some() {
        return None;
    }
    let found = first_violation(&outcome.recording, outcome.end, false)?;
    // A panic counts as a violated invariant, which `check_invariants` reports.
    found.violation.property.guarantee().map(|_| unexpected(schedule, &found))
}

/// Returns the invariants that a schedule expects to be violated, with the numbers of these lines.
fn expected_violations(schedule: &Schedule) -> impl Iterator<Item = (u32, &str)> {
    schedule.lines.iter().filter_map(|line| match &line.statement {
        Statement::ExpectViolation(id) => Some((line.number, id.as_str())),
        _ => None,
    })
}

fn unexpected(schedule: &Schedule, found: &Counterexample) -> LineError {
    let invariant = format!("invariant \"{}\"", found.violation.name());
    let (broken, expectation) = match found.violation.property.guarantee() {
        Some(guarantee) => (format!("“{}”", guarantee.title()), guarantee.name()),
        None => (invariant.clone(), invariant),
    };
    let what = format!("{broken} is broken at {}: {}", found.at, found.what());
    let problem = Problem::Unexpected { what, expectation: format!("expect {expectation} broken") };
    LineError { line: schedule.lines.last().map_or(1, |line| line.number), problem }
}
