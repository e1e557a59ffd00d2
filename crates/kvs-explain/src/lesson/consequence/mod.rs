//! Finds what a request or a fault means for the clients, beyond the replies that they see.
//!
//! A client can't tell that its read is stale, that its write is lost, or that the replicas disagree. A [`Consequence`]
//! is such a fact about the run at its current moment. `copies` finds most of them by looking at the servers of a key,
//! and `conflict` what a merge has made of concurrent writes.

mod conflict;
mod copies;

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use kvs_process::model::{Key, Outcome, Value, Write};
use kvs_process::process::NodeId;
use kvs_sim::check::{CheckedRun, all_lost_writes};
use kvs_sim::{Input, Operation, Sim};

pub use self::conflict::Conflict;
use self::copies::Copies;
use super::fault::FaultEnding;
use super::owners::Owners;
use super::request::RequestEnding;
use super::stakes::Stakes;
use crate::events::Absence;

/// A fact about a run that its clients can't see in a single reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Consequence {
    /// A read has missed a write that was confirmed before the read began.
    StaleRead {
        /// The latest such write.
        missed: ConfirmedWrite,
        /// The replica that has answered the read, and why it has answered without the write.
        source: Option<(NodeId, Staleness)>,
    },
    /// A read has missed a write that isn't confirmed, although an earlier read has returned it.
    NonMonotonicRead {
        /// The client of the earlier read.
        reader: NodeId,
        /// The write.
        seen: Write,
        /// As for a [`StaleRead`](Self::StaleRead).
        source: Option<(NodeId, Staleness)>,
    },
    /// No server has these confirmed writes anymore, although no other write has replaced them.
    LostWrites {
        /// The writes, the latest first. There is at least one.
        lost: Vec<ConfirmedWrite>,
        /// The servers for their keys that have crashed since.
        crashed: Vec<NodeId>,
        /// The lost writes of other keys, which the latest action has nothing to do with.
        others: Vec<ConfirmedWrite>,
        /// Whether the beginning of the run is no longer known, so that more writes may be lost.
        is_partial: bool,
    },
    /// Since a fault or a repair, merges have discarded confirmed writes. Each conflict has a
    /// [loser](Conflict::loser), and there is at least one.
    Discarded(Vec<Conflict>),
    /// A confirmed write has lost against another one, so no replica has it.
    LostConflict(ConfirmedWrite),
    /// A write has replaced the siblings that its client had read.
    Resolution {
        /// The siblings.
        siblings: Vec<Value>,
        /// The replicas that have the write, if some running ones don't.
        only_on: Option<Vec<NodeId>>,
    },
    /// A put whose client has given up has taken effect on all running replicas.
    LateWrite {
        /// The client.
        client: NodeId,
        /// The key and its value.
        write: Write,
        /// The latest confirmed write of that key, which it has overwritten.
        overwritten: Option<ConfirmedWrite>,
    },
    /// The running replicas of a key would answer a read differently.
    Disagreement {
        /// The key.
        key: Key,
        /// The replicas, the largest group first.
        groups: Vec<ReplicaGroup>,
        /// Those outside of the largest group that have restarted since the last write of the key began.
        restarted: Vec<NodeId>,
        /// Those that have a newer value, but don't show it before its dependencies have arrived.
        holding_back: Vec<NodeId>,
        /// Whether the replicas spread writes as rumors, but none has a rumor anymore, and no message is about the key.
        is_rumor_dead: bool,
        /// After a fault, the other keys on which running replicas disagree.
        other_keys: Vec<Key>,
    },
    /// All running replicas of a key have the same values.
    Agreement {
        /// The key.
        key: Key,
        /// The values. There are none if the key is deleted.
        values: Vec<Value>,
        /// The conflicts between writes that have led to these values.
        conflicts: Vec<Conflict>,
    },
}

/// Why a replica has answered a read without a write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Staleness {
    /// It has a newer value, but hides that for now.
    HeldBack,
    /// It can reach none of the replicas that have the write, which are these.
    CutOff(Vec<(NodeId, Absence)>),
    /// It has crashed since the write began.
    Crashed,
    /// These other servers have crashed since the write began, and no running replica has it.
    OthersCrashed(Vec<NodeId>),
    /// It has waited for a quorum, but that has included none of the replicas that have the write, which are these.
    OutsideQuorum(Vec<NodeId>),
    /// It doesn't wait for writes that are on their way.
    Lagging,
}

