//! The errors that a store returns to clients.

use serde::{Deserialize, Serialize};

use crate::model::Version;

/// Why a command was refused. All replicas refuse it for the same reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, thiserror::Error)]
pub enum KVStoreError {
    /// The store is full, and nothing may be evicted.
    #[error("the store is full")]
    StoreFull,
    /// The value has too many bytes.
    #[error("the value is too large")]
    ValueTooLarge,
    /// The key is empty.
    #[error("the key is empty")]
    InvalidKey,
    /// Another command of the batch was refused, so this one was rolled back or never executed.
    #[error("the batch was rolled back")]
    RolledBack,
    /// The store does not support the command.
    #[error("this store doesn't support that")]
    Unsupported,
    /// The command expected a version of the key, but the key does not exist.
    #[error("there is no such key")]
    KeyNotFound,
    /// The command expected that the key does not exist, but it does.
    #[error("the key already exists")]
    KeyAlreadyExists,
    /// The key's version differs from the one that the command expected.
    #[error("the version is v{actual}, not v{expected}")]
    VersionMismatch {
        /// The version that the command expected.
        expected: Version,
        /// The version that the key has.
        actual: Version,
    },
    /// The storage engine has failed. This says nothing about whether the key exists.
    #[error("the storage engine has failed")]
    StorageError,
    /// The server refused the command, without a more specific reason.
    #[error("the store declined the request")]
    Declined,
    /// The key's value differs from the one that the command expected.
    #[error("the key has another value")]
    ValueMismatch,
    /// This replica group doesn't currently own the key. Clients never see this error, because the server sends them
    /// its shard map instead.
    #[error("another shard owns the key")]
    WrongShard,
    /// Another transaction has changed a key, or has locked it. The transaction changed nothing.
    #[error("another transaction came first, so nothing was committed")]
    Conflict,
    /// The client has not begun a transaction.
    #[error("there is no transaction: begin one first")]
    NoTransaction,
    /// The client tried to begin a transaction while it has one open. The open transaction continues.
    #[error("a transaction is open: commit or abort it first")]
    TransactionOpen,
    /// A replica's count of additions or of subtractions would exceed 64 bits.
    #[error("the counter can't count that far")]
    CounterFull,
}
