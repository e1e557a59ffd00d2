//! A value of any [`Crdt`], as stores and messages hold it.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use super::{Crdt, Replica};
use crate::data::{AnyData, Encoded, Erased, encode, fail};
use crate::model::{
    CausalVersion, CustomOp, Dependencies, HybridTimestamp, KVSOperation, KVSResponse, KVStoreError, Key, Merge, Value,
    VectorClock, check_laws,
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
    fn reading(&self) -> Option<String>;
    fn strings(&self) -> Option<Vec<Value>>;
    fn context(&self) -> VectorClock;
    fn timestamp(&self) -> Option<HybridTimestamp>;
    fn version(&self) -> Option<(CausalVersion, &Dependencies)>;
}

/// A client's write of a value `V` with updates `U`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Change<V, U> {
    /// Apply an update.
    Update(U),
    /// Merge a whole value.
    Merge(V),
}

impl<V: Crdt> Change<V, V::Update> {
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
            _ => Change::Update(self.update_for(op, replica.id)?),
        };
        let mut new = self.clone();
        match change {
            Change::Update(update) => new.update(&update, replica),
            Change::Merge(value) => _ = new.merge(&value),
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
        if let KVSOperation::Custom(op) = op
            && let Err(why) = self.check_update(&op.data, &new)
        {
            fail(why);
        }
        Ok(new)
    }

    /// Checks that an update only adds to this value, and that the new one survives its encoding.
    fn check_update(&self, update: &Encoded, new: &Self) -> Result<(), String> {
        let mut both = self.clone();
        both.merge(new);
        if !both.is_equivalent(new) {
            check_laws(&[Compared(self.clone()), Compared(new.clone())]).map_err(|law| law.explain())?;
            let [old, new, both] = [self, new, &both].map(Self::text);
            let states = format!("  old       = {old}\n  new       = {new}\n  old ⊔ new = {both}");
            return Err(format!("the update {update} is undone by a merge with the old value\n{states}"));
        }
        let bytes = new.to_bytes();
        match self.decoded(&Self::Encoded(bytes.clone().into())) {
            None => Err(format!("the state can't be decoded: {new:?}")),
            Some(restored) if !restored.is_equivalent(new) => {
                Err(format!("the state doesn't survive serialization:\n  before: {new:?}\n  after:  {restored:?}"))
            }
            // Replicas compare digests of these bytes. With a reading, other bytes only cause more messages.
            Some(restored) if new.reading().is_none() && restored.to_bytes() != bytes => {
                Err("equal values have different encodings: use `BTreeMap` and `BTreeSet`, not their hashed forms"
                    .into())
            }
            Some(_) => Ok(()),
        }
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
pub struct Compared(pub Stored);

impl PartialEq for Compared {
    fn eq(&self, other: &Self) -> bool {
        self.0.is_equivalent(&other.0)
    }
}

impl fmt::Debug for Compared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.text())
    }
}

impl Merge for Compared {
    /// A change that can't be read is none.
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.0.reading();
        self.0.merge(&other.0) && (before.is_none() || before != self.0.reading())
    }
}
