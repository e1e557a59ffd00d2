//! The store of a replica that merges values instead of ordering writes.
//!
//! Each key has a mergeable state ([`StoredCrdt`]). A client's write produces a new state, which is then merged in just
//! like a state from another replica. The store also maintains the logical clocks that new writes are stamped with.
//!
//! Most stores are maps. Some hold a single *object*, such as a counter or a set, whose requests name no key. The
//! object is then stored under a fixed key.

mod digest;
mod disk;
mod show;

use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::{
    Clocks, HybridTimestamp, KVSOperation, KVStoreError, Key, Merge, ObjectType, Replica, StoredCrdt, Value, Workload,
};
use kvs_process::store::component::server::Timestamps;
use serde::Serialize;

use self::digest::Digested;

/// A store for operations that arrive in any order: states are merged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LatticeKVSCore {
    /// The fixed key of the store's single object. None if the store is a map.
    #[serde(skip)]
    only_key: Option<Key>,
    /// The value of a key before its first write. It also determines the type of all values in the store.
    #[serde(skip)]
    initial: StoredCrdt,
    entries: SortedMap<Key, Digested>,
    #[serde(skip)]
    timestamps: Timestamps,
    clocks: Clocks,
    /// Keys changed since the last [`take_changes`](Self::take_changes), for a journal. None if changes are not
    /// tracked.
    #[serde(skip)]
    changed: Option<SortedSet<Key>>,
}

// ANCHOR: merge
impl LatticeKVSCore {
    /// Executes a client's write. It overwrites nothing: it computes a new state, which is merged
    /// like one from another replica. Returns whether the stored state changed.
    pub fn write(&mut self, op: &KVSOperation, replica: Replica<'_>) -> Result<bool, KVStoreError> {
        let key = self.key_of(op).ok_or(KVStoreError::Unsupported)?;
        let old = self.get(&key).unwrap_or(&self.initial);
        let clocks = self.clocks;
        let new = old.updated(op, Replica { clocks, ..replica })?;
        // The next write must get a later timestamp, even if the wall clock stands still.
        self.advance_timestamp_past(&new);
        Ok(self.merge(&key, &new))
    }

    /// Merges a state into that of `key`. If states form a lattice, it doesn't matter in which
    /// order they arrive, or how often. Returns whether the stored state changed.
    pub fn merge(&mut self, key: &Key, theirs: &StoredCrdt) -> bool {
        // A state from the network or a disk arrives as bytes.
        let Some(theirs) = self.decoded(theirs) else {
            return false;
        };
        self.advance_clocks_past(&theirs);

        // Only a shortcut: equal states need no merge, and can share one copy in memory.
        let is_equal = self.share_if_equal(key, &theirs);
        if is_equal {
            return false;
        }
        let Some(mut mine) = self.get(key).cloned() else {
            self.insert(key, theirs);
            return true;
        };

        // The type of the values settles any conflict. The store has no rule of its own.
        let has_changed = mine.merge(&theirs);
        if has_changed {
            // Store `mine`. If it now equals `theirs`, they share their memory, too.
            self.insert_merged(key, mine, theirs);
        }
        has_changed
    }
}
// ANCHOR_END: merge

impl LatticeKVSCore {
    /// Creates an empty store, in which each key has the `initial` value before its first write.
    pub fn new(initial: StoredCrdt, workload: Workload, timestamps: Timestamps) -> Self {
        let only_key = workload.object().map(ObjectType::key);
        Self {
            only_key,
            initial,
            entries: SortedMap::new(),
            timestamps,
            clocks: Clocks::default(),
            changed: None,
        }
    }

    /// Returns the key that an operation writes, or else the key of the store's single object.
    pub(crate) fn key_of(&self, op: &KVSOperation) -> Option<Key> {
        op.written().cloned().or_else(|| self.only_key())
    }

    /// Returns the key of the store's single object. None if the store is a map.
    pub fn only_key(&self) -> Option<Key> {
        self.only_key.clone()
    }

