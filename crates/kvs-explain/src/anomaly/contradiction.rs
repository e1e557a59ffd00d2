//! Classifies an anomaly by the simplest fact that shows it.
//!
//! A checker only says that no order explains some operations. A [`Contradiction`] is more specific: for example, it
//! names the acknowledged write that a read has missed.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_check::transactions::Phenomenon;
use kvs_process::model::{Key, Value};
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_sim::check::{
    Anomaly, AnomalyKind, CheckedRun, IsolationFailure, WrongRead, is_write_lost, replica_groups, weakest_broken_level,
};
use kvs_sim::world::World;
use kvs_sim::{HistoryEvent, Operation};

use super::operations::{values_read, writers};
use super::stale_read::{MissedWrite, WriteEvidence, find_missed_write};

/// The contradiction that proves an anomaly. Operations are indices into the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Contradiction {
    /// The read missed a write that had already taken effect.
    Missed {
        /// The key that was read.
        key: Key,
        /// The write that the read should have returned.
        write: usize,
        /// The evidence that the write had taken effect.
        known: WriteEvidence,
    },
    /// The read found several values under this key.
    Siblings(Key),
    /// The read found a value whose write was refused.
    Refused {
        /// The key that was read.
        key: Key,
        /// The refused write.
        write: usize,
    },
    /// A write was acknowledged, but the store no longer has it.
    Lost,
    /// Two replicas have different values for a key.
    Diverged {
        /// The key on which the replicas disagree.
        key: Key,
        /// The two replicas, with their values.
        replicas: [ReplicaValues; 2],
    },
    /// A read of a set or a counter got a wrong reply.
    WrongRead(WrongRead),
    /// Transactions were not isolated from each other.
    NotIsolated {
        /// The kind of anomaly, such as write skew.
        phenomenon: Phenomenon,
        /// Says who read what and who changed it.
        description: String,
        /// The operations that missed or overwrote another transaction's write.
        conflicts: Vec<usize>,
    },
    /// None of the more specific kinds applies. All we have is the list of operations that the checker reported.
    Unspecified,
}

/// One side of a [`Contradiction::Diverged`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaValues {
    /// The replica.
    pub server: NodeId,
    /// The values that the replica has for the key.
    pub values: Vec<Value>,
}

impl Contradiction {
    /// Finds the contradiction behind an anomaly. This needs no replay.
    pub fn find(run: &CheckedRun<'_>, anomaly: &Anomaly) -> Self {
        let operations = run.operations();
        let subject = anomaly.subject;
        if run.config.has_transactions()
            && let Some(contradiction) = find_in_transactions(run, subject)
        {
            return contradiction;
        }
        if let Some(wrong_read) = WrongRead::detect(run.config.workload(), operations, subject) {
            return Self::WrongRead(wrong_read);
        }

        match anomaly.kind {
            AnomalyKind::LostWrite => Self::Lost,
            AnomalyKind::Divergence => find_in_replicas(run, subject).unwrap_or_else(|| {
                // No two replicas differ. But the convergence check also fails if all of them have lost the same write,
                // so test for that.
                if is_write_lost(run, subject) {
                    Self::Lost
                } else {
                    Self::Unspecified
                }
            }),
            AnomalyKind::WrongAnswer => find_in_read(operations, anomaly).unwrap_or(Self::Unspecified),
        }
    }

    /// Returns the key that the contradiction is about, if it names one.
    pub(super) fn key(&self) -> Option<&Key> {
        match self {
            Self::Missed { key, .. } | Self::Siblings(key) | Self::Refused { key, .. } | Self::Diverged { key, .. } => {
                Some(key)
            }
            _ => None,
        }
    }

    /// Returns the write that the read has missed, or should not have seen.
    pub(super) fn write(&self) -> Option<usize> {
        match *self {
            Self::Missed { write, .. } | Self::Refused { write, .. } => Some(write),
            _ => None,
        }
    }

