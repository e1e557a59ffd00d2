//! The requests of transactions: what users ask of their client, and what a client asks of servers.
//!
//! After Peng and Dabek, *Large-scale Incremental Processing Using Distributed Transactions and Notifications*
//! (Percolator), OSDI 2010.

use alloc::sync::Arc;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{Key, Value};
use crate::options::choices;

choices! {
    /// Isolation levels, weakest first. The names are those of Maelstrom's consistency models.
    #[derive(PartialOrd, Ord)]
    pub enum IsolationLevel {
        /// Transactions don't overwrite each other's changes in different orders.
        ReadUncommitted = ("read-uncommitted", "Read uncommitted"),
        /// In addition, transactions read only what was committed.
        ReadCommitted = ("read-committed", "Read committed"),
        /// Each transaction reads from a snapshot, and no two change the same key at the same time.
        Snapshot = ("snapshot-isolation", "Snapshot isolation"),
        /// The result is that of some serial order.
        Serializable = ("serializable", "Serializable"),
        /// This order also agrees with real time.
        StrictSerializable = ("strict-serializable", "Strictly serializable"),
    }
}

/// A number from the timestamp server. Later ones are greater.
pub type Timestamp = u64;

/// A request of the transaction protocol. Servers that run transactions get
/// `Begin`, `Commit` and `Abort` from the client, and none of the others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransactionOp {
    /// User to client: begin a transaction. The client's next operations belong to it.
    Begin,
    /// User to client: commit the transaction.
    Commit,
    /// User to client: drop the transaction and its writes.
    Abort,
    /// Client to timestamp server: the next timestamp.
    Timestamp,
    /// Client to shard: a command about one key.
    Command(Arc<ShardCommand>),
    /// User to client: a transaction that reads two balances and moves an amount, or what the first account has.
    Transfer {
        /// The amount.
        amount: u32,
        /// The account that pays, and the one that gets the amount.
        accounts: [Key; 2],
    },
}

/// A command about one key of a shard. Repeating it is harmless.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardCommand {
    /// The key.
    pub key: Key,
    /// The start timestamp of the transaction, or for a read the timestamp as of which to read.
    pub start: Timestamp,
    /// What to do.
    pub action: ShardAction,
}

/// What a [`ShardCommand`] does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShardAction {
    /// Read the newest committed value that is not newer than the timestamp.
    Read,
    /// Lock the key, and store its new value without showing it to readers.
    Prewrite {
        /// The key that decides whether the transaction is committed.
        primary: Key,
        /// The change.
        change: Mutation,
    },
    /// Show the new value to readers, and unlock the key.
    Commit {
        /// The commit timestamp.
        at: Timestamp,
    },
    /// Return what became of the transaction whose primary key this is. If it is neither committed nor running, roll it
    /// back.
    Decide {
        /// Whether to roll back the transaction even if it holds its lock.
        has_expired: bool,
    },
    /// Drop the new value, and unlock the key.
    RollBack,
}

/// What a transaction changes under a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mutation {
    /// The key gets this value.
    Put(Value),
    /// The key loses its value.
    Delete,
    /// Nothing. The transaction has read the key, and no other one may change it before the end.
    None,
}

/// The lock of a transaction on a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lock {
    /// The start timestamp of the transaction.
    pub start: Timestamp,
    /// The transaction's primary key.
    pub primary: Key,
    /// Whether the transaction changes the key. Readers pass the lock if it doesn't.
    pub is_write: bool,
}

/// A server's answer to a [`TransactionOp`], except for a value that was read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransactionReply {
    /// The next timestamp.
    Timestamp(Timestamp),
    /// Another transaction has locked the key.
    Locked(Lock),
    /// The key is locked for the transaction.
    Prewritten,
    /// The transaction can't commit: the key has a newer value, or the transaction was rolled back.
    Conflict,
    /// The transaction is committed, at this timestamp.
    Committed(Timestamp),
    /// The transaction is rolled back.
    RolledBack,
    /// The transaction is neither committed nor rolled back.
    Running,
}

impl TransactionOp {
    /// Whether users may request the operation.
    pub fn is_of_users(&self) -> bool {
        matches!(self, Self::Begin | Self::Commit | Self::Abort | Self::Transfer { .. })
    }

    /// Whether the operation begins or ends a transaction.
    pub fn is_boundary(&self) -> bool {
        matches!(self, Self::Begin | Self::Commit | Self::Abort)
    }

    /// Returns the key, if the operation has one.
    pub fn key(&self) -> Option<&Key> {
        match self {
            Self::Command(command) => Some(&command.key),
            Self::Begin | Self::Commit | Self::Abort | Self::Timestamp | Self::Transfer { .. } => None,
        }
    }

    /// Whether a server changes its data.
    pub fn is_write(&self) -> bool {
        match self {
            Self::Command(command) => command.action != ShardAction::Read,
            Self::Commit | Self::Transfer { .. } => true,
            Self::Begin | Self::Abort | Self::Timestamp => false,
        }
    }
}

impl From<ShardCommand> for TransactionOp {
    fn from(command: ShardCommand) -> Self {
        Self::Command(Arc::new(command))
    }
}

impl fmt::Display for TransactionOp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Begin => f.write_str("begin"),
            Self::Commit => f.write_str("commit"),
            Self::Abort => f.write_str("abort"),
            Self::Timestamp => f.write_str("next timestamp"),
            Self::Command(command) => command.fmt(f),
            Self::Transfer { amount, accounts: [from, to] } => write!(f, "transfer {amount} {from} {to}"),
        }
    }
}

impl fmt::Display for ShardCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { key, start, action } = self;
        match action {
            ShardAction::Read => write!(f, "read {key} as of {start}"),
            ShardAction::Prewrite { change: Mutation::Put(value), .. } => {
                write!(f, "lock {key} for {start}, new value {value}")
            }
            ShardAction::Prewrite { change: Mutation::Delete, .. } => write!(f, "lock {key} for {start}, to delete it"),
            ShardAction::Prewrite { change: Mutation::None, .. } => write!(f, "lock {key} for {start}, unchanged"),
            ShardAction::Commit { at } => write!(f, "commit {key} of {start} at {at}"),
            ShardAction::Decide { has_expired: false } => write!(f, "is {start} committed at {key}?"),
            ShardAction::Decide { has_expired: true } => write!(f, "roll {start} back at {key} unless it is committed"),
            ShardAction::RollBack => write!(f, "roll {key} of {start} back"),
        }
    }
}

impl fmt::Display for TransactionReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Timestamp(timestamp) => write!(f, "timestamp {timestamp}"),
            Self::Locked(lock) => write!(f, "locked by {}", lock.start),
            Self::Prewritten => f.write_str("locked for you"),
            Self::Conflict => f.write_str("conflict"),
            Self::Committed(at) => write!(f, "committed at {at}"),
            Self::RolledBack => f.write_str("rolled back"),
            Self::Running => f.write_str("still running"),
        }
    }
}
