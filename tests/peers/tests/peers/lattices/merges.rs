//! Our lattices merge like those of the crate `lattices`: both reach the same state, and agree on whether it changed.

use std::collections::BTreeMap;

use kvs_core::lattice::{DomPair, MapUnionWithTombstones, Max, Min, Pair, SetUnion};
use kvs_process::model::{Merge, ReplicaId, VectorClock};
use lattices::Merge as _;
use proptest::collection::vec;
use proptest::prelude::*;

use super::{PlainMap, PlainSet, maps, our_map, our_set, replica, sets};

type TheirSet = lattices::set_union::SetUnionBTreeSet<u8>;
type TheirMap = lattices::map_union::MapUnionBTreeMap<u8, TheirSet>;
type TheirTombstoneMap = lattices::map_union_with_tombstones::MapUnionHashMapWithTombstoneHashSet<u8, TheirSet>;
type TheirClock = lattices::map_union::MapUnionBTreeMap<u32, lattices::Max<u64>>;

fn their_map(map: PlainMap) -> TheirMap {
    TheirMap::new(map.into_iter().map(|(key, set)| (key, TheirSet::new(set))).collect())
}

fn plain_map(entries: impl IntoIterator<Item = (u8, TheirSet)>) -> PlainMap {
    entries.into_iter().map(|(key, set)| (key, set.into_reveal())).collect()
}

fn our_tombstone_map(entries: &PlainMap, removed: &PlainSet) -> MapUnionWithTombstones<u8, SetUnion<u8>> {
    let mut map = MapUnionWithTombstones::default();
    for key in removed {
        map.remove(*key);
    }
    for (key, set) in entries {
        map.insert(*key, our_set(set));
    }
    map
}

fn their_tombstone_map(mut entries: PlainMap, removed: PlainSet) -> TheirTombstoneMap {
    entries.retain(|key, _| !removed.contains(key));
    let entries = entries.into_iter().map(|(key, set)| (key, TheirSet::new(set)));
    TheirTombstoneMap::new(entries.collect(), removed.into_iter().collect())
}

/// A write of `value` with the vector clock `{node: count}`.
#[derive(Debug)]
struct Write {
    node: u32,
    count: u64,
    value: u8,
}

fn writes() -> impl Strategy<Value = Write> {
    (0..3_u32, 1..4_u64, 0..5_u8).prop_map(|(node, count, value)| Write { node, count, value })
}

fn our_dom_pair(write: &Write) -> DomPair<VectorClock, SetUnion<u8>> {
    let mut clock = VectorClock::default();
    for _ in 0..write.count {
        clock.bump(replica(write.node));
    }
    DomPair {
        clock,
        value: SetUnion([write.value].into()),
    }
}

fn their_dom_pair(write: &Write) -> lattices::DomPair<TheirClock, TheirSet> {
    let clock = TheirClock::new(BTreeMap::from([(write.node, lattices::Max::new(write.count))]));
    lattices::DomPair::new(clock, TheirSet::new([write.value].into()))
}

fn counts_by_replica(clock: TheirClock) -> Vec<(ReplicaId, u64)> {
    let counts = clock.into_reveal().into_iter();
    counts
        .map(|(node, count)| (replica(node), count.into_reveal()))
        .collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn max_merges_like_theirs(a in any::<u8>(), b in any::<u8>()) {
        let mut ours = Max(a);
        let mut theirs = lattices::Max::new(a);

        let ours_changed = ours.merge(&Max(b));
        let theirs_changed = theirs.merge(lattices::Max::new(b));

        prop_assert_eq!(ours_changed, theirs_changed);
        prop_assert_eq!(ours, Max(theirs.into_reveal()));
    }

    #[test]
    fn min_merges_like_theirs(a in any::<u8>(), b in any::<u8>()) {
        let mut ours = Min(a);
        let mut theirs = lattices::Min::new(a);

        let ours_changed = ours.merge(&Min(b));
        let theirs_changed = theirs.merge(lattices::Min::new(b));

        prop_assert_eq!(ours_changed, theirs_changed);
        prop_assert_eq!(ours, Min(theirs.into_reveal()));
    }

    #[test]
    fn set_merges_like_theirs(a in sets(), b in sets()) {
        let mut ours = our_set(&a);
        let mut theirs = TheirSet::new(a);

        let ours_changed = ours.merge(&our_set(&b));
        let theirs_changed = theirs.merge(TheirSet::new(b));

        prop_assert_eq!(ours_changed, theirs_changed);
        prop_assert_eq!(ours, our_set(theirs.as_reveal_ref()));
    }

    #[test]
    fn pair_merges_like_theirs(a in any::<u8>(), b in any::<u8>(), set_a in sets(), set_b in sets()) {
        let mut ours = Pair(Max(a), our_set(&set_a));
        let mut theirs = lattices::Pair::new(lattices::Max::new(a), TheirSet::new(set_a));

        let ours_changed = ours.merge(&Pair(Max(b), our_set(&set_b)));
        let theirs_changed = theirs.merge(lattices::Pair::new(lattices::Max::new(b), TheirSet::new(set_b)));

        prop_assert_eq!(ours_changed, theirs_changed);
        prop_assert_eq!(ours, Pair(Max(*theirs.a.as_reveal_ref()), our_set(theirs.b.as_reveal_ref())));
    }

    #[test]
    fn map_merges_like_theirs(a in maps(), b in maps()) {
        let mut ours = our_map(&a);
        let mut theirs = their_map(a);

        let ours_changed = ours.merge(&our_map(&b));
        let theirs_changed = theirs.merge(their_map(b));

        prop_assert_eq!(ours_changed, theirs_changed);
        prop_assert_eq!(ours, our_map(&plain_map(theirs.into_reveal())));
    }

    #[test]
    fn map_with_tombstones_merges_like_theirs(a in maps(), removed_a in sets(), b in maps(), removed_b in sets()) {
        let mut ours = our_tombstone_map(&a, &removed_a);
        let mut theirs = their_tombstone_map(a, removed_a);

        let ours_changed = ours.merge(&our_tombstone_map(&b, &removed_b));
        let theirs_changed = theirs.merge(their_tombstone_map(b, removed_b));

        prop_assert_eq!(ours_changed, theirs_changed);
        let (their_entries, their_removed) = theirs.into_reveal();
        let their_removed: PlainSet = their_removed.into_iter().collect();
        prop_assert_eq!(ours, our_tombstone_map(&plain_map(their_entries), &their_removed));
    }

    /// In neither crate is this pair a lattice: the result depends on the order of the merges, in the same way in both.
    #[test]
    fn dominating_pair_merges_like_theirs(first in writes(), later in vec(writes(), 1..5)) {
        let mut ours = our_dom_pair(&first);
        let mut theirs = their_dom_pair(&first);

        for write in &later {
            let ours_changed = ours.merge(&our_dom_pair(write));
            let theirs_changed = theirs.merge(their_dom_pair(write));
            prop_assert_eq!(ours_changed, theirs_changed, "{:?}", write);
        }

        let our_counts: Vec<_> = ours.clock.iter().collect();
        let (their_clock, their_value) = theirs.into_reveal();
        prop_assert_eq!(our_counts, counts_by_replica(their_clock));
        prop_assert_eq!(ours.value, our_set(their_value.as_reveal_ref()));
    }
}
