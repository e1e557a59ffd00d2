//! The built-in CRDT `UpDownCounter` as the value of a store that gossips.

use kvs_zoo::backend::Gossip;
use kvs_zoo::lattice::UpDownCounter;
use kvs_zoo::prelude::*;

use crate::assert_passes;

#[test]
fn built_in_counter_converges() {
    let store = KVSServer::<UpDownCounter, _, _>::new(Gossip::default(), RoundRobin);

    assert_passes(hunt(&store).runs(10).check(Guarantee::Convergence));
}

#[test]
fn built_in_counter_sums_the_updates_of_all_replicas() {
    let store = KVSServer::<UpDownCounter, _, _>::new(Gossip::default(), RoundRobin);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();

    cluster.client("Alice").at(NodeId(0)).update("likes", 5).unwrap();
    cluster.client("Bob").at(NodeId(1)).update("likes", -2).unwrap();
    cluster.settle().unwrap();

    let likes = cluster.client("Bob").at(NodeId(2)).value("likes").unwrap();
    assert_eq!(likes.unwrap().sum(), 3);
}
