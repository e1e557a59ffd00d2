//! `kvs hunt`: searches for a run that breaks a guarantee.
//!
//! The result does not depend on the number of threads: it is always the violation with the lowest seed.

use std::io::{IsTerminal, stdout};
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::value_parser;
use kvs_core::fault::{Fault, Faults};
use kvs_core::guard;
use kvs_core::message::{Call, Traffic};
use kvs_core::process::NodeId;
use kvs_core::zoo::{Architecture, Guarantee};
use kvs_sim::explore::exhaustive::{Bounds, explore};
use kvs_sim::explore::{Finding, Hunt, RequestMix, Tally, setting, shrink};
use kvs_sim::schedule::{Line, Schedule, Statement};
use kvs_sim::story::Report;
use serde_json::{Value, json};

use super::output::{BAD, Format, Status, paint, progress, say};
use super::run;
use crate::{Result, error, find_store, log, print, set_options};

const AFTER_HELP: &str = "\
Tells the smallest run that it finds, and prints it as a schedule, which `kvs run` replays.

Examples:
  kvs hunt raft replicas=5                            does Raft keep its guarantees?
  kvs hunt gossip --guarantee linearizable            why isn't gossip linearizable?
  kvs hunt local dedupe=off > found.kvs               what breaks without this rule?
  kvs hunt found.kvs --exhaustive --duplicates 1      try every order of the messages

Exits with 1 if it finds a violation.";

/// Search random runs for one that breaks a guarantee, and shrink it
#[derive(clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Arguments {
    /// A store (see `kvs stores`), or a schedule FILE.kvs that names one (- for standard input)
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
    /// Check only this guarantee, such as linearizable or durable, whether or not the store gives it [default: all that
    /// it gives, and its invariants]
    #[arg(long, value_name = "NAME", value_parser = parse_guarantee)]
    guarantee: Option<Guarantee>,
    /// The number of runs
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    #[arg(value_parser = value_parser!(u64).range(1..))]
    runs: u64,
    /// The seed of the first run; each further one adds 1
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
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
    /// The number of keys
    #[arg(long, value_name = "N", default_value_t = RequestMix::default().keys)]
    #[arg(value_parser = value_parser!(u32).range(1..=i64::from(Traffic::KEYS_MAX)))]
    keys: u32,
    /// The percentage of reads among the operations
    #[arg(long, value_name = "N%", default_value_t = RequestMix::default().reads_percent, value_parser = parse_percent)]
    reads: u32,
    /// The percentage of deletes among the writes
    #[arg(long, value_name = "N%", default_value_t = RequestMix::default().deletes_percent)]
    #[arg(value_parser = parse_percent)]
    deletes: u32,
    /// Don't check that the store recovers after the faults. Use it if timeouts are shorter than the latency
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
    /// The most messages that get lost
    #[arg(long, value_name = "N", default_value_t = 0)]
    drops: u32,
    /// The most messages that arrive twice
    #[arg(long, value_name = "N", default_value_t = 0)]
    duplicates: u32,
    /// The most crashes
    #[arg(long, value_name = "N", default_value_t = 0)]
    crashes: u32,
    /// The most timers that fire
    #[arg(long, value_name = "N", default_value_t = 0)]
    timers: u32,
    /// The most states to explore
    #[arg(long, value_name = "N", default_value_t = Bounds::default().states)]
    states: u64,
}

impl Arguments {
    pub(super) fn execute(self, format: Format) -> Result<Status> {
        let (architecture, calls) = self.target()?;
        let hunt = self.with_varied_options(self.random.hunt(architecture.clone()));
        let (found, mut summary) = match self.exhaustive.exhaustive {
            true => self.exhaustive.search(&architecture, &calls)?,
            false => self.random.search(&hunt)?,
        };
        let found = found.map(|found| if self.keep { found } else { shrink_finding(&found) });
        let tell = |found| {
            let mut report = if self.keep { Report::of_run(found) } else { Report::reduced(found, None) };
            report.conclusion.extend(hunt.varied_in(found));
            report
        };
        match (format, &found) {
            (Format::Json, _) => {
                summary["violation"] = json!(found.as_ref().map(|found| {
                    let (explanation, schedule) = (tell(found).to_string(), found.schedule().to_string());
                    json!({ "name": found.breach.name(), "explanation": explanation, "schedule": schedule })
                }));
                say!("{summary}")?;
            }
            (Format::Text, Some(found)) => {
                let report = tell(found);
                let told = Report { verdict: paint(BAD, &report.verdict), ..report }.to_string().replace('\n', "\n# ");
                print(format_args!("# {told}\n#\n# In real time, it fails at {}:\n{}", found.at, found.schedule()))?;
                if stdout().is_terminal() {
                    log("To watch this run, add `> found.kvs` to the command, and then run `kvs run found.kvs`.");
                }
            }
            (Format::Text, None) => {}
        }
        Ok(Status::success_if(found.is_none()))
    }

