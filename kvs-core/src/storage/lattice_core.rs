use alloc::boxed::Box;
use alloc::vec::Vec;
use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::{
    Clocks, HybridTimestamp, KVSOperation, KVStoreError, Key, Merge, ObjectType, Replica, Stored, Value, Workload,
};
use kvs_process::status::MergedValues;
use kvs_process::store::component::server::Timestamps;
use serde::Serialize;

use crate::crdt;

/// The state of a key with its digest, which is computed when it is first needed. In a store at rest, replicas compare
/// digests far more often than a state changes; under load, states change more often.
#[derive(Debug, Serialize)]
#[serde(transparent)]
struct Digested {
    stored: Stored,
    /// 0 if it has not been needed.
    #[serde(skip)]
    digest: AtomicU64,
}

impl Digested {
    fn new(stored: Stored) -> Self {
        Self { stored, digest: AtomicU64::new(0) }
    }

    fn digest(&self) -> u64 {
        match self.digest.load(Relaxed) {
            0 => {
                let digest = self.stored.digest();
                self.digest.store(digest, Relaxed);
                digest
            }
            known => known,
        }
    }
}

impl Clone for Digested {
    fn clone(&self) -> Self {
        Self { stored: self.stored.clone(), digest: AtomicU64::new(self.digest.load(Relaxed)) }
    }
}

impl PartialEq for Digested {
    fn eq(&self, other: &Self) -> bool {
        self.stored == other.stored
    }
}

impl Eq for Digested {}

/// A store for operations that arrive in any order: states are merged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LatticeKVSCore {
    /// The key of the object, if requests are about one and name no key.
    #[serde(skip)]
    only_key: Option<Key>,
    /// The value of a key before its first write. All values have its type.
    #[serde(skip)]
    initial: Stored,
    entries: SortedMap<Key, Digested>,
    #[serde(skip)]
    timestamps: Timestamps,
    clocks: Clocks,
    /// Keys changed since the last [`take_changes`](Self::take_changes), for a journal. None if changes are not
    /// tracked.
    #[serde(skip)]
    changed: Option<SortedSet<Key>>,
}

impl LatticeKVSCore {
    /// Creates an empty store, in which each key has the `initial` value before its first write.
    pub fn new(initial: Stored, workload: Workload, timestamps: Timestamps) -> Self {
        let only_key = workload.object().map(ObjectType::key);
        Self { only_key, initial, entries: SortedMap::new(), timestamps, clocks: Clocks::default(), changed: None }
    }

    pub(crate) fn remembering_changes(mut self) -> Self {
        self.changed = Some(SortedSet::new());
        self
    }

    pub(crate) fn take_changes(&mut self) -> SortedSet<Key> {
        self.changed.as_mut().map(core::mem::take).unwrap_or_default()
    }

    fn note(&mut self, key: &Key) {
        if let Some(changed) = &mut self.changed {
            changed.insert(key.clone());
        }
    }

    /// Executes a client's write. Returns whether the stored state changed.
    pub(super) fn write(&mut self, op: &KVSOperation, replica: Replica<'_>) -> Result<bool, KVStoreError> {
        let key = self.key_of(op).ok_or(KVStoreError::Unsupported)?;
        let old = self.get(&key).unwrap_or(&self.initial);
        let new = old.updated(op, Replica { clocks: self.clocks, ..replica })?;
        self.observe(&new);
        Ok(self.merge(&key, &new))
    }

    pub(crate) fn key_of(&self, op: &KVSOperation) -> Option<Key> {
        op.written().cloned().or_else(|| self.only_key())
    }

    /// Returns the key of the object, if the store keeps one.
    pub fn only_key(&self) -> Option<Key> {
        self.only_key.clone()
    }

    /// Returns the values of the object, such as the elements of a set. None if the store keeps a map.
    pub fn total(&self) -> Option<Vec<Value>> {
        Some(self.get(&self.only_key()?).unwrap_or(&self.initial).values())
    }

