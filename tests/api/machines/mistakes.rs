//! Each typical mistake in a user's state machine fails the run, with a reason that names it.

use kvs_zoo::backend::{MultiPaxos, Rabia, Raft};
use kvs_zoo::prelude::*;

use super::hunt_machine;
use crate::fixtures::queue::{Command, HAS_UNSAVED_FIELD, PANICS_IF_EMPTY, POPS_ON_PEEK, Queue, USES_A_GLOBAL};
use crate::{assert_contains, assert_inputs_at_most, failure_of};

#[test]
fn search_finds_a_field_that_is_not_serialized() {
    let search = hunt_machine::<Queue<HAS_UNSAVED_FIELD>>(Rabia).runs(10);

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "the state doesn't survive serialization");
    assert_inputs_at_most(&failure, 3);
}

#[test]
fn search_finds_a_response_that_depends_on_a_global() {
    let search = hunt_machine::<Queue<USES_A_GLOBAL>>(MultiPaxos).runs(10);

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not deterministic");
    assert_inputs_at_most(&failure, 1);
}

#[test]
fn search_finds_a_read_that_changes_the_state() {
    let search = hunt_machine::<Queue<POPS_ON_PEEK>>(Raft).runs(10);

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(
        failure.reason(),
        "`is_read` is true for a command that changes the state",
    );
    assert_inputs_at_most(&failure, 2);
}

#[test]
fn search_finds_a_panic() {
    let search = hunt_machine::<Queue<PANICS_IF_EMPTY>>(Raft).runs(10);

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "removal index (is 0) should be < len (is 0)");
    assert_inputs_at_most(&failure, 1);
}

#[test]
fn panic_fails_the_call_of_a_cluster() {
    let mut cluster = Cluster::new(&KVSServer::<Queue<PANICS_IF_EMPTY>, _, _>::new(Raft, Leader), Seed(1)).unwrap();

    let error = cluster.client("Alice").call(('a', Command::Pop)).unwrap_err();

    assert_contains(error.failure().unwrap().reason(), "panicked at");
}
