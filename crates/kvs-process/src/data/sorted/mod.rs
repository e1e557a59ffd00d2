//! Maps and sets as sorted vectors.
//!
//! Most maps of a node have only a few entries: votes, followers, open requests. Searches and checks clone a node at
//! every step, so clones [share](super::SharedVec) their entries until one of them changes. With `BTreeMap` and
//! `BTreeSet` instead, random runs of Raft, Multi-Paxos and gossip take 27 to 45% more processor time, and the
//! exhaustive search of Raft 35% more.
//!
//! Appending in order is cheap, but any other insertion shifts the entries after it. Prefer the B-tree collections
//! where thousands of entries arrive in arbitrary order, as in the checkers of long histories.

mod map;
mod merge;
mod set;

pub use self::map::{MapEntry, MapIter, SortedMap};
pub use self::set::SortedSet;

#[cfg(test)]
mod tests {
    use alloc::collections::{BTreeMap, BTreeSet};
    use alloc::vec::Vec;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// After any sequence of steps, the map has the same content as the standard library's tree.
        #[test]
        fn map_behaves_like_btree_map(steps in prop::collection::vec((0..5u8, 0..12u8, any::<u8>()), 0..60)) {
            let mut map = SortedMap::new();
            let mut tree = BTreeMap::new();
            for (step, key, value) in steps {
                match step {
                    0 => prop_assert_eq!(map.insert(key, value), tree.insert(key, value)),
                    1 => prop_assert_eq!(map.remove(&key), tree.remove(&key)),
                    2 => prop_assert_eq!(map.entry(key).or_insert(value), tree.entry(key).or_insert(value)),
                    3 => prop_assert!(map.split_off(&key).into_iter().eq(tree.split_off(&key))),
                    _ => prop_assert_eq!(map.pop_first(), tree.pop_first()),
                }
                prop_assert!(map.iter().eq(&tree));
                let low = key.min(value);
                let high = key.max(value);
                prop_assert!(map.range(low..high).eq(tree.range(low..high)));
                prop_assert!(map.range(low..=high).eq(tree.range(low..=high)));
                prop_assert_eq!(map.get(&value), tree.get(&value));
            }
            let bytes = postcard::to_allocvec(&map).unwrap();
            prop_assert_eq!(&bytes, &postcard::to_allocvec(&tree).unwrap());
            prop_assert_eq!(postcard::from_bytes::<SortedMap<u8, u8>>(&bytes).unwrap(), map);
        }

        #[test]
        fn merged_map_has_the_greater_value_of_each_key(one: BTreeMap<u8, u8>, other: BTreeMap<u8, u8>) {
            let mut expected = one.clone();
            for (key, value) in &other {
                let merged = expected.entry(*key).or_default();
                *merged = (*merged).max(*value);
            }
            let mut map = SortedMap::from_iter(one.clone());
            let other = SortedMap::from_iter(other);

            let was_included = map.includes(&other, |mine, theirs| mine >= theirs);
            let changed = map.merge(&other, |mine, theirs| {
                let is_greater = theirs > mine;
                *mine = (*mine).max(*theirs);
                is_greater
            });

            prop_assert!(map.iter().eq(&expected));
            prop_assert_eq!(changed, expected != one);
            prop_assert_eq!(was_included, expected == one);
        }

        #[test]
        fn merged_set_is_the_union(one: BTreeSet<u8>, other: BTreeSet<u8>) {
            let mut set = SortedSet::from_iter(one.clone());

            let changed = set.merge(&SortedSet::from_iter(other.clone()));

            prop_assert!(set.iter().eq(one.union(&other)));
            prop_assert_eq!(changed, !other.is_subset(&one));
        }

        #[test]
        fn set_behaves_like_btree_set(one: Vec<u8>, other: Vec<u8>) {
            let mut set: SortedSet<_> = one.iter().copied().collect();
            let mut tree: BTreeSet<_> = one.into_iter().collect();
            let other_set: SortedSet<_> = other.iter().copied().collect();
            let other_tree: BTreeSet<_> = other.iter().copied().collect();

            prop_assert!(set.iter().eq(&tree));
            prop_assert!(set.difference(&other_set).eq(tree.difference(&other_tree)));
            prop_assert!(set.intersection(&other_set).eq(tree.intersection(&other_tree)));
            prop_assert_eq!(set.is_subset(&other_set), tree.is_subset(&other_tree));
            for element in other {
                prop_assert_eq!(set.remove(&element), tree.remove(&element));
            }
            prop_assert!(set.iter().eq(&tree));
        }
    }
}
