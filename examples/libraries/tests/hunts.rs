//! The standard checks find the known bugs of published Raft libraries, with no invariant written for the purpose.

use kvs_book::noraft::{v0_4, v0_5};
use kvs_libraries::raft_rs;
use kvs_zoo::prelude::*;
use kvs_zoo::{Failure, Hunt};

#[track_caller]
fn counterexample(hunt: &Hunt) -> Failure {
    let error = hunt.check(Guarantee::Linearizability).unwrap_err();
    println!("{error}");
    error.failure().unwrap_or_else(|| panic!("{error}")).clone()
}

#[test]
fn noraft_0_4_elects_a_leader_without_a_committed_entry() {
    let failure = counterexample(&hunt(&v0_4::server()));

    assert!(failure.reason().contains("without entry"), "{failure}");
}

#[test]
fn noraft_0_5_commits_different_entries_at_one_index() {
    let failure = counterexample(&hunt(&v0_5::server()).runs(5_000));

    assert!(
        failure.reason().contains("has committed another one there"),
        "{failure}"
    );
}

#[test]
fn raft_rs_is_linearizable() -> Result<(), Error> {
    hunt(&raft_rs::store()).check(Guarantee::Linearizability).map(drop)
}

/// The library's documentation warns of this: a lease needs clocks that don't stop.
#[test]
fn raft_rs_serves_a_stale_read_if_a_paused_leader_trusts_its_lease() {
    let store = raft_rs::store().option("confirm-reads", "off");

    let failure = counterexample(&hunt(&store).runs(2_000));

    assert!(failure.reason().contains("not linearizable"), "{failure}");
}
