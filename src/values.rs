//! Keys, values and requests, and the built-in kinds of values: the `V` of a `KVSServer`.

#[cfg(feature = "stores")]
pub use kvs_core::crdt::{Causal, LastWriteWins, Siblings};
#[cfg(feature = "stores")]
pub use kvs_core::storage::smr::KVStoreSMR;
pub use kvs_process::model::transaction::TransactionOp;
pub use kvs_process::model::{
    ClientId, KVSOperation, KVSResponse, KVStoreError, Key, KeyValue, Value, Version, Versioned,
};
