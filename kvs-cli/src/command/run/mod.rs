//! `kvs run`: replays schedules, and explains what went wrong in them.
//!
//! The output lists the steps of the run, then the [`findings`] of the checkers, and finally whether the schedule's
//! expectations hold.

mod findings;
mod progress;

use std::path::Path;

use clap::ValueEnum;
use kvs_explain::story;
use kvs_lesson::author::check_verdicts;
use kvs_lesson::library::Library;
use kvs_process::data::quotes::quoted;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_search::explore::{missing_violation, violation_error};
use kvs_sim::check::play;
use kvs_sim::export;
use kvs_sim::schedule::{LineProblem, Narration, Schedule, ScheduleOutcome};
use kvs_sim::words::counted;
use serde::Serialize;
use serde_json::json;

use self::findings::RunFinding;
use self::progress::RunProgress;
use super::output::{BAD, BOLD, DIM, GOOD, OutputFormat, Status, paint, print_error, progress, say, warn};
use super::schedules;
use crate::{Result, error, print};

const AFTER_HELP: &str = "\
A schedule is a text file that says what clients do, what fails, and what to expect:

  zoo replicated replicas=3
  cut R1 | R2 R3
  C1: put k=x -> R1
  C2: get k -> R3 expect none

Examples:
  kvs run raft                           run the built-in schedule of a store
  kvs run replicated values=lww          the same with another option
  kvs run raft --source > mine.kvs       copy it, to change its steps
  kvs run mine.kvs --export jepsen | kvs check -

Exits with 1 if an expectation doesn't hold, or at a violation that no line expects, and with 2 if a check is \
undecided.";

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
            match load(name, &options, library) {
                Ok(schedule) => {
                    // A `fix` or `instead` line starts a second part of the schedule, which is a run of its own.
                    for part in schedule.parts() {
                        worst = worst.max(self.replay(name, part, format, library)?);
                    }
                }
                Err(why) => worst = worst.max(format.fail(Some(name), why)),
            }
        }
        Ok(worst)
    }

    /// Runs one part of a schedule, and prints the result under `name`.
    fn replay(&self, name: &str, schedule: &Schedule, format: OutputFormat, library: &Library) -> Result<Status> {
        let schedule = &mut schedule.clone();
        // Make a panic in the store fail the run instead of ending the program.
        kvs_process::store::guard::protect(&mut schedule.config);

        let (outcome, findings) = simulate(schedule, library);
        let has_steps = !self.quiet && !is_too_long(&outcome);
        let steps = if has_steps { self.steps(&outcome) } else { Vec::new() };
        let expectations = schedule
            .lines
            .iter()
            .filter(|line| line.statement.has_expectation())
            .count();
        let requests = outcome.history.operations().len();
        let status = if outcome.failure.is_some() {
            Status::Failure
        } else if findings.iter().any(RunFinding::is_undecided) {
            Status::Error
        } else {
            Status::Success
        };

        let store = describe_store(&schedule.config, library);
        if format == OutputFormat::Json {
            let object = json!({
                "schedule": name,
                "store": store,
                "steps": steps,
                "findings": findings,
                "failure": outcome.failure.as_ref().map(ToString::to_string),
                "expectations": expectations,
                "requests": requests,
                "end_us": outcome.end.as_us(),
            });
            say!("{object}")?;
            return Ok(status);
        }

        if !self.quiet {
            say!("{}", paint(BOLD, format_args!("== {name}: zoo {store}")))?;
        }
        for step in &steps {
            step.print()?;
        }
        for finding in &findings {
            finding.print(name)?;
        }
        let mut ending = format!("ended at {}, after {}", outcome.end, counted(requests, "request"));
        let operations = outcome.history.operations().iter();
        let unanswered = operations.filter(|operation| operation.ended.is_none()).count();
        if unanswered > 0 {
            ending = format!("{ending} ({unanswered} still waiting)");
        }
        match &outcome.failure {
            Some(failure) => say!("{name}: {}", paint(BAD, failure))?,
            None if expectations == 0 => say!("{name}: the schedule has no `expect` to check; {ending}")?,
            None => say!(
                "{name}: {}; {ending} and {}",
                paint(GOOD, "all expectations hold"),
                counted(expectations, "expectation")
            )?,
        }
        Ok(status)
    }

    /// Returns the events and captions of a run, in order.
    fn steps(&self, outcome: &ScheduleOutcome) -> Vec<PrintedStep> {
        let _spinner = progress(0, "{spinner} describing the steps, {elapsed}");
        let mut steps = Vec::new();
        for (at, narration) in &outcome.narration {
            steps.push(PrintedStep {
                at_us: at.as_us(),
                is_caption: true,
                text: caption(narration),
            });
        }
        for (at, text) in story::timeline(&outcome.recording, outcome.end, self.all) {
            steps.push(PrintedStep {
                at_us: at.as_us(),
                is_caption: false,
                text,
            });
        }

        // The sort is stable, so a caption stays ahead of the events that happen at the same time.
        steps.sort_by_key(|step| step.at_us);
        steps
    }
}

