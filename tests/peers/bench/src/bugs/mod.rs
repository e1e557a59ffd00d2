//! Measures how soon the usual `hunt` finds known bugs, and each missing rule of the book's small Raft.
//!
//! For the rules, `stateright` searches a model of the same Raft: with random walks, which it doesn't shrink, and
//! breadth first, which gives the shortest counterexample. All times are processor times.

mod raft_model;

use std::sync::atomic::{AtomicBool, Ordering};

use kvs_book::noraft::v0_4;
use kvs_book::raft::{Rule, server};
use kvs_libraries::raft_rs;
use kvs_process::options::SafetyRule;
use kvs_process::store::{ClusterConfig, ProcessOptions, StoreInfo};
use kvs_search::explore::CheckTarget;
use kvs_search::search::{Limits, Search, SearchVerdict, Shrinking};
use kvs_zoo::{Guarantee, Hunt, Process, Seed, Servers, hunt};
use stateright::{Checker, CheckerBuilder, Model, UniformChooser};

use self::raft_model::RaftModel;
use crate::table::{Figures, Row, time};
use crate::timing::{median, processor_time};

/// The searches for each bug in the table of bugs, each with other seeds.
const SEARCHES: u64 = 10;
/// The searches for each rule in the table of peers.
const SEARCHES_IN_SUMMARY: u64 = 3;
/// How many states a search of `stateright` may generate. Breadth first, they take some GB of memory.
const STATES_MAX: usize = 3_000_000;

/// A store that is known to fail.
pub struct Bug {
    pub name: &'static str,
    hunt: Hunt,
    /// The same store, for a search that stops before shrinking.
    config: ClusterConfig,
    /// For the small Raft, the missing rule's position in `Rule::OPTIONS`.
    rule: Option<usize>,
}

impl Bug {
    fn new<P: Process<Options: ProcessOptions>>(name: &'static str, store: Servers<P>, rule: Option<usize>) -> Self {
        let hunt = hunt(&store);
        let store = store.into_store(StoreInfo::named("buggy")).expect("its options fit");
        Self {
            name,
            hunt,
            config: store.config(),
            rule,
        }
    }
}

/// A search that has found its bug.
struct Found {
    /// The runs up to the first that fails.
    runs: u32,
    /// The seconds until a run fails.
    finding: f64,
    /// The further seconds until the report is written.
    shrinking: f64,
    /// The requests and faults that are left after shrinking.
    steps: usize,
    /// The lines of the report.
    lines: usize,
}

pub fn all() -> Vec<Bug> {
    let libraries = [
        Bug::new("noraft-0.4.0", v0_4::server(), None),
        Bug::new("raft-rs-leases", raft_rs::store().option("confirm-reads", "off"), None),
    ];
    libraries.into_iter().chain(missing_rules()).collect()
}

fn missing_rules() -> impl Iterator<Item = Bug> {
    let rules = Rule::OPTIONS.iter().enumerate();
    rules.map(|(index, rule)| Bug::new(rule.name, server().option(rule.name, "off"), Some(index)))
}

/// Sums up the missing rules, beside random walks.
pub fn rows() -> Vec<Row> {
    hunt(&server())
        .check(Guarantee::Linearizability)
        .expect("the store passes with all rules");
    check_model();
    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for bug in missing_rules() {
        for nth in 0..SEARCHES_IN_SUMMARY {
            ours.push(search(&bug, nth));
            theirs.push(walk(bug.rule, nth));
        }
    }
    let task = format!("searches that find a missing rule of Raft, of {}", ours.len());
    let found = Figures::Count(ours.iter().flatten().count(), theirs.iter().flatten().count());
    let finding = median_time(ours.iter().map(|found| found.as_ref().map(|found| found.finding)));
    let shrinking = median(ours.iter().flatten().map(|found| found.shrinking));
    vec![
        Row::new(task, "stateright", found),
        Row::new(
            "find a failing run",
            "stateright",
            Figures::Seconds(finding, median_time(theirs)),
        ),
        Row::new(
            "shrink that run, and write its report",
            "stateright",
            Figures::OnlyOurs(shrinking),
        ),
    ]
}