/// A write whose client has got a confirmation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfirmedWrite {
    /// The client.
    pub client: NodeId,
    /// The key and its new value.
    pub write: Write,
}

/// The replicas that have the same values for a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaGroup {
    /// The replicas.
    pub replicas: Vec<NodeId>,
    /// Their values.
    pub values: Vec<Value>,
}

impl Consequence {
    /// Whether a confirmed write is gone.
    pub fn is_loss(&self) -> bool {
        matches!(
            self,
            Self::LostWrites { .. } | Self::Discarded(_) | Self::LostConflict(_)
        )
    }

    /// Finds the consequences of a request that has ended by now, and of the faults during it, the gravest first. `sim`
    /// is the simulation of `run`.
    pub fn of_request(request: &RequestEnding, run: &CheckedRun<'_>, sim: &Sim) -> Vec<Self> {
        let owners = Owners::new(run.config, sim);
        let response = match request.reply().map(|reply| &reply.outcome) {
            Some(Outcome::Ok(response)) if response.refusal().is_none() => Some(response),
            _ => None,
        };
        let Some((response, copies)) = response.zip(Copies::new(&request.op, run, &owners)) else {
            return Self::losses(run, &owners, &request.stakes, |_| false);
        };

        let (disagreement, agreement) = match copies.compare() {
            disagreement @ Some(Self::Disagreement { .. }) => (disagreement, None),
            agreement => (
                None,
                agreement.and_then(|state| state.for_request(response.values(), &copies)),
            ),
        };
        let mut of_reply = vec![
            copies.judge_write(request),
            copies.judge_read(request),
            disagreement,
            copies.find_resolution(request),
            agreement,
        ];
        let mut found = Self::losses(run, &owners, &request.stakes, |key| *key == copies.key);
        of_reply.retain(|other| !matches!(other, Some(Self::LostConflict(write)) if is_discarded(write, &found)));
        found.extend(of_reply.into_iter().flatten());
        found
    }

    /// Keeps only those conflicts of an agreement that explain the reply to a request, and returns `None` if there are
    /// none. `found` has the values of a read.
    fn for_request(mut self, found: Option<&[Value]>, copies: &Copies<'_>) -> Option<Self> {
        let Self::Agreement { values, conflicts, .. } = &mut self else {
            return Some(self);
        };
        let has_seen_result = found.is_none_or(|found| found.len() > 1 || found == &values[..]);
        conflicts.retain(|conflict| match conflict {
            Conflict::Siblings | Conflict::Union | Conflict::EqualSiblings(..) => has_seen_result,
            Conflict::SurvivedDelete(delete) => has_seen_result && copies.latest_writer() == Some(delete.client),
            Conflict::EqualWrites(..) | Conflict::Overwritten(_) | Conflict::Deleted { .. } => false,
        });
        (!conflicts.is_empty()).then_some(self)
    }

    /// Finds the consequences of the fault or the repair that is the latest input of `run`, the gravest first.
    pub fn of_fault(ending: &FaultEnding, run: &CheckedRun<'_>, sim: &Sim) -> Vec<Self> {
        let Some((at, fault)) = run.inputs.iter().rfind(|(_, input)| FaultEnding::follows(input)) else {
            return Vec::new();
        };
        let owners = Owners::new(run.config, sim);
        let mut struck = Vec::new();
        for (_, input) in run.inputs.iter().filter(|(other, _)| other.time == at.time) {
            if let Input::Crash(server) | Input::Wipe(server) | Input::Restart(server) = input {
                struck.push(*server);
            }
        }
        let is_struck = |key: &Key| owners.of(key).iter().any(|server| struck.contains(server));
        // After a heal, the good news would sound as if all was well again.
        let is_heal = matches!(fault, Input::Heal(_) | Input::HealAll);
        let mut found = Self::losses(run, &owners, &ending.stakes, |key| is_heal || is_struck(key));

        // A request without a reply matters more than the values on the replicas.
        if ending.blocks_requests() {
            return found;
        }
        let last = run.operations().last();
        let Some(copies) = last.and_then(|last| Copies::new(last.op(), run, &owners)) else {
            return found;
        };
        let is_repair = is_heal || matches!(fault, Input::Restart(_));
        let is_repaired = is_repair && run.world.cuts().next().is_none();
        match Self::disagreement(&copies.key, run, &owners).or_else(|| copies.compare()) {
            Some(mut state) if is_repaired || matches!(state, Self::Disagreement { .. }) => {
                if let Self::Agreement { conflicts, .. } = &mut state {
                    conflicts.retain(|conflict| conflict.loser().is_none_or(|write| !is_discarded(write, &found)));
                }
                found.push(state);
            }
            None if is_repair => found.extend(copies.find_late_write()),
            _ => {}
        }
        found
    }

