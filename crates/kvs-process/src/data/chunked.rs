//! A sorted map that stays cheap to clone and change when it has many keys.
//!
//! A [`SortedMap`] is a single copy-on-write vector: an insertion shifts all later entries, and the first change after
//! a clone copies every entry. [`ChunkedMap`] splits the entries into chunks, like a B-tree with two levels, so that a
//! change touches the entries of only one chunk.

use alloc::vec::Vec;
use core::fmt;

use serde::ser::SerializeMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::data::SortedMap;

/// The maximum number of entries in a chunk.
const CHUNK_MAX: usize = 512;

/// A sorted map whose entries are split into copy-on-write chunks.
#[derive(Clone)]
pub struct ChunkedMap<K, V> {
    /// The chunks, each indexed by a lower bound of its keys. A key that is below all bounds goes into the first chunk.
    chunks: SortedMap<K, SortedMap<K, V>>,
}

impl<K, V> ChunkedMap<K, V> {
    /// Returns the entries, sorted by key.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.chunks.values().flat_map(SortedMap::iter)
    }
}

impl<K: Ord + Clone, V: Clone> ChunkedMap<K, V> {
    /// Returns the lower bound and the entries of the chunk that a key belongs in. None if the map is empty.
    fn chunk(&self, key: &K) -> Option<(&K, &SortedMap<K, V>)> {
        self.chunks
            .range(..=key)
            .next_back()
            .or_else(|| self.chunks.first_key_value())
    }

    /// Returns the value of a key.
    pub fn get(&self, key: &K) -> Option<&V> {
        let (_, chunk) = self.chunk(key)?;
        chunk.get(key)
    }

    /// Returns the value of a key for mutation. Copies the key's chunk first if a clone shares it.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let (bound, _) = self.chunk(key)?;
        let bound = bound.clone();
        self.chunks.get_mut(&bound)?.get_mut(key)
    }

    /// Sets the value of a key.
    pub fn insert(&mut self, key: K, value: V) {
        let bound = self.chunk(&key).map_or_else(|| key.clone(), |(bound, _)| bound.clone());
        let chunk = self.chunks.entry(bound.clone()).or_default();
        chunk.insert(key, value);
        if chunk.len() <= CHUNK_MAX {
            return;
        }

        // The chunk has overflowed, so split it in half.
        let Some(middle) = chunk.keys().nth(CHUNK_MAX / 2).cloned() else {
            return;
        };
        let upper = chunk.split_off(&middle);
        let lower = core::mem::take(chunk);

        // The first chunk can have keys below its bound, so reinsert the lower half under its actual first key.
        self.chunks.remove(&bound);
        if let Some((first, _)) = lower.first_key_value() {
            self.chunks.insert(first.clone(), lower);
        }
        self.chunks.insert(middle, upper);
    }

    /// Removes a key. Drops its chunk if the chunk becomes empty.
    pub(crate) fn remove(&mut self, key: &K) {
        let Some((bound, chunk)) = self.chunk(key) else { return };
        // Return early if the key is absent, because `get_mut` would needlessly copy data that is shared with clones.
        if !chunk.contains_key(key) {
            return;
        }

        let bound = bound.clone();
        let Some(chunk) = self.chunks.get_mut(&bound) else {
            return;
        };
        chunk.remove(key);
        if chunk.is_empty() {
            self.chunks.remove(&bound);
        }
    }

    /// Keeps only the entries for whose keys `keep` returns true.
    pub fn retain(&mut self, keep: impl Fn(&K) -> bool) {
        let removed: Vec<K> = self
            .iter()
            .map(|(key, _)| key)
            .filter(|key| !keep(key))
            .cloned()
            .collect();
        for key in &removed {
            self.remove(key);
        }
    }
}

impl<K, V> Default for ChunkedMap<K, V> {
    fn default() -> Self {
        Self {
            chunks: SortedMap::new(),
        }
    }
}

/// Compares the entries, because equal maps can be split into chunks differently.
impl<K: PartialEq, V: PartialEq> PartialEq for ChunkedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<K: Eq, V: Eq> Eq for ChunkedMap<K, V> {}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for ChunkedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Ord + Clone, V: Clone> FromIterator<(K, V)> for ChunkedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::default();
        for (key, value) in entries {
            map.insert(key, value);
        }
        map
    }
}

/// Serializes as a flat map, without the chunk boundaries.
impl<K: Serialize, V: Serialize> Serialize for ChunkedMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let length = self.chunks.values().map(SortedMap::len).sum();
        let mut map = serializer.serialize_map(Some(length))?;
        for (key, value) in self.iter() {
            map.serialize_entry(key, value)?;
        }
        map.end()
    }
}

impl<'de, K: Deserialize<'de> + Ord + Clone, V: Deserialize<'de> + Clone> Deserialize<'de> for ChunkedMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        SortedMap::deserialize(deserializer).map(Self::from_iter)
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeMap;

    use super::*;
    use crate::random::{Choose, Stream, StreamPurpose};

    #[test]
    fn behaves_like_a_map_of_the_standard_library() {
        let mut map = ChunkedMap::default();
        let mut expected = BTreeMap::new();
        let mut random = Stream::new(1, StreamPurpose::Workload);
        for step in 0..20_000_u32 {
            // First the map grows to several chunks, then it shrinks again.
            let key = random.choose(if step < 15_000 { 4_000 } else { 10 + (20_000 - step) / 2 });
            let removals_in_ten = if step < 12_000 { 2 } else { 9 };
            if random.choose(10) < removals_in_ten {
                map.remove(&key);
                expected.remove(&key);
            } else {
                map.insert(key, step);
                expected.insert(key, step);
            }
            assert_eq!(map.get(&key), expected.get(&key));
        }

        for key in 0..4_000 {
            assert_eq!(map.get_mut(&key), expected.get_mut(&key));
            if key % 2 == 0 {
                map.remove(&key);
                expected.remove(&key);
            }
        }
        assert!(map.iter().eq(expected.iter()));
        assert!(!expected.is_empty());

        let bytes = postcard::to_allocvec(&map).expect("numbers can be encoded");
        assert_eq!(bytes, postcard::to_allocvec(&expected).expect("numbers can be encoded"));
        assert_eq!(postcard::from_bytes::<ChunkedMap<u32, u32>>(&bytes).as_ref(), Ok(&map));
    }
}
