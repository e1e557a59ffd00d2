//! Type-erased CRDT values.
//!
//! Servers and messages hold every [`Crdt`] as a [`StoredCrdt`], so that they don't have to be generic. The value
//! behind it is an [`AnyCrdt`], which is either a compiled type or code that runs in the interpreter. Updates of
//! user-defined types are also checked here: a merge must not undo them, and their result must survive serialization.

use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use super::{Crdt, Replica, ValuePart};
use crate::data::{AnyData, Encoded, Erased, decode, encode, fail};
use crate::model::laws::join;
use crate::model::{
    CausalVersion, CustomOp, Dependencies, HybridTimestamp, KVSOperation, KVSResponse, KVStoreError, Key, Law, Merge,
    Value, VectorClock, check_laws,
};

/// The replicated state of one key. A deleted key keeps its tombstone.
pub type StoredCrdt = Erased<dyn AnyCrdt>;

impl StoredCrdt {
    /// Erases the type of a value.
    pub fn new(value: impl Crdt) -> Self {
        Self::Typed(Arc::new(value))
    }

    /// Returns the response to a read.
    pub fn read(&self) -> KVSResponse {
        match self.typed().and_then(AnyCrdt::strings) {
            Some(values) => KVSResponse::GetResult {
                values,
                context: self.context(),
            },
            None => self.read_whole(),
        }
    }

    /// Returns a response with the whole encoded value, even if the type implements [`Crdt::strings`].
    pub fn read_whole(&self) -> KVSResponse {
        KVSResponse::Custom(Encoded {
            bytes: self.to_bytes().into(),
            text: self.text().into(),
        })
    }

    /// Returns the [`Crdt::strings`]. If the type has none, returns its `Crdt::reading` or else its `Debug` text,
    /// truncated to fit a [`Value`].
    pub fn values(&self) -> Vec<Value> {
        match self.typed().and_then(AnyCrdt::strings) {
            Some(values) => values,
            None => vec![Value::abridged(&self.text())],
        }
    }

    fn reading(&self) -> Option<String> {
        self.typed()?.reading()
    }

    fn text(&self) -> String {
        self.reading().unwrap_or_else(|| format!("{self:?}"))
    }

    /// Compares two values by their [`Crdt::reading`], or with `==` if the type has no reading.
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

    /// Returns the value's causal version, if it has one. See [`Crdt::version`].
    pub fn version(&self) -> Option<CausalVersion> {
        let (version, _) = self.typed()?.version()?;
        Some(version)
    }

    /// Returns the [`Crdt::parts`].
    pub fn parts(&self) -> Vec<ValuePart> {
        self.typed().map(AnyCrdt::parts).unwrap_or_default()
    }

    /// Returns the versions that the value depends on, if it tracks them. See [`Crdt::version`].
    pub fn dependencies(&self) -> Option<&Dependencies> {
        let (_, dependencies) = self.typed()?.version()?;
        Some(dependencies)
    }

    /// Returns a hash that is equal for equal states on every platform.
    pub fn digest(&self) -> u64 {
        xxh64(&self.to_bytes(), 0)
    }

    /// Decodes `other` as the same type as `self`, or clones it if it is already decoded. Returns `None` if decoding
    /// fails.
    pub fn decoded(&self, other: &Self) -> Option<Self> {
        match other {
            Self::Typed(_) => Some(other.clone()),
            Self::Encoded(bytes) => self.typed()?.decode(bytes),
        }
    }

    /// Returns the value after a client's write. Fails the run if a user's update breaks the contract of [`Crdt`].
    pub fn updated(&self, op: &KVSOperation, replica: Replica<'_>) -> Result<Self, KVStoreError> {
        let current = self.typed().ok_or(KVStoreError::Unsupported)?;
        let new = current.updated(op, replica)?;

        // Only the updates of user-defined types are checked. They arrive as `Custom` operations.
        if matches!(op, KVSOperation::Custom(_))
            && let Some(value) = new.typed()
        {
            let checked = self.check_inflation(&new).and_then(|()| self.check_encoding(&new));
            if let Err(flaw) = checked {
                return Ok(value.failing(flaw));
            }
        }
        Ok(new)
    }

