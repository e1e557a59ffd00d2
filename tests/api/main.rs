//! Tests of the crate `kvs-zoo`, as a user sees it: each kind of part, with bugs that must be found.
#![cfg(not(target_arch = "wasm32"))]
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

#[cfg(unix)]
mod aborts;
mod actions;
mod claims;
mod composition;
mod consensus;
mod coverage;
mod crate_layers;
mod engines;
mod examples;
mod fifo;
mod first_test;
mod fixtures;
mod gossip;
#[cfg(unix)]
mod hangs;
mod held_messages;
mod leaderless;
mod lints;
mod liveness;
mod machines;
mod message_names;
mod minimal_process;
mod misuse;
mod modules;
mod named_stores;
mod nondeterminism;
mod nothing_tested;
mod optional_checks;
mod original_zoo;
mod protocols;
mod repeated_steps;
mod replay;
mod report_files;
mod reports;
mod routers;
mod saved_runs;
mod search_limits;
mod server_names;
mod settings;
mod shards;
mod shared_disk;
mod shrinking;
mod smr;
mod stored;
mod tombstones;
mod unanswered_requests;
mod unsynced_reads;
mod values;

use kvs_zoo::prelude::*;
use kvs_zoo::{Failure, Summary};

/// Returns the failing run that a search or a cluster must have found.
#[track_caller]
fn failure_of<T>(result: Result<T, Error>) -> Failure {
    match result {
        Err(Error::Failed(failure)) => *failure,
        Err(other) => panic!("expected a failing run, but got: {other}"),
        Ok(_) => panic!("no run has failed"),
    }
}

/// Checks that a failing run is short. Its inputs are its requests and faults.
#[track_caller]
fn assert_inputs_at_most(failure: &Failure, max: usize) {
    assert!(failure.inputs() <= max, "more than {max} inputs: {failure}");
}

/// Checks that a search finds no failure, with enough replies and decided runs for that to count.
#[track_caller]
fn assert_passes(result: Result<Summary, Error>) {
    let summary = result.unwrap();
    let undecided: u32 = summary.undecided.values().sum();
    assert!(summary.answered * 3 > summary.requests, "too few replies: {summary}");
    assert!(undecided * 3 <= summary.runs, "too many undecided runs: {summary}");
}

/// Returns the reason why a call is invalid.
#[track_caller]
fn why_invalid<T>(result: Result<T, Error>) -> String {
    match result {
        Err(Error::Invalid(why)) => why,
        Err(other) => panic!("{other}"),
        Ok(_) => panic!("it is accepted"),
    }
}

#[track_caller]
fn assert_contains(text: &str, words: &str) {
    assert!(text.contains(words), "expected `{words}` in:\n{text}");
}

#[track_caller]
fn assert_starts_with(text: &str, words: &str) {
    assert!(text.starts_with(words), "expected `{words}` at the start of:\n{text}");
}