/// One line in the printed timeline of a run: either a simulated event, or a caption from the schedule's author.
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

/// Runs a schedule, and checks its invariants and guarantees.
fn simulate(schedule: &Schedule, library: &Library) -> (ScheduleOutcome, Vec<RunFinding>) {
    let mut outcome = play(schedule, &mut RunProgress::simulating());
    if is_too_long(&outcome) {
        return (outcome, Vec::new());
    }
    let findings = findings::collect(&outcome, library);
    if outcome.failure.is_none() {
        let _spinner = progress(0, "{spinner} comparing with the expectations, {elapsed}");
        // Each check replays the run, so don't look again for a violation that isn't there.
        outcome.failure = if findings.iter().any(RunFinding::is_violation) {
            violation_error(schedule, &outcome)
        } else {
            missing_violation(schedule, &outcome)
        };
    }
    (outcome, findings)
}

/// Whether the run was refused for its number of events. To describe or check it would only delay that answer.
fn is_too_long(outcome: &ScheduleOutcome) -> bool {
    matches!(
        outcome.failure.as_ref().map(|failure| &failure.problem),
        Some(LineProblem::TooManyEvents { .. } | LineProblem::TooManyEventsAhead(_))
    )
}

/// Loads a schedule. Fails if it, or one of its verdicts, would pass without testing anything.
fn load(name: &str, options: &[String], library: &Library) -> Result<Schedule> {
    let schedule = schedules::load(name, options, library)?;
    if schedule.lines.is_empty() {
        return Err(error(format!(
            "{name}: this schedule has no statements, such as `put x=1`, so there is nothing to run"
        )));
    }
    for part in schedule.parts() {
        check_verdicts(&part.lines).map_err(|mistake| error(format!("{name}: {mistake}")))?;
    }
    Ok(schedule)
}

/// Formats the name of a store and the options that differ from its defaults, as in `raft reads=local`.
fn describe_store(config: &ClusterConfig, library: &Library) -> String {
    let options = config
        .changes()
        .map(|(option, value)| format!(" {}={value}", option.name));
    let name = library.file(config.name()).map_or(config.name(), |file| &file.path);
    quoted(name).into_owned() + &options.collect::<String>()
}

fn print_export(name: &str, options: &[String], export: Export, library: &Library) -> Result<Status> {
    let schedule = load(name, options, library)?;
    if schedule.second_part.is_some() {
        warn(format_args!(
            "{name}: a history has one run, so it ends at `fix` or `instead`"
        ));
    }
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

/// Returns the text to print for a caption or a quiz question. For a question, the correct answer is appended.
fn caption(narration: &Narration) -> String {
    match narration {
        Narration::Caption(caption) => caption.clone(),
        Narration::Question { question, answers, .. } => {
            let right = answers.iter().find(|answer| answer.is_right);
            format!("{question} {}", right.map_or("", |answer| &answer.text))
        }
    }
}
