//! Merges of lattices, without a cluster.

mod changes;
mod contract;
mod registers;
mod tombstone_map;

use std::fmt::Debug;

use kvs_process::model::{Merge, ReplicaId};
use kvs_process::process::NodeId;

/// Checks that a merge in either direction gives `join`, and reports a change exactly if there is one.
#[track_caller]
fn assert_join<T: Merge + Clone + PartialEq + Debug>(left: &T, right: &T, join: &T) {
    for (before, other) in [(left, right), (right, left), (join, join)] {
        let mut merged = before.clone();

        let has_changed = merged.merge(other);

        assert_eq!(&merged, join, "{other:?} into {before:?}");
        assert_eq!(has_changed, before != join, "{other:?} into {before:?}");
    }
}

fn replica(node: u32) -> ReplicaId {
    ReplicaId {
        node: NodeId(node),
        ..ReplicaId::default()
    }
}
