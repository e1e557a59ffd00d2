//! A map stored as a sorted, copy-on-write vector, for small maps that are cloned often.
//!
//! Cloning takes constant time, and a lookup is a binary search. Inserting or removing an entry shifts all entries
//! after it. The methods are named after those of [`BTreeMap`](alloc::collections::BTreeMap).

use alloc::vec::{self, Vec};
use core::borrow::Borrow;
use core::ops::{Bound, Index, RangeBounds};
use core::{fmt, slice};

use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::merge::{Cursor, merge};
use crate::data::SharedVec;

/// A map whose entries are sorted by key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SortedMap<K, V>(SharedVec<(K, V)>);

/// The iterator over borrowed entries.
pub type MapIter<'a, K, V> = core::iter::Map<slice::Iter<'a, (K, V)>, fn(&'a (K, V)) -> (&'a K, &'a V)>;

impl<K, V> SortedMap<K, V> {
    /// Creates an empty map without allocating.
    pub const fn new() -> Self {
        Self(SharedVec::new())
    }

    /// Returns the number of entries.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the map is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Removes all entries.
    pub fn clear(&mut self) {
        *self = Self::new();
    }

    /// Returns the entries, sorted by key.
    pub fn iter(&self) -> MapIter<'_, K, V> {
        self.0.iter().map(|(key, value)| (key, value))
    }

    /// Returns the keys, in order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + ExactSizeIterator + Clone {
        self.0.iter().map(|(key, _)| key)
    }

    /// Returns the values, sorted by key.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + ExactSizeIterator + Clone {
        self.0.iter().map(|(_, value)| value)
    }

    /// Returns the entry with the lowest key.
    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.0.first().map(|(key, value)| (key, value))
    }

    /// Returns the entry with the greatest key.
    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        self.0.last().map(|(key, value)| (key, value))
    }
}

impl<K: Clone, V: Clone> SortedMap<K, V> {
    /// Returns the entries, sorted by key, with mutable values.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (&K, &mut V)> {
        self.0.to_mut().iter_mut().map(|(key, value)| (&*key, value))
    }

    /// Returns the values, sorted by key, for mutation.
    pub fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> + ExactSizeIterator {
        self.0.to_mut().iter_mut().map(|(_, value)| value)
    }

    /// Turns the map into its keys, in order.
    pub fn into_keys(self) -> impl DoubleEndedIterator<Item = K> + ExactSizeIterator {
        self.0.into_iter().map(|(key, _)| key)
    }

    /// Turns the map into its values, sorted by key.
    pub fn into_values(self) -> impl DoubleEndedIterator<Item = V> + ExactSizeIterator {
        self.0.into_iter().map(|(_, value)| value)
    }

    /// Removes the entry with the lowest key and returns it.
    pub fn pop_first(&mut self) -> Option<(K, V)> {
        (!self.0.is_empty()).then(|| self.0.to_mut().remove(0))
    }

    /// Keeps the entries for which `keep` is true.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        self.0.to_mut().retain_mut(|(key, value)| keep(key, value));
    }

    /// Removes the entries for which `take` is true and returns them.
    pub fn extract_if(&mut self, mut take: impl FnMut(&K, &mut V) -> bool) -> impl Iterator<Item = (K, V)> {
        self.0.to_mut().extract_if(.., move |(key, value)| take(key, value))
    }
}

impl<K: Ord, V> SortedMap<K, V> {
    /// Returns the index of `key`, or the index at which to insert it.
    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> Result<usize, usize>
    where
        K: Borrow<Q>,
    {
        self.0.binary_search_by(|(probe, _)| probe.borrow().cmp(key))
    }

    /// Whether there is an entry with this key.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.search(key).is_ok()
    }

    /// Returns the value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.search(key).ok().map(|index| &self.0[index].1)
    }

    /// Whether this map has each key of `other`, and `covers` is true for its own value and the other one.
    pub fn includes(&self, other: &Self, covers: impl Fn(&V, &V) -> bool) -> bool {
        let mut cursor = Cursor::default();
        other.iter().all(|(key, value)| {
            let found = cursor.seek(&self.0, |(probe, _)| probe.cmp(key));
            found.is_ok_and(|index| covers(&self.0[index].1, value))
        })
    }

    /// Returns the entries whose keys are in `range`.
    pub fn range<Q: Ord + ?Sized>(&self, range: impl RangeBounds<Q>) -> MapIter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let from = match range.start_bound() {
            Bound::Included(first) => self.0.partition_point(|(key, _)| key.borrow() < first),
            Bound::Excluded(before) => self.0.partition_point(|(key, _)| key.borrow() <= before),
            Bound::Unbounded => 0,
        };
        let to = match range.end_bound() {
            Bound::Included(last) => self.0.partition_point(|(key, _)| key.borrow() <= last),
            Bound::Excluded(after) => self.0.partition_point(|(key, _)| key.borrow() < after),
            Bound::Unbounded => self.0.len(),
        };
        self.0[from..to.max(from)].iter().map(|(key, value)| (key, value))
    }
}

