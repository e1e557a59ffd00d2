//! The runs of one store at a time, for running by hand. The test in `coverage` makes the same runs and checks.

use super::all_runs;

fn check(kind: &str) {
    for run in all_runs().filter(|run| run.kind == kind) {
        if let Err(failure) = run.check() {
            panic!("{failure}");
        }
    }
}

#[test]
fn abd_keeps_its_invariants() {
    check("abd");
}

#[test]
fn linearizable_keeps_its_invariants() {
    check("linearizable");
}

#[test]
fn local_keeps_its_invariants() {
    check("local");
}

#[test]
fn primary_backup_keeps_its_invariants() {
    check("primary-backup");
}

#[test]
fn raft_keeps_its_invariants() {
    check("raft");
}

#[test]
fn replicated_keeps_its_invariants() {
    check("replicated");
}

#[test]
fn sharded_keeps_its_invariants() {
    check("sharded");
}

#[test]
fn sharded_causal_keeps_its_invariants() {
    check("sharded-causal");
}

#[test]
fn sharded_raft_keeps_its_invariants() {
    check("sharded-raft");
}

#[test]
fn sharded_replicated_keeps_its_invariants() {
    check("sharded-replicated");
}

#[test]
fn smr_keeps_its_invariants() {
    check("smr");
}

#[test]
fn transactions_keep_their_invariants() {
    check("transactions");
}

#[test]
fn versioned_keeps_its_invariants() {
    check("versioned");
}
