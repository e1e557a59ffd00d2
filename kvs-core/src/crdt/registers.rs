//! Registers: the CRDTs that keep a string under each key, and take puts and deletes.
//!
//! The merges are defined in [`lattice`](crate::lattice). This module adds how a write changes each register, and what
//! a read returns. [`Siblings`], [`LastWriteWins`] and [`Causal`] converge. The other two break the lattice laws on
//! purpose, to show how replicas then diverge.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::model::{
    CausalVersion, Crdt, Dependencies, HybridTimestamp, KVSOperation, KVStoreError, Merge, Replica, ReplicaId,
    StoredCrdt, Value, VectorClock,
};
use kvs_process::process::NodeId;
use kvs_process::random::Random;
use kvs_process::time::Time;
use serde::{Deserialize, Serialize};

use crate::lattice::{CausalWrapper, DomPair, Lww, LwwWrapper, MvRegister, SetUnion};

/// Implements the part of [`Crdt`] that all registers share: an update is a put (`Some`) or a delete (`None`).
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

/// Returns a value such as `v7` that no other random update of the run writes.
pub(super) fn unique_value(random: &Random<'_>) -> Value {
    Value::abridged(&format!("v{}", random.unique()))
}

/// Strings that replicas merge by keeping all concurrent writes: a multi-value register, as in Dynamo.
///
/// A read returns all siblings. A write replaces the siblings that its client has read.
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
    /// When the certificate was created or last awakened. Its expiry is counted from this time, which is separate from
    /// the timestamp of the deletion.
    pub activated: Time,
    /// The replicas that keep a dormant copy after all others have dropped the certificate. If this is None, the
    /// certificate never expires.
    pub retained_by: Option<Arc<[NodeId]>>,
}

impl Default for LwwContent {
    fn default() -> Self {
        Self::Deleted(DeathCertificate::default())
    }
}

/// Returns the death certificate of a key, if it was deleted and its values are [`LastWriteWins`].
pub fn certificate_of(stored: &StoredCrdt) -> Option<&DeathCertificate> {
    stored.get::<LastWriteWins>()?.certificate()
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
        *self = Self {
            time: replica.timestamp(),
            replica: replica.id,
            value,
        };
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

/// Strings that carry the versions on which they depend. A replica shows a write only when all of these versions have
/// reached its site, even if they belong to other shards. A read waits for the versions that its client has seen at
/// other sites.
///
/// Lloyd et al., *Don't Settle for Eventual*, SOSP 2011.
pub type Causal = CausalWrapper<Option<Value>>;

impl Crdt for Causal {
    puts_and_deletes!();

    fn update(&mut self, value: &Option<Value>, replica: Replica<'_>) {
        *self = Self {
            version: replica.version(),
            value: value.clone(),
            dependencies: replica.dependencies(),
        };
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
        Crdt::strings(&self.value)
    }

    fn context(&self) -> VectorClock {
        self.clock.clone()
    }
}
