//! Computes the effect of a batch before anything is written, so that every engine executes batches atomically.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::Key;
use serde::{Deserialize, Serialize};

use super::version::{admit_delete, admit_put};
use super::{Batch, Change, Generation, StorageError, Version, Versioned};

/// A batch whose expected versions have been checked. All that is left for an engine to do is to store the effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The changes that the engine must store atomically.
    pub effect: BatchEffect,
    /// The version that each change has created or deleted.
    pub versions: Vec<Version>,
}

/// The changes that a batch makes to a store. Applying them needs no further checks, and applying them twice is
/// harmless.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchEffect {
    /// The new state of each changed key, or None if the key is deleted.
    pub entries: SortedMap<Key, Option<Versioned>>,
    /// The generation of keys that are created from now on.
    pub generation: Generation,
}

impl Plan {
    /// Checks a batch. Each change sees the effects of those before it.
    ///
    /// - `generation` is the store's current generation. Take it from the previous batch's effect, or from the
    ///   [`Incarnation`](super::Incarnation) if the store is new.
    /// - `counts_deletions` says whether each deletion starts a new generation. Pass
    ///   [`Incarnation::is_counted`](super::Incarnation::is_counted).
    /// - `current` looks up the stored value of a key.
    ///
    /// # Errors
    ///
    /// Fails if a key doesn't have the version that a change expects, or if `current` fails.
    pub fn new(
        batch: &Batch,
        generation: Generation,
        counts_deletions: bool,
        mut current: impl FnMut(&Key) -> Result<Option<Versioned>, StorageError>,
    ) -> Result<Self, StorageError> {
        let mut effect = BatchEffect {
            entries: SortedMap::new(),
            generation,
        };
        let mut versions = Vec::with_capacity(batch.changes.len());
        for change in &batch.changes {
            let key = change.key();
            let old_version = match effect.entries.get(key) {
                Some(entry) => entry.as_ref().map(|versioned| versioned.version),
                None => current(key)?.map(|versioned| versioned.version),
            };

            let (version, entry) = match change {
                Change::Put { value, expected, .. } => {
                    let version = admit_put(old_version, *expected, effect.generation)?;
                    let value = value.clone();
                    (version, Some(Versioned { value, version }))
                }
                Change::Delete { expected, .. } => {
                    let version = admit_delete(old_version, *expected)?;
                    if counts_deletions {
                        effect.generation = effect.generation.after_deletion();
                    }
                    (version, None)
                }
            };
            versions.push(version);
            effect.entries.insert(key.clone(), entry);
        }
        Ok(Self { effect, versions })
    }
}
