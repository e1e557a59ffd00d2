//! `kvs hunt`: searches for a run that breaks a guarantee.
//!
//! There are two kinds of search, each with its own group of options: random runs ([`RandomOptions`]), and every order
//! of the messages in a given schedule ([`ExhaustiveOptions`]). Both produce a [`HuntResult`]. A failing run is printed
//! as a schedule with the explanation in comments, so that the output can be saved and replayed.

use std::io::{IsTerminal, stdout};
use std::num::NonZeroUsize;
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::value_parser;
use kvs_lesson::author::is_rust_file;
use kvs_lesson::library::Library;
use kvs_process::message::{Call, Traffic};
use kvs_process::process::NodeId;
use kvs_process::store::{Claim, ClusterConfig, Fault, Faults, Guarantee};
use kvs_sim::explore::exhaustive::{Bounds, Exploration, explore};
use kvs_sim::explore::{CheckTarget, Counterexample, RequestMix, shrink};
use kvs_sim::schedule::{Schedule, Statement};
use kvs_sim::search::{Limits, Search, SearchProgress, SearchVerdict, Summary, describe_setting, parse_time};
use kvs_sim::story::Report;
use serde_json::{Value, json};

use super::output::{BAD, OutputFormat, Status, paint, progress, say};
use super::{schedules, source};
use crate::{Result, error, log, print, set_options};

const AFTER_HELP: &str = "\
Explains the smallest failing run that it finds, and prints it as a schedule, which `kvs run` replays.

Examples:
  kvs hunt raft replicas=5                            does Raft keep its guarantees?
  kvs hunt gossip --guarantee linearizable            why isn't gossip linearizable?
  kvs hunt mine.rs                                    is my own store or lattice correct?
  kvs hunt local dedupe=off > found.kvs               what breaks without this rule?
  kvs hunt found.kvs --exhaustive --duplicates 1      try every order of the messages

KVS_HUNT_RUNS, KVS_HUNT_TIME, KVS_HUNT_SEED and KVS_HUNT_THREADS replace the defaults of their options.
The result is the same with any number of threads. Exits with 1 if it finds a violation.";

const DEFAULT_RUNS: u32 = 10_000;
/// A lower bound for the measured time, which avoids a division by zero in the rate of runs.
const ELAPSED_SECONDS_MIN: f64 = 1e-3;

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

#[derive(clap::Args)]
#[group(conflicts_with = "exhaustive")]
struct RandomOptions {
    /// Check this guarantee, such as linearizable or durable, whether or not the store gives it [default: all that
    /// it gives]
    #[arg(long, value_name = "NAME", value_parser = parse_guarantee)]
    guarantee: Option<Guarantee>,
    /// The number of runs [default: 10000, or 500 for a FILE.rs, unless --time is given]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    runs: Option<u32>,
    /// How long to search, such as 30s, 10min or 8h
    #[arg(long, value_parser = |text: &str| parse_time(text).ok_or("expected a time such as 30s, 10min or 8h"))]
    time: Option<Duration>,
    /// The seed of the first run; each later run adds 1 [default: 1]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// The number of threads [default: one for each core]
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=1_024).map(usize::from))]
    threads: Option<usize>,
    /// The kinds of fault that may occur, separated by commas [default: all that the store must survive; flipped-bit
    /// and damaged-file only with find-damage=off]
    #[arg(long, value_name = "LIST", value_delimiter = ',', value_parser = fault_names())]
    faults: Option<Vec<String>>,
    /// The minimum number of steps in a run, each with at most one request or fault
    #[arg(long, value_name = "N", default_value_t = RequestMix::default().moves)]
    #[arg(value_parser = value_parser!(u32).range(1..=100_000))]
    moves: u32,
    /// The number of keys [default: 2, or enough to reach a second shard]
    #[arg(long, value_name = "N")]
    #[arg(value_parser = value_parser!(u32).range(1..=i64::from(Traffic::KEYS_MAX)))]
    keys: Option<u32>,
    /// The percentage of reads among the operations
    #[arg(long, value_name = "N%", default_value_t = RequestMix::default().reads_percent, value_parser = parse_percent)]
    reads: u32,
    /// The percentage of deletes among the writes [default: 25% if the store supports them]
    #[arg(long, value_name = "N%", value_parser = parse_percent)]
    deletes: Option<u32>,
    /// Don't check that the store makes progress after the faults. Use it if timeouts are shorter than the latency
    #[arg(long)]
    safety_only: bool,
    /// Check only the guarantees to clients, not the internal invariants
    #[arg(long)]
    claims_only: bool,
}

