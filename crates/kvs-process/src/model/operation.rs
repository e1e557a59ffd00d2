//! The operations that clients request.
//!
//! All stores share one enum, so that the simulator can handle the requests of any store. Each store supports only some
//! of the variants. The enum is generic so that a [`KVSOperation`] can be a batch, while a [`BatchOperation`] inside
//! that batch can't.
//!
//! A new operation also needs its meaning for the checkers, in `crates/kvs-sim/src/check/translation.rs`.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::data::Encoded;
use crate::model::transaction::TransactionOp;
use crate::model::{Key, Value, Version};
use crate::time::Span;

/// An operation that a client can request.
pub type KVSOperation = OperationOf<Arc<[BatchOperation]>>;

/// A command of a batch. It can't be a batch itself, so that untrusted input can't be nested without limit.
pub type BatchOperation = OperationOf<NoBatch>;

/// An operation on a store. `B` is the type that the `Batch` variant holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperationOf<B> {
    /// Store a value.
    Put(Key, Value),
    /// Read a key.
    Get(Key),
    /// Delete a key.
    Delete(Key),
    /// Read several keys. Each shard is asked for its own keys, so the result is not an atomic snapshot.
    MGet(Arc<[Key]>),
    /// Read all entries that the contacted server stores for its shard.
    GetAll,
    /// Store a value that expires after this time (TTL).
    PutFor(Key, Value, Span),
    /// Check whether a key exists.
    Exists(Key),
    /// List all keys.
    ListKeys,
    /// Delete all keys.
    Clear,
    /// Count the keys.
    Size,
    /// Run several commands atomically: if one is refused, none takes effect.
    Batch(B),
    /// Store a value only if the key has this version, or, with [`Version::ABSENT`], only if the key does not exist.
    PutIf(Key, Value, Version),
    /// Compare and set: `Cas(key, expected, new)` stores `new` only if the key's current value is `expected`. The
    /// simulator sends this only to stores that [support it](super::OperationKind::CompareAndSet).
    Cas(Key, Value, Value),
    /// An operation on a store that holds a single [object](super::ObjectType), such as a set or a counter.
    Keyless(Keyless),
    /// Move keys between groups of replicas. Only servers request this.
    Move(KeyMove),
    /// A request of the transaction protocol.
    Transaction(TransactionOp),
    /// An operation on a user-defined CRDT or state machine.
    Custom(Arc<CustomOp>),
}

impl KVSOperation {
    /// The maximum number of keys in one operation.
    pub const KEYS_MAX: usize = 16;

    /// The maximum number of commands in a batch.
    pub const BATCH_MAX: usize = 16;

    /// Formats the operation for places with little room. A put is shortened to `x=1`.
    pub fn brief(&self) -> String {
        match self {
            Self::Put(key, value) => format!("{key}={value}"),
            _ => format!("{self}"),
        }
    }

    /// Returns the one word by which the stage refers to the operation: the value of a put, or else a verb such as
    /// `read`. An operation on a value type of its own, such as a counter, is quoted in full.
    pub fn gist(&self) -> String {
        match (&self.puts()[..], self) {
            (_, Self::Batch(_)) => "batch".into(),
            (_, Self::Transaction(TransactionOp::Command(command))) => command.action.verb().into(),
            ([(key, value)], _) => value.gist(key),
            (_, Self::Get(_)) => "read".into(),
            (_, Self::Delete(_)) => "delete".into(),
            _ => self.brief(),
        }
    }

    /// Returns the [gist](Self::gist) as the object of a sentence: `milk`, but `a read`.
    pub fn noun(&self) -> String {
        match self {
            Self::Get(_) | Self::Delete(_) | Self::Batch(_) => format!("a {}", self.gist()),
            Self::Transaction(_) => self.brief(),
            _ => self.gist(),
        }
    }
}

impl<B: Commands> OperationOf<B> {
    /// Creates an operation that stores a value. With a `ttl`, the value expires after this time.
    pub fn put(key: Key, value: Value, ttl: Option<Span>) -> Self {
        match ttl {
            None => Self::Put(key, value),
            Some(ttl) => Self::PutFor(key, value, ttl),
        }
    }

