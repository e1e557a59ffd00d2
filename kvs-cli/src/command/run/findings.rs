//! Checks a finished run for `kvs run`, and explains what went wrong in it.
//!
//! A finding is a *violation* if it breaks a guarantee of the store, and an *anomaly* if it is surprising but allowed,
//! such as a stale read in an eventually consistent store. Start at [`collect`]. The serialized form of a
//! [`RunFinding`] is part of the output of `--json`.

use kvs_check::Budget;
use kvs_explain::anomaly::Experiment;
use kvs_lesson::library::Library;
use kvs_process::time::Time;
use kvs_search::Report;
use kvs_search::explore::{CheckTarget, Counterexample, RunCheck, replay_observed, shrink_anomaly};
use kvs_sim::Runner;
use kvs_sim::check::{Anomaly, LiveCheck};
use kvs_sim::schedule::{Schedule, ScheduleOutcome};
use serde::Serialize;

use super::describe_store;
use super::progress::RunProgress;
use crate::Result;
use crate::command::output::{BAD, UNSURE, paint, say};

/// The maximum number of operations in a run that counts as short. In a short run, the whole history is checked after
/// each operation. Longer runs are checked key by key.
const SHORT_RUN_OPERATIONS_MAX: usize = 200;
/// How many keys are checked for a lost write after each step of a long run. The check cycles through all keys.
const KEYS_PER_STEP: usize = 1;

#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "lowercase")]
enum FindingKind {
    Violation,
    Anomaly,
    /// A checker ran out of steps before it reached a verdict.
    Undecided,
}

/// Something that went wrong in a run, explained in the same words as in the playground.
#[derive(Serialize)]
pub(super) struct RunFinding {
    kind: FindingKind,
    at_us: u64,
    /// The lines of the report: what is wrong, which steps led to it, and what prevents it.
    sentences: Vec<String>,
    /// A store, with its options, in which this run doesn't have the problem.
    prevented_by: Option<String>,
    /// The number of random runs that this store has passed. `None` if it only avoids the problem in this run.
    runs_passed: Option<u32>,
    /// A schedule that runs the same requests and faults on the store in `prevented_by`.
    replay: Option<String>,
    /// A shorter run that breaks the same guarantee, if the original is too long to explain step by step.
    small_run: Option<SmallRun>,
}

#[derive(Serialize)]
struct SmallRun {
    schedule: String,
    /// The lines of the report about this run.
    sentences: Vec<String>,
}

impl RunFinding {
    fn new(kind: FindingKind, report: &Report, library: &Library) -> Self {
        let lines = |report: &Report| report.to_string().lines().map(String::from).collect();
        let fixed = report.fix.as_ref().map(|fix| &fix.experiment);
        let small = match (&report.story, report.counterexample.anomaly()) {
            (None, Some(anomaly)) => shrink_anomaly(&report.counterexample.recording, &anomaly),
            _ => None,
        };
        Self {
            kind,
            at_us: report.counterexample.at.as_us(),
            sentences: lines(report),
            prevented_by: fixed.map(|fixed| describe_store(&fixed.recording.config, library)),
            runs_passed: report.fix.as_ref().and_then(|fix| fix.runs_passed),
            replay: fixed
                .map(|Experiment { recording, at, .. }| format!("{}at {at}\n", Schedule::from_recording(recording))),
            small_run: small.map(|small| SmallRun {
                schedule: small.schedule().to_string(),
                sentences: lines(&Report::from_run(&small)),
            }),
        }
    }

    fn undecided(at: Time, sentence: String) -> Self {
        Self {
            kind: FindingKind::Undecided,
            at_us: at.as_us(),
            sentences: vec![sentence],
            prevented_by: None,
            runs_passed: None,
            replay: None,
            small_run: None,
        }
    }

    pub(super) fn is_violation(&self) -> bool {
        matches!(self.kind, FindingKind::Violation)
    }

    pub(super) fn is_undecided(&self) -> bool {
        matches!(self.kind, FindingKind::Undecided)
    }

    pub(super) fn print(&self, name: &str) -> Result<()> {
        let (kind, style) = match self.kind {
            FindingKind::Violation => ("violation", BAD),
            FindingKind::Anomaly => ("anomaly", UNSURE),
            FindingKind::Undecided => ("undecided", UNSURE),
        };
        let title = paint(style, format_args!("{kind} at {}", Time::from_us(self.at_us)));
        say!("{name}: {title}: {}", self.sentences.join("\n    "))?;
        if let Some(store) = &self.prevented_by {
            say!("    Try it: zoo {store}")?;
        }

        let Some(SmallRun { schedule, sentences }) = &self.small_run else {
            return Ok(());
        };
        say!("    A few of its requests and faults are enough to break the same guarantee:")?;
        say!("        {}", schedule.trim_end().replace('\n', "\n        "))?;
        say!("    In that run: {}", sentences.join("\n    "))
    }
}

/// Explains the first violation and the first anomaly of a run. If both are the same problem, it is reported once.
pub(super) fn collect(outcome: &ScheduleOutcome, library: &Library) -> Vec<RunFinding> {
    let mut progress = RunProgress::replaying("checking the guarantees", outcome.end);
    let mut check = RunCheck::new(CheckTarget::Claims, &outcome.recording.config).with_invariants(true);
    let violation = replay_observed(&mut check, &outcome.recording, outcome.end, &mut progress);
    let violation_subject = violation
        .as_ref()
        .and_then(Counterexample::anomaly)
        .map(|anomaly| anomaly.subject);

    let mut findings = Vec::new();
    if let Some(violation) = &violation {
        findings.push(RunFinding::new(
            FindingKind::Violation,
            &Report::from_run(violation),
            library,
        ));
    }

    progress.start_over("looking for anomalies");
    if let Some(anomaly) = first_anomaly(outcome, &mut progress)
        && Some(anomaly.subject) != violation_subject
    {
        let report = Report::from_anomaly(&outcome.recording, &anomaly);
        findings.push(RunFinding::new(FindingKind::Anomaly, &report, library));
    }
    if violation.is_none() && !check.out_of_budget().is_empty() {
        let undecided: Vec<&str> = check
            .out_of_budget()
            .iter()
            .map(|guarantee| guarantee.title())
            .collect();
        let sentence = format!(
            "No violation was found, but the search ran out of steps for: {}.",
            undecided.join(", ")
        );
        findings.push(RunFinding::undecided(outcome.end, sentence));
    }

    findings.sort_by_key(|finding| finding.at_us);
    findings
}

/// Finds the first anomaly with the same checks as the playground: a thorough one for short runs, and an incremental
/// one for long runs.
fn first_anomaly(outcome: &ScheduleOutcome, progress: &mut RunProgress) -> Option<Anomaly> {
    let ScheduleOutcome {
        recording,
        history,
        end,
        ..
    } = outcome;
    if history.operations().len() <= SHORT_RUN_OPERATIONS_MAX {
        return Anomaly::first(recording, *end, Budget::QUICK, progress);
    }

    let mut check = LiveCheck::new(&recording.config);
    let mut runner = Runner::new(recording.clone(), &mut check);
    while runner.has_step_by(*end) {
        let has_stepped = runner.step(&mut (&mut check, &mut *progress));
        if !has_stepped {
            break;
        }
        let last_input = runner.inputs().last().map_or(Time::ZERO, |(at, _)| at.time);
        check.look_for_missing_values(runner.world(), runner.inputs());
        check.look_for_lost_writes(KEYS_PER_STEP, &recording.config, runner.world(), last_input);
        if let Some(anomaly) = check.take() {
            return Some(anomaly);
        }
    }
    None
}
