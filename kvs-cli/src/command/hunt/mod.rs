//! `kvs hunt`: searches for a run that breaks a guarantee.
//!
//! There are two kinds of search, each with its own group of options: random runs ([`RandomOptions`]), and every order
//! of the messages in a given schedule ([`ExhaustiveOptions`]). Both produce a [`HuntResult`]. A failing run is printed
//! as a schedule with the explanation in comments, so that the output can be saved and replayed.

mod exhaustive;
mod random;

use std::io::{IsTerminal, stdout};

use kvs_lesson::author::is_rust_file;
use kvs_lesson::library::Library;
use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_search::Report;
use kvs_search::explore::CheckTarget;
use kvs_search::moves::ReportedRun;
use kvs_search::search::{Search, Shrinking};
use kvs_sim::schedule::{Schedule, Statement};
use serde_json::{Value, json};

use self::exhaustive::ExhaustiveOptions;
use self::random::RandomOptions;
use super::output::{BAD, OutputFormat, Status, paint, say};
use super::{schedules, source};
use crate::{Result, error, log, print, set_options};

const AFTER_HELP: &str = "\
Explains the smallest failing run that it finds, and prints it as a schedule, which `kvs run` replays.

Examples:
  kvs hunt raft replicas=5                            does Raft keep its guarantees?
  kvs hunt replicated --guarantee linearizable        why isn't gossip linearizable?
  kvs hunt mine.rs                                    is my own store or lattice correct?
  kvs hunt local dedupe=off > found.kvs               what breaks without this rule?
  kvs hunt found.kvs --exhaustive --duplicates 1      try every order of the messages

KVS_HUNT_RUNS, KVS_HUNT_TIME, KVS_HUNT_SEED and KVS_HUNT_THREADS replace the defaults of their options.
The result is the same with any number of threads. Exits with 1 if it finds a violation.";

/// Search random runs for one that breaks a guarantee, and shrink it
#[derive(clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Arguments {
    /// A store (see `kvs stores`), a store or lattice FILE.rs, or a schedule FILE.kvs (- for standard input)
    store: String,
    /// Options of the store, such as replicas=5 (see `kvs stores STORE`)
    #[arg(value_name = "NAME=VALUE")]
    options: Vec<String>,
    /// Print the run as it was found, without shrinking it
    #[arg(long)]
    keep: bool,
    #[command(flatten, next_help_heading = "Random runs")]
    random: RandomOptions,
    #[command(flatten, next_help_heading = "Every order")]
    exhaustive: ExhaustiveOptions,
}

/// The store to search.
struct HuntTarget {
    config: ClusterConfig,
    /// The requests of each client, if the store was given as a schedule. Only the exhaustive search uses them.
    calls: Vec<(NodeId, Call)>,
    /// The options that a schedule has set.
    options: Vec<&'static str>,
}