    /// Returns the values of the store's single object, such as the elements of a set. None if the store is a map.
    pub fn object_values(&self) -> Option<Vec<Value>> {
        Some(self.get(&self.only_key()?).unwrap_or(&self.initial).values())
    }

    /// Converts a state to this store's value type. States from a disk or a real network arrive as bytes, and are
    /// decoded here. Returns None if the state has a different type.
    pub(crate) fn decoded(&self, stored: &StoredCrdt) -> Option<StoredCrdt> {
        self.initial.decoded(stored)
    }

    /// Advances the logical clocks past a state. Timestamps from wall clocks don't depend on other replicas.
    fn advance_clocks_past(&mut self, state: &StoredCrdt) {
        if let Some(version) = state.version() {
            self.clocks.lamport = self.clocks.lamport.max(version.lamport);
        }
        if self.timestamps == Timestamps::Hybrid {
            self.advance_timestamp_past(state);
        }
    }

    /// Advances the clock, so that later writes get a later timestamp than this value.
    pub(crate) fn advance_timestamp_past(&mut self, other: &StoredCrdt) {
        if let Some(timestamp) = other.timestamp() {
            self.advance_clock(timestamp);
        }
    }

    /// Advances the clock to at least `to`, so that new writes get later timestamps. Recovery uses this to restore the
    /// clock, which can be ahead of all values that are still stored.
    pub(crate) fn advance_clock(&mut self, to: HybridTimestamp) {
        self.clocks.latest = self.clocks.latest.max(to);
    }

    /// Returns the timestamp to put into a response, or zero if timestamps come from wall clocks. The client includes
    /// it in later requests, so that any replica gives the client's writes a later timestamp.
    pub fn client_timestamp(&self) -> HybridTimestamp {
        match self.timestamps {
            Timestamps::Hybrid => self.clocks.latest,
            Timestamps::WallClock => HybridTimestamp::default(),
        }
    }

    /// Returns true if `key` already has this state. If so, keeps `state` in place of its own copy. Both replicas then
    /// share one allocation, so the next comparison is only one of pointers.
    fn share_if_equal(&mut self, key: &Key, state: &StoredCrdt) -> bool {
        let Some(mine) = self.get(key) else { return false };
        if mine.is_same(state) {
            return true;
        }
        let is_equal = mine == state;
        if is_equal {
            self.entries.insert(key.clone(), Digested::new(state.clone()));
        }
        is_equal
    }

    /// Stores the result of a merge. If it equals `theirs`, stores that, so that both replicas share one allocation.
    fn insert_merged(&mut self, key: &Key, merged: StoredCrdt, theirs: StoredCrdt) {
        let state = if merged == theirs { theirs } else { merged };
        self.insert(key, state);
    }

    fn insert(&mut self, key: &Key, state: StoredCrdt) {
        self.entries.insert(key.clone(), Digested::new(state));
        self.record_change(key);
    }

    /// Removes a key without leaving a tombstone.
    pub(crate) fn forget(&mut self, key: &Key) -> Option<StoredCrdt> {
        self.record_change(key);
        self.entries.remove(key).map(|entry| entry.stored)
    }

    /// Returns the state of a key.
    pub fn get(&self, key: &Key) -> Option<&StoredCrdt> {
        self.entries.get(key).map(|entry| &entry.stored)
    }

    /// Returns the digest of a key's state.
    pub fn digest(&self, key: &Key) -> Option<u64> {
        self.entries.get(key).map(Digested::digest)
    }

    pub(crate) fn digests(&self) -> impl Iterator<Item = (&Key, u64)> {
        self.entries.iter().map(|(key, entry)| (key, entry.digest()))
    }

    /// Iterates over all entries in key order, deleted keys included.
    pub fn iter(&self) -> impl Iterator<Item = (&Key, &StoredCrdt)> {
        self.entries.iter().map(|(key, entry)| (key, &entry.stored))
    }
}
