//! A read-only view of a server's values, for checks and figures.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt::Debug;

use crate::data::SortedMap;
use crate::model::{
    AnyMachine, KVSOperation, KVSResponse, Key, KeyEntry, StateMachine, StoredCrdt, ValuePart, VectorClock, Versioned,
};

/// A key, and the line that shows it with its value.
pub type KeyLine = (Key, String);

/// The storage of a replica whose values are CRDTs.
pub trait MergedValues: Any + Debug {
    /// Returns the state of a key.
    fn get(&self, key: &Key) -> Option<&StoredCrdt>;

    /// Iterates over all entries in key order, deleted keys included.
    fn iter(&self) -> Box<dyn Iterator<Item = (&Key, &StoredCrdt)> + '_>;

    /// Iterates over the entries that all replicas should agree on. Skips tombstones that expire, because replicas drop
    /// them at different times.
    fn visible(&self) -> Box<dyn Iterator<Item = (&Key, &StoredCrdt)> + '_>;
}

/// A read-only reference to a server's storage, with the same queries for each kind of storage.
#[derive(Clone, Copy, Debug)]
pub enum StorageRef<'a> {
    /// A state machine, such as [`KeyValue`](crate::model::KeyValue).
    Machine(&'a dyn AnyMachine),
    /// Values that replicas merge.
    Lattice(&'a dyn MergedValues),
    /// Values with version numbers, kept by a storage engine.
    Versioned(&'a SortedMap<Key, Versioned>),
}

impl<'a> StorageRef<'a> {
    /// Returns the state machine if it is an `M`.
    pub fn machine<M: StateMachine>(self) -> Option<&'a M> {
        let Self::Machine(machine) = self else { return None };
        machine.as_any().downcast_ref()
    }

    /// Answers a read from the stored values. Refuses all other operations.
    pub fn look_up(self, op: &KVSOperation) -> KVSResponse {
        match op {
            KVSOperation::Get(key) => self.read(key),
            KVSOperation::MGet(keys) => self.read_several(keys),
            // The storage knows nothing about shards, so use the shard name and the epoch of an unsharded store.
            KVSOperation::GetAll => KVSResponse::All {
                shard: "all".into(),
                epoch: 1,
                items: self.all(),
            },
            KVSOperation::Exists(key) => KVSResponse::Exists(self.contains_key(key)),
            KVSOperation::ListKeys => KVSResponse::Keys(self.keys().into()),
            KVSOperation::Size => KVSResponse::Size(self.keys().len() as u64),
            _ => KVSResponse::UNSUPPORTED,
        }
    }

    /// Reads a key.
    pub fn read(self, key: &Key) -> KVSResponse {
        match self {
            Self::Machine(_) => {
                let KeyEntry { values, context, .. } = self.entry(key);
                KVSResponse::GetResult { values, context }
            }
            Self::Lattice(store) => store.get(key).map_or_else(KVSResponse::nothing, StoredCrdt::read),
            Self::Versioned(store) => store
                .get(key)
                .cloned()
                .map_or_else(KVSResponse::nothing, KVSResponse::GetAt),
        }
    }

    /// Reads several keys.
    pub fn read_several(self, keys: &[Key]) -> KVSResponse {
        KVSResponse::Items(keys.iter().map(|key| self.entry(key)).collect())
    }

    /// Returns the entries of all keys that have a value.
    pub fn all(self) -> Arc<[KeyEntry]> {
        self.keys()
            .iter()
            .map(|key| self.entry(key))
            .filter(|entry| !entry.values.is_empty())
            .collect()
    }

    /// Returns the entry that a read of `key` gets. If the key is absent, the entry has no values.
    pub fn entry(self, key: &Key) -> KeyEntry {
        let value = match self {
            Self::Machine(machine) => machine.value(key),
            Self::Versioned(store) => store.get(key).map(|versioned| versioned.value.clone()),
            Self::Lattice(store) => {
                let stored = store.get(key);
                return KeyEntry {
                    key: key.clone(),
                    values: stored.map(StoredCrdt::values).unwrap_or_default(),
                    context: stored.map(StoredCrdt::context).unwrap_or_default(),
                    version: stored.and_then(StoredCrdt::version),
                };
            }
        };
        KeyEntry {
            key: key.clone(),
            values: value.into_iter().collect(),
            context: VectorClock::default(),
            version: None,
        }
    }

    /// Returns the parts of a key's value that a merge compares. Only CRDTs have any.
    pub fn parts(self, key: &Key) -> Vec<ValuePart> {
        self.crdt(key).map(StoredCrdt::parts).unwrap_or_default()
    }

    /// Returns the state of a key, if the values are CRDTs.
    pub fn crdt(self, key: &Key) -> Option<&'a StoredCrdt> {
        let Self::Lattice(store) = self else { return None };
        store.get(key)
    }

    /// Returns the keys that have a value, each with a line such as `x = 1` or `x = {1, 2}`.
    pub fn lines(self) -> Vec<KeyLine> {
        let describe = |key: &Key| match self {
            Self::Machine(machine) => machine.describe_key(key),
            Self::Versioned(store) => Some(format!("{key} = {}", store.get(key)?)),
            Self::Lattice(store) => {
                let response = store.get(key)?.read();
                (response.values() != Some(&[])).then(|| format!("{key} = {response}"))
            }
        };
        let keys = self.keys().into_iter();
        keys.filter_map(|key| describe(&key).map(|line| (key, line))).collect()
    }

    /// Whether the key is stored. If the values are CRDTs, this includes deleted keys that still have a tombstone.
    pub fn contains_key(self, key: &Key) -> bool {
        match self {
            Self::Machine(machine) => machine.value(key).is_some(),
            Self::Lattice(store) => store.get(key).is_some(),
            Self::Versioned(store) => store.get(key).is_some(),
        }
    }

    /// Returns all keys in order. If the values are CRDTs, deleted keys that still have a tombstone are included.
    pub fn keys(self) -> Vec<Key> {
        match self {
            Self::Machine(machine) => machine.keys(),
            Self::Lattice(store) => store.iter().map(|(key, _)| key.clone()).collect(),
            Self::Versioned(store) => store.iter().map(|(key, _)| key.clone()).collect(),
        }
    }
}
