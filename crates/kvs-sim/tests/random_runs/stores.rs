//! Each store keeps its invariants under random options, requests and faults.
//!
//! These tests are for working on one store. CI skips them, because `coverage` makes the same runs for all stores.

use super::all_runs;

#[track_caller]
fn assert_random_runs_pass(store: &str) {
    let runs: Vec<_> = all_runs().filter(|run| run.kind == store).collect();
    assert!(!runs.is_empty(), "{store} has no random runs");

    for run in runs {
        if let Err(failure) = run.check() {
            panic!("{failure}");
        }
    }
}

#[test]
fn abd_keeps_its_invariants() {
    assert_random_runs_pass("abd");
}

#[test]
fn linearizable_keeps_its_invariants() {
    assert_random_runs_pass("linearizable");
}

#[test]
fn local_keeps_its_invariants() {
    assert_random_runs_pass("local");
}

#[test]
fn primary_backup_keeps_its_invariants() {
    assert_random_runs_pass("primary-backup");
}

#[test]
fn raft_keeps_its_invariants() {
    assert_random_runs_pass("raft");
}

#[test]
fn replicated_keeps_its_invariants() {
    assert_random_runs_pass("replicated");
}

#[test]
fn sharded_keeps_its_invariants() {
    assert_random_runs_pass("sharded");
}

#[test]
fn sharded_causal_keeps_its_invariants() {
    assert_random_runs_pass("sharded-causal");
}

#[test]
fn sharded_raft_keeps_its_invariants() {
    assert_random_runs_pass("sharded-raft");
}

#[test]
fn sharded_replicated_keeps_its_invariants() {
    assert_random_runs_pass("sharded-replicated");
}

#[test]
fn smr_keeps_its_invariants() {
    assert_random_runs_pass("smr");
}

#[test]
fn transactions_keep_their_invariants() {
    assert_random_runs_pass("transactions");
}

#[test]
fn versioned_keeps_its_invariants() {
    assert_random_runs_pass("versioned");
}
