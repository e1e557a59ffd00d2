//! The storage layer: the stores that hold a server's values, and the engines and journal below them.

mod chunked;
mod core;
pub mod engine;
mod entries;
mod frame;
mod group;
pub mod journal;
mod lattice_core;
mod machine;
mod moves;
pub mod smr;
pub mod transactions;
pub mod versioned;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

pub use entries::{Entries, Parcel};
pub use frame::records;
pub use group::{Group, GroupSnapshot, MoveRules};
pub use lattice_core::{LatticeKVSCore, Timestamps};
pub use machine::{ExtraState, Known, Machine, MachineSnapshot, MachineState, Sessions};

pub use self::core::KVSCore;
use self::smr::KVStoreSMR;
use self::transactions::{KeyRecord, Records};
use self::versioned::KeyValueServer;
use crate::crdt::Stored;
use crate::custom::Encoded;
use crate::lattice::VectorClock;
use crate::op::{KVSResponse, Kept, Key, Value};
use crate::sorted::SortedMap;

/// What a server stores, for reading.
#[derive(Clone, Copy, Debug)]
pub enum StorageRef<'a> {
    /// One value per key.
    Core(&'a KVSCore),
    /// Values that replicas merge.
    Lattice(&'a LatticeKVSCore),
    /// The state of a replicated state machine with all commands.
    Smr(&'a KVStoreSMR),
    /// Versioned values, kept by an engine.
    Versioned(&'a KeyValueServer),
    /// Versions and locks.
    Transactions(&'a Records),
    /// The states of a user's state machines.
    Custom(&'a SortedMap<Key, Encoded>),
}

impl StorageRef<'_> {
    /// Reads a key.
    pub fn read(self, key: &Key) -> KVSResponse {
        if let Self::Versioned(store) = self {
            return store.shown(key).cloned().map_or_else(KVSResponse::nothing, KVSResponse::GetAt);
        }
        if let Self::Lattice(store) = self {
            return store.get(key).map_or_else(KVSResponse::nothing, Stored::read);
        }
        let Kept { values, context, .. } = self.kept(key);
        KVSResponse::GetResult { values, context }
    }

    /// Reads several keys, in this order.
    pub fn read_several(self, keys: &[Key]) -> KVSResponse {
        KVSResponse::Items(keys.iter().map(|key| self.kept(key)).collect())
    }

    /// Returns the entries of all keys that have a value.
    pub fn all(self) -> Arc<[Kept]> {
        let keys = self.keys();
        keys.iter().map(|key| self.kept(key)).filter(|kept| !kept.values.is_empty()).collect()
    }

    /// Returns the values of a key as a reader gets them.
    pub fn kept(self, key: &Key) -> Kept {
        let (values, context, version) = match self {
            Self::Core(core) => (core.get(key).cloned().into_iter().collect(), VectorClock::default(), None),
            Self::Smr(store) => (store.get(key).cloned().into_iter().collect(), VectorClock::default(), None),
            Self::Transactions(records) => {
                (records.newest(key).cloned().into_iter().collect(), VectorClock::default(), None)
            }
            Self::Versioned(store) => {
                let value = store.shown(key).map(|versioned| versioned.value.clone());
                (value.into_iter().collect(), VectorClock::default(), None)
            }
            Self::Custom(states) => {
                let value = states.get(key).map(|state| Value::abridged(&state.text));
                (value.into_iter().collect(), VectorClock::default(), None)
            }
            Self::Lattice(store) => {
                let stored = store.get(key);
                let (values, context) = stored.map(|stored| (stored.values(), stored.context())).unwrap_or_default();
                (values, context, stored.and_then(Stored::version))
            }
        };
        Kept { key: key.clone(), values, context, version }
    }

    /// Returns the keys that have a value, as text: `x = 1`, or `x = {1, 2}`.
    pub fn lines(self) -> Vec<String> {
        match self {
            Self::Core(core) => core.iter().map(|(key, value)| format!("{key} = {value}")).collect(),
            Self::Smr(store) => {
                store.state().data.iter().map(|(key, entry)| format!("{key} = {}", entry.value)).collect()
            }
            Self::Versioned(store) => store.iter().map(|(key, versioned)| format!("{key} = {versioned}")).collect(),
            Self::Transactions(records) => {
                let line = |(key, record): (&Key, &KeyRecord)| {
                    let value = record.version(u64::MAX).map(|(at, value)| format!(" = {value} @{at}"));
                    let lock = record.lock.as_ref().map(|lock| format!(" 🔒{}", lock.start));
                    (value.is_some() || lock.is_some())
                        .then(|| format!("{key}{}{}", value.unwrap_or_default(), lock.unwrap_or_default()))
                };
                records.iter().filter_map(line).collect()
            }
            Self::Custom(states) => states.iter().map(|(key, state)| format!("{key} = {state}")).collect(),
            Self::Lattice(store) => {
                let read = store.iter().map(|(key, stored)| (key, stored.read()));
                let present = read.filter(|(_, read)| read.values() != Some(&[]));
                present.map(|(key, read)| format!("{key} = {read}")).collect()
            }
        }
    }

    /// Whether the key is stored. In a lattice store, also if only its tombstone is.
    pub fn holds(self, key: &Key) -> bool {
        match self {
            Self::Core(core) => core.get(key).is_some(),
            Self::Lattice(store) => store.get(key).is_some(),
            Self::Smr(store) => store.get(key).is_some(),
            Self::Versioned(store) => store.shown(key).is_some(),
            Self::Transactions(records) => records.newest(key).is_some(),
            Self::Custom(states) => states.contains_key(key),
        }
    }

    /// Returns all keys in order. In a lattice store, deleted keys that still have a tombstone are included.
    pub fn keys(self) -> Vec<Key> {
        match self {
            Self::Core(core) => core.iter().map(|(key, _)| key.clone()).collect(),
            Self::Lattice(store) => store.iter().map(|(key, _)| key.clone()).collect(),
            Self::Smr(store) => store.state().data.keys().cloned().collect(),
            Self::Versioned(store) => store.iter().map(|(key, _)| key.clone()).collect(),
            Self::Transactions(records) => records.iter().map(|(key, _)| key.clone()).collect(),
            Self::Custom(states) => states.keys().cloned().collect(),
        }
    }
}
