//! A value of any [`Crdt`], as stores and messages hold it.

use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use super::{Crdt, Replica};
use crate::data::{AnyData, Encoded, Erased, decode, encode, fail};
use crate::model::laws::join;
use crate::model::{
    CausalVersion, CustomOp, Dependencies, HybridTimestamp, KVSOperation, KVSResponse, KVStoreError, Key, Law, Merge,
    Value, VectorClock, check_laws,
};

/// The replicated state of one key. A deleted key keeps its tombstone.
pub type Stored = Erased<dyn AnyCrdt>;

/// [`Crdt`] as a trait object.
#[expect(missing_docs, reason = "the methods of `Crdt`")]
pub trait AnyCrdt: AnyData {
    /// Decodes another value of this type.
    fn decode(&self, bytes: &[u8]) -> Option<Stored>;
    /// Returns the value after a client's write.
    fn updated(&self, op: &KVSOperation, replica: Replica<'_>) -> Result<Stored, KVStoreError>;
    /// Returns the merge with another value of this type. Also returns the result of [`Merge::merge`].
    fn merged(&self, other: &Stored) -> Option<(Stored, bool)>;
    /// Returns why the code that has made the value has stopped. Compiled code panics instead.
    fn panic(&self) -> Option<String> {
        None
    }
    /// Returns why the value must not exist, such as that its [`Crdt::invariant`] is broken.
    fn flaw(&self) -> Option<Flaw>;
    /// Fails the run, because this value breaks the contract of [`Crdt`]. Where code can't panic, returns the value
    /// with that flaw.
    fn failing(&self, flaw: Flaw) -> Stored;
    /// Calls [`Crdt::check_updates`], unless one of these writes is no update.
    fn check_updates(&self, writes: &[&CustomOp]) -> Result<(), String>;
    fn reading(&self) -> Option<String>;
    fn strings(&self) -> Option<Vec<Value>>;
    fn context(&self) -> VectorClock;
    fn timestamp(&self) -> Option<HybridTimestamp>;
    fn version(&self) -> Option<(CausalVersion, &Dependencies)>;
}

/// What is wrong with a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flaw {
    /// The name of the invariant or law.
    pub name: &'static str,
    /// A description, which may have the words of a user's code.
    pub what: String,
}

impl Flaw {
    /// The name of a broken [`Crdt::invariant`].
    pub const INVARIANT: &str = "Invariant";
}

/// A client's write of a value `V` with updates `U`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum CrdtWrite<V, U> {
    /// Apply an update.
    Update(U),
    /// Merge a whole value.
    Merge(V),
}

impl<V: Crdt> CrdtWrite<V, V::Update> {
    /// Returns the operation that makes this change to a key.
    pub fn to_op(&self, key: Key) -> KVSOperation {
        let text = match self {
            Self::Update(update) => format!("{update:?}"),
            Self::Merge(value) => format!("merge {value:?}"),
        };
        let data = Encoded { text: text.into(), ..encode(self) };
        KVSOperation::Custom(Arc::new(CustomOp { key, is_write: true, data }))
    }
}

impl<V: Crdt> AnyCrdt for V {
    fn decode(&self, bytes: &[u8]) -> Option<Stored> {
        postcard::from_bytes::<V>(bytes).ok().map(Stored::new)
    }

    fn updated(&self, op: &KVSOperation, replica: Replica<'_>) -> Result<Stored, KVStoreError> {
        let change = match op {
            KVSOperation::Custom(op) => op.data.to().ok_or(KVStoreError::Unsupported)?,
            _ => CrdtWrite::Update(self.update_for(op, replica.id)?),
        };
        let mut new = self.clone();
        match change {
            CrdtWrite::Update(update) => new.update(&update, replica),
            CrdtWrite::Merge(value) => _ = new.merge(&value),
        }
        Ok(Stored::new(new))
    }

    fn merged(&self, other: &Stored) -> Option<(Stored, bool)> {
        let other = other.get();
        debug_assert!(other.is_some(), "all replicas of a store have the same type of values");
        let mut merged = self.clone();
        let has_changed = merged.merge(other?);
        Some((Stored::new(merged), has_changed))
    }

    fn flaw(&self) -> Option<Flaw> {
        let why = self.invariant().err()?;
        Some(Flaw { name: Flaw::INVARIANT, what: format!("the invariant is broken: {why}") })
    }

    fn failing(&self, flaw: Flaw) -> Stored {
        fail(flaw.what)
    }

    fn check_updates(&self, writes: &[&CustomOp]) -> Result<(), String> {
        let mut updates = Vec::new();
        for write in writes {
            let CrdtWrite::<V, V::Update>::Update(update) = decode(&write.data.bytes) else { return Ok(()) };
            updates.push(update);
        }
        Crdt::check_updates(self, &updates)
    }

    fn reading(&self) -> Option<String> {
        Crdt::reading(self)
    }

    fn strings(&self) -> Option<Vec<Value>> {
        Crdt::strings(self)
    }

    fn context(&self) -> VectorClock {
        Crdt::context(self)
    }

    fn timestamp(&self) -> Option<HybridTimestamp> {
        Crdt::timestamp(self)
    }

    fn version(&self) -> Option<(CausalVersion, &Dependencies)> {
        Crdt::version(self)
    }
}

impl Stored {
    /// Erases the type of a value.
    pub fn new(value: impl Crdt) -> Self {
        Self::Typed(Arc::new(value))
    }

    /// Returns the response to a read.
    pub fn read(&self) -> KVSResponse {
        match self.typed().and_then(AnyCrdt::strings) {
            Some(values) => KVSResponse::GetResult { values, context: self.context() },
            None => self.read_whole(),
        }
    }