    /// Returns the index of the [missed or refused write](Self::write), followed by any other operations which show
    /// that this write had taken effect.
    pub(super) fn operations(&self) -> Vec<usize> {
        match *self {
            Self::Missed {
                write,
                known: WriteEvidence::Acknowledgment,
                ..
            }
            | Self::Refused { write, .. } => vec![write],
            Self::Missed {
                write,
                known: WriteEvidence::Read(read),
                ..
            } => vec![write, read],
            Self::Missed {
                write,
                known: WriteEvidence::Effect { read, effect },
                ..
            } => vec![write, read, effect],
            _ => Vec::new(),
        }
    }
}

fn find_in_transactions(run: &CheckedRun<'_>, subject: usize) -> Option<Contradiction> {
    // The run can extend slightly past the wrong reply, because a client may call its next operation in the very step
    // in which it gets a reply. So first judge the history only up to that reply.
    let reply = run
        .history
        .events()
        .iter()
        .position(|event| *event == HistoryEvent::Returned(subject));
    let events_until_reply = reply.map_or(run.events, |index| index + 1);
    let names = Names::new(run.config);
    let (_, failure) = weakest_broken_level(run.history, events_until_reply, &names)
        .or_else(|| weakest_broken_level(run.history, run.events, &names))?;

    let IsolationFailure {
        phenomenon,
        description,
        conflicts,
        ..
    } = failure;
    Some(Contradiction::NotIsolated {
        phenomenon,
        description,
        conflicts,
    })
}

/// Finds two replicas that have different values for the key of `write`.
fn find_in_replicas(run: &CheckedRun<'_>, write: usize) -> Option<Contradiction> {
    let key = run.operations()[write].op().written()?;
    for group in replica_groups(run.world) {
        let mut replicas = group.into_iter().filter_map(|server| {
            Some(ReplicaValues {
                server,
                values: values_at(run.world, server, key)?,
            })
        });
        let Some(first) = replicas.next() else { continue };
        if let Some(other) = replicas.find(|other| other.values != first.values) {
            return Some(Contradiction::Diverged {
                key: key.clone(),
                replicas: [first, other],
            });
        }
    }
    None
}

/// Finds what is wrong with the values that a read returned: there are several for one key, one comes from a refused
/// write, or one is stale.
fn find_in_read(operations: &[Operation], anomaly: &Anomaly) -> Option<Contradiction> {
    let read = &operations[anomaly.subject];
    let mut keys: Vec<&Key> = read.op().keys().iter().collect();
    if keys.is_empty() {
        // A read of all keys doesn't list any keys, so examine those that the anomaly's operations write.
        keys.extend(
            anomaly
                .operations
                .iter()
                .filter_map(|index| operations[*index].op().written()),
        );
    }
    keys.retain(|key| values_read(read, key).is_some());

    for &key in &keys {
        let values = values_read(read, key)?;
        if values.len() > 1 {
            return Some(Contradiction::Siblings(key.clone()));
        }
        if let [value] = values
            && writers(operations, key, value).next().is_none()
        {
            let write = operations
                .iter()
                .position(|operation| operation.op().puts().contains(&(key, value)))?;
            return Some(Contradiction::Refused {
                key: key.clone(),
                write,
            });
        }
    }

    let MissedWrite { key, write, known } = find_missed_write(operations, anomaly, &keys)?;
    Some(Contradiction::Missed {
        key: key.clone(),
        write,
        known,
    })
}

/// Returns the values that a server has for a key, even if it is handing the key over to another shard. Returns `None`
/// if the node is down or is not a server.
pub(super) fn values_at(world: &World, node: NodeId, key: &Key) -> Option<Vec<Value>> {
    if !world.is_up(node) {
        return None;
    }
    let server = world.node(node).as_server()?;
    let own = server.storage().entry(key).values;
    match server.status().shards.and_then(|shards| shards.leaving) {
        Some(leaving) if own.is_empty() => Some(leaving.entry(key).values),
        _ => Some(own),
    }
}
