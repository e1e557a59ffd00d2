//! `kvs run`: replays schedules, and explains what went wrong in them.
//!
//! The output lists the steps of the run, then the findings of the checkers, and finally whether the schedule's
//! expectations hold. A finding is a *violation* if it breaks a guarantee of the store, and an *anomaly* if it is
//! surprising but allowed, such as a stale read in an eventually consistent store.

use std::path::Path;

use clap::ValueEnum;
use kvs_check::Budget;
use kvs_lesson::library::Library;
use kvs_process::data::quotes::quoted;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::check::explain::Experiment;
use kvs_sim::check::{Anomaly, LiveCheck, play};
use kvs_sim::explore::{CheckTarget, Counterexample, RunCheck, replay_checked, shrink_anomaly, verify};
use kvs_sim::schedule::{Narration, Schedule, ScheduleOutcome};
use kvs_sim::story::Report;
use kvs_sim::{Runner, Trace, describe, export};
use serde::Serialize;
use serde_json::json;

use super::output::{BAD, BOLD, DIM, GOOD, OutputFormat, Status, UNSURE, paint, print_error, progress, say};
use super::schedules;
use crate::{Result, error, print};

/// Up to this many operations, the whole history is checked after each operation. Longer runs are checked key by key.
const SHORT_RUN_OPERATIONS_MAX: usize = 200;

const AFTER_HELP: &str = "\
A schedule is a text file that says what clients do, what fails, and what to expect:

  zoo gossip replicas=3
  cut R1 | R2 R3
  C1: put k=x -> R1
  C2: get k -> R3 expect none

Examples:
  kvs run raft                           run the built-in schedule of a store
  kvs run gossip values=lww              the same with another option
  kvs run raft --source > mine.kvs       copy it, to change its steps
  kvs run mine.kvs --export jepsen | kvs check -

Exits with 1 if an expectation doesn't hold, or at a violation that no line expects.";

/// Simulate a schedule step by step, and explain the first anomaly
#[derive(clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Arguments {
    /// A schedule file, - for standard input, or a store or FILE.rs for its built-in schedule; NAME=VALUE sets an
    /// option of the store
    #[arg(required = true, value_name = "SCHEDULE", value_hint = clap::ValueHint::FilePath)]
    schedules: Vec<String>,
    /// Print only the result, without the steps
    #[arg(short, long, group = "detail")]
    quiet: bool,
    /// Print every message and timer, too
    #[arg(long, group = "detail")]
    all: bool,
    /// Print only the run, for another tool
    #[arg(long, group = "detail", value_name = "FORMAT")]
    export: Option<Export>,
    /// Print the text of the schedule, and don't run it
    #[arg(long, group = "detail")]
    source: bool,
}

#[derive(Clone, Copy, ValueEnum)]
enum Export {
    /// The history of the clients, which `kvs check` reads
    Jepsen,
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat, library: &Library) -> Result<Status> {
        let is_option = |word: &String| word.contains('=') && !Path::new(word).exists();
        let (options, schedules): (Vec<_>, Vec<_>) = self.schedules.iter().cloned().partition(is_option);
        if schedules.is_empty() || (self.source && !options.is_empty()) {
            return Err(error(format!(
                "`{}` needs a schedule to run, as in: kvs run raft reads=lease",
                options[0]
            )));
        }

        if self.export.is_some() || self.source {
            let option = if self.source { "--source" } else { "--export" };
            if schedules.len() != 1 || format == OutputFormat::Json {
                return Err(error(format!("{option} takes one schedule, and no --json")));
            }
            let name = &schedules[0];
            return match self.export {
                Some(export) => print_export(name, &options, export, library),
                None => print(schedules::read(name, library)?).map(|()| Status::Success),
            };
        }

        let mut worst = Status::Success;
        for name in &schedules {
            match schedules::load(name, &options, library) {
                Ok(schedule) => {
                    // A schedule may have a second part, which shows a fix.
                    for part in schedule.parts() {
                        worst = worst.max(self.replay(name, part, format, library)?);
                    }
                }
                Err(why) => worst = worst.max(format.fail(Some(name), why)),
            }
        }
        Ok(worst)
    }

    fn replay(&self, name: &str, schedule: &Schedule, format: OutputFormat, library: &Library) -> Result<Status> {
        let schedule = &mut schedule.clone();
        // Make a panic in the store fail the run instead of ending the program.
        kvs_process::store::guard::protect(&mut schedule.config);

        let spinner = progress(0, "{spinner} simulating, {elapsed}");
        let mut trace = Trace::default();
        let outcome = if self.quiet {
            verify(schedule, &mut ())
        } else {
            verify(schedule, &mut trace)
        };
        let steps = if self.quiet {
            Vec::new()
        } else {
            self.steps(schedule, &trace, &outcome)
        };
        drop(spinner);

        let store = describe_store(&schedule.config, library);
        if format == OutputFormat::Json {
            let findings = findings(&outcome, library);
            let failure = outcome.failure.as_ref().map(ToString::to_string);
            let object = json!({
                "schedule": name,
                "store": store,
                "steps": steps,
                "findings": findings,
                "failure": failure,
                "end_us": outcome.end.as_us(),
            });
            say!("{object}")?;
            return Ok(Status::success_if(failure.is_none()));
        }

        if !self.quiet {
            say!("{}", paint(BOLD, format_args!("== {name}: zoo {store}")))?;
        }
        for step in &steps {
            step.print()?;
        }
        for finding in findings(&outcome, library) {
            finding.print(name)?;
        }
        match &outcome.failure {
            None => say!(
                "{name}: {}; ended at {}",
                paint(GOOD, "all expectations hold"),
                outcome.end
            )?,
            Some(failure) => say!("{name}: {}", paint(BAD, failure))?,
        }
        Ok(Status::success_if(outcome.failure.is_none()))
    }

    /// Returns the events and captions of a run, in order.
    fn steps(&self, schedule: &Schedule, trace: &Trace, outcome: &ScheduleOutcome) -> Vec<PrintedStep> {
        let names = schedule.names();
        let mut steps = Vec::new();
        for (at, narration) in &outcome.narration {
            steps.push(PrintedStep {
                at_us: at.as_us(),
                is_caption: true,
                text: caption(narration),
            });
        }
        for entry in trace.entries().iter().filter(|entry| self.all || entry.is_key_event()) {
            if let Some(description) = describe(entry, &names) {
                steps.push(PrintedStep {
                    at_us: entry.time.as_us(),
                    is_caption: false,
                    text: description.to_string(),
                });
            }
        }

        // The sort is stable, so a caption stays ahead of the events that happen at the same time.
        steps.sort_by_key(|step| step.at_us);
        steps
    }
}

