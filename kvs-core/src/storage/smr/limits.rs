//! The limits of a store, and its eviction order. Memory use is computed by a formula, not measured, so that all
//! replicas refuse the same writes.

use kvs_process::data::SortedSet;
use kvs_process::model::{KVStoreError, Key, Value};
use kvs_process::time::Time;

use super::state::{KVStoreState, ValueEntry};
use super::{Eviction, KVStoreConfig};

/// The memory that an entry uses in addition to its key and value, in bytes.
pub const ENTRY_OVERHEAD: u64 = 48;

/// Returns the memory that an entry uses, in bytes: its key, its value and [`ENTRY_OVERHEAD`].
pub fn entry_size(key: &Key, value: &Value) -> u64 {
    (key.as_str().len() as u64)
        .saturating_add(value.as_str().len() as u64)
        .saturating_add(ENTRY_OVERHEAD)
}

/// Checks the limits that do not depend on the store's content.
pub(super) fn check_entry(config: &KVStoreConfig, key: &Key, value: &Value) -> Result<(), KVStoreError> {
    if key.as_str().is_empty() {
        return Err(KVStoreError::InvalidKey);
    }
    if value.as_str().len() as u64 > config.max_value_bytes {
        return Err(KVStoreError::ValueTooLarge);
    }
    if config.max_entries == 0 || entry_size(key, value) > config.max_memory_bytes {
        return Err(KVStoreError::StoreFull);
    }
    Ok(())
}

/// Data derived from the entries: their memory use, their expiry order and their eviction order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Index {
    /// The memory that all entries use, in bytes.
    pub(super) used_bytes: u64,
    /// The keys that have an expiry time, earliest first.
    by_expiry: SortedSet<(Time, Key)>,
    /// The keys by their [rank](ValueEntry::rank), next to be evicted first. Empty if eviction is off.
    by_rank: SortedSet<(u64, Key)>,
}

impl Index {
    pub(super) fn new(state: &KVStoreState, eviction: Eviction) -> Self {
        let mut index = Self::default();
        for (key, entry) in &state.data {
            index.insert(key, entry, eviction);
        }
        index
    }

    pub(super) fn insert(&mut self, key: &Key, entry: &ValueEntry, eviction: Eviction) {
        self.used_bytes = self.used_bytes.saturating_add(entry_size(key, &entry.value));
        if let Some(due) = entry.due {
            self.by_expiry.insert((due, key.clone()));
        }
        if let Some(rank) = entry.rank(eviction) {
            self.by_rank.insert((rank, key.clone()));
        }
    }

    pub(super) fn remove(&mut self, key: &Key, entry: &ValueEntry, eviction: Eviction) {
        self.used_bytes = self.used_bytes.saturating_sub(entry_size(key, &entry.value));
        if let Some(due) = entry.due {
            self.by_expiry.remove(&(due, key.clone()));
        }
        if let Some(rank) = entry.rank(eviction) {
            self.by_rank.remove(&(rank, key.clone()));
        }
    }

    /// Returns the key that expired first, if any has expired by `now`.
    pub(super) fn first_expired(&self, now: Time) -> Option<&Key> {
        self.by_expiry
            .first()
            .filter(|(due, _)| *due <= now)
            .map(|(_, key)| key)
    }

    pub(super) fn next_due(&self) -> Option<Time> {
        self.by_expiry.first().map(|(due, _)| *due)
    }

    /// Returns the next key to evict, other than `except`.
    pub(super) fn next_to_evict(&self, except: &Key) -> Option<&Key> {
        self.by_rank.iter().map(|(_, key)| key).find(|key| *key != except)
    }
}

impl ValueEntry {
    /// Returns the entry's rank for eviction, or None if eviction is off. The rank is the log slot of the last write or
    /// the last use, depending on the policy. The lowest rank is evicted first.
    fn rank(&self, eviction: Eviction) -> Option<u64> {
        match eviction {
            Eviction::None => None,
            Eviction::OldestWrite => Some(self.written),
            Eviction::LruLogged => Some(self.touched),
        }
    }
}