#[derive(clap::Args)]
#[group(requires = "exhaustive")]
struct ExhaustiveOptions {
    /// Send the requests of FILE.kvs, and try every order in which messages can arrive
    #[arg(long)]
    exhaustive: bool,
    /// The maximum number of lost messages
    #[arg(long, value_name = "N", default_value_t = 0)]
    drops: u32,
    /// The maximum number of duplicated messages
    #[arg(long, value_name = "N", default_value_t = 0)]
    duplicates: u32,
    /// The maximum number of crashes
    #[arg(long, value_name = "N", default_value_t = 0)]
    crashes: u32,
    /// The maximum number of timers that fire
    #[arg(long, value_name = "N", default_value_t = 0)]
    timers: u32,
    /// The maximum number of states to explore
    #[arg(long, value_name = "N", default_value_t = Bounds::default().states)]
    states: u64,
}

/// The store to search.
struct HuntTarget {
    config: ClusterConfig,
    /// The requests of each client, if the store was given as a schedule. Only the exhaustive search uses them.
    calls: Vec<(NodeId, Call)>,
}

struct HuntResult {
    /// The failing run, if one was found.
    counterexample: Option<Counterexample>,
    /// Why the failing run may not repeat, if the store turned out to be nondeterministic.
    nondeterminism: Option<String>,
    /// Statistics about the search, as an object for `--json`.
    summary: Value,
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat, library: &Library) -> Result<Status> {
        let HuntTarget { config, calls } = self.target(library)?;
        if self.exhaustive.exhaustive {
            let search = Search::new(config.clone(), CheckTarget::Claims, &[]);
            search
                .start()
                .map_err(|why| error(format!("{why} (--guarantee NAME, without --exhaustive)")))?;
            let mut result = self.exhaustive.run(&config, &calls)?;
            if !self.keep {
                result.counterexample = result.counterexample.map(|found| shrink(&found, &mut |_| true));
            }
            self.print_result(result, &search, format)
        } else {
            let search = self.random_search(config, library);
            let result = self.random.run(&search)?;
            self.print_result(result, &search, format)
        }
    }

    fn print_result(&self, result: HuntResult, search: &Search, format: OutputFormat) -> Result<Status> {
        let HuntResult {
            counterexample,
            nondeterminism,
            mut summary,
        } = result;
        let Some(found) = counterexample else {
            if format == OutputFormat::Json {
                summary["violation"] = Value::Null;
                say!("{summary}")?;
            }
            return Ok(Status::Success);
        };

        let explanation = match nondeterminism {
            Some(why) => format!("{}\nThe run may not repeat, because {why}.", found.describe()),
            None => self.report(&found, search).to_string(),
        };
        // The schedule language can't express the requests of a user-defined data type.
        let has_schedule = found.recording.config.custom.specification.is_none();
        let schedule = has_schedule.then(|| found.schedule().to_string());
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
            print(format_args!("#\n# In real time, it fails at {}:\n{schedule}", found.at))?;
            if stdout().is_terminal() {
                log("To watch this run, add `> found.kvs` to the command, and then run `kvs run found.kvs`.");
            }
        }
        Ok(Status::Failure)
    }

    fn report(&self, found: &Counterexample, search: &Search) -> Report {
        let mut report = if self.keep {
            Report::from_run(found)
        } else if search.allows_moves() {
            Report::reduced(found)
        } else {
            Report::in_full(found)
        };
        if let Some(varied_options) = search.settings.describe_varied_options(found) {
            report.conclusion.push(varied_options);
        }
        report
    }

    /// Whether the first argument is a schedule, rather than the name or the source file of a store.
    fn names_schedule(&self) -> bool {
        self.store == "-" || (self.store.contains(['.', '/']) && !is_rust_file(&self.store))
    }

    fn random_search(&self, config: ClusterConfig, library: &Library) -> Search {
        let RandomOptions {
            guarantee,
            moves,
            keys,
            reads,
            deletes,
            ..
        } = self.random;
        let set_by_user: Vec<&str> = self
            .options
            .iter()
            .filter_map(|option| option.split('=').next())
            .collect();
        let mut search = Search::new(config, guarantee.into(), &set_by_user);

        let hunt = &mut search.settings;
        if let Some(names) = &self.random.faults {
            hunt.faults = Faults::INJECTABLE
                .iter()
                .filter(|fault| names.iter().any(|name| name == fault.name()))
                .collect();
        }
        let deletes_percent = deletes.unwrap_or(hunt.workload.deletes_percent);
        let keys = keys.unwrap_or(hunt.workload.keys);
        hunt.workload = RequestMix {
            moves,
            keys,
            reads_percent: reads,
            deletes_percent,
        };
        hunt.checks_invariants = !self.random.claims_only;
        hunt.checks_progress = !self.random.safety_only;

        // An interpreted store is slow, so it keeps the smaller number of runs that `cargo test` would use.
        let runs = if library.file(hunt.config.name()).is_some() {
            search.runs
        } else {
            DEFAULT_RUNS
        };
        Search {
            runs,
            shrinks: !self.keep,
            ..search
        }
    }

    fn target(&self, library: &Library) -> Result<HuntTarget> {
        let Self { store, options, .. } = self;
        if !self.names_schedule() {
            let config = set_options(source::store(store, library)?.config(), options)?;
            return Ok(HuntTarget {
                config,
                calls: Vec::new(),
            });
        }

        let schedule = schedules::load(store, options, library)?;
        if library
            .file(schedule.config.name())
            .is_some_and(|file| file.running_text() != file.text)
        {
            return Err(error(format!(
                "{store} runs the starting code of its hole: use `kvs scenes`, or run `kvs hunt` on its FILE.rs"
            )));
        }
        Ok(HuntTarget {
            calls: calls(&schedule),
            config: schedule.config,
        })
    }
}

