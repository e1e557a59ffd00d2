//! The names of the models, and the operations that each model has.
//!
//! A model says how the data behaves when operations run one at a time. The docs of [`foreign`](super) describe the
//! arguments and results of the operations.

use alloc::vec::Vec;
use core::fmt;
use core::str::FromStr;

use strum::{IntoStaticStr, VariantArray};

use super::error::{CheckOptionError, excerpt};
use super::event::Function;

/// A model that a history can be judged by.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum ModelName {
    /// A register with reads and writes.
    Register,
    /// A register that also has compare-and-swap.
    CasRegister,
    /// A key-value store of strings, with get, put, append and delete.
    Kv,
    /// A key-value store of arbitrary values. Reads of several keys aren't atomic.
    Map,
    /// A counter.
    Counter,
    /// A set that only grows.
    Set,
    /// A store in which a put succeeds only if it names the current version of its key.
    Versioned,
    /// A store whose keys can be counted and listed, with atomic batches.
    Store,
    /// Like [`Store`](Self::Store), but values may be evicted to make room.
    Cache,
    /// Transactions that append to lists and read them.
    ListAppend,
    /// Transactions that write registers and read them.
    RwRegister,
}

impl ModelName {
    /// All models.
    pub const ALL: &[Self] = Self::VARIANTS;

    /// Returns the name that is used in histories and options.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether the model has the operation with this name.
    pub fn has(self, operation: &str) -> bool {
        Function::from_str(operation).is_ok_and(|function| self.functions().contains(&function))
    }

    pub(super) fn functions(self) -> &'static [Function] {
        use Function::{
            Add, Append, Batch, Cas, Clear, Delete, Exists, Get, GetAll, GetMany, List, Put, PutFor, Read, Set, Size,
            Txn, Write,
        };
        match self {
            Self::Register => &[Read, Write],
            Self::CasRegister => &[Read, Write, Cas],
            Self::Kv => &[Get, Put, Append, Delete],
            Self::Map => &[Get, Put, Delete, GetMany, GetAll],
            Self::Counter | Self::Set => &[Read, Add],
            Self::Versioned => &[Get, Put],
            Self::ListAppend | Self::RwRegister => &[Txn],
            Self::Store | Self::Cache => &[
                Get, Set, Put, PutFor, Delete, Exists, GetMany, GetAll, Size, List, Clear, Batch,
            ],
        }
    }

    /// Whether an operation on several keys, or on all elements of a set, takes effect at a single instant.
    pub(super) fn is_atomic(self) -> bool {
        matches!(self, Self::Set | Self::Store | Self::Cache)
    }

    /// Whether histories of this model are checked for an isolation level instead of linearizability.
    pub(super) fn has_transactions(self) -> bool {
        matches!(self, Self::ListAppend | Self::RwRegister)
    }

    /// Whether [`CheckOptions::initial`](super::CheckOptions::initial) applies to this model.
    pub(super) fn allows_initial_value(self) -> bool {
        matches!(self, Self::Register | Self::CasRegister) || self.has_transactions()
    }
}

impl fmt::Display for ModelName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for ModelName {
    type Err = CheckOptionError;

    fn from_str(word: &str) -> Result<Self, Self::Err> {
        Self::ALL
            .iter()
            .copied()
            .find(|model| model.name() == word)
            .ok_or_else(|| {
                let names: Vec<&str> = Self::ALL.iter().map(|model| model.name()).collect();
                CheckOptionError::Model {
                    found: excerpt(word),
                    expected: names.join(", "),
                }
            })
    }
}
