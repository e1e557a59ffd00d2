use kvs_process::message::sharding::Parcel;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Replica, StateMachine};
use kvs_process::status::StorageRef;
use serde::Serialize;

use super::{KVSCore, LatticeKVSCore};

/// The keys and values of a server that executes requests as they arrive. They can move to another server, key by key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Entries {
    /// One value per key: each key has one server.
    Core(KVSCore),
    /// Values that replicas merge.
    Lattice(LatticeKVSCore),
}

impl Entries {
    pub(crate) fn as_storage(&self) -> StorageRef<'_> {
        match self {
            Self::Core(core) => StorageRef::Machine(core),
            Self::Lattice(store) => StorageRef::Lattice(store),
        }
    }

    /// Executes a write, and refuses those that this store doesn't support. Also returns whether the store has changed.
    pub fn write(&mut self, op: &KVSOperation, replica: Replica<'_>) -> (KVSResponse, bool) {
        match self {
            Self::Core(core) => {
                let response = core.apply_command(op);
                let has_changed = response.refusal().is_none();
                (response, has_changed)
            }
            Self::Lattice(store) => match (store.write(op, replica), op) {
                (Ok(has_changed), KVSOperation::Delete(_)) => (KVSResponse::DeleteOk, has_changed),
                (Ok(has_changed), _) => (KVSResponse::PutOk, has_changed),
                (Err(error), _) => (KVSResponse::Refused(error), false),
            },
        }
    }

    /// Packs the state of a key, to be sent to another server. Returns None if the key is not stored.
    pub fn pack(&self, key: &Key) -> Option<Parcel> {
        match self {
            Self::Core(core) => core.get(key).cloned().map(Parcel::Value),
            Self::Lattice(store) => store.get(key).cloned().map(Parcel::Stored),
        }
    }

    /// Stores a packed state. Ignores one from another kind of store. Returns whether it changed the store.
    pub fn unpack(&mut self, key: &Key, parcel: &Parcel) -> bool {
        match (self, parcel) {
            (Self::Core(core), Parcel::Value(value)) => {
                core.apply_command(&KVSOperation::Put(key.clone(), value.clone()));
                true
            }
            (Self::Lattice(store), Parcel::Stored(stored)) => store.merge(key, stored),
            _ => false,
        }
    }

    /// Removes a key without leaving a tombstone.
    pub fn forget(&mut self, key: &Key) {
        match self {
            Self::Core(core) => {
                core.apply_command(&KVSOperation::Delete(key.clone()));
            }
            Self::Lattice(store) => {
                store.forget(key);
            }
        }
    }
}
