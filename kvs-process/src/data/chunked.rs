//! A sorted map for any number of keys.

use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::data::SortedMap;

/// The maximum number of entries in a chunk.
const CHUNK_MAX: usize = 512;

/// A sorted map in chunks. A change moves the entries of one chunk only, and so does the first change after a copy was
/// made. In a [`SortedMap`], it would move or copy all entries.
#[derive(Clone)]
pub struct ChunkedMap<K, V>(
    /// Each chunk under a key that is not greater than its own keys. The first chunk may also have smaller ones.
    SortedMap<K, SortedMap<K, V>>,
);

impl<K, V> ChunkedMap<K, V> {
    /// Returns the entries, sorted by key.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.0.values().flat_map(SortedMap::iter)
    }
}

impl<K: Ord + Clone, V: Clone> ChunkedMap<K, V> {
    /// Returns the chunk that a key belongs to, and its name. None if the map is empty.
    fn chunk(&self, key: &K) -> Option<(&K, &SortedMap<K, V>)> {
        self.0.range(..=key).next_back().or_else(|| self.0.first_key_value())
    }

    /// Returns the value of a key.
    pub fn get(&self, key: &K) -> Option<&V> {
        self.chunk(key)?.1.get(key)
    }

    /// Returns the value of a key for changes. Copies its chunk if that is shared.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let name = self.chunk(key)?.0.clone();
        self.0.get_mut(&name)?.get_mut(key)
    }

    /// Sets the value of a key.
    pub fn insert(&mut self, key: K, value: V) {
        let name = self.chunk(&key).map_or_else(|| key.clone(), |(name, _)| name.clone());
        let chunk = self.0.entry(name.clone()).or_default();
        chunk.insert(key, value);
        if chunk.len() <= CHUNK_MAX {
            return;
        }
        let Some(middle) = chunk.keys().nth(CHUNK_MAX / 2).cloned() else { return };
        let (upper, lower) = (chunk.split_off(&middle), core::mem::take(chunk));
        // The first chunk can have keys below its name, so the lower half gets a name of its own.
        self.0.remove(&name);
        let first = lower.keys().next().cloned();
        self.0.extend(first.map(|first| (first, lower)));
        self.0.insert(middle, upper);
    }

    pub(crate) fn remove(&mut self, key: &K) {
        let Some((name, chunk)) = self.chunk(key) else { return };
        if !chunk.contains_key(key) {
            return;
        }
        let name = name.clone();
        let is_empty = self.0.get_mut(&name).is_some_and(|chunk| {
            chunk.remove(key);
            chunk.is_empty()
        });
        if is_empty {
            self.0.remove(&name);
        }
    }
}

impl<K: Ord + Clone, V: Clone> ChunkedMap<K, V> {
    /// Removes the entries whose keys are not to be kept.
    pub fn retain(&mut self, keeps: impl Fn(&K) -> bool) {
        let removed: Vec<K> = self.iter().map(|(key, _)| key).filter(|key| !keeps(key)).cloned().collect();
        removed.iter().for_each(|key| self.remove(key));
    }
}

impl<K, V> Default for ChunkedMap<K, V> {
    fn default() -> Self {
        Self(SortedMap::new())
    }
}

/// Equal maps can have different chunks.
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
        entries.into_iter().for_each(|(key, value)| map.insert(key, value));
        map
    }
}

/// In the format of any other map.
impl<K: Serialize, V: Serialize> Serialize for ChunkedMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.0.values().map(SortedMap::len).sum()))?;
        for (key, value) in self.iter() {
            serde::ser::SerializeMap::serialize_entry(&mut map, key, value)?;
        }
        serde::ser::SerializeMap::end(map)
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
    use crate::random::{Choose, Purpose, Stream};

    #[test]
    fn behaves_like_a_map_of_the_standard_library() {
        let (mut map, mut expected) = (ChunkedMap::default(), BTreeMap::new());
        let mut random = Stream::new(1, Purpose::Workload);
        for step in 0..20_000_u32 {
            // First the map grows to several chunks, then it shrinks to nothing.
            let key = random.choose(if step < 15_000 { 4_000 } else { 10 + (20_000 - step) / 2 });
            if random.choose(10) < if step < 12_000 { 2 } else { 9 } {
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
        assert!(map.iter().eq(expected.iter()) && !expected.is_empty());
        let bytes = postcard::to_allocvec(&map).expect("numbers can be encoded");
        assert_eq!(bytes, postcard::to_allocvec(&expected).expect("numbers can be encoded"));
        assert_eq!(postcard::from_bytes::<ChunkedMap<u32, u32>>(&bytes).as_ref(), Ok(&map));
    }
}