    /// Returns a state from a disk or a real network with the type of this store's values. None if it has another one.
    pub(crate) fn decoded(&self, stored: &Stored) -> Option<Stored> {
        self.initial.decoded(stored)
    }

    /// Advances the clock, so that later writes get a later timestamp than this value.
    pub(crate) fn observe(&mut self, other: &Stored) {
        if let Some(timestamp) = other.timestamp() {
            self.advance_clock(timestamp);
        }
    }

    /// Returns the clock: the latest timestamp assigned or seen here.
    pub(crate) fn clock(&self) -> HybridTimestamp {
        self.clocks.latest
    }

    /// Advances the clock after a crash, so that new writes get later timestamps than those that replicas have
    /// forgotten since.
    pub(crate) fn advance_clock(&mut self, to: HybridTimestamp) {
        self.clocks.latest = self.clocks.latest.max(to);
    }

    /// Returns the timestamp that clients carry to the next replica. It is zero if timestamps come from wall clocks.
    pub fn latest(&self) -> HybridTimestamp {
        match self.timestamps {
            Timestamps::Hybrid => self.clocks.latest,
            Timestamps::WallClock => HybridTimestamp::default(),
        }
    }

    /// Merges a state from another replica. Returns whether the stored state changed.
    pub fn merge(&mut self, key: &Key, other: &Stored) -> bool {
        let mine = self.get(key);
        if mine.is_some_and(|mine| mine.is_same(other)) {
            return false;
        }
        let Some(other) = self.decoded(other) else { return false };
        let mine = mine.cloned();
        if let Some(version) = other.version() {
            self.clocks.lamport = self.clocks.lamport.max(version.lamport);
        }
        if self.timestamps == Timestamps::Hybrid {
            self.observe(&other);
        }
        // Replicas with equal states share one allocation from now on, so the next rumor about the key costs one
        // pointer comparison.
        let (merged, has_changed) = match mine {
            None => (other, true),
            Some(mine) if mine == other => (other, false),
            Some(mut mine) => {
                if !mine.merge(&other) {
                    return false;
                }
                (if mine == other { other } else { mine }, true)
            }
        };
        self.entries.insert(key.clone(), Digested::new(merged));
        if has_changed {
            self.note(key);
        }
        has_changed
    }

    /// Removes a key without leaving a tombstone.
    pub(crate) fn forget(&mut self, key: &Key) -> Option<Stored> {
        self.note(key);
        self.entries.remove(key).map(|kept| kept.stored)
    }

    /// Returns the state of a key.
    pub fn get(&self, key: &Key) -> Option<&Stored> {
        self.entries.get(key).map(|kept| &kept.stored)
    }

    /// Returns the digest of a key's state.
    pub fn digest(&self, key: &Key) -> Option<u64> {
        self.entries.get(key).map(Digested::digest)
    }

    pub(crate) fn digests(&self) -> impl Iterator<Item = (&Key, u64)> {
        self.entries.iter().map(|(key, kept)| (key, kept.digest()))
    }

    /// Iterates over all entries in key order, deleted keys included.
    pub fn iter(&self) -> impl Iterator<Item = (&Key, &Stored)> {
        self.entries.iter().map(|(key, kept)| (key, &kept.stored))
    }
}

impl MergedValues for LatticeKVSCore {
    fn get(&self, key: &Key) -> Option<&Stored> {
        self.get(key)
    }

    fn iter(&self) -> Box<dyn Iterator<Item = (&Key, &Stored)> + '_> {
        Box::new(self.iter())
    }

    fn visible(&self) -> Box<dyn Iterator<Item = (&Key, &Stored)> + '_> {
        let expires = |stored| crdt::certificate_of(stored).is_some_and(|deleted| deleted.retained_by.is_some());
        Box::new(self.iter().filter(move |(_, stored)| !expires(stored)))
    }
}