    fn names_schedule(&self) -> bool {
        self.store == "-" || self.store.contains(['.', '/'])
    }

    /// Lets a search vary the options that the command doesn't set. A schedule fixes all of them.
    fn with_varied_options(&self, hunt: Hunt) -> Hunt {
        let set_by_user: Vec<&str> = self.options.iter().filter_map(|option| option.split('=').next()).collect();
        if self.names_schedule() { hunt } else { hunt.varying_all_but(&set_by_user) }
    }

    /// Returns the store, and the requests of its schedule if it has one.
    fn target(&self) -> Result<(Architecture, Vec<(NodeId, Call)>)> {
        let Self { store, options, .. } = self;
        if !self.names_schedule() {
            return Ok((set_options(find_store(store)?.architecture(), options)?, Vec::new()));
        }
        run::parse(store, options).map(|schedule| (schedule.architecture.clone(), calls(&schedule)))
    }
}

impl RandomRuns {
    /// Returns the violation with the lowest seed, and a summary for `--json`.
    fn search(&self, hunt: &Hunt) -> Result<(Option<Finding>, Value)> {
        hunt.check_target().map_err(|why| error(format!("{why} (--guarantee NAME)")))?;
        let too_high = || error(format!("--seed plus --runs must be at most {}: choose a lower seed", u64::MAX));
        let lowest_seed = AtomicU64::new(self.seed.checked_add(self.runs).ok_or_else(too_high)?);
        let bar = progress(self.runs, "{wide_bar} {human_pos} of {human_len} runs, {eta} left");
        let (next, lowest) = (AtomicU64::new(0), Mutex::new(None::<(u64, Finding)>));
        let work = || {
            let mut tally = Tally::default();
            loop {
                let seed = self.seed.saturating_add(next.fetch_add(1, Ordering::Relaxed));
                // Later seeds no longer matter after a finding, but all earlier ones must finish.
                if seed >= lowest_seed.load(Ordering::Relaxed) {
                    return tally;
                }
                guard::SEED.set(Some(seed));
                let Some(finding) = hunt.run_counted(seed, &mut tally) else {
                    bar.inc(1);
                    continue;
                };
                let mut lowest = lowest.lock().unwrap_or_else(PoisonError::into_inner);
                if lowest.as_ref().is_none_or(|(known, _)| seed < *known) {
                    *lowest = Some((seed, finding));
                    lowest_seed.fetch_min(seed, Ordering::Relaxed);
                }
            }
        };
        let threads = self.threads.unwrap_or_else(|| thread::available_parallelism().map_or(1, NonZeroUsize::get));
        let all = Mutex::new(Tally::default());
        let count = || {
            let tally = work();
            all.lock().unwrap_or_else(PoisonError::into_inner).merge(&tally);
        };
        thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(count))));
        let tally = all.into_inner().unwrap_or_else(PoisonError::into_inner);
        let took = bar.elapsed();
        drop(bar);
        let (seed, found) = lowest.into_inner().unwrap_or_else(PoisonError::into_inner).unzip();
        let (done, verdict) = match seed {
            Some(seed) => (seed - self.seed + 1, format!("violation found with seed {seed}")),
            None => {
                let hint = "look at --reads, --safety-only and the options of the store";
                tally.check().map_err(|why| error(format!("{why}: {hint}")))?;
                if self.faults.is_some() {
                    tally.check_faults(hunt.faults).map_err(|why| error(format!("--faults: {why}")))?;
                }
                let Tally { answered, requests, undecided, .. } = tally;
                let undecided = if undecided > 0 { format!("; {undecided} runs undecided") } else { String::new() };
                let tested = format!("{}; {answered} of {requests} requests answered{undecided}", hunt.setting());
                let lines = [vec![format!("none broke {}", hunt.target()), tested], tally.coverage.clauses()].concat();
                (self.runs, lines.join("\n"))
            }
        };
        let per_second = done as f64 / took.as_secs_f64().max(1e-3);
        let s = if done == 1 { "" } else { "s" };
        log(format_args!("{done} run{s} in {took:.1?}, {per_second:.0} a second: {verdict}"));
        let summary = json!({
            "runs": done, "undecided": tally.undecided, "seed": seed, "setting": hunt.setting(),
            "target": hunt.target(),
        });
        Ok((found, summary))
    }

    fn hunt(&self, mut architecture: Architecture) -> Hunt {
        guard::protect(&mut architecture);
        let mut hunt = Hunt::new(architecture);
        if let Some(names) = &self.faults {
            hunt.faults =
                Faults::INJECTABLE.iter().filter(|fault| names.iter().any(|name| name == fault.name())).collect();
        }
        let Self { moves, keys, reads: reads_percent, deletes: deletes_percent, .. } = *self;
        Hunt {
            workload: RequestMix { moves, keys, reads_percent, deletes_percent },
            goal: self.guarantee,
            watches_inside: !self.claims_only,
            judges_liveness: !self.safety_only,
            ..hunt
        }
    }
}

