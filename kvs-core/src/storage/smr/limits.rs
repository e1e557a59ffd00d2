//! The limits of a store, and its eviction order. Memory use is computed by a formula, not measured, so that all
//! replicas refuse the same writes.

use kvs_process::data::SortedSet;
use kvs_process::model::{KVStoreError, Key, Value};
use kvs_process::time::Time;

use super::state::{KVStoreState, ValueEntry};
use crate::storage::smr::{Eviction, KVStoreConfig};

/// The memory that an entry uses in addition to its key and value, in bytes.
pub const ENTRY_OVERHEAD: u64 = 48;

/// Returns the memory that an entry uses, in bytes: its key, its value and [`ENTRY_OVERHEAD`].
pub fn room(key: &Key, value: &Value) -> u64 {
    (key.as_str().len() as u64).saturating_add(value.as_str().len() as u64).saturating_add(ENTRY_OVERHEAD)
}

/// Checks the limits that do not depend on the store's content.
pub(super) fn admit(config: &KVStoreConfig, key: &Key, value: &Value) -> Result<(), KVStoreError> {
    if key.as_str().is_empty() {
        return Err(KVStoreError::InvalidKey);
    }
    if value.as_str().len() as u64 > config.max_value_bytes {
        return Err(KVStoreError::ValueTooLarge);
    }
    if config.max_entries == 0 || room(key, value) > config.max_memory_bytes {
        return Err(KVStoreError::StoreFull);
    }
    Ok(())
}

/// Data derived from the entries: their memory use, their expiry order and their eviction order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Index {
    pub(super) room: u64,
    due: SortedSet<(Time, Key)>,
    order: SortedSet<(u64, Key)>,
}

impl Index {
    pub(super) fn of(state: &KVStoreState, eviction: Eviction) -> Self {
        let mut index = Self::default();
        for (key, entry) in &state.data {
            index.insert(key, entry, eviction);
        }
        index
    }

    pub(super) fn insert(&mut self, key: &Key, entry: &ValueEntry, eviction: Eviction) {
        self.room = self.room.saturating_add(room(key, &entry.value));
        self.due.extend(entry.due.map(|due| (due, key.clone())));
        self.order.extend(entry.rank(eviction).map(|rank| (rank, key.clone())));
    }

    pub(super) fn remove(&mut self, key: &Key, entry: &ValueEntry, eviction: Eviction) {
        self.room = self.room.saturating_sub(room(key, &entry.value));
        if let Some(due) = entry.due {
            self.due.remove(&(due, key.clone()));
        }
        if let Some(rank) = entry.rank(eviction) {
            self.order.remove(&(rank, key.clone()));
        }
    }

    /// Returns the key that expired first, if any has expired by `now`.
    pub(super) fn first_due(&self, now: Time) -> Option<&Key> {
        self.due.first().filter(|(due, _)| *due <= now).map(|(_, key)| key)
    }

    pub(super) fn next_due(&self) -> Option<Time> {
        self.due.first().map(|(due, _)| *due)
    }

    /// Returns the next key to evict, other than `kept`.
    pub(super) fn next_to_evict(&self, kept: &Key) -> Option<&Key> {
        self.order.iter().map(|(_, key)| key).find(|key| *key != kept)
    }
}

impl ValueEntry {
    /// Returns the slot by which the entry is ordered for eviction.
    fn rank(&self, eviction: Eviction) -> Option<u64> {
        match eviction {
            Eviction::None => None,
            Eviction::OldestWrite => Some(self.written),
            Eviction::LruLogged => Some(self.touched),
        }
    }
}
