//! Maps whose values are lattices, with and without removal of keys.

use kvs_process::data::{SortedMap, SortedSet};
use serde::{Deserialize, Serialize};

use super::Merge;

/// A map of lattices. Merging adds the keys of both maps and merges the values of common keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct MapUnion<K: Ord, V>(pub SortedMap<K, V>);

impl<K: Ord, V> Default for MapUnion<K, V> {
    fn default() -> Self {
        Self(SortedMap::new())
    }
}

impl<K: Ord + Clone, V: Merge + Clone> Merge for MapUnion<K, V> {
    fn merge(&mut self, other: &Self) -> bool {
        self.0.merge(&other.0, V::merge)
    }
}

/// A map of lattices from which keys can be removed **permanently**: a key that was removed on any replica never comes
/// back.
///
/// If a key has to be writable again after a delete, give each write its own ID instead, as
/// [`MvRegister`](super::MvRegister) does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MapUnionWithTombstones<K: Ord, V> {
    map: MapUnion<K, V>,
    tombstones: SortedSet<K>,
}

impl<K: Ord, V> Default for MapUnionWithTombstones<K, V> {
    fn default() -> Self {
        Self {
            map: MapUnion::default(),
            tombstones: SortedSet::new(),
        }
    }
}

impl<K: Ord + Clone, V: Merge + Clone> MapUnionWithTombstones<K, V> {
    /// Merges a value into the value of a key. Ignores keys that were removed. Returns true if the map has changed.
    pub fn insert(&mut self, key: K, value: V) -> bool {
        if self.tombstones.contains(&key) {
            return false;
        }
        match self.map.0.get_mut(&key) {
            Some(mine) => mine.merge(&value),
            None => {
                self.map.0.insert(key, value);
                true
            }
        }
    }

    /// Removes a key forever. Returns false if it was removed already.
    pub fn remove(&mut self, key: K) -> bool {
        self.map.0.remove(&key);
        self.tombstones.insert(key)
    }

    /// Drops a key or its tombstone, to free memory. This is only safe if the key never appears in a later merge or
    /// insert.
    pub fn forget(&mut self, key: &K) {
        self.map.0.remove(key);
        self.tombstones.remove(key);
    }

    /// Returns the keys that were not removed, with their values.
    pub fn map(&self) -> &SortedMap<K, V> {
        &self.map.0
    }

    /// Returns the removed keys.
    pub fn tombstones(&self) -> &SortedSet<K> {
        &self.tombstones
    }
}

impl<K: Ord + Clone, V: Merge + Clone> Merge for MapUnionWithTombstones<K, V> {
    fn merge(&mut self, other: &Self) -> bool {
        let mut changed = false;
        for key in &other.tombstones {
            changed |= self.remove(key.clone());
        }
        for (key, value) in &other.map.0 {
            changed |= self.insert(key.clone(), value.clone());
        }
        changed
    }
}

#[cfg(test)]
mod tests {
    use super::super::Max;
    use super::*;

    #[test]
    fn removed_keys_never_reappear() {
        let mut map = MapUnionWithTombstones::default();
        assert!(map.insert('k', Max(1)));
        assert!(map.insert('k', Max(2)));
        assert!(!map.insert('k', Max(1)));

        let before = map.clone();
        assert!(map.remove('k'));
        assert!(!map.remove('k'));

        assert!(!map.insert('k', Max(9)));
        assert!(!map.merge(&before));
        assert!(map.map().is_empty());
    }
}
