//! The requests of transactions: what users ask of their client, and what a client asks of servers.
//!
//! The protocol is Percolator's two-phase commit, coordinated by the client. The client first *prewrites* each key,
//! which locks it, and then commits the keys. One key is the *primary*: the transaction is committed as soon as that
//! key is. A client that runs into an abandoned lock can therefore look up the outcome at the primary.
//!
//! See Peng and Dabek, *Large-scale Incremental Processing Using Distributed Transactions and Notifications*, OSDI
//! 2010.

use alloc::sync::Arc;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{Key, Value};
use crate::options::choices;

choices! {
    /// Isolation levels, weakest first. The names are those of Maelstrom's consistency models.
    #[derive(PartialOrd, Ord)]
    pub enum IsolationLevel {
        /// If two transactions write the same keys, their writes are ordered the same way on every key.
        ReadUncommitted = ("read-uncommitted", "Read uncommitted"),
        /// Like read uncommitted, but transactions read only committed values.
        ReadCommitted = ("read-committed", "Read committed"),
        /// Each transaction reads from a snapshot, and no two change the same key at the same time.
        Snapshot = ("snapshot-isolation", "Snapshot isolation"),
        /// The result is the same as if the transactions had run one at a time, in some order.
        Serializable = ("serializable", "Serializable"),
        /// Serializable in an order that agrees with real time.
        StrictSerializable = ("strict-serializable", "Strictly serializable"),
    }
}

/// A logical time. The timestamp server hands these out in increasing order.
pub type Timestamp = u64;

/// A request of the transaction protocol.
///
/// If the servers of a store run transactions themselves, the client forwards `Begin`, `Commit` and `Abort` to them,
/// and sends none of the other variants.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransactionOp {
    /// User to client: begin a transaction. The client's next operations belong to it.
    Begin,
    /// User to client: commit the transaction.
    Commit,
    /// User to client: drop the transaction and its writes.
    Abort,
    /// Client to timestamp server: get the next timestamp.
    Timestamp,
    /// Client to shard: a command about one key.
    Command(Arc<ShardCommand>),
    /// User to client: run a transaction that moves money between two accounts.
    Transfer {
        /// The amount to move. If the paying account has less, its whole balance is moved.
        amount: u32,
        /// The paying account, followed by the receiving account.
        accounts: [Key; 2],
    },
}

/// A command that a transaction sends to the shard that owns `key`. It is idempotent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardCommand {
    /// The key.
    pub key: Key,
    /// The start timestamp of the transaction, or for a read the timestamp as of which to read.
    pub start: Timestamp,
    /// The action that the shard should execute.
    pub action: ShardAction,
}

/// What a [`ShardCommand`] does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShardAction {
    /// Read the newest value that was committed at or before the command's `start` timestamp.
    Read,
    /// Lock the key, and store its new value without showing it to readers.
    Prewrite {
        /// The key that decides whether the transaction is committed.
        primary: Key,
        /// The change to apply when the transaction commits.
        change: Mutation,
    },
    /// Show the new value to readers, and unlock the key.
    Commit {
        /// The commit timestamp.
        at: Timestamp,
    },
    /// Look up the outcome of a transaction at its primary key. If the transaction is neither committed nor running,
    /// roll it back.
    Decide {
        /// Whether to roll back the transaction even if it holds its lock.
        has_expired: bool,
    },
    /// Drop the new value, and unlock the key.
    RollBack,
}

/// The change that a transaction makes to one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mutation {
    /// The key gets this value.
    Put(Value),
    /// The key is deleted.
    Delete,
    /// The key stays unchanged. The transaction has only read it, and locks it to keep other transactions from writing
    /// it.
    None,
}

/// The lock of a transaction on a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lock {
    /// The start timestamp of the transaction.
    pub start: Timestamp,
    /// The transaction's primary key.
    pub primary: Key,
    /// Whether the transaction changes the key. If it doesn't, reads ignore the lock.
    pub is_write: bool,
}

/// A server's reply to a [`TransactionOp`]. A successful read gets an ordinary read response instead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransactionReply {
    /// A new timestamp from the timestamp server.
    Timestamp(Timestamp),
    /// Another transaction has locked the key.
    Locked(Lock),
    /// The prewrite has succeeded: the requesting transaction now holds the lock on the key.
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
    pub fn is_user_request(&self) -> bool {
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

    /// Whether the operation may change the data on a server.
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
            Self::Transfer {
                amount,
                accounts: [from, to],
            } => write!(f, "transfer {amount} {from} {to}"),
        }
    }
}

impl ShardAction {
    /// Returns a short word for the action.
    pub(crate) fn verb(&self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Prewrite { .. } => "lock",
            Self::Commit { .. } => "commit",
            Self::Decide { .. } => "decide",
            Self::RollBack => "undo",
        }
    }
}

impl fmt::Display for ShardCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { key, start, action } = self;
        match action {
            ShardAction::Read => write!(f, "read {key} as of {start}"),
            ShardAction::Prewrite {
                change: Mutation::Put(value),
                ..
            } => {
                write!(f, "lock {key} for {start}, new value {value}")
            }
            ShardAction::Prewrite {
                change: Mutation::Delete,
                ..
            } => write!(f, "lock {key} for {start}, to delete it"),
            ShardAction::Prewrite {
                change: Mutation::None, ..
            } => write!(f, "lock {key} for {start}, unchanged"),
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
