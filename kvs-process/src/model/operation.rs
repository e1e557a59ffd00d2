//! Operations on a key-value store, and their responses.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::data::Encoded;
use crate::model::transaction::{TransactionOp, TransactionReply};
use crate::model::{BatchResult, CausalVersion, KVStoreError, Key, Value, VectorClock, Version, Versioned, write_list};
use crate::time::Span;

/// An operation on a store. `B` is the content of a batch.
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
    /// Read all keys that the contacted server keeps of its shard.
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
    /// Compare and set: store the second value only if the key has the first. In simulations, only
    /// [some stores](super::OperationKind::CompareAndSet) get it.
    Cas(Key, Value, Value),
    /// An operation on the one [object](super::ObjectType) of a store, such as a set or a counter.
    Keyless(Keyless),
    /// Move keys between groups of replicas. Only servers request this.
    Move(KeyMove),
    /// A request of the transaction protocol.
    Transaction(TransactionOp),
    /// An operation on a type that a user has written.
    Custom(Arc<CustomOp>),
}

/// A step by which keys move between groups of replicas. Each group executes its steps in the order of its log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyMove {
    /// What the group does.
    pub step: MoveStep,
    /// The epoch of the shard map for which keys move.
    pub epoch: u32,
    /// The encoded shard map, keys or name of a shard. `storage::Group` knows the format.
    pub content: Arc<[u8]>,
}

/// What a group of replicas does when keys move.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MoveStep {
    /// Enter the next shard map.
    Enter,
    /// Store the keys that another group hands over.
    Install,
    /// Delete the keys that another group has stored.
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

/// An operation on the one [object](super::ObjectType) of a store, such as a set or a counter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Keyless {
    /// Change the object.
    Update {
        /// The name of the update, such as `add`.
        verb: Key,
        /// Its argument.
        argument: Value,
    },
    /// Return the object's values.
    Read,
}

impl Keyless {
    /// Creates an update.
    pub fn update(verb: &str, argument: Value) -> Self {
        Self::Update { verb: Key::abridged(verb), argument }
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

/// An update of a user's value, or a command of a user's state machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomOp {
    /// The key of the value or of the machine.
    pub key: Key,
    /// Whether it may change the state.
    pub is_write: bool,
    /// The update or command.
    pub data: Encoded,
}

impl fmt::Display for CustomOp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.key.as_str().is_empty() { self.data.fmt(f) } else { write!(f, "{} on key {}", self.data, self.key) }
    }
}

/// An operation that a client can request.
pub type KVSOperation = OperationOf<Arc<[BatchOperation]>>;

/// A command of a batch. It can't be a batch itself, so that untrusted input can't be nested without limit.
pub type BatchOperation = OperationOf<NoBatch>;

/// The content of a batch within a batch: there is none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NoBatch {}

/// The content of a batch.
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

impl KVSOperation {
    /// Returns the operation as text for a narrow place: `x=1` for a put.
    pub fn brief(&self) -> String {
        match self {
            Self::Put(key, value) => format!("{key}={value}"),
            _ => format!("{self}"),
        }
    }

    /// The maximum number of keys in one operation.
    pub const KEYS_MAX: usize = 16;

    /// The maximum number of commands in a batch.
    pub const BATCH_MAX: usize = 16;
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

    /// Returns the verb and the argument, if the operation updates an object.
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
            | Self::Cas(key, _, value) => [(key, value)].into(),
            Self::Batch(batch) => batch.commands().iter().flat_map(BatchOperation::puts).collect(),
            _ => Vec::new(),
        }
    }

    /// Whether a client sends parts of the operation to several servers under one request ID. Servers then can't tell a
    /// duplicate from another part.
    pub fn is_asked_in_parts(&self) -> bool {
        matches!(self, Self::MGet(_) | Self::GetAll)
    }

    /// Whether only the store of a replicated state machine supports the operation.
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
                    write!(f, "{} {command}", if index == 0 { "" } else { "," })?;
                }
                f.write_str(" }")
            }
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
    /// The result of a read of several keys, in the order of keys. A key that does not exist has no values.
    Items(Arc<[KeyEntry]>),
    /// All keys that a server keeps of its shard, in order.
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
    /// The response to an operation that the store doesn't have.
    pub const UNSUPPORTED: Self = Self::Refused(KVStoreError::Unsupported);

    /// Returns the response to a read that found this value, or none.
    pub fn found(value: Option<Value>) -> Self {
        Self::GetResult { values: value.into_iter().collect(), context: VectorClock::default() }
    }

    /// Returns the keys of a response about several keys; otherwise an empty slice.
    pub fn items(&self) -> &[KeyEntry] {
        match self {
            Self::Items(items) | Self::All { items, .. } => items,
            _ => &[],
        }
    }

    /// Whether the response only confirms a write.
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

    /// Returns why the operation was refused, if it was.
    pub fn refusal(&self) -> Option<KVStoreError> {
        match self {
            Self::Refused(error) => Some(*error),
            // The refused command has the real reason; the others report only that the batch was rolled back or
            // stopped.
            Self::Batch(results) => results.iter().filter_map(BatchResult::error).find(|error| !error.is_of_batch()),
            _ => None,
        }
    }

    /// Returns the response to a read that found nothing.
    pub fn nothing() -> Self {
        Self::GetResult { values: Vec::new(), context: VectorClock::default() }
    }
}

impl fmt::Display for KVSResponse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::PutOk | Self::DeleteOk | Self::Cleared => f.write_str("ok"),
            Self::Exists(is_there) => f.write_str(if *is_there { "yes" } else { "no" }),
            Self::Keys(keys) => write_list(f, keys.iter()),
            Self::Size(size) => size.fmt(f),
            Self::Batch(results) => write_list(f, results.iter()),
            Self::Refused(error) => write!(f, "refused: {error}"),
            Self::PutAt(version) => write!(f, "ok v{version}"),
            Self::GetAt(versioned) => versioned.fmt(f),
            Self::Transaction(answer) => answer.fmt(f),
            Self::Custom(data) => data.fmt(f),
            Self::GetResult { values, .. } => ShownValues(values).fmt(f),
            Self::Items(items) | Self::All { items, .. } if items.is_empty() => f.write_str("nothing"),
            Self::Items(items) | Self::All { items, .. } => {
                for (index, KeyEntry { key, values, .. }) in items.iter().enumerate() {
                    f.write_str(if index == 0 { "" } else { ", " })?;
                    key.fmt(f)?;
                    f.write_str(" = ")?;
                    ShownValues(values).fmt(f)?;
                }
                Ok(())
            }
        }
    }
}

/// The values of a key, displayed as `none`, `v`, or `{v, w}`.
#[derive(Clone, Copy, Debug)]
pub struct ShownValues<'a>(pub &'a [Value]);

impl fmt::Display for ShownValues<'_> {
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
    /// Indeterminate: no response came. The operation may have taken effect, may still do so, or never will.
    Maybe,
    /// No response came, but the operation had no effect: it was a read, or it was never sent.
    Unavailable,
    /// Indeterminate but final: the operation may have taken effect, but it can't do so from now on.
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
