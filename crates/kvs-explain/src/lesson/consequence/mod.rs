//! Finds what a request or a fault means for the clients, beyond the replies that they see.
//!
//! A client can't tell that its read is stale, that its write is lost, or that the replicas disagree. A [`Consequence`]
//! is such a fact about the run at its current moment. `copies` finds most of them by looking at the servers of a key,
//! and `conflict` what a merge has made of concurrent writes.

mod conflict;
mod copies;

use alloc::vec::Vec;

use kvs_process::model::{Key, Outcome, Value, Write};
use kvs_process::process::NodeId;
use kvs_sim::check::{CheckedRun, lost_puts};
use kvs_sim::{Input, Operation, Sim};

pub use self::conflict::Conflict;
use self::copies::Copies;
use super::fault::FaultEnding;
use super::request::RequestEnding;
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
    },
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
    /// Finds the consequences of a request that has got its reply by now, the gravest first. `sim` is the simulation of
    /// `run`.
    pub fn of_request(request: &RequestEnding, run: &CheckedRun<'_>, sim: &Sim) -> Vec<Self> {
        let response = match request.reply().map(|reply| &reply.outcome) {
            Some(Outcome::Ok(response)) if response.refusal().is_none() => response,
            _ => return Vec::new(),
        };
        let Some(copies) = Copies::new(&request.op, run, sim) else {
            return Vec::new();
        };

        let (disagreement, agreement) = match copies.compare() {
            disagreement @ Some(Self::Disagreement { .. }) => (disagreement, None),
            agreement => (
                None,
                agreement.and_then(|state| state.for_request(response.values(), &copies)),
            ),
        };
        let found = [
            Self::lost_writes(run, sim, &[], |key| *key == copies.key),
            copies.judge_write(request),
            copies.judge_read(request),
            disagreement,
            copies.find_resolution(request),
            agreement,
        ];
        found.into_iter().flatten().collect()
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
        let Some((_, fault)) = run.inputs.iter().rfind(|(_, input)| FaultEnding::follows(input)) else {
            return Vec::new();
        };
        let mut found = Vec::new();
        if let Input::Crash(server) | Input::Wipe(server) | Input::Restart(server) = fault {
            let is_on_server = |key: &Key| sim.servers_of_key(key, run.config).contains(server);
            found.extend(Self::lost_writes(run, sim, &ending.endangered, is_on_server));
        }

        // A request without a reply matters more than the values on the replicas.
        if ending.blocks_requests() {
            return found;
        }
        let last = run.operations().last();
        let Some(copies) = last.and_then(|last| Copies::new(last.op(), run, sim)) else {
            return found;
        };
        let is_repair = matches!(fault, Input::Heal(_) | Input::HealAll | Input::Restart(_));
        let is_repaired = is_repair && run.world.cuts().next().is_none();
        match copies.compare() {
            Some(state) if is_repaired || matches!(state, Self::Disagreement { .. }) => found.push(state),
            None if is_repair => found.extend(copies.find_late_write()),
            _ => {}
        }
        found
    }

    /// Finds lost writes, or else compares the replicas of the key that was written last, unless they simply agree.
    pub fn of_moment(run: &CheckedRun<'_>, sim: &Sim) -> Option<Self> {
        Self::lost_writes(run, sim, &[], |_| true).or_else(|| {
            let write = run.operations().iter().rfind(|operation| operation.op().is_write())?;
            let state = Copies::new(write.op(), run, sim)?.compare()?;
            let is_plain = matches!(&state, Self::Agreement { conflicts, .. } if conflicts.is_empty());
            (!is_plain).then_some(state)
        })
    }

    fn lost_writes(
        run: &CheckedRun<'_>,
        sim: &Sim,
        endangered: &[Write],
        is_relevant: impl Fn(&Key) -> bool,
    ) -> Option<Self> {
        let mut lost: Vec<ConfirmedWrite> = Vec::new();
        let mut crashed = Vec::new();
        for operation in lost_puts(run, &is_relevant, endangered) {
            let confirmed = ConfirmedWrite::new(operation, operation.op().written()?)?;
            // Any other write was replaced, or was lost in an earlier crash.
            let has_just_been_lost = endangered.contains(&confirmed.write) && !lost.contains(&confirmed);
            if lost.is_empty() || has_just_been_lost {
                crashed.extend(Copies::new(operation.op(), run, sim)?.crashed_since(operation.called));
                lost.push(confirmed);
            }
        }
        crashed.sort();
        crashed.dedup();
        (!lost.is_empty()).then_some(Self::LostWrites { lost, crashed })
    }
}

impl ConfirmedWrite {
    fn new(operation: &Operation, key: &Key) -> Option<Self> {
        Some(Self {
            client: operation.client(),
            write: Write::from_op(operation.op(), key)?,
        })
    }
}
