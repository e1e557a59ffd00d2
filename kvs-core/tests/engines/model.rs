//! What a storage engine must do, written as simply as possible.

use std::collections::BTreeMap;

use kvs_core::storage::engine::{Change, ExpectedVersion, KeyRange, StorageError};
use kvs_process::model::{Generation, Key, Value, Version, Versioned};

/// The reference model: an ordered map with versions.
#[derive(Clone, Default)]
pub(super) struct Model {
    pub(super) entries: BTreeMap<Key, Versioned>,
    generation: Generation,
}

impl Model {
    pub(super) fn scan(&self, range: &KeyRange) -> Vec<(Key, Versioned)> {
        let entries = self.entries.clone();
        entries.into_iter().filter(|(key, _)| range.contains(key)).collect()
    }

    /// An expected version number of 0 means that the key must be absent.
    fn put(&mut self, key: &Key, value: &Value, expected: ExpectedVersion) -> Result<Version, StorageError> {
        let old = self.entries.get(key).map(|entry| entry.version);
        let version = match (old, expected) {
            (None, ExpectedVersion::Version(Version { number: 1.., .. })) => return Err(StorageError::KeyNotFound),
            (None, _) => Version {
                generation: self.generation,
                number: 1,
            },
            (Some(old), ExpectedVersion::Version(expected)) if expected != old => {
                let mismatch = StorageError::VersionMismatch { expected, actual: old };
                return Err(if expected.number == 0 {
                    StorageError::KeyAlreadyExists
                } else {
                    mismatch
                });
            }
            (Some(old), _) => Version {
                number: old.number + 1,
                ..old
            },
        };
        self.entries.insert(
            key.clone(),
            Versioned {
                value: value.clone(),
                version,
            },
        );
        Ok(version)
    }

    fn delete(&mut self, key: &Key, expected: ExpectedVersion) -> Result<Version, StorageError> {
        let old = self.entries.get(key).ok_or(StorageError::KeyNotFound)?.version;
        match expected {
            ExpectedVersion::Version(expected) if expected != old => {
                Err(StorageError::VersionMismatch { expected, actual: old })
            }
            _ => {
                self.entries.remove(key);
                self.generation.deletions += 1;
                Ok(old)
            }
        }
    }

    pub(super) fn batch(&mut self, changes: &[Change]) -> Result<Vec<Version>, StorageError> {
        let mut after = self.clone();
        let versions = changes.iter().map(|change| match change {
            Change::Put { key, value, expected } => after.put(key, value, *expected),
            Change::Delete { key, expected } => after.delete(key, *expected),
        });
        let versions = versions.collect::<Result<_, _>>()?;
        *self = after;
        Ok(versions)
    }
}
