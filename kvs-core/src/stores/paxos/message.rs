//! The messages and timers of all Multi-Paxos roles, and how they are labeled in pictures and in the event log.
//!
//! `P1a` and `P1b` are the request and the reply of phase 1 (prepare and promise). `P2a` and `P2b` are those of phase 2
//! (accept and accepted).

use alloc::string::String;
use alloc::sync::Arc;
use core::fmt;

use kvs_process::message::{Color, Label, MessageKind, Payload, RoundId, RoundStep, Routine};
use kvs_process::model::{Request, RequestId, Write};
use kvs_process::replication::LogCommand;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::Ballot;
use crate::storage::MachineSnapshot;

/// The maximum number of slots in a [`Message::LearnReply`], unless the `limits` option lowers it.
pub(super) const SLOTS_AT_ONCE: u32 = 64;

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
    /// Proxy to proposer: a client's request. Also replica to proxy, if a client contacted the replica directly.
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
    P1b {
        /// The ballot that the acceptor has promised. If it is higher than `ballot`, the request is rejected.
        promised: Ballot,
        /// The ballot of the request.
        ballot: Ballot,
        /// The accepted commands by slot; empty in a rejection.
        accepted: Arc<[(u64, LogValue)]>,
        /// All slots before this one are chosen, and the acceptor has deleted them.
        truncated: u64,
    },
    /// Proposer to acceptor, phase 2: accept this command.
    P2a(P2a),
    /// Acceptor to proposer: the reply to `P2a`.
    P2b {
        /// The ballot that the acceptor has promised. If it is higher than `ballot`, the proposal is rejected.
        promised: Ballot,
        /// The ballot of the proposal.
        ballot: Ballot,
        /// The slot of the proposal.
        slot: u64,
        /// The first slot that the acceptor has not deleted. All earlier slots are already chosen, so if `slot` is
        /// among them, this reply is not a vote.
        truncated: u64,
    },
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
    /// Leader to acceptor, for a read: asks for the promised ballot and the last accepted slot.
    ReadIndex {
        /// The ID of the read.
        id: RequestId,
    },
    /// Acceptor's reply to `ReadIndex`.
    ReadIndexReply {
        /// The ID of the read.
        id: RequestId,
        /// The ballot that the acceptor has promised.
        promised: Ballot,
        /// The slot after the last one that the acceptor has accepted.
        next: u64,
    },
    /// Leader or proxy to replica: answer this read once all slots before `slot` are executed.
    ReadAt {
        /// The first slot that the read doesn't have to wait for.
        slot: u64,
        /// The read.
        request: Arc<Request>,
    },
    /// Leader to acceptor: asks for a lease, a promise to follow no other leader for a while.
    Lease {
        /// The leader's ballot.
        ballot: Ballot,
        /// The number of the lease request.
        round: u32,
    },
    /// Acceptor to leader: the lease is granted.
    LeaseGrant {
        /// The leader's ballot.
        ballot: Ballot,
        /// The number of the lease request.
        round: u32,
    },
    /// Replica to leader: the replica can't answer this read directly, so it must go through the log.
    NeedsSlot {
        /// The read.
        request: Arc<Request>,
    },
}

/// The color and the explanation of each kind of message.
pub(super) const KINDS: &[MessageKind] = &[
    MessageKind::new("Propose", Color::Request, "the proxy forwards a request"),
    MessageKind::new("NotLeader", Color::Rejection, "rejected: another node leads"),
    MessageKind::new("P1a", Color::Election, "phase 1: asks acceptors to promise this ballot"),
    MessageKind::new(
        "P1b",
        Color::Election,
        "phase 1: a promise with all accepted values, or a rejection",
    ),
    MessageKind::new(
        "P2a",
        Color::Proposal,
        "asks acceptors to accept a value for a slot of the log; phase 1 was the election",
    ),
    MessageKind::new("P2b", Color::Ack, "says whether an acceptor has accepted that value"),
    MessageKind::new("Decide", Color::Transfer, "the chosen value of a slot"),
    MessageKind::new("IAmLeader", Color::Election, "the leader's heartbeat").routine(Routine::Always),
    MessageKind::new("Applied", Color::Ack, "how far a replica has executed the log").routine(Routine::Always),
    MessageKind::new("Truncate", Color::Repair, "deletes slots that are in snapshots").routine(Routine::Always),
    MessageKind::new("Learn", Color::Query, "asks for chosen slots"),
    MessageKind::new("LearnReply", Color::Answer, "chosen slots, or a snapshot"),
    MessageKind::new(
        "ReadIndex",
        Color::Query,
        "for a read: asks acceptors for their newest slot",
    ),
    MessageKind::new(
        "ReadIndexReply",
        Color::Answer,
        "an acceptor's promise and its newest slot",
    ),
    MessageKind::new(
        "ReadAt",
        Color::Request,
        "a read that a replica answers after a certain slot",
    ),
    MessageKind::new("Lease", Color::Query, "asks an acceptor for a lease").routine(Routine::Always),
    MessageKind::new(
        "LeaseGrant",
        Color::Answer,
        "a lease: the acceptor follows no other leader for a while",
    )
    .routine(Routine::AsReply),
    MessageKind::new("NeedsSlot", Color::Request, "a read that must go through the log"),
];

impl Message {
    pub(super) fn label(&self) -> Label<'_> {
        Label::lazy(self.into(), self).among(KINDS)
    }
}

