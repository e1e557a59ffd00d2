//! The results of the commands in a [batch](super::OperationOf::Batch). The response to a batch has one [`BatchResult`]
//! per command.

use alloc::sync::Arc;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{KVStoreError, Key, Value};

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BatchResult {
    /// The command was executed.
    Success(BatchData),
    /// The key does not exist.
    NotFound,
    /// The command was refused and changed nothing.
    Error(KVStoreError),
}

/// The data that a successful command returns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BatchData {
    /// The command has nothing to return.
    Done,
    /// A value.
    Value(Value),
    /// Whether the key exists.
    Answer(bool),
    /// Keys, in order.
    Keys(Arc<[Key]>),
    /// The number of keys.
    Count(u64),
}

impl BatchResult {
    /// A success without data.
    pub const DONE: Self = Self::Success(BatchData::Done);

    /// Returns a success with data.
    pub fn success(data: impl Into<BatchData>) -> Self {
        Self::Success(data.into())
    }

    /// Returns why the command was refused, if it was.
    pub fn error(&self) -> Option<KVStoreError> {
        match self {
            Self::Error(error) => Some(*error),
            Self::Success(_) | Self::NotFound => None,
        }
    }
}

impl From<Value> for BatchData {
    fn from(value: Value) -> Self {
        Self::Value(value)
    }
}

impl From<bool> for BatchData {
    fn from(answer: bool) -> Self {
        Self::Answer(answer)
    }
}

impl From<Arc<[Key]>> for BatchData {
    fn from(keys: Arc<[Key]>) -> Self {
        Self::Keys(keys)
    }
}

impl From<u64> for BatchData {
    fn from(count: u64) -> Self {
        Self::Count(count)
    }
}

impl fmt::Display for BatchResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Success(data) => data.fmt(f),
            Self::NotFound => f.write_str("none"),
            Self::Error(error) => error.fmt(f),
        }
    }
}

impl fmt::Display for BatchData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Done => f.write_str("ok"),
            Self::Value(value) => value.fmt(f),
            Self::Answer(answer) => f.write_str(if *answer { "yes" } else { "no" }),
            Self::Keys(keys) => write_list(f, keys.iter()),
            Self::Count(count) => count.fmt(f),
        }
    }
}

/// Writes the items separated by commas, or the word `nothing` if there are none.
pub(super) fn write_list(
    f: &mut fmt::Formatter<'_>,
    items: impl ExactSizeIterator<Item = impl fmt::Display>,
) -> fmt::Result {
    if items.len() == 0 {
        return f.write_str("nothing");
    }

    for (index, item) in items.enumerate() {
        if index > 0 {
            f.write_str(", ")?;
        }
        item.fmt(f)?;
    }
    Ok(())
}