    /// Returns the keys that the operation names. Empty for a batch and for operations on all keys.
    pub fn keys(&self) -> &[Key] {
        match self {
            Self::MGet(keys) => keys,
            _ => self.key().map_or(&[], core::slice::from_ref),
        }
    }

    /// Returns the key, if the operation names exactly one.
    pub fn key(&self) -> Option<&Key> {
        match self {
            Self::Put(key, _)
            | Self::PutFor(key, ..)
            | Self::PutIf(key, ..)
            | Self::Cas(key, ..)
            | Self::Get(key)
            | Self::Delete(key)
            | Self::Exists(key) => Some(key),
            Self::Transaction(op) => op.key(),
            Self::Custom(op) => Some(&op.key),
            Self::MGet(_)
            | Self::GetAll
            | Self::ListKeys
            | Self::Clear
            | Self::Size
            | Self::Batch(_)
            | Self::Keyless(_)
            | Self::Move(_) => None,
        }
    }

    /// If the operation updates an object such as a set or a counter, returns the update's name (such as `add`) and its
    /// argument.
    pub fn as_update(&self) -> Option<(&str, &Value)> {
        match self {
            Self::Keyless(Keyless::Update { verb, argument }) => Some((verb.as_str(), argument)),
            _ => None,
        }
    }

    /// Returns the key that the operation may change, if it can change only one.
    pub fn written(&self) -> Option<&Key> {
        match self {
            Self::Put(key, _)
            | Self::PutFor(key, ..)
            | Self::PutIf(key, ..)
            | Self::Cas(key, ..)
            | Self::Delete(key) => Some(key),
            Self::Custom(op) if op.is_write => Some(&op.key),
            _ => None,
        }
    }

    /// Whether the operation may change the store.
    pub fn is_write(&self) -> bool {
        match self {
            Self::Clear | Self::Move(_) | Self::Keyless(Keyless::Update { .. }) => true,
            Self::Transaction(op) => op.is_write(),
            Self::Batch(batch) => batch.commands().iter().any(BatchOperation::is_write),
            _ => self.written().is_some(),
        }
    }

    /// Whether the operation may change this key.
    pub fn writes(&self, key: &Key) -> bool {
        match self {
            Self::Clear => true,
            Self::Batch(batch) => batch.commands().iter().any(|command| command.writes(key)),
            _ => self.written() == Some(key),
        }
    }

    /// Returns the keys and values that the operation would store.
    pub fn puts(&self) -> Vec<(&Key, &Value)> {
        match self {
            Self::Put(key, value)
            | Self::PutFor(key, value, _)
            | Self::PutIf(key, value, _)
            | Self::Cas(key, _, value) => vec![(key, value)],
            Self::Batch(batch) => batch.commands().iter().flat_map(BatchOperation::puts).collect(),
            _ => Vec::new(),
        }
    }

    /// Whether a client may split the operation into parts for several servers. The parts share one request ID, so a
    /// server can't use the ID to detect duplicates.
    pub fn is_splittable(&self) -> bool {
        matches!(self, Self::MGet(_) | Self::GetAll)
    }

    /// Whether the operation is one of the extended commands that only stores with a replicated state machine support.
    pub fn is_command(&self) -> bool {
        match self {
            Self::Put(..)
            | Self::PutIf(..)
            | Self::Get(_)
            | Self::Delete(_)
            | Self::MGet(_)
            | Self::GetAll
            | Self::Keyless(_)
            | Self::Move(_)
            | Self::Transaction(_)
            | Self::Custom(_) => false,
            Self::PutFor(..)
            | Self::Exists(_)
            | Self::ListKeys
            | Self::Clear
            | Self::Size
            | Self::Batch(_)
            | Self::Cas(..) => true,
        }
    }
}

