//! `kvs hunt`: searches for a run that breaks a guarantee.

use std::io::{IsTerminal, stdout};
use std::num::NonZeroUsize;
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::value_parser;
use kvs_lesson::author::is_rust;
use kvs_lesson::library::Library;
use kvs_process::message::{Call, Traffic};
use kvs_process::process::NodeId;
use kvs_process::store::{Claim, ClusterConfig, Fault, Faults, Guarantee};
use kvs_sim::explore::exhaustive::{Bounds, explore};
use kvs_sim::explore::{CheckTarget, Counterexample, RequestMix, shrink};
use kvs_sim::schedule::{Line, Schedule, Statement};
use kvs_sim::search::{Limits, Search, SearchProgress, SearchVerdict, Summary, parse_time, setting};
use kvs_sim::story::Report;
use serde_json::{Value, json};

use super::output::{BAD, Format, Status, paint, progress, say};
use super::{run, source};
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
    random: RandomRuns,
    #[command(flatten, next_help_heading = "Every order")]
    exhaustive: EveryOrder,
}

#[derive(clap::Args)]
#[group(conflicts_with = "exhaustive")]
struct RandomRuns {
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
struct EveryOrder {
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

impl Arguments {
    pub(super) fn execute(self, format: Format, library: &Library) -> Result<Status> {
        let (config, calls) = self.target(library)?;
        let (verdict, search, mut summary) = if self.exhaustive.exhaustive {
            let search = Search::new(config.clone(), CheckTarget::Claims, &[]);
            search.start().map_err(|why| error(format!("{why} (--guarantee NAME, without --exhaustive)")))?;
            let (found, summary) = self.exhaustive.search(&config, &calls)?;
            (found.map(|found| (if self.keep { found } else { shrink(&found, &mut |_| true) }, None)), search, summary)
        } else {
            let search = self.search(config, library);
            let (found, summary) = self.random.run(&search)?;
            (found, search, summary)
        };
        let Some((found, nondeterminism)) = verdict else {
            if format == Format::Json {
                summary["violation"] = Value::Null;
                say!("{summary}")?;
            }
            return Ok(Status::Success);
        };
        let told = match nondeterminism {
            Some(why) => format!("{}\nThe run may not repeat, because {why}.", found.describe()),
            None => self.report(&found, &search).to_string(),
        };
        // Schedules have no words for the requests of a user's type.
        let has_schedule = found.recording.config.custom.specification.is_none();
        let schedule = has_schedule.then(|| found.schedule().to_string());
        if format == Format::Json {
            let run = json!({ "seed": found.recording.seed, "inputs": found.recording.inputs() });
            summary["violation"] =
                json!({ "name": found.violation.name(), "explanation": told, "schedule": schedule, "run": run });
            say!("{summary}")?;
            return Ok(Status::Failure);
        }
        let (headline, rest) = told.split_at(told.find('\n').unwrap_or(told.len()));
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
        let mut report = match (self.keep, search.allows_moves()) {
            (true, _) => Report::of_run(found),
            (false, true) => Report::reduced(found),
            (false, false) => Report::in_full(found),
        };
        report.conclusion.extend(search.hunt.varied_in(found));
        report
    }

    fn names_schedule(&self) -> bool {
        self.store == "-" || (self.store.contains(['.', '/']) && !is_rust(&self.store))
    }

