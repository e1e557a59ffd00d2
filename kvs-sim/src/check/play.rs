//! Runs a schedule and compares the verdicts that its lines expect with those of the judge.

use alloc::string::{String, ToString};

use kvs_check::{Budget, Verdict};

use super::{CheckedRun, Judge};
use crate::Runner;
use crate::schedule::{
    ExpectedVerdict, Interpreter, LineError, Problem, RunLimits, Schedule, ScheduleOutcome, Statement,
};
use crate::world::Observer;

/// Runs a schedule to its end, and judges the run at each line that expects a verdict. The first line whose verdict is
/// wrong becomes the failure.
pub fn play(schedule: &Schedule, observer: &mut dyn Observer) -> ScheduleOutcome {
    play_within(RunLimits::TOOL, schedule, observer)
}

/// Runs and judges a schedule within these limits.
pub fn play_within(limits: RunLimits, schedule: &Schedule, observer: &mut dyn Observer) -> ScheduleOutcome {
    play_lines(limits, schedule, observer, &mut |_, _| {})
}

/// Like [`play_within`], and shows the run to `after_line` after each statement.
pub fn play_lines(
    limits: RunLimits,
    schedule: &Schedule,
    observer: &mut dyn Observer,
    after_line: &mut dyn FnMut(&Statement, &Runner),
) -> ScheduleOutcome {
    let mut interpreter = Interpreter::new(schedule, observer).within(limits);
    let mut judge = Judge::new(&schedule.config);
    let (mut judged, mut wrong) = (0, None);
    while let Some(line) = interpreter.line()
        && interpreter.next_line(observer)
    {
        if let Statement::Set { .. } = line.statement {
            judge = Judge::new(interpreter.runner().config());
        }
        // A wrong verdict doesn't end the run, so that readers can see all of it.
        if let Some(expected) = interpreter.verdicts().get(judged) {
            judged += 1;
            wrong = wrong.or_else(|| failure(expected, &mut judge, &interpreter));
        }
        after_line(&line.statement, interpreter.runner());
    }
    let mut outcome = interpreter.finish();
    let is_complete = !outcome.failure.as_ref().is_some_and(|failure| failure.problem.is_limit());
    if is_complete && wrong.is_some() {
        // It comes before the line at which the run has failed.
        outcome.failure = wrong;
    }
    outcome
}

/// Judges the run so far. Returns None if the verdict is the expected one.
fn failure(expected: &ExpectedVerdict, judge: &mut Judge, interpreter: &Interpreter<'_>) -> Option<LineError> {
    let judgement = judge.judge_only(expected.guarantee, &CheckedRun::so_far(interpreter.runner()), Budget::PATIENT);
    let found = actual_verdict(expected, judgement.map(|judgement| judgement.verdict))?;
    let word = if expected.holds { "holds" } else { "broken" };
    let expected_words = format!("{} {word}", expected.guarantee.name());
    Some(LineError { line: expected.line, problem: Problem::Expected { expected: expected_words, found } })
}

/// Describes the actual verdict. None if it is the expected one.
fn actual_verdict(expected: &ExpectedVerdict, verdict: Option<Verdict<super::Proof>>) -> Option<String> {
    match verdict {
        Some(Verdict::Holds) => (!expected.holds).then(|| "it holds".to_string()),
        Some(Verdict::Broken(proof)) => expected.holds.then(|| format!("it is broken: {}", proof.what)),
        Some(Verdict::Undecided(why)) => Some(format!("it is undecided: {why}")),
        None => Some("this store isn't checked for it".to_string()),
    }
}
