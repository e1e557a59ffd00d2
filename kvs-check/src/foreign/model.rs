//! The available models.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::str::FromStr;

use strum::{IntoStaticStr, VariantArray};

use super::error::short;
use super::event::Function;

/// A model that a history can be judged by.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum ModelName {
    /// A register with reads and writes.
    Register,
    /// A register that also has compare-and-swap.
    CasRegister,
    /// A store of texts: get, put, append, delete.
    Kv,
    /// A store of values. Reads of several keys aren't atomic.
    Map,
    /// A counter.
    Counter,
    /// A set that only grows.
    Set,
    /// A store of versioned values.
    Versioned,
    /// A store whose keys can be counted and listed, with atomic batches.
    Store,
    /// The same store, but it may evict values to make room.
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
        Function::parse(operation).is_ok_and(|function| self.functions().contains(&function))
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
            Self::Store | Self::Cache => {
                &[Get, Set, Put, PutFor, Delete, Exists, GetMany, GetAll, Size, List, Clear, Batch]
            }
        }
    }

    pub(super) fn is_atomic(self) -> bool {
        matches!(self, Self::Set | Self::Store | Self::Cache)
    }

    /// Whether its histories have an isolation level, in place of being linearizable or not.
    pub(super) fn has_transactions(self) -> bool {
        matches!(self, Self::ListAppend | Self::RwRegister)
    }

    pub(super) fn has_initial(self) -> bool {
        matches!(self, Self::Register | Self::CasRegister) || self.has_transactions()
    }
}

impl fmt::Display for ModelName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for ModelName {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        Self::ALL.iter().copied().find(|model| model.name() == word).ok_or_else(|| {
            let names: Vec<&str> = Self::ALL.iter().map(|model| model.name()).collect();
            format!("unknown model `{}`: expected one of {}", short(word), names.join(", "))
        })
    }
}
