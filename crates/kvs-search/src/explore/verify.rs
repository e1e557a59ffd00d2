//! Runs a schedule as a test, which fails on any violation that the schedule doesn't expect.

use alloc::string::ToString;
use alloc::vec::Vec;
use core::iter;

use kvs_process::store::Guarantee;
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::check::play;
use kvs_sim::schedule::{Line, LineError, LineProblem, Schedule, ScheduleOutcome, Statement};
use kvs_sim::world::Observer;

use super::{CheckTarget, Counterexample, RunCheck, replay_checked};

/// Like [`play`], but also checks the store's invariants and guarantees after every step, which is several times
/// slower.
///
/// The first violated invariant must be named by a line such as `expect invariant "leader completeness" broken`. A
/// scene that expects anything to be broken shows a bug on purpose, so its guarantees aren't checked. An unexpected
/// violation is reported as an error on the last line.
pub fn verify(schedule: &Schedule, observer: &mut dyn Observer) -> ScheduleOutcome {
    let mut outcome = play(schedule, observer);
    if outcome.failure.is_none() {
        let shows_bug = expects_violation(schedule) || !expected_broken(&outcome).is_empty();
        outcome.failure = if shows_bug {
            invariant_error(schedule, &outcome)
        } else {
            violation_error(schedule, &outcome)
        };
    }
    outcome
}

/// Returns an error for the first violation in a finished run that no line of its schedule expects.
///
/// A line such as `expect causally-consistent broken` covers that guarantee, the stronger ones that imply it, and the
/// weaker ones that are part of it. It says nothing about any other, such as durability.
pub fn violation_error(schedule: &Schedule, outcome: &ScheduleOutcome) -> Option<LineError> {
    invariant_error(schedule, outcome).or_else(|| guarantee_error(schedule, outcome))
}

/// Returns the last line without which [`verify`] would report a violation in this run, if it needs one.
pub fn missing_expectation(outcome: &ScheduleOutcome) -> Option<Statement> {
    if let Some(found) = first_violated_invariant(outcome) {
        return Some(Statement::ExpectViolation(found.violation.name().into()));
    }
    let found = first_broken_claim(&outcome.recording, outcome.end, &[])?;
    found.violation.property.guarantee().map(expect_broken)
}

fn expect_broken(guarantee: Guarantee) -> Statement {
    Statement::ExpectVerdict {
        guarantee,
        holds: false,
    }
}

/// Returns an error if an invariant is violated unexpectedly, or if an expected violation is missing.
fn invariant_error(schedule: &Schedule, outcome: &ScheduleOutcome) -> Option<LineError> {
    if expects_violation(schedule) {
        return missing_violation(schedule, outcome);
    }
    let found = first_violated_invariant(outcome)?;
    Some(unexpected_violation(schedule, &found))
}

fn first_violated_invariant(outcome: &ScheduleOutcome) -> Option<Counterexample> {
    let mut check = RunCheck::for_invariants(&outcome.recording.config);
    replay_checked(&mut check, &outcome.recording, outcome.end)
}

/// Returns the first violation of a claim that none of the `expected` guarantees covers.
fn first_broken_claim(recording: &Recording, until: Time, expected: &[Guarantee]) -> Option<Counterexample> {
    let is_expected = |claim| expected.iter().any(|named| covers(*named, claim));
    let mut check = RunCheck::new(CheckTarget::Claims, &recording.config).waiving(is_expected);
    replay_checked(&mut check, recording, until)
}

/// Whether a violation of `claim` is, or follows from, a violation of the guarantee that a line has `named`.
fn covers(named: Guarantee, claim: Guarantee) -> bool {
    claim == named || claim.implied().contains(&named) || named.implied().contains(&claim)
}