/// An event or a caption.
#[derive(Serialize)]
struct PrintedStep {
    at_us: u64,
    is_caption: bool,
    text: String,
}

impl PrintedStep {
    fn print(&self) -> Result<()> {
        if self.is_caption {
            return say!("    {}", paint(BOLD, &self.text));
        }
        let time = Time::from_us(self.at_us).to_string();
        say!("{}  {}", paint(DIM, format_args!("{time:>12}")), self.text)
    }
}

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
struct RunFinding {
    kind: FindingKind,
    at_us: u64,
    /// The lines of the report: what is wrong, which steps led to it, and what prevents it.
    sentences: Vec<String>,
    /// A store, with its options, in which the problem doesn't occur.
    prevented_by: Option<String>,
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
            replay: None,
            small_run: None,
        }
    }

    fn print(&self, name: &str) -> Result<()> {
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
fn findings(outcome: &ScheduleOutcome, library: &Library) -> Vec<RunFinding> {
    let _spinner = progress(0, "{spinner} checking the guarantees, {elapsed}");
    let mut check = RunCheck::new(CheckTarget::Claims, &outcome.recording.config).with_invariants(true);
    let violation = replay_checked(&mut check, &outcome.recording, outcome.end);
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
    if let Some(anomaly) = first_anomaly(outcome)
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
fn first_anomaly(
    ScheduleOutcome {
        recording,
        history,
        end,
        ..
    }: &ScheduleOutcome,
) -> Option<Anomaly> {
    if history.operations().len() <= SHORT_RUN_OPERATIONS_MAX {
        return Anomaly::first(recording, *end, Budget::QUICK);
    }

    let mut check = LiveCheck::new(&recording.config);
    let mut runner = Runner::new(recording.clone(), &mut check);
    while runner.has_step_by(*end) && runner.step(&mut check) {
        let last_input = runner.inputs().last().map_or(Time::ZERO, |(at, _)| at.time);
        check.look_for_missing_values(runner.world(), runner.inputs());
        check.look_for_lost_writes(1, &recording.config, runner.world(), last_input);
        if let Some(anomaly) = check.take() {
            return Some(anomaly);
        }
    }
    None
}

/// Returns a store with the options that differ from its defaults, as in the first line of a schedule.
fn describe_store(config: &ClusterConfig, library: &Library) -> String {
    let options = config
        .changes()
        .map(|(option, value)| format!(" {}={value}", option.name));
    let name = library
        .file(config.name())
        .map_or(config.info().common_name(), |file| &file.path);
    quoted(name).into_owned() + &options.collect::<String>()
}

fn print_export(name: &str, options: &[String], export: Export, library: &Library) -> Result<Status> {
    let schedule = schedules::load(name, options, library)?;
    let ScheduleOutcome {
        recording,
        history,
        failure,
        ..
    } = play(&schedule, &mut ());

    let mut text = String::new();
    let written = match export {
        Export::Jepsen => export::jepsen(&mut text, &recording.config, &history),
    };
    written.map_err(|why| error(format!("{name}: can't export this run: {why}")))?;
    print(text)?;

    if let Some(failure) = &failure {
        print_error(format_args!("{name}: {failure}"));
    }
    Ok(Status::success_if(failure.is_none()))
}

/// Returns the text of a caption. A quiz question is followed by its right answer.
fn caption(narration: &Narration) -> String {
    match narration {
        Narration::Caption(caption) => caption.clone(),
        Narration::Question { question, answers, .. } => {
            let right = answers.iter().find(|answer| answer.is_right);
            format!("{question} {}", right.map_or("", |answer| &answer.text))
        }
    }
}