impl RandomOptions {
    /// Runs the search on several threads, with a progress bar.
    fn run(&self, search: &Search) -> Result<HuntResult> {
        search
            .start()
            .map_err(|why| error(format!("{why} (--guarantee NAME)")))?;
        let Self { seed, runs, time, .. } = *self;
        let given = Limits {
            seed,
            runs,
            time,
            threads: self.threads.and_then(NonZeroUsize::new),
        };
        let limits = given.or(Limits::from_environment().map_err(|invalid| error(invalid.to_string()))?);

        let bar = match limits.time {
            Some(_) => progress(0, "{spinner} {human_pos} runs in {elapsed} {msg}"),
            None => progress(
                limits.runs.unwrap_or(search.runs).into(),
                "{wide_bar} {human_pos} of {human_len} runs {msg}",
            ),
        };
        let verdict = search.run_on_threads(limits, &mut |progress| match progress {
            SearchProgress::Searching(runs) => bar.set_position(runs.into()),
            SearchProgress::Shrinking { shrinking, .. } => {
                bar.set_message(format!("shrinking: {} inputs left", shrinking.inputs));
            }
        });
        let elapsed = bar.elapsed();
        drop(bar);

        match verdict {
            SearchVerdict::Invalid(why) => Err(error(why)),
            SearchVerdict::Failed {
                counterexample,
                seed,
                runs,
                nondeterminism,
            } => {
                log(format_args!(
                    "run {runs} fails; after {elapsed:.1?}, the smallest violation comes from seed {seed}"
                ));
                let summary = json!({ "runs": runs, "seed": seed });
                Ok(HuntResult {
                    counterexample: Some(*counterexample),
                    nondeterminism,
                    summary,
                })
            }
            SearchVerdict::Passed(summary) => {
                if self.faults.is_some() {
                    check_faults(&summary, search.settings.faults)?;
                }
                Ok(report_pass(&summary, elapsed))
            }
        }
    }
}

/// Logs what a random search has covered without finding a violation, and returns its result.
fn report_pass(summary: &Summary, elapsed: Duration) -> HuntResult {
    let undecided: u32 = summary.undecided.values().sum();
    let total_runs = summary.runs + summary.unclaimed + undecided;
    let per_second = f64::from(total_runs) / elapsed.as_secs_f64().max(ELAPSED_SECONDS_MIN);
    log(format_args!(
        "{summary}\n  that took {elapsed:.1?}: {per_second:.0} runs a second"
    ));

    let untested: Vec<&str> = summary.untested.iter().map(|untested| untested.what.as_str()).collect();
    let summary = json!({
        "runs": summary.runs,
        "unclaimed": summary.unclaimed,
        "undecided": undecided,
        "seed": null,
        "setting": summary.setting(),
        "checked": summary.checked(),
        "untested": untested,
    });
    HuntResult {
        counterexample: None,
        nondeterminism: None,
        summary,
    }
}