struct HuntResult {
    /// The failing run, if one was found.
    run: Option<ReportedRun>,
    /// If the store turned out to be nondeterministic, the reason why the failing run may not be reproducible.
    nondeterminism: Option<String>,
    /// Statistics about the search, as an object for `--json`.
    summary: Value,
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat, library: &Library) -> Result<Status> {
        let target = self.target(library)?;
        if self.exhaustive.is_requested() {
            self.hunt_exhaustively(&target, format)
        } else {
            self.hunt_randomly(target, format, library)
        }
    }

    fn hunt_randomly(&self, target: HuntTarget, format: OutputFormat, library: &Library) -> Result<Status> {
        let fixed_options: Vec<&str> = self
            .options
            .iter()
            .filter_map(|option| option.split('=').next())
            .chain(target.options)
            .collect();
        let search = Search {
            shrinking: self.shrinking(),
            ..self.random.build_search(target.config, &fixed_options, library)
        };
        log_dropped_guarantees(&search);
        let result = self.random.run(&search)?;
        self.print_result(result, &search, format)
    }

    fn hunt_exhaustively(&self, target: &HuntTarget, format: OutputFormat) -> Result<Status> {
        // Set up a random search without running it. `start` verifies that the store has something to check, and
        // its settings say how a failure is shrunk and reported.
        let fixed_options = [];
        let search = Search {
            shrinking: self.shrinking(),
            ..Search::new(target.config.clone(), CheckTarget::Claims, &fixed_options)
        };
        search
            .start()
            .map_err(|why| error(format!("{why} (--guarantee NAME, without --exhaustive)")))?;

        log_dropped_guarantees(&search);
        let mut result = self.exhaustive.run(&target.config, &target.calls)?;
        result.run = result.run.map(|run| search.shrink(&run.counterexample, &mut |_| true));
        self.print_result(result, &search, format)
    }

    fn shrinking(&self) -> Shrinking {
        if self.keep { Shrinking::Off } else { Shrinking::ToMoves }
    }

    fn print_result(&self, result: HuntResult, search: &Search, format: OutputFormat) -> Result<Status> {
        let HuntResult {
            run,
            nondeterminism,
            mut summary,
        } = result;
        let Some(run) = run else {
            if format == OutputFormat::Json {
                summary["violation"] = Value::Null;
                say!("{summary}")?;
            }
            return Ok(Status::Success);
        };

        let found = &run.counterexample;
        let explanation = match nondeterminism {
            Some(why) => format!("{}\nThe run may not repeat, because {why}.", found.describe()),
            None => self.report(&run, search).to_string(),
        };
        // The schedule language can't express the requests of a user-defined data type.
        let has_schedule = found.recording.config.custom.specification.is_none();
        let schedule = has_schedule.then(|| run.schedule().to_string());
        if format == OutputFormat::Json {
            summary["violation"] = json!({
                "name": found.violation.name(),
                "explanation": explanation,
                "schedule": schedule,
                "run": { "seed": found.recording.seed, "inputs": found.recording.inputs() },
            });
            say!("{summary}")?;
            return Ok(Status::Failure);
        }

        let (headline, rest) = explanation.split_at(explanation.find('\n').unwrap_or(explanation.len()));
        say!("# {}{}", paint(BAD, headline), rest.replace('\n', "\n# "))?;
        if let Some(schedule) = schedule {
            print(format_args!("#\n# The same run as a schedule:\n{schedule}"))?;
            if stdout().is_terminal() {
                log("To watch this run, add `> found.kvs` to the command, and then run `kvs run found.kvs`.");
            }
        }
        Ok(Status::Failure)
    }

    fn report(&self, run: &ReportedRun, search: &Search) -> Report {
        let mut report = if self.keep {
            Report::from_run(&run.counterexample)
        } else {
            Report::explained(run)
        };
        if let Some(varied_options) = search.settings.describe_varied_options(run.config()) {
            report.conclusion.push(varied_options);
        }
        report
    }

    /// Whether the first argument is a schedule, rather than the name or the source file of a store.
    fn names_schedule(&self) -> bool {
        self.store == "-" || (self.store.contains(['.', '/']) && !is_rust_file(&self.store))
    }

    /// Loads the store that the first argument names, either directly or through a schedule.
    fn target(&self, library: &Library) -> Result<HuntTarget> {
        let Self { store, options, .. } = self;
        if !self.names_schedule() {
            let config = set_options(source::store(store, library)?.config(), options)?;
            return Ok(HuntTarget {
                config,
                calls: Vec::new(),
                options: Vec::new(),
            });
        }

        let schedule = schedules::load(store, options, library)?;
        // A schedule can replace part of its store's code with a placeholder for the reader to fill in (a hole). A
        // search would then test the placeholder instead of the code in the store's file, so refuse to run.
        let has_hole = library
            .file(schedule.config.name())
            .is_some_and(|file| file.running_text() != file.text);
        if has_hole {
            return Err(error(format!(
                "{store} runs the starting code of its hole: use `kvs scenes`, or run `kvs hunt` on its FILE.rs"
            )));
        }

        let name = schedule.config.info().common_name();
        if self.exhaustive.is_requested() {
            log(format_args!(
                "{store}: the search takes only the store ({name}), its options and the requests, and not the faults \
                 or expectations."
            ));
        } else {
            log(format_args!(
                "{store}: the search takes only the store ({name}) and its options. `kvs run` plays the statements."
            ));
        }
        Ok(HuntTarget {
            calls: calls(&schedule),
            options: schedule.config.changes().map(|(option, _)| option.name).collect(),
            config: schedule.config,
        })
    }
}

/// Warns about each guarantee that the user may expect to be checked, although an option has ended the store's claim.
fn log_dropped_guarantees(search: &Search) {
    for guarantee in search.settings.dropped_guarantees() {
        log(format_args!(
            "With these options, the store doesn't claim “{}”, so that is not checked. To search random runs for a \
             violation anyway, use `--guarantee {}`.",
            guarantee.title(),
            guarantee.name()
        ));
    }
}

/// Returns the requests in a schedule, each with the client that sends it.
fn calls(schedule: &Schedule) -> Vec<(NodeId, Call)> {
    let mut calls = Vec::new();
    for line in &schedule.lines {
        if let Statement::Call { client, call, .. } = &line.statement {
            calls.push((*client, Call::clone(call)));
        }
    }
    calls
}
