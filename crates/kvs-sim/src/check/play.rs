//! Runs a schedule, and checks each of its lines that expects a guarantee to hold or to be broken.

use alloc::string::{String, ToString};

use kvs_check::{Budget, Verdict};

use super::{CheckedRun, Judge, Proof};
use crate::Runner;
use crate::schedule::{
    ExpectedVerdict, Interpreter, LineError, LineProblem, Observations, RunLimits, Schedule, ScheduleOutcome, Statement,
};
use crate::world::Observer;

/// Runs a schedule to its end. At each line that expects a guarantee to hold or to be broken, checks the run so far.
/// The first expectation that isn't met is reported as the failure.
pub fn play(schedule: &Schedule, observer: &mut dyn Observer) -> ScheduleOutcome {
    play_within(RunLimits::TOOL, schedule, observer)
}

/// Like [`play`], but with custom limits on the run.
pub fn play_within(limits: RunLimits, schedule: &Schedule, observer: &mut dyn Observer) -> ScheduleOutcome {
    play_lines(limits, schedule, observer, &mut |_, _, _| {})
}

/// Like [`play_within`], but also calls `after_line` after each statement.
pub fn play_lines(
    limits: RunLimits,
    schedule: &Schedule,
    observer: &mut dyn Observer,
    after_line: &mut dyn FnMut(&Statement, &Runner, &Observations),
) -> ScheduleOutcome {
    let mut interpreter = Interpreter::new(schedule, observer).with_limits(limits);
    let mut judge = Judge::new(&schedule.config);
    let budget = verdict_budget(limits, schedule);
    let mut verdicts_checked = 0;
    let mut first_mismatch = None;

    while let Some(line) = interpreter.peek_line()
        && interpreter.execute_next_line(observer)
    {
        if let Statement::Set { .. } = line.statement {
            // Changing an option can change what the store claims.
            judge = Judge::new(interpreter.runner().config());
        }
        // Keep running after an unexpected verdict, so that readers can still see the whole run.
        if let Some(expected) = interpreter.verdicts().get(verdicts_checked) {
            verdicts_checked += 1;
            if first_mismatch.is_none() {
                first_mismatch = check_verdict(expected, &mut judge, interpreter.runner(), budget);
            }
        }
        after_line(&line.statement, interpreter.runner(), interpreter.observations());
    }

    let mut outcome = interpreter.finish();
    let has_hit_limit = outcome
        .failure
        .as_ref()
        .is_some_and(|failure| failure.problem.is_limit());
    if !has_hit_limit && first_mismatch.is_some() {
        // Report the unexpected verdict, because it is the earliest failure: the interpreter stops as soon as it fails,
        // so any failure of its own must have come later.
        outcome.failure = first_mismatch;
    }
    outcome
}

/// Returns the budget of each expected verdict. If the run's work is limited, they share one.
fn verdict_budget(limits: RunLimits, schedule: &Schedule) -> Budget {
    if limits.work.is_none() {
        return Budget::PATIENT;
    }
    let statements = schedule.lines.iter().map(|line| &line.statement);
    let verdicts = statements.filter(|statement| matches!(statement, Statement::ExpectVerdict { .. }));
    Budget {
        steps: Budget::LIVE.steps / verdicts.count().max(1) as u64,
        ..Budget::LIVE
    }
}

/// Judges the run so far, and returns an error if the verdict is not the expected one.
fn check_verdict(expected: &ExpectedVerdict, judge: &mut Judge, runner: &Runner, budget: Budget) -> Option<LineError> {
    let judgment = judge.judge_only(expected.guarantee, &CheckedRun::so_far(runner), budget);
    let found = describe_mismatch(expected, judgment.map(|judgment| judgment.verdict))?;

    let word = if expected.holds { "holds" } else { "broken" };
    let expected_words = format!("{} {word}", expected.guarantee.name());
    Some(LineError {
        line: expected.line,
        problem: LineProblem::Mismatch {
            expected: expected_words,
            found,
        },
    })
}

/// Describes the actual verdict, if it differs from the expected one.
fn describe_mismatch(expected: &ExpectedVerdict, verdict: Option<Verdict<Proof>>) -> Option<String> {
    match verdict {
        Some(Verdict::Holds) => (!expected.holds).then(|| "it holds".to_string()),
        Some(Verdict::Broken(proof)) => expected.holds.then(|| format!("it is broken: {}", proof.what)),
        Some(Verdict::Undecided(why)) => Some(format!("it is undecided: {why}")),
        None => Some("this store isn't checked for it".to_string()),
    }
}
