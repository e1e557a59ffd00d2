//! The simulator runs a minimal process: one without `Clone`, serde's traits or a `status`.

use kvs_process::store::ClusterConfig;
use kvs_sim::{Input, Recording, Runner};
use kvs_zoo::prelude::*;

use crate::fixtures::library::{NO_SYNC, RIGHT, library};
use crate::{assert_contains, assert_inputs_at_most, assert_passes, failure_of};

#[test]
fn correct_process_passes() {
    assert_passes(hunt(&library::<RIGHT>()).runs(60).check(Guarantee::Linearizability));
}

#[test]
fn correct_process_passes_if_crashes_reorder_its_writes() {
    let store = library::<RIGHT>().option("crash-fate", "reordered");

    assert_passes(hunt(&store).runs(60).check(Guarantee::Linearizability));
}

#[test]
fn search_finds_a_missing_sync() {
    let failure = failure_of(hunt(&library::<NO_SYNC>()).check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 4);
}

fn put(run: &mut Runner, value: &str) {
    let client = run.config().client_ids().next().unwrap();
    let op = KVSOperation::Put(Key::abridged("x"), Value::abridged(value));
    run.call(client, op, Span::from_secs(2), &mut ()).unwrap();
}

/// Returns the memory and the disk of the first server.
fn state(run: &Runner) -> String {
    format!("{:?} {:?}", run.world().node(NodeId(0)), run.world().disk(NodeId(0)))
}

/// Returns a run with a write before and after a restart of the first server.
fn run_with_a_restart() -> Runner {
    let store = ClusterConfig::try_from(library::<RIGHT>()).unwrap();
    let seed = 1;
    let mut run = Runner::new(Recording::new(store, seed), &mut ());
    put(&mut run, "1");
    run.act(Input::Crash(NodeId(0)), &mut ()).unwrap();
    run.act(Input::Restart(NodeId(0)), &mut ()).unwrap();
    put(&mut run, "2");
    run
}

#[test]
fn clone_of_a_run_keeps_its_state_when_the_original_goes_on() {
    let mut original = run_with_a_restart();
    let clone = original.clone();
    let before = state(&original);

    put(&mut original, "3");

    assert_eq!(state(&clone), before);
}

#[test]
fn clone_of_a_run_handles_a_request_like_the_original() {
    let mut original = run_with_a_restart();
    let mut clone = original.clone();

    put(&mut original, "3");
    put(&mut clone, "3");

    assert_eq!(state(&clone), state(&original));
}

#[test]
fn cluster_has_no_leader_if_the_process_shows_no_status() {
    let cluster = Cluster::new(&library::<RIGHT>(), Seed(1)).unwrap();

    assert_eq!(cluster.leader(), None);
}
