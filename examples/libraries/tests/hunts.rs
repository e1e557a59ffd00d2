//! The usual search finds the known bugs, without an invariant of ours, and passes the libraries without them.

use kvs_book::noraft::{v0_4, v0_5};
use kvs_libraries::raft_rs;
use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

#[track_caller]
fn assert_fails(hunt: &Hunt, reason: &str) {
    let error = hunt.check(Guarantee::Linearizability).unwrap_err();
    println!("{error}");
    assert!(error.failure().is_some_and(|failure| failure.reason().contains(reason)));
}

#[test]
fn noraft_0_4_elects_a_leader_without_a_committed_entry() {
    assert_fails(&hunt(&v0_4::server()), "without entry");
}

#[test]
fn noraft_0_5_repairs_a_log_wrongly() {
    assert_fails(&hunt(&v0_5::server()).runs(5_000), "has committed another one there");
}

#[test]
fn raft_rs_is_linearizable() -> Result<(), Error> {
    hunt(&raft_rs::store()).check(Guarantee::Linearizability).map(drop)
}

/// The library's documentation warns of this: a lease needs clocks that don't stop.
#[test]
fn a_paused_leader_of_raft_rs_that_trusts_its_lease_reads_stale() {
    assert_fails(
        &hunt(&raft_rs::store().option("confirm-reads", "off")).runs(2_000),
        "not linearizable",
    );
}
