//! Some scenes of the book bring their own store as a Rust file. The page only interprets it, but a reader can download
//! it, so it must also compile and keep the guarantees that it claims.

#![allow(unreachable_pub, reason = "each is a file by itself")]

#[path = "../../src/scenes/copies/follower.rs"]
mod follower;
#[path = "../../src/scenes/one_server/group_commit.rs"]
mod group_commit;
#[path = "../../src/scenes/consensus/lease.rs"]
mod lease;
#[path = "../../src/scenes/consensus/members.rs"]
mod members;
#[path = "../../src/scenes/load/queue.rs"]
mod queue;
#[path = "../../src/scenes/consensus/snapshot.rs"]
mod snapshot;
#[path = "../../src/scenes/merge/tombstones.rs"]
mod tombstones;
#[path = "../../src/scenes/shards/zones.rs"]
mod zones;

use kvs_zoo::hunt;

use crate::effort::effort;

#[test]
fn store_with_a_follower_keeps_its_guarantees() {
    hunt(&follower::server()).runs(20).check_all().unwrap();
}

#[test]
fn store_with_group_commit_keeps_its_guarantees() {
    hunt(&group_commit::server()).runs(20).check_all().unwrap();
}

#[test]
fn store_with_zones_keeps_its_guarantees() {
    hunt(&zones::server()).runs(effort(20, 1000)).check_all().unwrap();
}

#[test]
fn store_with_leases_keeps_its_guarantees() {
    hunt(&lease::server()).runs(effort(20, 5000)).check_all().unwrap();
}

#[test]
fn store_with_changing_members_keeps_its_guarantees() {
    hunt(&members::server()).runs(effort(20, 5000)).check_all().unwrap();
}

#[test]
fn queue_keeps_its_guarantees() {
    hunt(&queue::server()).runs(20).check_all().unwrap();
}

#[test]
fn queue_with_deadlines_on_a_slow_disk_keeps_its_guarantees() {
    hunt(&queue::server().option("slow-disk", "on").option("deadlines", "on")).runs(20).check_all().unwrap();
}

#[test]
fn store_with_snapshots_keeps_its_guarantees() {
    hunt(&snapshot::server()).runs(effort(20, 5000)).check_all().unwrap();
}

#[test]
fn store_with_tombstones_keeps_its_guarantees() {
    hunt(&tombstones::server()).runs(effort(20, 5000)).check_all().unwrap();
}