impl Payload for Message {
    fn carries(&self, write: &Write) -> bool {
        match self {
            Self::Propose { request } => write.is_among(core::slice::from_ref(request)),
            Self::P1b { accepted, .. } => accepted.iter().any(|(_, accepted)| accepted.value.carries(write)),
            Self::P2a(P2a { command, .. }) | Self::Decide { command, .. } => command.carries(write),
            Self::LearnReply { snapshot, decisions } => {
                snapshot.as_ref().is_some_and(|(_, machine)| machine.carries(write))
                    || decisions.iter().any(|(_, command)| command.carries(write))
            }
            _ => false,
        }
    }

    fn brief(&self) -> Option<String> {
        Some(match self {
            Self::P1b { promised, ballot, .. } | Self::P2b { promised, ballot, .. } if promised > ballot => {
                return None;
            }
            Self::P1b { ballot, .. } => format!("promised {ballot}"),
            Self::P2a(P2a { slot, command, .. }) => format!("{} for slot {slot}", command.brief()),
            Self::P2b { slot, truncated, .. } if slot >= truncated => "accepted".into(),
            Self::Decide { slot, command } => format!("{} in slot {slot}", command.brief()),
            Self::NotLeader { .. }
            | Self::Lease { .. }
            | Self::LeaseGrant { .. }
            | Self::IAmLeader { .. }
            | Self::Applied { .. }
            | Self::ReadIndexReply { .. } => String::new(),
            Self::ReadAt { request, .. } => request.op.brief(),
            _ => return None,
        })
    }

    fn round(&self) -> Option<(RoundId, RoundStep)> {
        Some(match self {
            Self::P1a { ballot, from } => (
                RoundId::Prepare(*ballot),
                RoundStep::Ask {
                    words: "promise?".into(),
                    first_slot: *from,
                },
            ),
            Self::P1b { promised, ballot, .. } if promised > ballot => {
                (RoundId::Prepare(*ballot), RoundStep::No(*promised))
            }
            Self::P1b {
                ballot,
                accepted,
                truncated,
                ..
            } => {
                let newest = accepted
                    .iter()
                    .rfind(|(_, accepted)| !accepted.value.requests().is_empty());
                let has = newest.map_or_else(String::new, |(_, accepted)| accepted.value.brief());
                let slots = accepted.iter().map(|(slot, _)| *slot).collect();
                (
                    RoundId::Prepare(*ballot),
                    RoundStep::Yes {
                        has,
                        slots,
                        first_slot: *truncated,
                    },
                )
            }
            Self::P2a(P2a { ballot, slot, command }) => {
                let value = (*command != LogCommand::Noop).then(|| command.brief());
                (RoundId::Accept(*ballot, *slot), RoundStep::Store(value))
            }
            Self::P2b {
                promised, ballot, slot, ..
            } => {
                let vote = if promised > ballot {
                    RoundStep::No(*promised)
                } else {
                    RoundStep::yes("")
                };
                (RoundId::Accept(*ballot, *slot), vote)
            }
            _ => return None,
        })
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Propose { request } | Self::NeedsSlot { request } => write!(f, "{}", request.op),
            Self::NotLeader { ballot, .. } if *ballot == Ballot::default() => f.write_str("no leader"),
            Self::NotLeader { ballot, .. } => write!(f, "the highest ballot is {ballot}"),
            Self::P1b { promised, ballot, .. } if promised > ballot => write!(f, "no, promised {promised}"),
            Self::P1b { ballot, accepted, .. } => match accepted.len() {
                0 => write!(f, "promised {ballot}, accepted nothing yet"),
                1 => write!(f, "promised {ballot}, accepted 1 slot"),
                slots => write!(f, "promised {ballot}, accepted {slots} slots"),
            },
            Self::P2a(P2a { ballot, slot, command }) => write!(f, "{command} for slot {slot}, ballot {ballot}"),
            Self::P2b { promised, ballot, .. } if promised > ballot => write!(f, "no, promised {promised}"),
            Self::P2b { slot, truncated, .. } if slot < truncated => write!(f, "slot {slot} was chosen long ago"),
            Self::P2b { ballot, slot, .. } => write!(f, "accepted slot {slot}, ballot {ballot}"),
            Self::Decide { slot, command } => write!(f, "{command} in slot {slot}"),
            Self::IAmLeader { ballot, commit } => write!(f, "ballot {ballot}, {commit} slots chosen"),
            Self::Applied { slot_out, snapshot } => write!(f, "{slot_out} slots, {snapshot} on disk"),
            Self::Truncate { upto } => write!(f, "before slot {upto}"),
            Self::Learn { from } => write!(f, "from slot {from}"),
            Self::LearnReply {
                snapshot: Some((slot, _)),
                ..
            } => write!(f, "a snapshot of {slot} slots"),
            Self::LearnReply {
                snapshot: None,
                decisions,
            } => match decisions.len() {
                1 => f.write_str("1 slot"),
                slots => write!(f, "{slots} slots"),
            },
            Self::ReadIndex { .. } => Ok(()),
            Self::ReadIndexReply { promised, next, .. } => {
                write!(f, "promised {promised}; nothing from slot {next} on")
            }
            Self::ReadAt { slot, request } => write!(f, "{} at slot {slot}", request.op),
            Self::P1a { ballot, .. } | Self::Lease { ballot, .. } | Self::LeaseGrant { ballot, .. } => {
                write!(f, "ballot {ballot}")
            }
        }
    }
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

impl Timer {
    pub(super) fn label(&self) -> Label<'_> {
        let words = match self {
            Self::SendIAmLeader => "starts a round of heartbeats",
            Self::CheckIAmLeader => "checks for a leader's heartbeat",
            Self::Resend => "checks for missing answers",
            Self::ProxyRetry => "checks for unanswered requests",
            Self::Gap => "checks for missing slots",
        };
        Label::action(self.into(), words)
    }
}
