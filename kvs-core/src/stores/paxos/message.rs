//! The messages and timers of all Multi-Paxos roles.
//!
//! `P1a` and `P1b` are the request and the reply of phase 1 (prepare and promise). `P2a` and `P2b` are those of phase 2
//! (accept and accepted).

use alloc::sync::Arc;

use kvs_process::model::{Request, RequestId};
use kvs_process::replication::LogCommand;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::Ballot;
use crate::storage::MachineSnapshot;

/// The maximum number of slots in a [`Message::LearnReply`], unless the `limits` option lowers it.
pub(super) const SLOTS_AT_ONCE: u32 = 64;

/// An acceptor's reply in phase 1: a promise, or a rejection.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct P1b {
    /// The ballot that the acceptor has promised. If it is higher than `ballot`, the request is rejected.
    pub promised: Ballot,
    /// The ballot of the request.
    pub ballot: Ballot,
    /// The accepted commands, sorted by slot. Empty in a rejection.
    pub accepted: Arc<[(u64, LogValue)]>,
    /// All slots before this one are chosen, and the acceptor has deleted them.
    pub truncated: u64,
}

impl P1b {
    pub(super) fn accepted_in(&self, slot: u64) -> Option<&LogValue> {
        let index = self.accepted.binary_search_by_key(&slot, |(slot, _)| *slot).ok()?;
        let (_, value) = &self.accepted[index];
        Some(value)
    }

    /// Returns the slot after the last one in which the acceptor has voted.
    pub(super) fn next_slot(&self) -> u64 {
        self.accepted.last().map_or(self.truncated, |(slot, _)| slot + 1)
    }
}

/// A proposal: asks acceptors to accept a command for a slot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct P2a {
    /// The proposer's ballot.
    pub ballot: Ballot,
    /// The position in the log, from 0.
    pub slot: u64,
    /// The command to accept.
    pub command: LogCommand,
}

/// An acceptor's reply in phase 2: a vote, or a rejection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct P2b {
    /// The ballot that the acceptor has promised. If it is higher than `ballot`, the proposal is rejected.
    pub promised: Ballot,
    /// The ballot of the proposal.
    pub ballot: Ballot,
    /// The slot of the proposal.
    pub slot: u64,
    /// The first slot that the acceptor has not deleted. All earlier slots are already chosen, so if `slot` is among
    /// them, this reply is not a vote.
    pub truncated: u64,
}

/// A command that an acceptor has accepted for a slot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogValue {
    /// The ballot in which it was accepted.
    pub ballot: Ballot,
    /// The command.
    pub value: LogCommand,
}

/// A message between the roles.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames)]
pub enum Message {
    /// Proxy to proposer: a client's request. A replica also uses it to pass on a request that it can't answer.
    Propose {
        /// The request.
        request: Arc<Request>,
    },
    /// Proposer to proxy: the proposer can't take a request, because it is not the leader.
    NotLeader {
        /// The rejected request.
        id: RequestId,
        /// The highest ballot that the proposer has seen.
        ballot: Ballot,
    },
    /// Proposer to acceptor, phase 1: promise this ballot, and report the commands you have accepted.
    P1a {
        /// The proposer's ballot.
        ballot: Ballot,
        /// The first slot to report.
        from: u64,
    },
    /// Acceptor to proposer: the reply to `P1a`.
    P1b(P1b),
    /// Proposer to acceptor, phase 2: accept this command.
    P2a(P2a),
    /// Acceptor to proposer: the reply to `P2a`.
    P2b(P2b),
    /// Leader to replica: a command is chosen.
    Decide {
        /// The command's position in the log.
        slot: u64,
        /// The chosen command.
        command: LogCommand,
    },
    /// Leader to the other proposers and to replicas: a heartbeat.
    IAmLeader {
        /// The leader's ballot.
        ballot: Ballot,
        /// All slots before this one are chosen.
        commit: u64,
    },
    /// Replica to leader: how far the replica has executed the log, and how far its snapshot reaches.
    Applied {
        /// The first slot that the replica has not executed.
        slot_out: u64,
        /// The first slot that the replica's snapshot on disk does not cover.
        snapshot: u64,
    },
    /// Leader to acceptor: delete all slots before `upto`.
    Truncate {
        /// The first slot to keep.
        upto: u64,
    },
    /// Replica to the leader or to another replica: asks for the chosen commands from a slot on.
    Learn {
        /// The first slot to send.
        from: u64,
    },
    /// The reply to `Learn`.
    LearnReply {
        /// A slot, and the state after all slots before it. Sent instead of commands that the sender no longer has.
        snapshot: Option<(u64, Arc<MachineSnapshot>)>,
        /// The commands, by slot.
        decisions: Arc<[(u64, LogCommand)]>,
    },
    /// Proxy to replica, with local reads: answer this read from your own state.
    LocalRead {
        /// The read.
        request: Arc<Request>,
    },
}

/// The timers of all roles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantNames)]
pub enum Timer {
    /// Leader: time to send heartbeats.
    SendIAmLeader,
    /// Proposer: time to check whether a heartbeat has arrived.
    CheckIAmLeader,
    /// Proposer: time to resend messages to acceptors that have not replied.
    Resend,
    /// Proxy: time to forward unanswered requests again.
    ProxyRetry,
    /// Replica: time to ask for missing slots.
    Gap,
}
