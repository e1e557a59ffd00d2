//! An engine in memory. Nothing survives a crash.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::Key;
use serde::{Deserialize, Serialize};

use super::plan::{BatchEffect, Plan};
use super::{Batch, Files, Generation, Incarnation, KeyRange, Storage, StorageError, Version, Versioned};

/// A store in memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InMemoryStorage {
    entries: SortedMap<Key, Versioned>,
    /// The generation in which the versions of new keys start.
    generation: Generation,
    /// Whether each deletion starts a new [`Generation`], so that a recreated key doesn't repeat its old versions.
    counts_deletions: bool,
}

impl InMemoryStorage {
    /// Creates an empty store.
    pub fn new(incarnation: Incarnation) -> Self {
        Self {
            generation: incarnation.generation(),
            counts_deletions: incarnation.is_counted(),
            ..Self::default()
        }
    }

    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = (&Key, &Versioned)> {
        self.entries.iter()
    }

    /// Returns all entries as one `BatchEffect`. Applying it to an empty store recreates this one.
    pub(super) fn to_effect(&self) -> BatchEffect {
        let entries = self
            .entries
            .iter()
            .map(|(key, versioned)| (key.clone(), Some(versioned.clone())))
            .collect();
        BatchEffect {
            entries,
            generation: self.generation,
        }
    }

    /// Checks a batch and computes its effect, without executing it.
    pub(super) fn plan(&self, batch: &Batch) -> Result<Plan, StorageError> {
        Plan::new(batch, self.generation, self.counts_deletions, |key| {
            Ok(self.entries.get(key).cloned())
        })
    }

    pub(super) fn apply_effect(&mut self, effect: BatchEffect) {
        for (key, entry) in effect.entries {
            match entry {
                Some(versioned) => self.entries.insert(key, versioned),
                None => self.entries.remove(&key),
            };
        }
        self.generation = effect.generation;
    }
}

impl Storage for InMemoryStorage {
    fn get(&self, _files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
        Ok(self.entries.get(key).cloned())
    }

    fn scan(&self, _files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        Ok(self
            .entries
            .range(range.bounds())
            .map(|(key, versioned)| (key.clone(), versioned.clone()))
            .collect())
    }

    fn batch(&mut self, _files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        let Plan { effect, versions } = self.plan(batch)?;
        self.apply_effect(effect);
        Ok(versions)
    }
}

#[cfg(test)]
mod tests {
    use kvs_process::disk::{Disk, Honesty};
    use kvs_process::model::Value;

    use super::*;
    use crate::storage::engine::{Change, ExpectedVersion};

    fn put(key: &str, expected: ExpectedVersion) -> Change {
        let key = Key::new(key).expect("short");
        let value = Value::new("x").expect("short");
        Change::Put { key, value, expected }
    }

    #[test]
    fn batches_are_atomic() {
        let mut disk = Disk::new(Honesty::Honest);
        let mut store = InMemoryStorage::new(Incarnation::counted(0));
        let mut batch = Batch::from(put("a", ExpectedVersion::ABSENT));
        batch.changes.push(put("a", Version::new(1).into()));
        assert_eq!(
            store.batch(&mut disk, &batch),
            Ok([Version::new(1), Version::new(2)].into())
        );

        let before = store.clone();
        batch.changes[0] = put("b", ExpectedVersion::ABSENT);
        let refused = store.batch(&mut disk, &batch);
        assert_eq!(
            refused,
            Err(StorageError::VersionMismatch {
                expected: Version::new(1),
                actual: Version::new(2)
            })
        );
        assert_eq!(store, before);
    }

    #[test]
    fn recreated_key_gets_a_new_generation_if_they_are_counted() {
        let mut disk = Disk::new(Honesty::Honest);
        let key = Key::new("a").expect("short");
        let counted = Incarnation::counted(1);
        let cases = [
            (counted, Version::first(counted.generation().after_deletion()), "1/1.1"),
            (Incarnation::UNCOUNTED, Version::new(1), "1"),
        ];
        for (incarnation, expected, printed) in cases {
            let mut store = InMemoryStorage::new(incarnation);
            store
                .batch(&mut disk, &put("a", ExpectedVersion::ABSENT).into())
                .expect("it is new");
            store
                .delete(&mut disk, &key, ExpectedVersion::Any)
                .expect("it is there");
            store
                .batch(&mut disk, &put("a", ExpectedVersion::ABSENT).into())
                .expect("it is new again");

            let version = store.get(&disk, &key).expect("it works").expect("it is there").version;
            assert_eq!(version, expected);
            assert_eq!(store.print_all(&disk), Ok(format!("a = x v{printed}\n")));
        }
    }
}