    /// Compares the replicas of a key on which they disagree, if there is one. The `preferred` key comes first.
    fn disagreement(preferred: &Key, run: &CheckedRun<'_>, owners: &Owners<'_>) -> Option<Self> {
        let mut keys = Copies::disputed_keys(run, owners);
        keys.sort_by_key(|key| key != preferred);
        let (key, others) = keys.split_first()?;
        let mut state = Copies::of_key(key.clone(), run, owners).compare()?;
        if let Self::Disagreement { other_keys, .. } = &mut state {
            *other_keys = others.to_vec();
        }
        Some(state)
    }

    /// Finds lost writes, or else compares the replicas of the key that was written last, unless they simply agree.
    pub fn of_moment(run: &CheckedRun<'_>, sim: &Sim) -> Option<Self> {
        let owners = Owners::new(run.config, sim);
        Self::lost_writes(run, &owners, &Stakes::default(), |_| true).or_else(|| {
            let write = run.operations().iter().rfind(|operation| operation.op().is_write())?;
            let state = Copies::new(write.op(), run, &owners)?.compare()?;
            let is_plain = matches!(&state, Self::Agreement { conflicts, .. } if conflicts.is_empty());
            (!is_plain).then_some(state)
        })
    }

    /// Finds the writes that were at stake and are gone, and all lost writes of each key that `is_relevant`.
    fn losses(
        run: &CheckedRun<'_>,
        owners: &Owners<'_>,
        stakes: &Stakes,
        is_relevant: impl Fn(&Key) -> bool,
    ) -> Vec<Self> {
        let mut found = Vec::from_iter(Self::lost_writes(run, owners, stakes, is_relevant));

        let defeat = |write: &Write| Copies::of_key(write.key.clone(), run, owners).defeat(write);
        let mut discarded: Vec<Conflict> = stakes.outranked.iter().filter_map(defeat).collect();
        if let [Self::LostWrites { lost, .. }] = &found[..] {
            discarded.retain(|conflict| conflict.loser().is_some_and(|write| !lost.contains(write)));
        }
        found.extend((!discarded.is_empty()).then_some(Self::Discarded(discarded)));
        found
    }

    fn lost_writes(
        run: &CheckedRun<'_>,
        owners: &Owners<'_>,
        stakes: &Stakes,
        is_relevant: impl Fn(&Key) -> bool,
    ) -> Option<Self> {
        let is_relevant = |key: &Key| stakes.endangered.contains_key(key) || is_relevant(key);
        let mut lost = Vec::new();
        let mut crashed = BTreeSet::new();
        let is_endangered = |key: &Key, value: &Value| stakes.is_endangered(key, value);
        for operation in all_lost_writes(run, &is_relevant, &is_endangered) {
            let copies = Copies::new(operation.op(), run, owners)?;
            crashed.extend(copies.crashed_since(operation.called));
            lost.extend(ConfirmedWrite::new(operation, &copies.key));
        }
        if lost.is_empty() {
            return None;
        }

        let others = all_lost_writes(run, &|key| !is_relevant(key), &is_endangered).into_iter();
        let others = others.filter_map(|operation| ConfirmedWrite::new(operation, operation.op().key()?));
        Some(Self::LostWrites {
            lost,
            crashed: crashed.into_iter().collect(),
            others: others.collect(),
            is_partial: false,
        })
    }
}

/// Whether one of these consequences says that a merge has discarded a write.
fn is_discarded(write: &ConfirmedWrite, found: &[Consequence]) -> bool {
    found.iter().any(|consequence| match consequence {
        Consequence::Discarded(conflicts) => conflicts.iter().any(|conflict| conflict.loser() == Some(write)),
        _ => false,
    })
}

impl ConfirmedWrite {
    fn new(operation: &Operation, key: &Key) -> Option<Self> {
        Some(Self {
            client: operation.client(),
            write: Write::from_op(operation.op(), key)?,
        })
    }
}
