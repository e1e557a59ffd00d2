//! The built-in protocols replicate a user's state machine, here a queue for each key.

use std::ops::RangeInclusive;

use kvs_zoo::Hunt;
use kvs_zoo::backend::{Chain, MultiPaxos, PrimaryBackup, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;

use super::hunt_machine;
use crate::fixtures::queue::{Command, Queue, RIGHT};
use crate::{assert_contains, assert_inputs_at_most, assert_passes, failure_of};

type Queues = Queue<RIGHT>;

const KEYS: RangeInclusive<char> = 'a'..='l';

#[track_caller]
fn assert_linearizable(search: &Hunt) {
    assert_passes(search.check(Guarantee::Linearizability));
}

#[test]
fn machine_is_linearizable_on_every_protocol() {
    assert_linearizable(&hunt_machine::<Queues>(Raft).runs(15));
    assert_linearizable(&hunt_machine::<Queues>(MultiPaxos).runs(15));
    assert_linearizable(&hunt_machine::<Queues>(Rabia).runs(15));
    assert_linearizable(&hunt_machine::<Queues>(PrimaryBackup).runs(15));
    assert_linearizable(&hunt_machine::<Queues>(Chain).runs(15));
}

#[test]
fn machine_is_linearizable_on_shards() {
    assert_linearizable(&hunt_machine::<Queues>(Sharded::new(2, Raft)).runs(6));
    assert_linearizable(&hunt_machine::<Queues>(Sharded::new(2, MultiPaxos)).runs(3));
    assert_linearizable(&hunt_machine::<Queues>(Sharded::new(2, Rabia)).runs(3));
    assert_linearizable(&hunt_machine::<Queues>(Sharded::new(2, Chain)).runs(3));
}

#[test]
fn machine_is_not_linearizable_with_local_reads() {
    let store = KVSServer::<Queues, _, _>::new(Raft, Sticky).local_reads();

    let failure = failure_of(hunt(&store).check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 6);
}

#[test]
fn machine_is_not_linearizable_without_deduplication() {
    let store = KVSServer::<Queues, _, _>::new(Raft, Sticky).option("dedupe", "off");

    let failure = failure_of(hunt(&store).check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 8);
}

/// Pushes one item to the queue of each key in shard A, and then lets shard B join.
fn cluster_after_a_shard_has_joined() -> Result<Cluster<Queues>, Error> {
    let store = KVSServer::<Queues, _, _>::new(Sharded::new(1, Raft), Leader).option("snapshot-every", 2);
    let mut cluster = Cluster::new(&store, Seed(1))?;
    for (key, item) in KEYS.zip(0..) {
        cluster.client("Alice").call((key, Command::Push(item)))?;
    }
    cluster.join(cluster.node("B1")?)?;
    cluster.settle()?;
    Ok(cluster)
}

#[test]
fn some_queues_move_to_a_shard_that_joins() -> Result<(), Error> {
    let cluster = cluster_after_a_shard_has_joined()?;

    let kept = cluster.contents(cluster.node("A1")?)?.len();
    let moved = cluster.contents(cluster.node("B1")?)?.len();

    assert!(moved > 0, "no key has moved");
    assert_eq!(kept + moved, KEYS.count());
    Ok(())
}

#[test]
fn moved_queues_survive_a_restart_from_snapshots() -> Result<(), Error> {
    let mut cluster = cluster_after_a_shard_has_joined()?;

    for server in cluster.servers() {
        cluster.crash(server)?;
        cluster.restart(server)?;
    }

    for (key, item) in KEYS.zip(0..) {
        assert_eq!(cluster.client("Bob").call((key, Command::Pop))?, Some(item), "{key}");
    }
    cluster.check(Guarantee::Linearizability)?;
    Ok(())
}
