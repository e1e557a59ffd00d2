//! The results of operations.
//!
//! A [`KVSResponse`] is what a server answers. An [`Outcome`] is what the client knows in the end, which includes the
//! cases in which no response arrived.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::data::Encoded;
use crate::model::batch::write_list;
use crate::model::transaction::TransactionReply;
use crate::model::{BatchResult, CausalVersion, KVStoreError, Key, Value, VectorClock, Version, Versioned};

/// A store's response to an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KVSResponse {
    /// The value was stored.
    PutOk,
    /// The key was deleted.
    DeleteOk,
    /// The result of a read: no value, one value, or several conflicting values (siblings) in order.
    GetResult {
        /// The values.
        values: Vec<Value>,
        /// The causal context. A client sends it with its next write of this key, so that the write replaces these
        /// values.
        context: VectorClock,
    },
    /// The result of a multi-key read, sorted by key. A key that does not exist has no values.
    Items(Arc<[KeyEntry]>),
    /// All entries that a server stores for its shard, in key order.
    All {
        /// The name of the shard.
        shard: Arc<str>,
        /// The epoch of the server's shard map.
        epoch: u32,
        /// The keys and their values.
        items: Arc<[KeyEntry]>,
    },
    /// Whether the key exists.
    Exists(bool),
    /// All keys, in order.
    Keys(Arc<[Key]>),
    /// All keys were deleted.
    Cleared,
    /// The number of keys.
    Size(u64),
    /// The result of each command in a batch.
    Batch(Arc<[BatchResult]>),
    /// The operation was refused and changed nothing.
    Refused(KVStoreError),
    /// The value was stored with this version.
    PutAt(Version),
    /// The value and its version. If the key does not exist, the response is [`nothing`](Self::nothing) instead.
    GetAt(Versioned),
    /// The answer to a request of the transaction protocol.
    Transaction(TransactionReply),
    /// A value of a user's type, or the response of a user's state machine.
    Custom(Encoded),
}

impl KVSResponse {
    /// The response to an operation that the store doesn't support.
    pub const UNSUPPORTED: Self = Self::Refused(KVStoreError::Unsupported);

    /// Returns the response to a read that found this value, or none.
    pub fn found(value: Option<Value>) -> Self {
        Self::GetResult {
            values: value.into_iter().collect(),
            context: VectorClock::default(),
        }
    }

    /// Returns the response to a read that found nothing.
    pub fn nothing() -> Self {
        Self::GetResult {
            values: Vec::new(),
            context: VectorClock::default(),
        }
    }

    /// Returns the entries of a multi-key read, or an empty slice for any other response.
    pub fn items(&self) -> &[KeyEntry] {
        match self {
            Self::Items(items) | Self::All { items, .. } => items,
            _ => &[],
        }
    }

    /// Whether the response is a plain acknowledgment of a successful write, such as `PutOk`.
    pub fn is_confirmation(&self) -> bool {
        matches!(self, Self::PutOk | Self::DeleteOk | Self::Cleared | Self::PutAt(_))
    }

    /// Returns the values that a read found; None if this is not a response to a read of one key.
    pub fn values(&self) -> Option<&[Value]> {
        match self {
            Self::GetResult { values, .. } => Some(values),
            Self::GetAt(Versioned { value, .. }) => Some(core::slice::from_ref(value)),
            _ => None,
        }
    }

    /// Returns the response as every sentence quotes it: in backticks, or as "no value" for an empty read.
    pub fn quoted(&self) -> String {
        match self.values() {
            Some([]) => "no value".into(),
            _ => format!("`{self}`"),
        }
    }

    /// Returns why the operation was refused, if it was.
    pub fn refusal(&self) -> Option<KVStoreError> {
        match self {
            Self::Refused(error) => Some(*error),
            // Find the command that made the batch fail. The errors of the other commands only say that the batch was
            // rolled back or stopped.
            Self::Batch(results) => results
                .iter()
                .filter_map(BatchResult::error)
                .find(|error| *error != KVStoreError::RolledBack),
            _ => None,
        }
    }
}

impl fmt::Display for KVSResponse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::PutOk | Self::DeleteOk | Self::Cleared => f.write_str("ok"),
            Self::Exists(exists) => f.write_str(if *exists { "yes" } else { "no" }),
            Self::Keys(keys) => write_list(f, keys.iter()),
            Self::Size(size) => size.fmt(f),
            Self::Batch(results) => write_list(f, results.iter()),
            Self::Refused(error) => write!(f, "refused: {error}"),
            Self::PutAt(version) => write!(f, "ok v{version}"),
            Self::GetAt(versioned) => versioned.fmt(f),
            Self::Transaction(reply) => reply.fmt(f),
            Self::Custom(data) => data.fmt(f),
            Self::GetResult { values, .. } => DisplayValues(values).fmt(f),
            Self::Items(items) | Self::All { items, .. } => write_entries(f, items),
        }
    }
}

/// One key in a response about several keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyEntry {
    /// The key.
    pub key: Key,
    /// The values, as in [`KVSResponse::GetResult`].
    pub values: Vec<Value>,
    /// The causal context, as in [`KVSResponse::GetResult`].
    pub context: VectorClock,
    /// The version, in stores that track dependencies.
    pub version: Option<CausalVersion>,
}

/// Writes a list such as `x = 1, y = none`, or the word `nothing` if there are no entries.
fn write_entries(f: &mut fmt::Formatter<'_>, entries: &[KeyEntry]) -> fmt::Result {
    if entries.is_empty() {
        return f.write_str("nothing");
    }

    for (index, entry) in entries.iter().enumerate() {
        if index > 0 {
            f.write_str(", ")?;
        }
        // Unlike `write!`, calling `fmt` passes on the `{:#}` flag, which turns off quoting.
        fmt::Display::fmt(&entry.key, f)?;
        f.write_str(" = ")?;
        fmt::Display::fmt(&DisplayValues(&entry.values), f)?;
    }
    Ok(())
}

/// The values of a key, displayed as `none`, `v`, or `{v, w}`.
#[derive(Clone, Copy, Debug)]
pub struct DisplayValues<'a>(pub &'a [Value]);

impl fmt::Display for DisplayValues<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            [] => f.write_str("none"),
            [value] => value.fmt(f),
            several => {
                f.write_str("{")?;
                write_list(f, several.iter())?;
                f.write_str("}")
            }
        }
    }
}

/// The outcome of an operation, as its client knows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The client got a response.
    Ok(KVSResponse),
    /// No response arrived. The operation may have taken effect, may take effect later, or may never take effect.
    Maybe,
    /// No response came, but the operation had no effect: it was a read, or it was never sent.
    Unavailable,
    /// The operation may have taken effect. Unlike with [`Maybe`](Self::Maybe), if it hasn't yet, it never will.
    MaybeClosed,
}

impl Outcome {
    /// Whether the client got a response that isn't a refusal.
    pub fn is_success(&self) -> bool {
        matches!(self, Self::Ok(response) if response.refusal().is_none())
    }

    /// Whether the operation was refused, so that it had no effect.
    pub fn is_refused(&self) -> bool {
        matches!(self, Self::Ok(response) if response.refusal().is_some())
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ok(response) => response.fmt(f),
            Self::Maybe => f.write_str("unknown"),
            Self::Unavailable => f.write_str("unavailable"),
            Self::MaybeClosed => f.write_str("unknown, but final"),
        }
    }
}