impl<B: Commands> fmt::Display for OperationOf<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Put(key, value) => write!(f, "put {key}={value}"),
            Self::Get(key) => write!(f, "get {key}"),
            Self::Delete(key) => write!(f, "delete {key}"),
            Self::MGet(keys) => {
                f.write_str("mget")?;
                keys.iter().try_for_each(|key| write!(f, " {key}"))
            }
            Self::GetAll => f.write_str("getall"),
            Self::Cas(key, expected, value) => write!(f, "cas {key}={expected} to {value}"),
            Self::Keyless(op) => op.fmt(f),
            Self::Move(op) => op.fmt(f),
            Self::Transaction(op) => op.fmt(f),
            Self::Custom(op) => op.fmt(f),
            Self::PutFor(key, value, ttl) => write!(f, "put {key}={value} ttl={ttl}"),
            Self::PutIf(key, value, version) => write!(f, "put {key}={value} if v{version}"),
            Self::Exists(key) => write!(f, "exists {key}"),
            Self::ListKeys => f.write_str("keys"),
            Self::Clear => f.write_str("clear"),
            Self::Size => f.write_str("size"),
            Self::Batch(batch) => {
                f.write_str("batch {")?;
                for (index, command) in batch.commands().iter().enumerate() {
                    if index > 0 {
                        f.write_str(",")?;
                    }
                    write!(f, " {command}")?;
                }
                f.write_str(" }")
            }
        }
    }
}

/// An uninhabited type, which makes it impossible to construct a batch within a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NoBatch {}

/// Gives access to the commands inside an `OperationOf::Batch`.
pub trait Commands {
    /// Returns the commands, in order.
    fn commands(&self) -> &[BatchOperation];
}

impl Commands for Arc<[BatchOperation]> {
    fn commands(&self) -> &[BatchOperation] {
        self
    }
}

impl Commands for NoBatch {
    fn commands(&self) -> &[BatchOperation] {
        match *self {}
    }
}

/// One step in moving keys between replica groups. A group puts each step in its log, so all its replicas execute the
/// steps in the same order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyMove {
    /// The step of the move that the group should execute.
    pub step: MoveStep,
    /// The epoch of the shard map that causes the keys to move.
    pub epoch: u32,
    /// Depending on the step, an encoded shard map, set of keys, or shard name. The format is defined in `kvs-core`.
    pub content: Arc<[u8]>,
}

/// A step that a replica group takes when keys move between groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MoveStep {
    /// Switch to the next shard map.
    Enter,
    /// Store the keys that another group hands over.
    Install,
    /// Delete the keys that were handed over, now that their new group has stored them.
    Forget,
}

impl fmt::Display for KeyMove {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { step, epoch, .. } = self;
        match step {
            MoveStep::Enter => write!(f, "enter shard map {epoch}"),
            MoveStep::Install => write!(f, "store keys for shard map {epoch}"),
            MoveStep::Forget => write!(f, "delete keys moved by shard map {epoch}"),
        }
    }
}

/// An operation on a store that holds a single [object](super::ObjectType), such as a set or a counter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Keyless {
    /// Change the object.
    Update {
        /// The name of the update, such as `add`.
        verb: Key,
        /// The argument of the update, such as the element to add.
        argument: Value,
    },
    /// Return the object's values.
    Read,
}

impl Keyless {
    /// Creates an update.
    pub fn update(verb: &str, argument: Value) -> Self {
        Self::Update {
            verb: Key::abridged(verb),
            argument,
        }
    }
}

impl fmt::Display for Keyless {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Update { verb, argument } => write!(f, "{verb} {argument}"),
            Self::Read => f.write_str("read"),
        }
    }
}

/// An update of a user-defined CRDT, or a command of a user-defined state machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomOp {
    /// The key under which the CRDT or the state machine is stored.
    pub key: Key,
    /// Whether the operation may change the state.
    pub is_write: bool,
    /// The update or command.
    pub data: Encoded,
}

impl fmt::Display for CustomOp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.key.as_str().is_empty() {
            self.data.fmt(f)
        } else {
            write!(f, "{} on key {}", self.data, self.key)
        }
    }
}
