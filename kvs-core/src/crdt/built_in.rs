//! The types that the option `values` chooses among.

use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use super::{Crdt, Replica, Stored};
use crate::command::KVStoreError;
use crate::data::Random;
use crate::lattice::{
    CausalVersion, CausalWrapper, Dependencies, DomPair, HybridTimestamp, JoinedClock, Lww, LwwWrapper, Merge,
    MvRegister, ReplicaId, SetUnion, UpDownCounter, VectorClock,
};
use crate::node_id::NodeId;
use crate::op::{KVSOperation, Key, Keyless, Value};
use crate::options::{Setting, choices};
use crate::sorted::SortedSet;
use crate::time::Time;

choices! {
    /// How a store represents the values of a key.
    pub enum Values {
        /// All concurrent versions (siblings).
        MvRegister = ("mv-register", "Conflicting versions (siblings)"),
        /// Last write wins: only the version with the latest timestamp.
        Lww = ("lww", "Last write wins"),
        /// The value that arrived last, without any timestamp. Not a lattice.
        LwwWrapper = ("lww-wrapper", "Last arrival wins"),
        /// The set of values with the greater vector clock; the union where the clocks are concurrent. Not a lattice.
        DomPair = ("dom-pair", "Broken merge: clock and value"),
        /// The greatest version, with its dependencies.
        CausalWrapper = ("causal", "Versions with dependencies"),
        /// One of two concurrent values, with the join of both clocks. Not a lattice.
        JoinedClock = ("joined-clock", "Broken merge: joined clocks"),
        /// One set that clients add to. Merging gives the union.
        Set = ("set", "A set that merges"),
        /// One counter that clients add to. Merging keeps the additions at each replica.
        Counter = ("counter", "A counter that merges"),
    }
}

impl Values {
    /// Returns the choice that keeps a `V` under each key, if there is one.
    pub fn of<V: Crdt>() -> Option<Self> {
        let registers =
            [Self::MvRegister, Self::Lww, Self::LwwWrapper, Self::DomPair, Self::CausalWrapper, Self::JoinedClock];
        registers.into_iter().find(|values| values.initial().get::<V>().is_some())
    }

    /// Returns the value of a key before its first write.
    pub fn initial(self) -> Stored {
        match self {
            Self::MvRegister => Stored::new(Siblings::default()),
            Self::Lww => Stored::new(LastWriteWins::default()),
            Self::LwwWrapper => Stored::new(LwwWrapper::<Option<Value>>::default()),
            Self::DomPair => Stored::new(DomPair::<VectorClock, SetUnion<Value>>::default()),
            Self::CausalWrapper => Stored::new(Causal::default()),
            Self::JoinedClock => Stored::new(JoinedClock::<Option<Value>>::default()),
            Self::Set => Stored::new(SetUnion::<Value>::default()),
            Self::Counter => Stored::new(UpDownCounter::default()),
        }
    }

    /// Returns the key under which a set or a counter is stored.
    pub(crate) fn only_key(self) -> Option<Key> {
        match self {
            Self::Set => Key::new("set").ok(),
            Self::Counter => Key::new("counter").ok(),
            _ => None,
        }
    }
}

impl fmt::Display for Values {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_value().fmt(f)
    }
}

/// Declares that the updates of a register are puts and deletes (`None`).
macro_rules! puts_and_deletes {
    () => {
        type Update = Option<Value>;

        fn random_update(random: &mut Random<'_>) -> Option<Value> {
            Some(unique_value(random))
        }

        fn update_for(&self, op: &KVSOperation, _: ReplicaId) -> Result<Option<Value>, KVStoreError> {
            match op {
                KVSOperation::Put(_, value) => Ok(Some(value.clone())),
                KVSOperation::Delete(_) => Ok(None),
                _ => Err(KVStoreError::Unsupported),
            }
        }
    };
}

fn unique_value(random: &Random<'_>) -> Value {
    Value::abridged(&format!("v{}", random.unique()))
}

/// Strings that replicas merge by keeping all concurrent writes: a multi-value register, as in Dynamo.
///
/// A read returns all siblings. A write replaces those that its client has read.
pub type Siblings = MvRegister<Value>;

impl Crdt for Siblings {
    puts_and_deletes!();

    fn update(&mut self, value: &Option<Value>, replica: Replica<'_>) {
        match value {
            Some(value) => self.put(replica.id, value.clone(), replica.context, replica.request),
            None => self.delete(replica.context, replica.request),
        }
    }

    fn strings(&self) -> Option<Vec<Value>> {
        let values: SortedSet<_> = self.versions().map(|(_, value)| value.clone()).collect();
        Some(values.into_iter().collect())
    }

    fn context(&self) -> VectorClock {
        Self::context(self).clone()
    }
}

/// Strings that replicas merge by keeping the write with the latest timestamp of a hybrid logical clock.
pub type LastWriteWins = Lww<LwwContent>;

/// The content of a timestamped entry: a value or a deletion.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum LwwContent {
    /// A value was put.
    Value(Value),
    /// The key was deleted.
    Deleted(DeathCertificate),
}

/// The tombstone of a deleted key, so that older values do not reappear. Demers et al. 1987, section 2.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct DeathCertificate {
    /// When the certificate was last activated. Reactivating it does not change the timestamp of the deletion.
    pub activated: Time,
    /// The replicas that keep a dormant copy after all others have dropped the certificate. None: all replicas keep it
    /// forever.
    pub retained_by: Option<Arc<[NodeId]>>,
}

