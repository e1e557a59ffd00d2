//! The events that every file format is parsed into.
//!
//! Jepsen records an operation as two events: the call, when a client process invokes it, and the return, when the
//! process learns the result or gives up.

use alloc::vec::Vec;

use strum::{EnumString, IntoStaticStr, VariantArray};

use crate::Datum;
use crate::transactions::MicroOp;

/// A call or a return that has been parsed, but not yet matched with its counterpart.
#[derive(Debug)]
pub(super) struct RawEvent {
    pub(super) process: Datum,
    pub(super) kind: EventType,
    pub(super) function: Function,
    pub(super) key: Option<Datum>,
    /// The argument of a call, or the result of a return. Nil for a transaction.
    pub(super) value: Datum,
    /// The reads and writes of a transaction.
    pub(super) requests: Option<Vec<MicroOp>>,
    pub(super) error: Option<Datum>,
    /// The field `time`, in any unit, if it is a number or a date.
    pub(super) time: Option<f64>,
}

/// The field `type` of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumString)]
#[strum(serialize_all = "lowercase")]
pub(super) enum EventType {
    /// The operation is called.
    Invoke,
    /// The operation took effect.
    Ok,
    /// The operation did not happen.
    Fail,
    /// The outcome is unknown, for example after a timeout.
    Info,
}

impl EventType {
    pub(super) fn is_fail_or_info(self) -> bool {
        matches!(self, Self::Fail | Self::Info)
    }
}

/// What an operation does: the field `f` of its events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumString, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum Function {
    /// Reads a register, a counter or a set.
    #[strum(to_string = "read", serialize = "r")]
    Read,
    /// Overwrites a register.
    #[strum(to_string = "write", serialize = "w")]
    Write,
    /// Compare-and-swap: overwrites a register only if it has the expected value.
    Cas,
    /// Reads the value of a key.
    Get,
    /// Overwrites the value of a key.
    Put,
    /// Appends to the string that is stored under a key.
    Append,
    /// Removes a key.
    Delete,
    /// Another name for [`Put`](Self::Put) in the models `store` and `cache`.
    Set,
    /// Asks whether a key has a value.
    Exists,
    /// Counts the keys.
    Size,
    /// Lists the keys.
    #[strum(to_string = "list", serialize = "keys")]
    List,
    /// Removes all keys.
    Clear,
    /// Adds a number to a counter, or an element to a set.
    #[strum(to_string = "add", serialize = "broadcast")]
    Add,
    /// Writes a value that may expire.
    PutFor,
    /// Reads several keys.
    #[strum(to_string = "mget")]
    GetMany,
    /// Reads all keys with their values.
    #[strum(to_string = "getall")]
    GetAll,
    /// Runs several operations atomically.
    Batch,
    /// Runs a transaction.
    Txn,
}

impl Function {
    /// Returns the name that is used in histories.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether the operation is about a single key.
    pub(super) fn has_key(self) -> bool {
        !matches!(
            self,
            Self::Size | Self::List | Self::Clear | Self::GetMany | Self::GetAll | Self::Batch | Self::Txn
        )
    }

    /// Whether the operation stores the value that it is called with.
    pub(super) fn writes_argument(self) -> bool {
        matches!(
            self,
            Self::Write | Self::Cas | Self::Put | Self::Append | Self::Set | Self::Add | Self::PutFor
        )
    }

    /// Whether the operation takes no argument other than a key, and may return information about the data. A `delete`
    /// counts, because it may return whether the key existed.
    pub(super) fn is_query(self) -> bool {
        matches!(
            self,
            Self::Read | Self::Get | Self::Exists | Self::Delete | Self::Size | Self::List
        )
    }
}
