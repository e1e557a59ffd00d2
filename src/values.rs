//! The built-in kinds of values: the `V` of a [`KVSServer`](crate::KVSServer).

pub use kvs_core::crdt::{Causal, LastWriteWins, Siblings};
pub use kvs_core::storage::smr::KVStoreSMR;
pub use kvs_process::model::{KVSOperation, KVSResponse, KeyValue};
