//! `kvs run`: replays schedules, and explains what went wrong in them.

use std::path::Path;

use clap::ValueEnum;
use kvs_check::Budget;
use kvs_lesson::library::Library;
use kvs_process::data::quotes::quoted;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::check::explain::Experiment;
use kvs_sim::check::{Anomaly, LiveCheck, play};
use kvs_sim::explore::{Counterexample, RunCheck, first_found, shrink_anomaly, verify};
use kvs_sim::schedule::{Narration, Schedule, ScheduleOutcome};
use kvs_sim::story::Report;
use kvs_sim::{Runner, Trace, describe, export};
use serde::Serialize;
use serde_json::json;

use super::output::{BAD, BOLD, DIM, Format, GOOD, Status, UNSURE, paint, progress, report, say};
use super::schedules;
use crate::{Result, error, print, set_options};

/// The most operations of a run whose whole history is judged after each of them. Longer runs are judged key by key.
const SHORT_MAX: usize = 200;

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
    pub(super) fn execute(self, format: Format, library: &Library) -> Result<Status> {
        let is_option = |word: &String| word.contains('=') && !Path::new(word).exists();
        let (options, schedules): (Vec<_>, Vec<_>) = self.schedules.iter().cloned().partition(is_option);
        if schedules.is_empty() || (self.source && !options.is_empty()) {
            return Err(error(format!("`{}` needs a schedule to run, as in: kvs run raft reads=lease", options[0])));
        }
        if self.export.is_some() || self.source {
            let option = if self.source { "--source" } else { "--export" };
            let ([name], Format::Text) = (&schedules[..], format) else {
                return Err(error(format!("{option} takes one schedule, and no --json")));
            };
            return match self.export {
                Some(export) => print_export(name, &options, export, library),
                None => print(schedules::read(name, library)?).map(|()| Status::Success),
            };
        }
        let mut worst = Status::Success;
        for name in &schedules {
            match parse(name, &options, library) {
                Ok(schedule) => {
                    for half in schedule.halves() {
                        worst = worst.max(self.replay(name, half, format, library)?);
                    }
                }
                Err(why) => worst = worst.max(format.fail(Some(name), why)),
            }
        }
        Ok(worst)
    }

    fn replay(&self, name: &str, schedule: &Schedule, format: Format, library: &Library) -> Result<Status> {
        let schedule = &mut schedule.clone();
        kvs_process::store::guard::protect(&mut schedule.config);
        let spinner = progress(0, "{spinner} simulating, {elapsed}");
        let mut trace = Trace::default();
        let outcome = if self.quiet { verify(schedule, &mut ()) } else { verify(schedule, &mut trace) };
        let steps = if self.quiet { Vec::new() } else { self.steps(schedule, &trace, &outcome) };
        drop(spinner);
        let store = store_words(&schedule.config, library);
        if format == Format::Json {
            let findings = findings(&outcome, library);
            let failure = outcome.failure.as_ref().map(ToString::to_string);
            let object = json!({
                "schedule": name, "store": store, "steps": steps, "findings": findings, "failure": failure,
                "end_us": outcome.end.as_us(),
            });
            say!("{object}")?;
            return Ok(Status::success_if(failure.is_none()));
        }
        if !self.quiet {
            say!("{}", paint(BOLD, format_args!("== {name}: zoo {store}")))?;
        }
        for Step { at_us, is_caption, text } in steps {
            match is_caption {
                true => say!("    {}", paint(BOLD, text))?,
                false => say!("{}  {text}", paint(DIM, format_args!("{:>12}", Time::from_us(at_us).to_string())))?,
            }
        }
        findings(&outcome, library).iter().try_for_each(|finding| finding.print(name))?;
        match &outcome.failure {
            None => say!("{name}: {}; ended at {}", paint(GOOD, "all expectations hold"), outcome.end)?,
            Some(failure) => say!("{name}: {}", paint(BAD, failure))?,
        }
        Ok(Status::success_if(outcome.failure.is_none()))
    }

    /// Returns the events and captions of a run, in order.
    fn steps(&self, schedule: &Schedule, trace: &Trace, outcome: &ScheduleOutcome) -> Vec<Step> {
        let names = schedule.names();
        let captions = outcome.words.iter().map(|(at, words)| Step::new(*at, true, caption(words)));
        let events = trace.entries().iter().filter(|entry| self.all || entry.is_key_event());
        let events =
            events.filter_map(|entry| Some(Step::new(entry.time, false, describe(entry, &names)?.to_string())));
        let mut steps: Vec<Step> = captions.chain(events).collect();
        steps.sort_by_key(|step| step.at_us);
        steps
    }
}

/// An event or a caption.
#[derive(Serialize)]
struct Step {
    at_us: u64,
    is_caption: bool,
    text: String,
}

impl Step {
    fn new(at: Time, is_caption: bool, text: String) -> Self {
        Self { at_us: at.as_us(), is_caption, text }
    }
}

/// Something that went wrong in a run, in the sentences of the page.
#[derive(Serialize)]
struct Explained {
    /// `violation` if the store should have prevented it, `undecided` if a check ran out of steps, otherwise `anomaly`.
    kind: &'static str,
    at_us: u64,
    /// The lines of its report: what is wrong, the steps, and what prevents it.
    sentences: Vec<String>,
    /// The store and options that prevent it.
    prevented_by: Option<String>,
    /// The same requests and faults in that store, as a schedule.
    replay: Option<String>,
    /// If the run is too long to tell its steps: a small one that breaks the same guarantee.
    small_run: Option<SmallRun>,
}

#[derive(Serialize)]
struct SmallRun {
    schedule: String,
    /// The lines of its report.
    sentences: Vec<String>,
}

