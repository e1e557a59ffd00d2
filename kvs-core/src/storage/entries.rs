//! One interface to the two kinds of store that a server without a replicated log can have.

use kvs_process::message::sharding::Parcel;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Replica, StateMachine};
use kvs_process::status::StorageRef;
use serde::Serialize;

use super::{KVSCore, LatticeKVSCore};

/// The keys and values of a server that executes requests as they arrive. Individual keys can be packed up and moved to
/// another server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Entries {
    /// Plain values, for a store in which each key lives on a single server.
    Core(KVSCore),
    /// Values that replicas merge.
    Lattice(LatticeKVSCore),
}

/// The result of a client's write.
#[derive(Debug)]
pub struct WriteOutcome {
    /// The response to send to the client.
    pub response: KVSResponse,
    /// False if the write was refused, or if merging it left the stored value as it was.
    pub has_changed: bool,
}

impl Entries {
    pub(crate) fn as_storage(&self) -> StorageRef<'_> {
        match self {
            Self::Core(core) => StorageRef::Machine(core),
            Self::Lattice(store) => StorageRef::Lattice(store),
        }
    }

    /// Executes a write, or refuses it if this kind of store doesn't support the operation.
    pub fn write(&mut self, op: &KVSOperation, replica: Replica<'_>) -> WriteOutcome {
        match self {
            Self::Core(core) => {
                let response = core.apply_command(op);
                let has_changed = response.refusal().is_none();
                WriteOutcome { response, has_changed }
            }
            Self::Lattice(store) => match store.write(op, replica) {
                Ok(has_changed) => {
                    let response = match op {
                        KVSOperation::Delete(_) => KVSResponse::DeleteOk,
                        _ => KVSResponse::PutOk,
                    };
                    WriteOutcome { response, has_changed }
                }
                Err(error) => WriteOutcome {
                    response: KVSResponse::Refused(error),
                    has_changed: false,
                },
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

    /// Stores the state of a key that another server has packed, and returns whether the store has changed. A parcel
    /// from the other kind of store is ignored.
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
