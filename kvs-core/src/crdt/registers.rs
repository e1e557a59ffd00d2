//! Registers: the CRDTs that keep a string under each key, and take puts and deletes.
//!
//! The merges are defined in [`lattice`](crate::lattice). This module adds how a write changes each register, and what
//! a read returns. [`Siblings`], [`LastWriteWins`] and [`Causal`] converge. The other two break the lattice laws on
//! purpose, to show how replicas then diverge.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::model::{
    CausalVersion, Crdt, Dependencies, HybridTimestamp, KVSOperation, KVStoreError, Merge, MergeBasis, Replica,
    ReplicaId, StoredCrdt, Value, ValuePart, VectorClock,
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

    fn parts(&self) -> Vec<ValuePart> {
        let context = Self::context(self);
        let has_siblings = self.versions().count() > 1;
        let mut parts = Vec::new();
        for (dot, value) in self.versions() {
            let basis = if has_siblings {
                let writer = self.request_of(dot).map(|request| request.client.node);
                MergeBasis::Sibling { dot, writer }
            } else {
                MergeBasis::Clock(context.clone())
            };
            parts.push(ValuePart {
                value: Some(value.clone()),
                basis,
            });
        }

        // A delete leaves nothing but the context, which keeps the deleted values from coming back.
        if parts.is_empty() && !context.is_empty() {
            parts.push(ValuePart {
                value: None,
                basis: MergeBasis::Clock(context.clone()),
            });
        }
        parts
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

    fn parts(&self) -> Vec<ValuePart> {
        let value = match &self.value {
            LwwContent::Value(value) => Some(value.clone()),
            LwwContent::Deleted(_) => None,
        };
        Vec::from([ValuePart {
            value,
            basis: MergeBasis::Timestamp(self.time),
        }])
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

    fn parts(&self) -> Vec<ValuePart> {
        Vec::from([ValuePart {
            value: self.value.clone(),
            basis: MergeBasis::Lamport(self.version.lamport, self.version.replica.node),
        }])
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

    fn parts(&self) -> Vec<ValuePart> {
        let part = |value| ValuePart {
            value,
            basis: MergeBasis::ClockOfSet(self.clock.clone()),
        };
        // A delete leaves a clock with an empty set.
        if self.value.0.is_empty() && !self.clock.is_empty() {
            return Vec::from([part(None)]);
        }
        self.value.0.iter().cloned().map(Some).map(part).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kvs_process::model::Dot;

    fn replica(node: u32) -> ReplicaId {
        ReplicaId {
            node: NodeId(node),
            ..ReplicaId::default()
        }
    }

    /// Returns the part of a register with these counts for the replicas 0, 1 and so on.
    fn part(value: Option<&str>, counts: &[u64]) -> ValuePart {
        let mut clock = VectorClock::default();
        for (node, count) in (0..).zip(counts).filter(|(_, count)| **count > 0) {
            clock.raise(replica(node), *count);
        }
        ValuePart {
            value: value.map(Value::abridged),
            basis: MergeBasis::Clock(clock),
        }
    }

    /// Returns the register after a write at `node` by a client that has read all of it.
    fn overwritten(register: &Siblings, node: u32, value: &str) -> Siblings {
        let mut written = register.clone();
        written.put(replica(node), Value::abridged(value), register.context(), None);
        written
    }

    #[test]
    fn parts_of_siblings_name_their_writes_until_one_replaces_both() {
        let base = overwritten(&Siblings::default(), 0, "bread");
        let mut merged = overwritten(&base, 0, "milk");
        merged.merge(&overwritten(&base, 1, "tea"));
        let sibling = |value: &str, node, count| ValuePart {
            value: Some(Value::abridged(value)),
            basis: MergeBasis::Sibling {
                dot: Dot {
                    replica: replica(node),
                    count,
                },
                writer: None,
            },
        };
        assert_eq!(merged.parts(), [sibling("milk", 0, 2), sibling("tea", 1, 1)]);

        let resolved = overwritten(&merged, 1, "both");
        assert_eq!(resolved.parts(), [part(Some("both"), &[2, 2])]);
    }

    #[test]
    fn parts_of_deleted_siblings_are_one_tombstone() {
        assert_eq!(Siblings::default().parts(), []);

        let mut register = overwritten(&Siblings::default(), 0, "milk");
        let read = register.context().clone();
        register.delete(&read, None);
        assert_eq!(register.parts(), [part(None, &[1])]);
    }

    #[test]
    fn parts_of_a_deleted_last_write_keep_the_timestamp() {
        let deleted = LastWriteWins::default();
        let basis = MergeBasis::Timestamp(deleted.time);
        assert_eq!(deleted.parts(), [ValuePart { value: None, basis }]);
    }

    #[test]
    fn parts_of_a_causal_value_have_its_lamport_time() {
        let value = Some(Value::abridged("milk"));
        let causal = Causal {
            version: CausalVersion {
                lamport: 3,
                replica: replica(1),
            },
            value: value.clone(),
            dependencies: Arc::default(),
        };
        let basis = MergeBasis::Lamport(3, NodeId(1));
        assert_eq!(causal.parts(), [ValuePart { value, basis }]);
    }
}
