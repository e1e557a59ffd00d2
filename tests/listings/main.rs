//! Tests the interpreter on the book's listings, and on stores that are one file.

#![expect(clippy::unwrap_used, reason = "the helpers of tests")]

mod compiled;
mod edits;
mod files;
mod refused_edits;
mod steps;

use std::cell::Cell;
use std::ops::Range;

use kvs_interpreter::{PANIC, Program, listing};
use kvs_process::store::ClusterConfig;
use kvs_search::explore::{RandomRun, RandomRuns};
use kvs_sim::TraceHash;
use kvs_sim::check::Violation;
use kvs_zoo::catalog::Store;

/// The bytes of a listing that a mutant replaces, and its text.
type Change = (Range<usize>, &'static str);

thread_local!(static MUTANT: Cell<Option<usize>> = const { Cell::new(None) });

include!(concat!(env!("OUT_DIR"), "/schemata.rs"));

/// The result of a random run.
#[derive(Debug)]
struct Outcome {
    /// The hash of all events.
    hash: u64,
    violation: Option<Violation>,
}

fn runs_with_invariants(config: ClusterConfig) -> RandomRuns {
    RandomRuns {
        checks_invariants: true,
        ..RandomRuns::new(config)
    }
}

fn run(config: &ClusterConfig, seed: u64) -> Outcome {
    let runs = runs_with_invariants(config.clone());
    let mut hash = TraceHash::default();
    let violation = RandomRun::new(&runs, seed, &mut hash).play_fault_phase().err();
    Outcome {
        hash: hash.digest(),
        violation,
    }
}

/// Returns the stores that have a listing.
fn editable_stores() -> Vec<ClusterConfig> {
    let library = kvs_book::library();
    let stores = library.catalog().stores().iter().map(Store::config);
    stores.filter(|store| listing(store).is_some()).collect()
}

/// Returns the number of the first line that contains `part`.
fn line_of(text: &str, part: &str) -> u32 {
    let (number, _) = (1..).zip(text.lines()).find(|(_, line)| line.contains(part)).unwrap();
    number
}

#[track_caller]
fn assert_same(one: &Outcome, other: &Outcome, case: &str) {
    assert_eq!(format!("{one:?}"), format!("{other:?}"), "{case}");
}

/// Returns a store of the book that interprets its listing, after an edit of the text.
fn edited(name: &str, edit: impl FnOnce(&mut String)) -> ClusterConfig {
    let store = kvs_book::library().catalog().get(name).config();
    let mut text = listing(&store).unwrap().text.to_owned();
    edit(&mut text);
    Program::new(listing(&store).unwrap(), &text, &[])
        .unwrap()
        .install(&store)
}

/// Returns the line that the sentence about a run-time error names.
fn line_in(sentence: &str) -> Option<u32> {
    let (_, rest) = sentence.split_once("line ")?;
    let (number, _) = rest.split_once(':')?;
    number.parse().ok()
}

/// Returns the sentence about a panic of interpreted code.
fn panic_of(violation: Option<&Violation>) -> Option<&str> {
    Some(&violation.filter(|violation| violation.name() == PANIC)?.what)
}
