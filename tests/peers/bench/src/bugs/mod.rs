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
use kvs_zoo::{Guarantee, Hunt, Seed, hunt};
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
    /// For the small Raft, the missing rule's position in `Rule::OPTIONS`.
    rule: Option<usize>,
}

/// A search that has found its bug.
struct Found {
    /// The runs up to the one that is reported.
    runs: u64,
    /// The time with shrinking.
    seconds: f64,
    /// The requests and faults that are left after shrinking.
    steps: usize,
    /// The lines of the report.
    lines: usize,
}

pub fn all() -> Vec<Bug> {
    let libraries = [
        Bug {
            name: "noraft-0.4.0",
            hunt: hunt(&v0_4::server()),
            rule: None,
        },
        Bug {
            name: "raft-rs-leases",
            hunt: hunt(&raft_rs::store().option("confirm-reads", "off")),
            rule: None,
        },
    ];
    libraries.into_iter().chain(missing_rules()).collect()
}

fn missing_rules() -> impl Iterator<Item = Bug> {
    Rule::OPTIONS.iter().enumerate().map(|(index, rule)| Bug {
        name: rule.name,
        hunt: hunt(&server().option(rule.name, "off")),
        rule: Some(index),
    })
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
            ours.push(search(&bug.hunt, nth).map(|found| found.seconds));
            theirs.push(walk(bug.rule, nth));
        }
    }
    let task = format!("searches that find a missing rule of Raft, of {}", ours.len());
    let found = Figures::Count(ours.iter().flatten().count(), theirs.iter().flatten().count());
    let times = Figures::Seconds(median_time(ours), median_time(theirs));
    vec![
        Row::new(task, "stateright", found),
        Row::new("median time of these searches", "stateright", times),
    ]
}

/// Prints a table with the medians for each bug.
pub fn print(bugs: Vec<Bug>) {
    check_model();
    println!("| bug, or rule that is off | found by | runs | time | steps | lines | breadth first | random walks |");
    println!("|---|--:|--:|--:|--:|--:|--:|--:|");
    for Bug { name, hunt, rule } in bugs {
        println!(
            "| `{name}` | {} | {} |",
            hunt_cells(&hunt),
            rule.map_or_else(|| "|".into(), stateright_cells)
        );
    }
}

fn hunt_cells(hunt: &Hunt) -> String {
    let all: Vec<Found> = (0..SEARCHES).filter_map(|nth| search(hunt, nth)).collect();
    if all.is_empty() {
        return format!("0 of {SEARCHES} | | | |");
    }
    let runs = median(all.iter().map(|found| found.runs as f64));
    let time = time(median(all.iter().map(|found| found.seconds)));
    let steps = median(all.iter().map(|found| found.steps as f64));
    let lines = median(all.iter().map(|found| found.lines as f64));
    format!("{} of {SEARCHES} | {runs} | {time} | {steps} | {lines}", all.len())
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

fn search(hunt: &Hunt, nth: u64) -> Option<Found> {
    let first_seed = 1 + nth * 10_000;
    let (seconds, result) = processor_time(|| hunt.clone().seed(Seed(first_seed)).check(Guarantee::Linearizability));
    let error = result.err()?;
    let failure = error.failure().unwrap_or_else(|| panic!("{error}"));
    let lines = error.to_string().lines().count();
    Some(Found {
        runs: failure.seed().0 - first_seed + 1,
        seconds,
        steps: failure.inputs(),
        lines,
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
