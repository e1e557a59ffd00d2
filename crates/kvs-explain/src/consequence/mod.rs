//! Finds what a request or a fault means for the clients, beyond the replies that they see.
//!
//! A client can't tell that its read is stale, that its write is lost, or that the replicas disagree. A [`Consequence`]
//! is such a fact about the run at its current moment. `copies` finds most of them by looking at the servers of a key,
//! `conflict` what a merge has made of concurrent writes, and `wording` puts one at the front of a story's conclusion.
//! A [`Choice`] is a fact about a replicated log that not even the servers can see.

mod blind_spot;
mod choice;
mod conflict;
mod copies;
mod wording;

use alloc::vec::Vec;

use kvs_process::model::{Key, Outcome, Value, Write};
use kvs_process::process::NodeId;
use kvs_sim::check::{CheckedRun, latest_lost_put};
use kvs_sim::{Input, Operation, Sim};

pub use self::blind_spot::describe_blind_spot;
pub use self::choice::{Choice, Proposal};
pub use self::conflict::Conflict;
use self::copies::Copies;
use crate::events::Absence;
use crate::fault::FaultStory;
use crate::path::RequestPath;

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
    /// No server has a confirmed write anymore, although no other write has replaced it.
    LostWrite {
        /// The write.
        lost: ConfirmedWrite,
        /// The servers for its key that have crashed since.
        crashed: Vec<NodeId>,
    },
    /// A confirmed write has lost against another one, so no replica has it.
    LostConflict(ConfirmedWrite),
    /// A write has replaced these siblings, which its client had read.
    Resolution(Vec<Value>),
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
    /// Whether the store's reason for how a request has ended still applies. That reason is about a write that spreads,
    /// so it doesn't fit one that has lost a conflict.
    pub fn fits_principle(&self) -> bool {
        !matches!(self, Self::LostConflict(_))
    }

    /// Finds the consequence of a request that has got its reply by now. `sim` is the simulation of `run`.
    pub fn of_request(path: &RequestPath, run: &CheckedRun<'_>, sim: &Sim) -> Option<Self> {
        let Some(Outcome::Ok(response)) = &path.reply else {
            return None;
        };
        if response.refusal().is_some() {
            return None;
        }
        let copies = Copies::new(&path.op, run, sim)?;
        Self::lost_write(run, sim, &[], |key| *key == copies.key)
            .or_else(|| copies.judge_write(path))
            .or_else(|| copies.find_resolution(path))
            .or_else(|| copies.judge_read(path))
            .or_else(|| copies.compare_reads(path))
            .or_else(|| copies.compare()?.for_request(response.values(), &copies))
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

    /// Finds the consequence of the fault or the repair that is the latest input of `run`.
    pub fn of_fault(story: &FaultStory, run: &CheckedRun<'_>, sim: &Sim) -> Option<Self> {
        let (_, fault) = run.inputs.iter().rfind(|(_, input)| FaultStory::begins_with(input))?;
        if let Input::Crash(server) | Input::Wipe(server) | Input::Restart(server) = fault
            && let Some(lost) = Self::lost_write(run, sim, &story.endangered, |key| {
                sim.servers_of_key(key, run.config).contains(server)
            })
        {
            return Some(lost);
        }
        // A request without a reply matters more than the values on the replicas.
        if story.blocks_requests {
            return None;
        }

        let is_repair = matches!(fault, Input::Heal(_) | Input::HealAll | Input::Restart(_));
        let is_whole = run.world.cuts().next().is_none();
        let state = Copies::new(run.operations().last()?.op(), run, sim)?.compare()?;
        (matches!(state, Self::Disagreement { .. }) || (is_repair && is_whole)).then_some(state)
    }

    /// Finds a lost write, or else compares the replicas of the key that was written last, unless they simply agree.
    pub fn of_moment(run: &CheckedRun<'_>, sim: &Sim) -> Option<Self> {
        Self::lost_write(run, sim, &[], |_| true).or_else(|| {
            let write = run.operations().iter().rfind(|operation| operation.op().is_write())?;
            let state = Copies::new(write.op(), run, sim)?.compare()?;
            let is_plain = matches!(&state, Self::Agreement { conflicts, .. } if conflicts.is_empty());
            (!is_plain).then_some(state)
        })
    }

    fn lost_write(
        run: &CheckedRun<'_>,
        sim: &Sim,
        endangered: &[Write],
        is_relevant: impl Fn(&Key) -> bool,
    ) -> Option<Self> {
        let operation = latest_lost_put(run, &is_relevant, endangered)?;
        let lost = ConfirmedWrite::new(operation, operation.op().written()?)?;

        let crashed = Copies::new(operation.op(), run, sim)?.crashed_since(operation.called);
        Some(Self::LostWrite { lost, crashed })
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
