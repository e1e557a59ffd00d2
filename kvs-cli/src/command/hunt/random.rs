//! The default search of `kvs hunt`, which tries runs with random requests and faults.
//!
//! [`RandomOptions`] turns the command-line options into the simulator's [`Search`], runs it, and logs what it covered.
//! The parent module prints the failing run, if there is one.

use std::num::NonZeroUsize;
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::value_parser;
use kvs_lesson::library::Library;
use kvs_process::message::Traffic;
use kvs_process::store::{ClusterConfig, Fault, Faults, Guarantee};
use kvs_search::explore::RequestMix;
use kvs_search::search::{Limits, Search, SearchProgress, SearchVerdict, Summary, parse_time};
use serde_json::json;

use super::HuntResult;
use crate::command::output::progress;
use crate::{Result, error, log};

const DEFAULT_RUNS: u32 = 10_000;
/// Without a terminal for the progress bar, a line reports the progress after this long, and then ever less often.
const FIRST_NOTICE: Duration = Duration::from_secs(10);
/// A lower bound on the elapsed time, so that computing the runs per second never divides by zero.
const ELAPSED_SECONDS_MIN: f64 = 1e-3;

#[derive(clap::Args)]
#[group(conflicts_with = "exhaustive")]
pub(super) struct RandomOptions {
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

impl RandomOptions {
    /// Sets up the search. Some of its runs vary the store's options, except for those named in `fixed_options`.
    pub(super) fn build_search(&self, config: ClusterConfig, fixed_options: &[&str], library: &Library) -> Search {
        let mut search = Search::new(config, self.guarantee.into(), fixed_options);

        let settings = &mut search.settings;
        if let Some(names) = &self.faults {
            settings.faults = Faults::INJECTABLE
                .iter()
                .filter(|fault| names.iter().any(|name| name == fault.name()))
                .collect();
        }
        settings.workload = RequestMix {
            moves: self.moves,
            keys: self.keys.unwrap_or(settings.workload.keys),
            reads_percent: self.reads,
            deletes_percent: self.deletes.unwrap_or(settings.workload.deletes_percent),
        };
        settings.checks_invariants = !self.claims_only;
        settings.checks_progress = !self.safety_only;

        // An interpreted store is slow, so it keeps the smaller number of runs that `Search::new` has chosen.
        let is_interpreted = library.file(settings.config.name()).is_some();
        if !is_interpreted {
            search.runs = DEFAULT_RUNS;
        }
        search
    }

    /// Runs the search on several threads, with a progress bar.
    pub(super) fn run(&self, search: &Search) -> Result<HuntResult> {
        // `start` doesn't simulate any runs. We only call it to verify that the requested checks apply to the store.
        search
            .start()
            .map_err(|why| error(format!("{why} (--guarantee NAME)")))?;
        let limits = self.limits()?;

        let bar = match limits.time {
            Some(_) => progress(0, "{spinner} {human_pos} runs in {elapsed} {msg}"),
            None => progress(
                limits.runs.unwrap_or(search.runs).into(),
                "{wide_bar} {human_pos} of {human_len} runs {msg}",
            ),
        };
        let mut next_notice = FIRST_NOTICE;
        let verdict = search.run_on_threads(limits, &mut |progress| match progress {
            SearchProgress::Searching(runs) => {
                bar.set_position(runs.into());
                if bar.is_hidden() && bar.elapsed() >= next_notice {
                    log(format_args!("still searching, after {runs} runs"));
                    next_notice = bar.elapsed() * 2;
                }
            }
            SearchProgress::Shrinking { shrinking, .. } => {
                bar.set_message(format!("shrinking: {} inputs left", shrinking.inputs));
            }
        });
        let elapsed = bar.elapsed();
        drop(bar);

        match verdict {
            SearchVerdict::Invalid(why) => Err(error(why)),
            SearchVerdict::Failed {
                run,
                seed,
                runs,
                nondeterminism,
            } => {
                log(format_args!(
                    "run {runs} fails; after {elapsed:.1?}, the smallest violation comes from seed {seed}"
                ));
                let summary = json!({ "runs": runs, "seed": seed });
                Ok(HuntResult {
                    run: Some(*run),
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

    /// Returns the limits of the search. Any limit that isn't set on the command line comes from the `KVS_HUNT_*`
    /// environment variables.
    fn limits(&self) -> Result<Limits> {
        let given = Limits {
            seed: self.seed,
            runs: self.runs,
            time: self.time,
            threads: self.threads.and_then(NonZeroUsize::new),
        };
        let from_environment = Limits::from_environment().map_err(|invalid| error(invalid.to_string()))?;
        Ok(given.or(from_environment))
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
        run: None,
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