/// Fails if a fault that the user asked for never occurred, such as a partition in a store with only one server.
fn check_faults(summary: &Summary, faults: Faults) -> Result<()> {
    let Some(missing) = faults.iter().find(|fault| !summary.faults.contains(fault)) else {
        return Ok(());
    };
    let need = match missing {
        Fault::FlippedBit | Fault::DamagedFile => "a store that writes to its disk, and ",
        Fault::EarlyTimer => "a store that has timers, and ",
        Fault::Resharding => "a store whose servers can join and leave, and ",
        Fault::PartialView => "resharding, and ",
        Fault::Partition => "several servers, and ",
        _ => "",
    };
    Err(error(format!(
        "--faults: no run had {missing}, so that was not tested: it needs {need}enough runs"
    )))
}

impl ExhaustiveOptions {
    /// Explores the states that `calls` can lead to, and stops at the first violation.
    fn run(&self, config: &ClusterConfig, calls: &[(NodeId, Call)]) -> Result<HuntResult> {
        if !config.testability().can_clone {
            return Err(error(
                "--exhaustive must clone the process: use `Servers::new` or `Servers::with_clone`",
            ));
        }
        let writes = calls.iter().filter(|(_, call)| call.op.is_write()).count();
        if writes == 0 {
            return Err(error(
                "--exhaustive needs a schedule FILE.kvs with at least one write, such as `put x=1`",
            ));
        }

        let Self {
            drops,
            duplicates,
            crashes,
            timers,
            states,
            ..
        } = *self;
        let bounds = Bounds {
            drops,
            duplicates,
            crashes,
            timers,
            states,
        };
        let bar = progress(states, "{spinner} {human_pos} states");
        let explored = explore(config, calls, bounds, &mut |states| {
            bar.set_position(states);
            true
        });
        drop(bar);

        if explored.found.is_none() && explored.is_vacuous {
            let hint = if explored.is_complete {
                "allow more --timers, for example to elect a leader"
            } else {
                "allow more --states"
            };
            return Err(error(format!(
                "no request was answered in any state, so nothing was tested: {hint}"
            )));
        }

        let setting = describe_setting(config.servers, &self.describe_faults());
        let mut checked: Vec<String> = config.strongest_claims().iter().map(Claim::title).collect();
        checked.push("invariants".into());
        let checked = checked.join(", ");
        log_exploration(&explored);
        if explored.found.is_none() {
            log(format_args!("{setting}; checked: {checked}"));
            if writes == calls.len() {
                log("The schedule has no read, so no wrong read could be found: add one, such as `get x`.");
            }
        }

        let summary = json!({
            "states": explored.states,
            "transitions": explored.steps,
            "is_complete": explored.is_complete,
            "setting": setting,
            "checked": checked,
        });
        Ok(HuntResult {
            counterexample: explored.found,
            nondeterminism: None,
            summary,
        })
    }

    /// Describes each kind of fault that is allowed, as in `drops up to 2`.
    fn describe_faults(&self) -> Vec<String> {
        [
            ("drops", self.drops),
            ("duplicates", self.duplicates),
            ("crashes", self.crashes),
            ("timers", self.timers),
        ]
        .into_iter()
        .filter(|(_, limit)| *limit > 0)
        .map(|(name, limit)| format!("{name} up to {limit}"))
        .collect()
    }
}

fn log_exploration(explored: &Exploration<Counterexample>) {
    let result = match explored.found {
        Some(_) if explored.is_nearest => "found a violation on one of the shortest paths",
        Some(_) => "found a violation",
        None if explored.is_complete => "explored all reachable states, no violation found",
        None => "reached the --states limit, no violation found so far",
    };
    let Exploration {
        states,
        steps,
        max_depth: deepest,
        ..
    } = explored;
    log(format_args!(
        "{states} distinct states, {steps} transitions, at most {deepest} steps deep: {result}"
    ));
}

fn fault_names() -> PossibleValuesParser {
    PossibleValuesParser::new(Faults::INJECTABLE.iter().map(Fault::name).chain(["none"]))
}

fn parse_guarantee(name: &str) -> Result<Guarantee> {
    Guarantee::named(name).ok_or_else(|| {
        let names: Vec<String> = Guarantee::ALL.into_iter().map(Guarantee::name).collect();
        error(format!("choose one of {}", names.join(", ")))
    })
}

fn parse_percent(text: &str) -> Result<u32> {
    let number = text
        .strip_suffix('%')
        .unwrap_or(text)
        .parse()
        .ok()
        .filter(|percent| *percent <= 100);
    number.ok_or_else(|| error("expected a percentage from 0% to 100%"))
}

fn calls(schedule: &Schedule) -> Vec<(NodeId, Call)> {
    let mut calls = Vec::new();
    for line in &schedule.lines {
        if let Statement::Call { client, call, .. } = &line.statement {
            calls.push((*client, Call::clone(call)));
        }
    }
    calls
}
