//! Tests of the crate `kvs-zoo`, as a user sees it: each kind of part, with bugs that must be found.
#![cfg(not(target_arch = "wasm32"))]
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

#[cfg(unix)]
mod aborts;
mod claims;
mod composition;
mod consensus;
mod coverage;
mod engines;
mod examples;
mod fifo;
mod first_test;
#[cfg(unix)]
mod hangs;
mod leaderless;
mod libraries;
mod lints;
mod liveness;
mod machines;
mod misuse;
mod modules;
mod nothing_tested;
mod original_zoo;
mod paxos;
mod protocols;
mod queue;
mod repeated_steps;
mod replay;
mod report_files;
mod reports;
mod search;
mod settings;
mod shards;
mod smr;
mod tombstones;
mod unsynced_reads;
mod values;
mod verdicts;

use kvs_zoo::prelude::*;
use kvs_zoo::{Failure, Summary};

/// Returns the failure of a search, and checks its reason and its length.
#[track_caller]
fn fails(result: Result<Summary, Error>, reason: &str, inputs_max: usize) -> Failure {
    let error = result.expect_err("the bug is found");
    let failure = error.failure().unwrap_or_else(|| panic!("{error}"));
    assert!(
        failure.reason().contains(reason),
        "the reason lacks `{reason}`: {failure}"
    );
    assert!(
        failure.inputs() <= inputs_max,
        "more than {inputs_max} inputs: {failure}"
    );
    failure.clone()
}

/// Checks that a search finds nothing, and that this means something.
#[track_caller]
fn passes(result: Result<Summary, Error>) {
    let summary = result.unwrap();
    let undecided: u32 = summary.undecided.values().sum();
    assert!(summary.answered * 3 > summary.requests, "too few replies: {summary}");
    assert!(undecided * 3 <= summary.runs, "too many undecided runs: {summary}");
}

/// Returns the reason why a call is invalid.
#[track_caller]
fn invalid<T>(result: Result<T, Error>) -> String {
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