/// Checks the lines such as `expect invariant "election safety" broken`, which [`play`] skips. Returns an error if the
/// invariant is not the first that the run violates. Without such a line, the run isn't replayed.
pub fn missing_violation(schedule: &Schedule, outcome: &ScheduleOutcome) -> Option<LineError> {
    if !expects_violation(schedule) {
        return None;
    }

    let found = first_violated_invariant(outcome);
    let violated = found.as_ref().map(|found| found.violation.name());
    let (line, name) = expected_violations(schedule).find(|(_, name)| violated != Some(*name))?;
    let problem = LineProblem::Mismatch {
        expected: format!("invariant \"{name}\" broken"),
        found: found.map_or_else(|| "all invariants hold".to_string(), |found| found.describe()),
    };
    Some(LineError { line, problem })
}

/// Returns an error if a guarantee breaks that the schedule doesn't expect to.
fn guarantee_error(schedule: &Schedule, outcome: &ScheduleOutcome) -> Option<LineError> {
    let found = first_broken_claim(&outcome.recording, outcome.end, &expected_broken(outcome))?;
    // This check also finds panics, but those count as violated invariants, which `invariant_error` reports.
    let is_guarantee = found.violation.property.guarantee().is_some();
    is_guarantee.then(|| unexpected_violation(schedule, &found))
}

/// Returns the guarantees that the schedule of a run expects to be broken.
fn expected_broken(outcome: &ScheduleOutcome) -> Vec<Guarantee> {
    let broken = outcome.verdicts.iter().filter(|verdict| !verdict.holds);
    broken.map(|verdict| verdict.guarantee).collect()
}

fn expects_violation(schedule: &Schedule) -> bool {
    expected_violations(schedule).next().is_some()
}

/// Returns the line number and the name of each invariant that the schedule expects to be violated.
fn expected_violations(schedule: &Schedule) -> impl Iterator<Item = (u32, &str)> {
    schedule.lines.iter().filter_map(|line| match &line.statement {
        Statement::ExpectViolation(name) => Some((line.number, name.as_str())),
        _ => None,
    })
}

/// Builds the error for an unexpected violation. It includes the `expect` line that would make the schedule pass.
fn unexpected_violation(schedule: &Schedule, found: &Counterexample) -> LineError {
    let guarantee = found.violation.property.guarantee();
    let invariant = || format!("invariant \"{}\"", found.violation.name());
    let title = guarantee.map_or_else(invariant, |guarantee| format!("“{}”", guarantee.title()));
    let name = guarantee.map_or_else(invariant, Guarantee::name);

    let what = format!("{title} is broken at {}: {}", found.at, found.summary());
    let problem = LineProblem::UnexpectedViolation {
        what,
        expectation: format!("expect {name} broken"),
    };
    LineError {
        line: schedule.lines.last().map_or(1, |line| line.number),
        problem,
    }
}

impl Counterexample {
    /// Returns the run as a schedule whose last lines expect the violation.
    pub fn schedule(&self) -> Schedule {
        let mut schedule = Schedule::from_recording(&self.recording);
        let end = Statement::At {
            time: self.at,
            events: None,
        };
        for statement in iter::once(end).chain(self.expectations()) {
            schedule.lines.push(Line { number: 0, statement });
        }
        schedule
    }

    /// Returns the statements with which a schedule of this run expects its violation.
    pub(crate) fn expectations(&self) -> Vec<Statement> {
        let mut broken = Vec::from_iter(self.violation.property.guarantee());
        let mut expectations: Vec<Statement> = broken.iter().copied().map(expect_broken).collect();

        // The run may also violate an invariant that the search didn't check. If so, add a line that expects that
        // violation, too.
        let mut check = RunCheck::for_invariants(&self.recording.config);
        if let Some(found) = replay_checked(&mut check, &self.recording, self.at) {
            expectations.push(Statement::ExpectViolation(found.violation.name().into()));
        }

        // One bug often breaks several guarantees, and each needs a line.
        while let Some(found) = first_broken_claim(&self.recording, self.at, &broken)
            && let Some(guarantee) = found.violation.property.guarantee()
        {
            broken.push(guarantee);
            expectations.push(expect_broken(guarantee));
        }
        expectations
    }
}