/// Prints a table with the medians for each bug.
pub fn print(bugs: Vec<Bug>) {
    check_model();
    println!("| bug or rule | found by | runs | finding | shrinking | steps | lines | breadth first | random walks |");
    println!("|---|--:|--:|--:|--:|--:|--:|--:|--:|");
    for bug in bugs {
        let theirs = bug.rule.map_or_else(|| "|".into(), stateright_cells);
        println!("| `{}` | {} | {theirs} |", bug.name, hunt_cells(&bug));
    }
}

fn hunt_cells(bug: &Bug) -> String {
    let all: Vec<Found> = (0..SEARCHES).filter_map(|nth| search(bug, nth)).collect();
    if all.is_empty() {
        return format!("0 of {SEARCHES} | | | | |");
    }
    let runs = median(all.iter().map(|found| f64::from(found.runs)));
    let finding = time(median(all.iter().map(|found| found.finding)));
    let shrinking = time(median(all.iter().map(|found| found.shrinking)));
    let steps = median(all.iter().map(|found| found.steps as f64));
    let lines = median(all.iter().map(|found| found.lines as f64));
    format!(
        "{} of {SEARCHES} | {runs} | {finding} | {shrinking} | {steps} | {lines}",
        all.len()
    )
}

fn stateright_cells(rule: usize) -> String {
    let breadth_first = search_model(Some(rule), CheckerBuilder::spawn_bfs);
    let walks = median_time((0..SEARCHES).map(|seed| walk(Some(rule), seed)));
    let times = [breadth_first, walks.is_finite().then_some(walks)];
    times
        .map(|seconds| seconds.map_or_else(|| "none".into(), time))
        .join(" | ")
}

/// Returns the median time of searches. One that has found nothing counts as endless.
fn median_time(searches: impl IntoIterator<Item = Option<f64>>) -> f64 {
    median(searches.into_iter().map(|seconds| seconds.unwrap_or(f64::INFINITY)))
}

/// Makes the same search twice: only until a run fails, and then as a whole `hunt`.
fn search(bug: &Bug, nth: u64) -> Option<Found> {
    let goal = Guarantee::Linearizability;
    let first_seed = 1 + nth * 10_000;
    let search = Search {
        first_seed,
        shrinking: Shrinking::Off,
        ..Search::new(bug.config.clone(), CheckTarget::Goal(goal), &[])
    };
    let (finding, verdict) = processor_time(|| search.run_on_threads(Limits::default(), &mut |_| {}));
    let runs = match verdict {
        SearchVerdict::Failed { runs, .. } => runs,
        SearchVerdict::Passed(_) => return None,
        SearchVerdict::Invalid(why) => panic!("{why}"),
    };

    let (total, result) = processor_time(|| bug.hunt.clone().seed(Seed(first_seed)).check(goal));
    let error = result.expect_err("both searches make the same runs");
    let failure = error.failure().unwrap_or_else(|| panic!("{error}"));
    Some(Found {
        runs,
        finding,
        shrinking: (total - finding).max(0.0),
        steps: failure.inputs(),
        lines: error.to_string().lines().count(),
    })
}

fn check_model() {
    assert!(walk(None, 1).is_none(), "the model fails although it has all rules");
}

fn walk(without: Option<usize>, seed: u64) -> Option<f64> {
    search_model(without, |builder| builder.spawn_simulation(seed, UniformChooser))
}

/// Returns the time until `stateright` has found a counterexample. None if it finds none within its limit.
fn search_model<C: Checker<RaftModel>>(
    without: Option<usize>,
    spawn: impl FnOnce(CheckerBuilder<RaftModel>) -> C,
) -> Option<f64> {
    let model = RaftModel {
        without,
        has_failed: AtomicBool::new(false),
    };
    let (seconds, checker) = processor_time(|| spawn(model.checker().target_state_count(STATES_MAX)).join());
    checker.model().has_failed.load(Ordering::Relaxed).then_some(seconds)
}