impl<K: Ord + Clone, V: Clone> SortedMap<K, V> {
    /// Returns the value of a key for mutation.
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.search(key).ok().map(|index| &mut self.0.to_mut()[index].1)
    }

    /// Sets the value of a key and returns the old one, if any.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        insert(self.0.to_mut(), key, value)
    }

    /// Adds the entries of `other`, and calls `combine` for the values of a key that both maps have. Returns true if a
    /// key was new, or if `combine` has returned true.
    pub fn merge(&mut self, other: &Self, mut combine: impl FnMut(&mut V, &V) -> bool) -> bool {
        merge(
            self.0.to_mut(),
            &other.0,
            |(mine, _), (theirs, _)| mine.cmp(theirs),
            |(_, mine), (_, theirs)| combine(mine, theirs),
        )
    }

    /// Like [`merge`](Self::merge), and keeps the greater value of each key that both maps have.
    pub fn keep_greater(&mut self, other: &Self) -> bool
    where
        V: Ord + Copy,
    {
        self.merge(other, |mine, theirs| {
            let is_new = *theirs > *mine;
            *mine = (*mine).max(*theirs);
            is_new
        })
    }

    /// Removes the entry with this key and returns its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.search(key).ok().map(|index| self.0.to_mut().remove(index).1)
    }

    /// Returns the entry of a key, which may be vacant.
    pub fn entry(&mut self, key: K) -> MapEntry<'_, K, V> {
        MapEntry {
            index: self.search(&key),
            key,
            map: self,
        }
    }

    /// Removes the entries whose keys are greater than or equal to `key`, and returns them.
    pub fn split_off<Q: Ord + ?Sized>(&mut self, key: &Q) -> Self
    where
        K: Borrow<Q>,
    {
        let index = self.0.partition_point(|(probe, _)| probe.borrow() < key);
        Self(self.0.to_mut().split_off(index).into())
    }
}

/// Inserts a key and its value into `entries`, which must be sorted by key. Returns the key's old value, if any.
fn insert<K: Ord, V>(entries: &mut Vec<(K, V)>, key: K, value: V) -> Option<V> {
    match entries.binary_search_by(|(probe, _)| probe.cmp(&key)) {
        Ok(index) => Some(core::mem::replace(&mut entries[index].1, value)),
        Err(index) => {
            entries.insert(index, (key, value));
            None
        }
    }
}

/// An entry of a [`SortedMap`], which may be vacant.
pub struct MapEntry<'a, K, V> {
    map: &'a mut SortedMap<K, V>,
    key: K,
    /// `Ok` with the index of the entry, or `Err` with the index at which to insert it.
    index: Result<usize, usize>,
}

impl<'a, K: Clone, V: Clone> MapEntry<'a, K, V> {
    /// Returns the value. If there is none, inserts the result of `make`.
    pub fn or_insert_with(self, make: impl FnOnce() -> V) -> &'a mut V {
        let entries = self.map.0.to_mut();
        let index = match self.index {
            Ok(index) => index,
            Err(index) => {
                entries.insert(index, (self.key, make()));
                index
            }
        };
        &mut entries[index].1
    }

    /// Returns the value. If there is none, inserts `value`.
    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    /// Returns the value. If there is none, inserts the default.
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SortedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

/// If several entries have the same key, the last one wins.
impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut sorted = Vec::new();
        for (key, value) in entries {
            insert(&mut sorted, key, value);
        }
        Self(sorted.into())
    }
}

impl<K: Ord + Clone, V: Clone> Extend<(K, V)> for SortedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for SortedMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        entries.into_iter().collect()
    }
}

impl<K: Clone, V: Clone> IntoIterator for SortedMap<K, V> {
    type Item = (K, V);
    type IntoIter = vec::IntoIter<(K, V)>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, K, V> IntoIterator for &'a SortedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = MapIter<'a, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

/// Panics if there is no such key.
impl<Q: Ord + ?Sized, K: Ord + Borrow<Q>, V> Index<&Q> for SortedMap<K, V> {
    type Output = V;

    #[expect(clippy::expect_used, reason = "an index out of range panics in every collection")]
    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("no entry with this key")
    }
}

impl<K: Serialize, V: Serialize> Serialize for SortedMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

impl<'de, K: Deserialize<'de> + Ord, V: Deserialize<'de>> Deserialize<'de> for SortedMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct MapVisitor<K, V>(Vec<(K, V)>);

        impl<'de, K: Deserialize<'de> + Ord, V: Deserialize<'de>> Visitor<'de> for MapVisitor<K, V> {
            type Value = SortedMap<K, V>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a map")
            }

            fn visit_map<A: MapAccess<'de>>(mut self, mut entries: A) -> Result<Self::Value, A::Error> {
                while let Some((key, value)) = entries.next_entry()? {
                    insert(&mut self.0, key, value);
                }
                Ok(SortedMap(self.0.into()))
            }
        }

        deserializer.deserialize_map(MapVisitor(Vec::new()))
    }
}
