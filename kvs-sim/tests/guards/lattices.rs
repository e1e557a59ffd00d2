//! What lattices keep after merges and deletions, and whether a merge reports a change. Gossip spreads and stores only
//! reported changes.

use std::fmt::Debug;

use kvs_core::lattice::{DomPair, MapUnionWithTombstones, Max, Min, MvRegister, Pair};
use kvs_process::model::{CausalVersion, ClientId, Dependencies, Key, Merge, ReplicaId, RequestId, VectorClock};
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

fn request(sequence: u32) -> RequestId {
    let client = ClientId {
        node: NodeId(9),
        session: 0,
    };
    RequestId { client, sequence }
}

#[test]
fn pair_reports_a_change_of_either_side() {
    assert_join(&Pair(Max(1), Min(1)), &Pair(Max(2), Min(2)), &Pair(Max(2), Min(1)));
}

#[test]
fn dom_pair_reports_a_change_of_its_clock_alone() {
    let written_at = |nodes: &[u32]| {
        let mut clock = VectorClock::default();
        for node in nodes {
            clock.bump(replica(*node));
        }
        DomPair { clock, value: Max(1) }
    };

    assert_join(&written_at(&[0]), &written_at(&[1]), &written_at(&[0, 1]));
}

#[test]
fn map_merges_both_keys_and_tombstones() {
    let mut written = MapUnionWithTombstones::default();
    written.insert('a', Max(1));
    written.insert('b', Max(1));
    let mut removed = MapUnionWithTombstones::default();
    removed.remove('a');
    let mut join = written.clone();
    join.remove('a');

    assert_join(&written, &removed, &join);
}

#[test]
fn map_can_forget_a_tombstone() {
    let mut map = MapUnionWithTombstones::<_, Max<u32>>::default();
    map.remove('a');

    map.forget(&'a');

    assert!(map.tombstones().is_empty(), "{map:?}");
}

#[test]
fn register_reports_a_deletion_that_leaves_its_context_as_it_was() {
    let mut written = MvRegister::default();
    written.put(replica(0), 1, &VectorClock::default(), None);
    let mut deleted = written.clone();
    deleted.delete(written.context(), None);

    assert_join(&written, &deleted, &deleted);
}

#[test]
fn register_drops_the_earlier_write_of_a_client_without_a_merge() {
    let mut register = MvRegister::default();
    register.put(replica(0), 1, &VectorClock::default(), Some(request(1)));

    register.delete(&VectorClock::default(), Some(request(2)));

    assert_eq!(register.versions().count(), 0);
}

#[test]
fn dependencies_keep_the_greater_version_of_a_key() {
    let key = Key::abridged("x");
    let on = |lamport| {
        Dependencies::on(
            &key,
            CausalVersion {
                lamport,
                replica: replica(0),
            },
        )
    };

    assert_join(&on(1), &on(2), &on(2));
}

/// Returns a register in which request 1 wrote a value that was then deleted.
fn deleted_write() -> MvRegister<u32> {
    let mut deleted = MvRegister::default();
    deleted.put(replica(0), 1, &VectorClock::default(), Some(request(1)));
    deleted.delete(&deleted.context().clone(), None);
    deleted
}

#[test]
fn register_drops_the_retry_of_a_deleted_write() {
    let mut register = MvRegister::default();
    register.put(replica(1), 1, &VectorClock::default(), Some(request(1)));

    register.merge(&deleted_write());

    assert_eq!(register.versions().count(), 0);
}

#[test]
fn register_keeps_the_write_that_follows_a_deleted_one() {
    let mut register = MvRegister::default();
    register.put(replica(1), 1, &VectorClock::default(), Some(request(2)));

    register.merge(&deleted_write());

    assert_eq!(register.versions().count(), 1);
}