impl EveryOrder {
    /// Returns the first violation, and a summary for `--json`.
    fn search(&self, architecture: &Architecture, calls: &[(NodeId, Call)]) -> Result<(Option<Finding>, Value)> {
        if architecture.properties().lacks_clone {
            return Err(error("--exhaustive must clone the process: use `Servers::new` or `Servers::with_clone`"));
        }
        let writes = calls.iter().filter(|(_, call)| call.op.is_write()).count();
        if writes == 0 {
            return Err(error("--exhaustive needs a schedule FILE.kvs with at least one write, such as `put x=1`"));
        }
        let hunt = Hunt::new(architecture.clone());
        hunt.check_target().map_err(|why| error(format!("{why} (--guarantee NAME, without --exhaustive)")))?;
        let Self { drops, duplicates, crashes, timers, states, .. } = *self;
        let bounds = Bounds { drops, duplicates, crashes, timers, states };
        let bar = progress(states, "{spinner} {human_pos} states");
        let explored = explore(architecture, calls, bounds, &mut |states| {
            bar.set_position(states);
            true
        });
        drop(bar);
        if explored.found.is_none() && explored.is_vacuous {
            let hint =
                if explored.is_complete { "allow more --timers, as for an election" } else { "allow more --states" };
            return Err(error(format!("no request was answered in any state, so nothing was tested: {hint}")));
        }
        let faults = [("drops", drops), ("duplicates", duplicates), ("crashes", crashes), ("timers", timers)];
        let faults =
            faults.into_iter().filter(|(_, most)| *most > 0).map(|(name, most)| format!("{name} up to {most}"));
        let (setting, target) = (setting(architecture.servers, &faults.collect::<Vec<_>>()), hunt.target());
        let result = match (&explored.found, explored.is_complete) {
            (Some(_), _) if explored.is_nearest => "found a violation on one of the shortest paths",
            (Some(_), _) => "found a violation",
            (None, true) => "explored all reachable states, no violation found",
            (None, false) => "reached the limit --states, no violation found so far",
        };
        let (states, steps, deepest) = (explored.states, explored.steps, explored.deepest);
        log(format_args!("{states} distinct states, {steps} transitions, at most {deepest} steps deep: {result}"));
        if explored.found.is_none() {
            log(format_args!("{setting}; none of the states broke {target}"));
            if writes == calls.len() {
                log("The schedule has no read, so no wrong read could be found: add one, such as `get x`.");
            }
        }
        let summary = json!({
            "states": states, "transitions": steps, "is_complete": explored.is_complete, "setting": setting,
            "target": target,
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

fn shrink_finding(found: &Finding) -> Finding {
    let bar = progress(0, "{spinner} shrinking: {pos} attempts, {msg}");
    let small = shrink(found, &mut |progress| {
        bar.set_position(progress.tried);
        bar.set_message(format!("{} inputs left", progress.inputs));
        true
    });
    drop(bar);
    let inputs = |finding: &Finding| finding.recording.inputs().len();
    log(format_args!("shrunk the run from {} requests and faults to {}", inputs(found), inputs(&small)));
    small
}