impl Default for LwwContent {
    fn default() -> Self {
        Self::Deleted(DeathCertificate::default())
    }
}

impl LastWriteWins {
    /// Returns the death certificate if the key was deleted.
    pub fn certificate(&self) -> Option<&DeathCertificate> {
        match &self.value {
            LwwContent::Deleted(certificate) => Some(certificate),
            LwwContent::Value(_) => None,
        }
    }
}

impl Crdt for LastWriteWins {
    puts_and_deletes!();

    fn update(&mut self, value: &Option<Value>, replica: Replica<'_>) {
        let value = match value {
            Some(value) => LwwContent::Value(value.clone()),
            None => LwwContent::Deleted(DeathCertificate {
                activated: replica.now(),
                retained_by: replica.retained_by.map(Arc::from),
            }),
        };
        *self = Self { time: replica.timestamp(), replica: replica.id, value };
    }

    fn strings(&self) -> Option<Vec<Value>> {
        match &self.value {
            LwwContent::Value(value) => Some(Vec::from([value.clone()])),
            LwwContent::Deleted(_) => Some(Vec::new()),
        }
    }

    fn timestamp(&self) -> Option<HybridTimestamp> {
        Some(self.time)
    }
}

/// Strings that carry the versions on which they depend. A read waits for what its client has seen, even across shards.
///
/// Lloyd et al., *Don't Settle for Eventual*, SOSP 2011.
pub type Causal = CausalWrapper<Option<Value>>;

impl Crdt for Causal {
    puts_and_deletes!();

    fn update(&mut self, value: &Option<Value>, replica: Replica<'_>) {
        *self = Self { version: replica.version(), value: value.clone(), dependencies: replica.dependencies() };
    }

    fn strings(&self) -> Option<Vec<Value>> {
        Some(self.value.iter().cloned().collect())
    }

    fn version(&self) -> Option<(CausalVersion, &Dependencies)> {
        Some((self.version, &self.dependencies))
    }
}

impl Crdt for LwwWrapper<Option<Value>> {
    puts_and_deletes!();

    fn update(&mut self, value: &Option<Value>, _: Replica<'_>) {
        self.0.clone_from(value);
    }

    fn strings(&self) -> Option<Vec<Value>> {
        Some(self.0.iter().cloned().collect())
    }
}

impl Crdt for DomPair<VectorClock, SetUnion<Value>> {
    puts_and_deletes!();

    fn update(&mut self, value: &Option<Value>, replica: Replica<'_>) {
        self.clock.merge(replica.context);
        self.clock.bump(replica.id);
        self.value = SetUnion(value.iter().cloned().collect());
    }

    fn strings(&self) -> Option<Vec<Value>> {
        self.value.strings()
    }

    fn context(&self) -> VectorClock {
        self.clock.clone()
    }
}

impl Crdt for JoinedClock<Option<Value>> {
    puts_and_deletes!();

    fn update(&mut self, value: &Option<Value>, replica: Replica<'_>) {
        self.clock.merge(replica.context);
        self.clock.bump(replica.id);
        self.value.clone_from(value);
    }

    fn strings(&self) -> Option<Vec<Value>> {
        Some(self.value.iter().cloned().collect())
    }

    fn context(&self) -> VectorClock {
        self.clock.clone()
    }
}

/// An update adds an element.
impl Crdt for SetUnion<Value> {
    type Update = Value;

    fn update(&mut self, element: &Value, _: Replica<'_>) {
        self.0.insert(element.clone());
    }

    fn random_update(random: &mut Random<'_>) -> Value {
        unique_value(random)
    }

    fn update_for(&self, op: &KVSOperation, _: ReplicaId) -> Result<Value, KVStoreError> {
        match op {
            KVSOperation::Keyless(Keyless::Add(element)) => Ok(element.clone()),
            _ => Err(KVStoreError::Unsupported),
        }
    }

    fn strings(&self) -> Option<Vec<Value>> {
        Some(self.0.iter().cloned().collect())
    }
}

/// An update adds an amount, which may be negative. It panics if a replica's count would exceed 64 bits.
impl Crdt for UpDownCounter {
    type Update = i64;

    fn update(&mut self, amount: &i64, replica: Replica<'_>) {
        assert!(self.add(replica.id, *amount), "the counter can't count that far");
    }

    fn random_update(random: &mut Random<'_>) -> i64 {
        random.pick(&[-2, -1, 1, 2, 3])
    }

    fn check_updates(&self, amounts: &[i64]) -> Result<(), String> {
        let sum: i128 = amounts.iter().copied().map(i128::from).sum();
        if self.sum() == sum { Ok(()) } else { Err(format!("the sum is {sum}")) }
    }

    fn update_for(&self, op: &KVSOperation, replica: ReplicaId) -> Result<i64, KVStoreError> {
        let KVSOperation::Keyless(Keyless::Add(amount)) = op else { return Err(KVStoreError::Unsupported) };
        let amount = amount.as_str().parse().map_err(|_| KVStoreError::Unsupported)?;
        if self.clone().add(replica, amount) { Ok(amount) } else { Err(KVStoreError::CounterFull) }
    }

    fn strings(&self) -> Option<Vec<Value>> {
        Some(Vec::from([Value::abridged(&self.sum().to_string())]))
    }
}