    /// Returns the error message if interpreted code [panicked](AnyCrdt::panic) while computing this value.
    pub fn panic(&self) -> Option<String> {
        self.typed()?.panic()
    }

    /// Returns a [flaw](AnyCrdt::flaw) if the value breaks the contract of `Crdt`, for example by violating its
    /// invariant.
    pub fn flaw(&self) -> Option<Flaw> {
        self.typed()?.flaw()
    }

    /// Checks the value against all writes of its key: see [`Crdt::check_updates`].
    pub fn check_updates(&self, writes: &[&CustomOp]) -> Result<(), String> {
        self.typed().map_or(Ok(()), |value| value.check_updates(writes))
    }

    /// Checks that merging this value with its updated version `new` doesn't undo the update.
    fn check_inflation(&self, new: &Self) -> Result<(), Flaw> {
        let states = [ByReading(self.clone()), ByReading(new.clone())];
        let [old, new] = &states;
        // This law has only two operands, so the third is ignored.
        let Ok(Some(undone)) = Law::Inflation.check([old, new, new], &mut join) else {
            return Ok(());
        };

        // The real cause may be the merge and not the update. If the merge breaks a law, report that law instead.
        let broken = check_laws(&states).err().unwrap_or(undone);
        Err(Flaw {
            name: broken.law.name(),
            description: broken.to_string(),
        })
    }

    /// Checks that `new` is unchanged after it is encoded and decoded again.
    fn check_encoding(&self, new: &Self) -> Result<(), Flaw> {
        let bytes = new.to_bytes();
        let description = match self.decoded(&Self::Encoded(bytes.clone().into())) {
            None => format!("the state can't be decoded: {new:?}"),
            Some(restored) if !restored.is_equivalent(new) => {
                format!("the state doesn't survive serialization:\n  before: {new:?}\n  after:  {restored:?}")
            }
            // Replicas detect differences by hashing the encoding, so the encoding must be deterministic. Types that
            // implement `Crdt::reading` are exempt: for them, a different encoding only causes extra messages.
            Some(restored) if new.reading().is_none() && restored.to_bytes() != bytes => {
                "equal values have different encodings: use `BTreeMap` and `BTreeSet`, not their hashed forms".into()
            }
            Some(_) => return Ok(()),
        };
        Err(Flaw {
            name: "encoding",
            description,
        })
    }
}

impl Merge for StoredCrdt {
    fn merge(&mut self, other: &Self) -> bool {
        let Some((merged, has_changed)) = self.typed().and_then(|mine| mine.merged(other)) else {
            return false;
        };
        *self = merged;
        has_changed
    }
}