impl Explained {
    fn new(kind: &'static str, report: &Report, library: &Library) -> Self {
        let lines = |report: &Report| report.to_string().lines().map(String::from).collect();
        let fixed = report.remedy.as_ref().map(|remedy| &remedy.experiment);
        let small = match (&report.story, report.counterexample.anomaly()) {
            (None, Some(anomaly)) => shrink_anomaly(&report.counterexample.recording, &anomaly),
            _ => None,
        };
        Self {
            kind,
            at_us: report.counterexample.at.as_us(),
            sentences: lines(report),
            prevented_by: fixed.map(|fixed| store_words(&fixed.recording.config, library)),
            replay: fixed
                .map(|Experiment { recording, at, .. }| format!("{}at {at}\n", Schedule::from_recording(recording))),
            small_run: small.map(|small| SmallRun {
                schedule: small.schedule().to_string(),
                sentences: lines(&Report::of_run(&small)),
            }),
        }
    }

    fn undecided(at: Time, sentence: String) -> Self {
        let sentences = vec![sentence];
        Self { kind: UNDECIDED, at_us: at.as_us(), sentences, prevented_by: None, replay: None, small_run: None }
    }

    fn print(&self, name: &str) -> Result<()> {
        let style = if self.kind == VIOLATION { BAD } else { UNSURE };
        let title = paint(style, format_args!("{} at {}", self.kind, Time::from_us(self.at_us)));
        say!("{name}: {title}: {}", self.sentences.join("\n    "))?;
        if let Some(store) = &self.prevented_by {
            say!("    Try it: zoo {store}")?;
        }
        let Some(SmallRun { schedule, sentences }) = &self.small_run else { return Ok(()) };
        say!("    A few of its requests and faults are enough to break the same guarantee:")?;
        say!("        {}", schedule.trim_end().replace('\n', "\n        "))?;
        say!("    In that run: {}", sentences.join("\n    "))
    }
}

const VIOLATION: &str = "violation";
const ANOMALY: &str = "anomaly";
const UNDECIDED: &str = "undecided";

/// Explains the first violation of what the store guarantees, and the first anomaly unless that is the same.
fn findings(outcome: &ScheduleOutcome, library: &Library) -> Vec<Explained> {
    let _spinner = progress(0, "{spinner} checking the guarantees, {elapsed}");
    let mut check = RunCheck::new(&outcome.recording.config, true);
    let violation = first_found(&mut check, &outcome.recording, outcome.end);
    let explained = violation.as_ref().and_then(Counterexample::anomaly).map(|anomaly| anomaly.subject);
    let mut findings =
        Vec::from_iter(violation.iter().map(|found| Explained::new(VIOLATION, &Report::of_run(found), library)));
    if let Some(anomaly) = first_anomaly(outcome).filter(|anomaly| Some(anomaly.subject) != explained) {
        findings.push(Explained::new(ANOMALY, &Report::of_anomaly(&outcome.recording, &anomaly), library));
    }
    if violation.is_none() && !check.out_of_budget().is_empty() {
        let open: Vec<&str> = check.out_of_budget().iter().map(|guarantee| guarantee.title()).collect();
        let sentence = format!("No violation was found, but the search ran out of steps for: {}.", open.join(", "));
        findings.push(Explained::undecided(outcome.end, sentence));
    }
    findings.sort_by_key(|finding| finding.at_us);
    findings
}

/// Finds the first anomaly as the page does: in a short run as for a scene, in a long one as while it plays.
fn first_anomaly(ScheduleOutcome { recording, history, end, .. }: &ScheduleOutcome) -> Option<Anomaly> {
    if history.operations().len() <= SHORT_MAX {
        return Anomaly::first(recording, *end, Budget::GLANCE);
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

/// Parses the schedule in a file, or a built-in one, and sets these options of its store.
pub(super) fn parse(name: &str, options: &[String], library: &Library) -> Result<Schedule> {
    let text = schedules::linked(name, library)?;
    let invalid = |why| error(format!("{name}: {why}"));
    let mut config = Schedule::parse(&text, library.catalog()).map_err(invalid)?.config;
    if schedules::store_named(name, library).is_some_and(|store| !store.opening.is_empty()) {
        // Its captions use the names of the page.
        config.store = config.store.map(|store| store.with_plain_names());
        config.name_by_site();
    }
    if !options.is_empty() {
        config = set_options(config, options)?;
    }
    Schedule::parse_for(&text, &config).map_err(invalid)
}

/// Returns a store with the options that differ from its defaults, as in the first line of a schedule.
fn store_words(config: &ClusterConfig, library: &Library) -> String {
    let options = config.changes().map(|(option, value)| format!(" {}={value}", option.name));
    let name = library.file(config.name()).map_or(config.info().common_name(), |file| &file.path);
    quoted(name).into_owned() + &options.collect::<String>()
}

fn print_export(name: &str, options: &[String], export: Export, library: &Library) -> Result<Status> {
    let ScheduleOutcome { recording, history, failure, .. } = play(&parse(name, options, library)?, &mut ());
    let mut text = String::new();
    let written = match export {
        Export::Jepsen => export::jepsen(&mut text, &recording.config, &history),
    };
    written.map_err(|why| error(format!("{name}: can't export this run: {why}")))?;
    print(text)?;
    if let Some(failure) = &failure {
        report(format_args!("{name}: {failure}"));
    }
    Ok(Status::success_if(failure.is_none()))
}

fn caption(words: &Narration) -> String {
    match words {
        Narration::Caption(caption) => caption.clone(),
        Narration::Question { question, answers, .. } => {
            let right = answers.iter().find(|answer| answer.is_right);
            format!("{question} {}", right.map_or("", |answer| &answer.text))
        }
    }
}
