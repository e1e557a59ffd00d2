//! The replicas of the book's gossip store converge.

mod rumors;
mod spread;
mod tombstones;

use kvs_book::merge::{Gossiper, server};
use kvs_zoo::prelude::*;

const BERLIN: NodeId = NodeId(0);
const TOKYO: NodeId = NodeId(1);
const LIMA: NodeId = NodeId(2);

const TIME_TO_SPREAD: Duration = Duration::from_secs(3);

#[test]
fn replicas_converge_under_random_faults() {
    // ANCHOR: hunt
    hunt(&server()).runs(100).check(Guarantee::Convergence).unwrap();
    // ANCHOR_END: hunt
}

#[test]
fn replicas_diverge_without_anti_entropy() {
    let error = hunt(&server().option("anti-entropy", "off")).check(Guarantee::Convergence).unwrap_err();

    assert!(matches!(error, Error::Failed(_)), "{error}");
}

/// Alice deletes the milk on one side of a partition, while Bob raises its amount on the other. Then it heals.
fn after_concurrent_delete() -> Cluster<KeyValue, Gossiper> {
    let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
    cluster.client("Alice").at(BERLIN).put("milk", "2").unwrap();
    cluster.run_for(TIME_TO_SPREAD).unwrap();

    cluster.cut([BERLIN], [TOKYO, LIMA]).unwrap();
    cluster.client("Alice").at(BERLIN).delete("milk").unwrap();
    cluster.client("Bob").at(TOKYO).put("milk", "3").unwrap();

    cluster.heal().unwrap();
    cluster.run_for(TIME_TO_SPREAD).unwrap();
    cluster
}

#[test]
fn delete_wins_against_a_concurrent_put() {
    let mut cluster = after_concurrent_delete();

    assert_eq!(cluster.client("Bob").at(TOKYO).get("milk").unwrap(), None);
}

#[test]
fn put_after_a_delete_brings_the_key_back() {
    let mut cluster = after_concurrent_delete();

    cluster.client("Bob").at(TOKYO).put("milk", "1").unwrap();
    cluster.run_for(TIME_TO_SPREAD).unwrap();

    assert_eq!(cluster.client("Alice").at(BERLIN).get("milk").unwrap().as_deref(), Some("1"));
}
