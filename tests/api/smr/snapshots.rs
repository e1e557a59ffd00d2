//! Restoring a `KVStoreSMR` from the snapshot of a replica.

use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;
use kvs_zoo::smr::SnapshotError;
use kvs_zoo::values::KVStoreSMR;

use super::{cluster, key, value};

fn snapshot_after_put(key: &str, value: &str) -> Vec<u8> {
    let mut cluster = cluster(Raft);
    cluster.client("Alice").put(key, value).unwrap();
    cluster.settle().unwrap();
    cluster.snapshot(NodeId(1)).unwrap()
}

#[test]
fn snapshot_restores_the_data() {
    let snapshot = snapshot_after_put("x", "1");
    let mut restored = KVStoreSMR::default();

    restored.deserialize_state(&snapshot).unwrap();

    assert_eq!(restored.size(), 1);
    assert_eq!(restored.get(&key("x")), Some(&value("1")));
}

#[test]
fn snapshot_with_a_flipped_bit_is_refused() {
    let mut snapshot = snapshot_after_put("x", "1");
    *snapshot.last_mut().unwrap() ^= 1;

    let result = KVStoreSMR::default().deserialize_state(&snapshot);

    assert_eq!(result, Err(SnapshotError::Damaged));
}
