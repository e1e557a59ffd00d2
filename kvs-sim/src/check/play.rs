//! Runs a schedule and compares the verdicts that its lines expect with those of the judge.

use alloc::string::{String, ToString};

use kvs_check::{Budget, Verdict};

use super::{CheckedRun, Judge, Proof};
use crate::Runner;
use crate::schedule::{
    ExpectedVerdict, Interpreter, LineError, LineProblem, RunLimits, Schedule, ScheduleOutcome, Statement,
};
use crate::world::Observer;

/// Runs a schedule to its end, and judges the run at each line that expects a verdict. The first line whose verdict is
/// wrong becomes the failure.
pub fn play(schedule: &Schedule, observer: &mut dyn Observer) -> ScheduleOutcome {
    play_within(RunLimits::TOOL, schedule, observer)
}

/// Like [`play`], but with custom limits on the run.
pub fn play_within(limits: RunLimits, schedule: &Schedule, observer: &mut dyn Observer) -> ScheduleOutcome {
    play_lines(limits, schedule, observer, &mut |_, _| {})
}

/// Like [`play_within`], but also calls `after_line` after each statement.
pub fn play_lines(
    limits: RunLimits,
    schedule: &Schedule,
    observer: &mut dyn Observer,
    after_line: &mut dyn FnMut(&Statement, &Runner),
) -> ScheduleOutcome {
    let mut interpreter = Interpreter::new(schedule, observer).with_limits(limits);
    let mut judge = Judge::new(&schedule.config);
    let mut verdicts_checked = 0;
    let mut first_mismatch = None;

    while let Some(line) = interpreter.peek_line()
        && interpreter.execute_next_line(observer)
    {
        if let Statement::Set { .. } = line.statement {
            // Changing an option can change what the store claims.
            judge = Judge::new(interpreter.runner().config());
        }
        // A wrong verdict doesn't end the run, so that readers can see all of it.
        if let Some(expected) = interpreter.verdicts().get(verdicts_checked) {
            verdicts_checked += 1;
            if first_mismatch.is_none() {
                first_mismatch = check_verdict(expected, &mut judge, interpreter.runner());
            }
        }
        after_line(&line.statement, interpreter.runner());
    }

    let mut outcome = interpreter.finish();
    let has_hit_limit = outcome
        .failure
        .as_ref()
        .is_some_and(|failure| failure.problem.is_limit());
    if !has_hit_limit && first_mismatch.is_some() {
        // Report the earliest failure. The interpreter stops at its own first failure, so a wrong verdict precedes it.
        outcome.failure = first_mismatch;
    }
    outcome
}

/// Judges the run so far, and returns an error if the verdict is not the expected one.
fn check_verdict(expected: &ExpectedVerdict, judge: &mut Judge, runner: &Runner) -> Option<LineError> {
    let judgment = judge.judge_only(expected.guarantee, &CheckedRun::so_far(runner), Budget::PATIENT);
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
