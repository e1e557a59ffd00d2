//! The storage layer: the stores that hold a server's values, and the engines and journal below them.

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
pub use group::{Group, GroupSnapshot, MoveRule, MoveRules};
pub use lattice_core::{LatticeKVSCore, Timestamps};
pub use machine::{Known, Machine, MachineSnapshot, Sessions};

use self::versioned::KeyValueServer;
use crate::crdt::Stored;
use crate::lattice::VectorClock;
use crate::machine::{AnyMachine, KeyValue, StateMachine};
use crate::op::{KVSOperation, KVSResponse, Kept, Key};

/// The name of [`KeyValue`] in the original KVS Zoo.
pub type KVSCore = KeyValue;

/// What a server stores, for reading.
#[derive(Clone, Copy, Debug)]
pub enum StorageRef<'a> {
    /// A state machine, such as [`KeyValue`].
    Machine(&'a dyn AnyMachine),
    /// Values that replicas merge.
    Lattice(&'a LatticeKVSCore),
    /// Versioned values, kept by an engine.
    Versioned(&'a KeyValueServer),
}

impl<'a> StorageRef<'a> {
    /// Returns the state machine if it is an `M`.
    pub fn machine<M: StateMachine>(self) -> Option<&'a M> {
        let Self::Machine(machine) = self else { return None };
        machine.as_any().downcast_ref()
    }

    /// Answers a read from the stored values. Refuses all other operations.
    fn look_up(self, op: &KVSOperation) -> KVSResponse {
        match op {
            KVSOperation::Get(key) => self.read(key),
            KVSOperation::MGet(keys) => self.read_several(keys),
            KVSOperation::GetAll => KVSResponse::All { shard: "all".into(), epoch: 1, items: self.all() },
            KVSOperation::Exists(key) => KVSResponse::Exists(self.holds(key)),
            KVSOperation::ListKeys => KVSResponse::Keys(self.keys().into()),
            KVSOperation::Size => KVSResponse::Size(self.keys().len() as u64),
            _ => KVSResponse::UNSUPPORTED,
        }
    }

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

    pub(crate) fn read_several(self, keys: &[Key]) -> KVSResponse {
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
            Self::Machine(machine) => (machine.value(key).into_iter().collect(), VectorClock::default(), None),
            Self::Versioned(store) => {
                let value = store.shown(key).map(|versioned| versioned.value.clone());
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
            Self::Machine(machine) => machine.keys().iter().filter_map(|key| machine.line(key)).collect(),
            Self::Versioned(store) => store.iter().map(|(key, versioned)| format!("{key} = {versioned}")).collect(),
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
            Self::Machine(machine) => machine.value(key).is_some(),
            Self::Lattice(store) => store.get(key).is_some(),
            Self::Versioned(store) => store.shown(key).is_some(),
        }
    }

    /// Returns all keys in order. In a lattice store, deleted keys that still have a tombstone are included.
    pub fn keys(self) -> Vec<Key> {
        match self {
            Self::Machine(machine) => machine.keys(),
            Self::Lattice(store) => store.iter().map(|(key, _)| key.clone()).collect(),
            Self::Versioned(store) => store.iter().map(|(key, _)| key.clone()).collect(),
        }
    }
}
