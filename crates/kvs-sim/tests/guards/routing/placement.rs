//! Which shard is responsible for a key.

use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap};
use kvs_process::routing::ring::{RingOptions, RingRouter};
use kvs_process::routing::view::ShardName;

use super::{shard, view};

/// Returns a hash ring on which each of two shards has one position (a virtual node).
fn ring_of_two() -> RingRouter {
    let options = RingOptions { virtual_nodes: 1 };
    RingRouter::new(options, ["A", "B"])
}

#[test]
fn virtual_node_owns_its_own_position() {
    let ring = ring_of_two();
    let last = ring.points().last().unwrap();

    assert_eq!(ring.owner(last.position), Some(last.member));
}

#[test]
fn ring_wraps_around_after_its_last_virtual_node() {
    let ring = ring_of_two();
    let [first, last] = ring.points() else {
        panic!("expected two virtual nodes: {:?}", ring.points())
    };

    assert_eq!(ring.owner(last.position + 1), Some(first.member));
}

#[test]
fn new_replica_gets_keys_only_from_its_own_shard() {
    // Server 1 joins shard A.
    let before = ShardMap::new(Placement::Modulo, view(1, &[shard("A", &[0]), shard("B", &[2])]));
    let after = before.with_view(view(2, &[shard("A", &[0, 1]), shard("B", &[2])]));

    let sources = after.handoff_sources(&before, NodeId(1));

    assert_eq!(sources.iter().map(ShardName::as_str).collect::<Vec<_>>(), ["A"]);
}
