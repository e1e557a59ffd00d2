//! Property tests of our lattices. This module has the generators that they share.

mod laws;
mod merges;
mod runs;

use std::collections::{BTreeMap, BTreeSet};

use kvs_core::lattice::{MapUnion, SetUnion};
use kvs_process::model::ReplicaId;
use kvs_process::process::NodeId;
use proptest::collection::{btree_map, btree_set};
use proptest::strategy::Strategy;

type PlainSet = BTreeSet<u8>;
type PlainMap = BTreeMap<u8, PlainSet>;

/// Generates sets over few elements, so that they often overlap.
fn sets() -> impl Strategy<Value = PlainSet> {
    btree_set(0..6_u8, 0..5)
}

/// Generates maps from few keys to nonempty sets.
fn maps() -> impl Strategy<Value = PlainMap> {
    btree_map(0..4_u8, btree_set(0..4_u8, 1..4), 0..4)
}

fn our_set(set: &PlainSet) -> SetUnion<u8> {
    SetUnion(set.iter().copied().collect())
}

fn our_map(map: &PlainMap) -> MapUnion<u8, SetUnion<u8>> {
    MapUnion(map.iter().map(|(key, set)| (*key, our_set(set))).collect())
}

fn replica(node: u32) -> ReplicaId {
    ReplicaId {
        node: NodeId(node),
        incarnation: 0,
        epoch: 0,
    }
}
