//! The built-in kinds of values: the `V` of a [`KVSServer`](crate::KVSServer).

pub use kvs_core::crdt::{Causal, LastWriteWins, Siblings};
pub use kvs_core::machine::KeyValue;
pub use kvs_core::op::{KVSOperation, KVSResponse};

/// Strings in a replicated state machine that also has atomic batches, expiry, subscriptions and snapshots.
#[derive(Clone, Copy, Debug)]
pub enum KVStoreSMR {}