/// The dyn-compatible form of [`Crdt`].
pub trait AnyCrdt: AnyData {
    /// Decodes another value of this type.
    fn decode(&self, bytes: &[u8]) -> Option<StoredCrdt>;
    /// Returns the value after a client's write.
    fn updated(&self, op: &KVSOperation, replica: Replica<'_>) -> Result<StoredCrdt, KVStoreError>;
    /// Returns the merged value, and whether [`Merge::merge`] reported a change. `other` must have the same type.
    fn merged(&self, other: &StoredCrdt) -> Option<(StoredCrdt, bool)>;
    /// Returns the error message if interpreted code failed while computing this value. For a compiled type, this is
    /// always `None`, because its failures are real panics.
    fn panic(&self) -> Option<String> {
        None
    }
    /// Returns how the value breaks the contract of [`Crdt`], if it does. One example is a broken [`Crdt::invariant`].
    fn flaw(&self) -> Option<Flaw>;
    /// Fails the run because of `flaw`. A compiled type panics. An interpreted type returns a copy of the value that
    /// reports the flaw from [`flaw`](Self::flaw).
    fn failing(&self, flaw: Flaw) -> StoredCrdt;
    /// Calls [`Crdt::check_updates`]. Skips the check if any of the writes is a [`CrdtWrite::Merge`].
    fn check_updates(&self, writes: &[&CustomOp]) -> Result<(), String>;
    /// See [`Crdt::reading`].
    fn reading(&self) -> Option<String>;
    /// See [`Crdt::strings`].
    fn strings(&self) -> Option<Vec<Value>>;
    /// See [`Crdt::context`].
    fn context(&self) -> VectorClock;
    /// See [`Crdt::timestamp`].
    fn timestamp(&self) -> Option<HybridTimestamp>;
    /// See [`Crdt::version`].
    fn version(&self) -> Option<(CausalVersion, &Dependencies)>;
    /// See [`Crdt::parts`].
    fn parts(&self) -> Vec<ValuePart> {
        Vec::new()
    }
}

impl<V: Crdt> AnyCrdt for V {
    fn decode(&self, bytes: &[u8]) -> Option<StoredCrdt> {
        postcard::from_bytes::<V>(bytes).ok().map(StoredCrdt::new)
    }

    fn updated(&self, op: &KVSOperation, replica: Replica<'_>) -> Result<StoredCrdt, KVStoreError> {
        let write = match op {
            KVSOperation::Custom(op) => op.data.to().ok_or(KVStoreError::Unsupported)?,
            _ => CrdtWrite::Update(self.update_for(op, replica.id)?),
        };

        let mut new = self.clone();
        match write {
            CrdtWrite::Update(update) => new.update(&update, replica),
            CrdtWrite::Merge(value) => {
                new.merge(&value);
            }
        }
        Ok(StoredCrdt::new(new))
    }

    fn merged(&self, other: &StoredCrdt) -> Option<(StoredCrdt, bool)> {
        let other = other.get();
        debug_assert!(other.is_some(), "all replicas of a store have the same type of values");
        let mut merged = self.clone();
        let has_changed = merged.merge(other?);
        Some((StoredCrdt::new(merged), has_changed))
    }

    fn flaw(&self) -> Option<Flaw> {
        let reason = self.invariant().err()?;
        Some(Flaw {
            name: Flaw::INVARIANT,
            description: format!("the invariant is broken: {reason}"),
        })
    }

    fn failing(&self, flaw: Flaw) -> StoredCrdt {
        fail(flaw.description)
    }

    fn check_updates(&self, writes: &[&CustomOp]) -> Result<(), String> {
        let mut updates = Vec::new();
        for write in writes {
            let CrdtWrite::<V, V::Update>::Update(update) = decode(&write.data.bytes) else {
                return Ok(());
            };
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

    fn parts(&self) -> Vec<ValuePart> {
        Crdt::parts(self)
    }
}

/// A way in which a value breaks the contract of [`Crdt`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flaw {
    /// The name of the invariant or law.
    pub name: &'static str,
    /// The explanation for the user. It may include a message from user-written code.
    pub description: String,
}

impl Flaw {
    /// The `name` of the flaw that is reported when [`Crdt::invariant`] fails.
    pub const INVARIANT: &str = "Invariant";
}

/// A client's write to a CRDT of type `V`, whose updates have the type `U`.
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
        let data = Encoded {
            text: text.into(),
            ..encode(self)
        };
        KVSOperation::Custom(Arc::new(CustomOp {
            key,
            is_write: true,
            data,
        }))
    }
}

/// A wrapper that compares and prints a value by its [`Crdt::reading`], if it has one. The merge laws are checked on
/// this wrapper.
#[derive(Clone)]
pub struct ByReading(pub StoredCrdt);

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
    /// Merges the values. If the type implements `Crdt::reading`, reports a change only if the result of that method
    /// has changed.
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.0.reading();
        let has_changed = self.0.merge(&other.0);
        has_changed && (before.is_none() || before != self.0.reading())
    }
}