    fn search(&self, config: ClusterConfig, library: &Library) -> Search {
        let RandomRuns { guarantee, moves, keys, reads, deletes, .. } = self.random;
        let set_by_user: Vec<&str> = self.options.iter().filter_map(|option| option.split('=').next()).collect();
        let mut search = Search::new(config, guarantee.into(), &set_by_user);
        let hunt = &mut search.hunt;
        if let Some(names) = &self.random.faults {
            hunt.faults =
                Faults::INJECTABLE.iter().filter(|fault| names.iter().any(|name| name == fault.name())).collect();
        }
        let deletes_percent = deletes.unwrap_or(hunt.workload.deletes_percent);
        let keys = keys.unwrap_or(hunt.workload.keys);
        hunt.workload = RequestMix { moves, keys, reads_percent: reads, deletes_percent };
        (hunt.watches_inside, hunt.checks_progress) = (!self.random.claims_only, !self.random.safety_only);
        // A file is slower, and gets the runs that it has under `cargo test`.
        let runs = if library.file(hunt.config.name()).is_some() { search.runs } else { DEFAULT_RUNS };
        Search { runs, shrinks: !self.keep, ..search }
    }

    /// Returns the store, and the requests of its schedule if it has one.
    fn target(&self, library: &Library) -> Result<(ClusterConfig, Vec<(NodeId, Call)>)> {
        let Self { store, options, .. } = self;
        if !self.names_schedule() {
            return Ok((set_options(source::store(store, library)?.config(), options)?, Vec::new()));
        }
        let schedule = run::parse(store, options, library)?;
        if library.file(schedule.config.name()).is_some_and(|file| file.running_text() != file.text) {
            return Err(error(format!(
                "{store} runs the starting code of its hole: use `kvs scenes`, or run `kvs hunt` on its FILE.rs"
            )));
        }
        Ok((schedule.config.clone(), calls(&schedule)))
    }
}

/// A run that fails, with the reason if it doesn't repeat.
type Found = (Counterexample, Option<String>);

impl RandomRuns {
    /// Returns the violation with the lowest seed, and a summary for `--json`.
    fn run(&self, search: &Search) -> Result<(Option<Found>, Value)> {
        search.start().map_err(|why| error(format!("{why} (--guarantee NAME)")))?;
        let Self { seed, runs, time, .. } = *self;
        let given = Limits { seed, runs, time, threads: self.threads.and_then(NonZeroUsize::new) };
        let limits = given.or(Limits::from_environment().map_err(error)?);
        let bar = match limits.time {
            Some(_) => progress(0, "{spinner} {human_pos} runs in {elapsed} {msg}"),
            None => {
                progress(limits.runs.unwrap_or(search.runs).into(), "{wide_bar} {human_pos} of {human_len} runs {msg}")
            }
        };
        let verdict = search.run_on_threads(limits, &mut |progress| match progress {
            SearchProgress::Searching(runs) => bar.set_position(runs.into()),
            SearchProgress::Shrinking(.., shrinking) => {
                bar.set_message(format!("shrinking: {} inputs left", shrinking.inputs));
            }
        });
        let took = bar.elapsed();
        drop(bar);
        match verdict {
            SearchVerdict::Invalid(why) => Err(error(why)),
            SearchVerdict::Failed { counterexample, seed, runs, nondeterminism } => {
                log(format_args!("run {runs} fails; after {took:.1?}, the smallest violation comes from seed {seed}"));
                Ok((Some((*counterexample, nondeterminism)), json!({ "runs": runs, "seed": seed })))
            }
            SearchVerdict::Passed(summary) => {
                if self.faults.is_some() {
                    check_faults(&summary, search.hunt.faults)?;
                }
                let undecided: u32 = summary.undecided.values().sum();
                let per_second = f64::from(summary.runs + summary.unclaimed + undecided) / took.as_secs_f64().max(1e-3);
                log(format_args!("{summary}\n  that took {took:.1?}: {per_second:.0} runs a second"));
                let untested: Vec<&str> = summary.untested.iter().map(|untested| untested.what.as_str()).collect();
                let json = json!({
                    "runs": summary.runs, "unclaimed": summary.unclaimed, "undecided": undecided, "seed": null,
                    "setting": summary.setting(), "checked": summary.checked(), "untested": untested,
                });
                Ok((None, json))
            }
        }
    }
}

/// Checks that the runs had the faults that a user has asked for by name. Some can't hit every store.
fn check_faults(summary: &Summary, faults: Faults) -> Result<()> {
    let Some(missing) = faults.iter().find(|fault| !summary.faults.contains(fault)) else { return Ok(()) };
    let need = match missing {
        Fault::FlippedBit | Fault::DamagedFile => "a store that writes to its disk, and ",
        Fault::EarlyTimer => "a store that has timers, and ",
        Fault::Resharding => "a store whose servers can join and leave, and ",
        Fault::PartialView => "resharding, and ",
        Fault::Partition => "several servers, and ",
        _ => "",
    };
    Err(error(format!("--faults: no run had {missing}, so that was not tested: it needs {need}enough runs")))
}

impl EveryOrder {
    /// Returns the first violation, and a summary for `--json`.
    fn search(&self, config: &ClusterConfig, calls: &[(NodeId, Call)]) -> Result<(Option<Counterexample>, Value)> {
        if !config.testability().can_clone {
            return Err(error("--exhaustive must clone the process: use `Servers::new` or `Servers::with_clone`"));
        }
        let writes = calls.iter().filter(|(_, call)| call.op.is_write()).count();
        if writes == 0 {
            return Err(error("--exhaustive needs a schedule FILE.kvs with at least one write, such as `put x=1`"));
        }
        let Self { drops, duplicates, crashes, timers, states, .. } = *self;
        let bounds = Bounds { drops, duplicates, crashes, timers, states };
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
            return Err(error(format!("no request was answered in any state, so nothing was tested: {hint}")));
        }
        let faults = [("drops", drops), ("duplicates", duplicates), ("crashes", crashes), ("timers", timers)];
        let faults =
            faults.into_iter().filter(|(_, most)| *most > 0).map(|(name, most)| format!("{name} up to {most}"));
        let setting = setting(config.servers, &faults.collect::<Vec<_>>());
        let claims: Vec<String> = config.own_claims().iter().map(Claim::title).collect();
        let checked = [claims, vec!["invariants".into()]].concat().join(", ");
        let result = match (&explored.found, explored.is_complete) {
            (Some(_), _) if explored.is_nearest => "found a violation on one of the shortest paths",
            (Some(_), _) => "found a violation",
            (None, true) => "explored all reachable states, no violation found",
            (None, false) => "reached the --states limit, no violation found so far",
        };
        let (states, steps, deepest) = (explored.states, explored.steps, explored.deepest);
        log(format_args!("{states} distinct states, {steps} transitions, at most {deepest} steps deep: {result}"));
        if explored.found.is_none() {
            log(format_args!("{setting}; checked: {checked}"));
            if writes == calls.len() {
                log("The schedule has no read, so no wrong read could be found: add one, such as `get x`.");
            }
        }
        let summary = json!({
            "states": states, "transitions": steps, "is_complete": explored.is_complete, "setting": setting,
            "checked": checked,
        });
        Ok((explored.found, summary))
    }
}

fn fault_names() -> PossibleValuesParser {
    PossibleValuesParser::new(Faults::INJECTABLE.iter().map(Fault::name).chain(["none"]))
}

fn parse_guarantee(name: &str) -> std::result::Result<Guarantee, String> {
    Guarantee::named(name).ok_or_else(|| {
        let names: Vec<String> = Guarantee::ALL.into_iter().map(Guarantee::name).collect();
        format!("choose one of {}", names.join(", "))
    })
}

fn parse_percent(text: &str) -> std::result::Result<u32, &'static str> {
    let number = text.strip_suffix('%').unwrap_or(text).parse().ok().filter(|percent| *percent <= 100);
    number.ok_or("expected a percentage from 0% to 100%")
}

fn calls(schedule: &Schedule) -> Vec<(NodeId, Call)> {
    let call = |line: &Line| match &line.statement {
        Statement::Call { client, call, .. } => Some((*client, Call::clone(call))),
        _ => None,
    };
    schedule.lines.iter().filter_map(call).collect()
}