    /// Returns the response to a read of the value itself, even if it has strings.
    pub fn read_whole(&self) -> KVSResponse {
        KVSResponse::Custom(Encoded { bytes: self.to_bytes().into(), text: self.text().into() })
    }

    /// Returns the [`Crdt::strings`], or else the beginning of the value's reading or `Debug` text.
    pub fn values(&self) -> Vec<Value> {
        match self.typed().and_then(AnyCrdt::strings) {
            Some(values) => values,
            None => Vec::from([Value::abridged(&self.text())]),
        }
    }

    fn reading(&self) -> Option<String> {
        self.typed()?.reading()
    }

    fn text(&self) -> String {
        self.reading().unwrap_or_else(|| format!("{self:?}"))
    }

    /// Whether both have the same [`Crdt::reading`] or, without one, are equal.
    pub fn is_equivalent(&self, other: &Self) -> bool {
        match self.reading() {
            Some(reading) => other.reading() == Some(reading),
            None => self == other,
        }
    }

    /// Returns the [`Crdt::context`].
    pub fn context(&self) -> VectorClock {
        self.typed().map(AnyCrdt::context).unwrap_or_default()
    }

    /// Returns the [`Crdt::timestamp`].
    pub fn timestamp(&self) -> Option<HybridTimestamp> {
        self.typed()?.timestamp()
    }

    /// Returns the version of [`Crdt::version`].
    pub fn version(&self) -> Option<CausalVersion> {
        Some(self.typed()?.version()?.0)
    }

    /// Returns the dependencies of [`Crdt::version`].
    pub fn dependencies(&self) -> Option<&Dependencies> {
        Some(self.typed()?.version()?.1)
    }

    /// Returns a hash that is equal for equal states on every platform.
    pub fn digest(&self) -> u64 {
        xxh64(&self.to_bytes(), 0)
    }

    /// Returns another value, decoded to the type of this one if it is encoded. None if its bytes are of another type.
    pub fn decoded(&self, other: &Self) -> Option<Self> {
        match other {
            Self::Typed(_) => Some(other.clone()),
            Self::Encoded(bytes) => self.typed()?.decode(bytes),
        }
    }

    /// Returns the value after a client's write. Fails the run if a user's update breaks the contract of [`Crdt`].
    pub fn updated(&self, op: &KVSOperation, replica: Replica<'_>) -> Result<Self, KVStoreError> {
        let new = self.typed().ok_or(KVStoreError::Unsupported)?.updated(op, replica)?;
        let (KVSOperation::Custom(_), Some(value)) = (op, new.typed()) else { return Ok(new) };
        Ok(match self.check_growth(&new).and_then(|()| self.check_encoding(&new)) {
            Ok(()) => new,
            Err(flaw) => value.failing(flaw),
        })
    }

    /// Returns the [panic](AnyCrdt::panic) that has led to the value, if there was one.
    pub fn panic(&self) -> Option<String> {
        self.typed()?.panic()
    }

    /// Returns the [flaw](AnyCrdt::flaw) of the value, if it has one.
    pub fn flaw(&self) -> Option<Flaw> {
        self.typed()?.flaw()
    }

    /// Checks the value against all writes of its key: see [`Crdt::check_updates`].
    pub fn check_updates(&self, writes: &[&CustomOp]) -> Result<(), String> {
        self.typed().map_or(Ok(()), |value| value.check_updates(writes))
    }

    /// Checks that an update has only added to this value.
    fn check_growth(&self, new: &Self) -> Result<(), Flaw> {
        let states = [ByReading(self.clone()), ByReading(new.clone())];
        let Ok(Some(undone)) = Law::Inflation.check([&states[0], &states[1], &states[1]], &mut join) else {
            return Ok(());
        };
        // If the merge itself is at fault, that says more.
        let broken = check_laws(&states).err().unwrap_or(undone);
        Err(Flaw { name: broken.law.name(), what: broken.to_string() })
    }

    /// Checks that a new value survives its encoding.
    fn check_encoding(&self, new: &Self) -> Result<(), Flaw> {
        let bytes = new.to_bytes();
        let what = match self.decoded(&Self::Encoded(bytes.clone().into())) {
            None => format!("the state can't be decoded: {new:?}"),
            Some(restored) if !restored.is_equivalent(new) => {
                format!("the state doesn't survive serialization:\n  before: {new:?}\n  after:  {restored:?}")
            }
            // Replicas compare digests of these bytes. With a reading, other bytes only cause more messages.
            Some(restored) if new.reading().is_none() && restored.to_bytes() != bytes => {
                "equal values have different encodings: use `BTreeMap` and `BTreeSet`, not their hashed forms".into()
            }
            Some(_) => return Ok(()),
        };
        Err(Flaw { name: "encoding", what })
    }
}

impl Merge for Stored {
    fn merge(&mut self, other: &Self) -> bool {
        let Some((merged, has_changed)) = self.typed().and_then(|mine| mine.merged(other)) else { return false };
        *self = merged;
        has_changed
    }
}

/// A value as the laws of merging see it: by its [`Crdt::reading`], if it has one.
#[derive(Clone)]
pub struct ByReading(pub Stored);

impl PartialEq for ByReading {
    fn eq(&self, other: &Self) -> bool {
        self.0.is_equivalent(&other.0)
    }
}

impl fmt::Debug for ByReading {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.text())
    }
}

impl Merge for ByReading {
    /// A change that can't be read is none.
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.0.reading();
        self.0.merge(&other.0) && (before.is_none() || before != self.0.reading())
    }
}
