//! Tests of the crate `kvs-zoo`, as a user sees it: each kind of part, with bugs that must be found.
#![cfg(not(target_arch = "wasm32"))]
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

#[cfg(unix)]
mod aborts;
mod claims;
mod composition;
mod consensus;
mod engines;
mod examples;
mod first_test;
mod leaderless;
mod libraries;
mod lints;
mod liveness;
mod machines;
mod modules;
mod nothing_tested;
mod original_zoo;
mod paxos;
mod protocols;
mod replay;
mod reports;
mod search;
mod settings;
mod shards;
mod smr;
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
        failure.reason().contains(reason) && failure.inputs() <= inputs_max,
        "{failure}"
    );
    failure.clone()
}

/// Checks that a search finds nothing, and that this means something.
#[track_caller]
fn passes(result: Result<Summary, Error>) {
    let summary = result.unwrap();
    let undecided: u32 = summary.undecided.values().sum();
    assert!(
        summary.answered * 3 > summary.requests && undecided * 3 <= summary.runs,
        "{summary}"
    );
}
