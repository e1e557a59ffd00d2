//! The messages and timers of Rabia, and how they are labeled in pictures and in the event log.
//!
//! For each slot of the log, the replicas exchange `Proposal`s, and then `State`s and `Vote`s in numbered phases until
//! they reach a `Decision`.

use alloc::string::String;
use alloc::sync::Arc;
use core::fmt;

use kvs_process::message::{Color, Label, MessageKind, Payload, RoundId, RoundStep};
use kvs_process::model::Write;
use kvs_process::replication::LogCommand;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::storage::MachineSnapshot;

/// A message between replicas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames)]
pub enum Message {
    /// A client's request, which the replica that received it passes on to all others.
    Forward {
        /// The request, or a batch of them.
        command: LogCommand,
    },
    /// The sender's proposal for a slot.
    Proposal {
        /// The position in the log, from 0.
        slot: u64,
        /// The request.
        command: LogCommand,
    },
    /// The first round of a phase: the sender's current estimate of the outcome.
    State {
        /// The position in the log, from 0.
        slot: u64,
        /// The phase, from 1.
        phase: u32,
        /// Whether the request goes into the slot.
        value: bool,
        /// The request that a majority has proposed. None if `value` is false.
        request: Option<LogCommand>,
    },
    /// The second round of a phase: the estimate that a majority has sent.
    Vote {
        /// The position in the log, from 0.
        slot: u64,
        /// The phase, from 1.
        phase: u32,
        /// The majority's estimate. None, written `?`, if the sender saw no majority.
        vote: Option<bool>,
    },
    /// The final content of a slot.
    Decision {
        /// The position in the log, from 0.
        slot: u64,
        /// The request; a no-op if the slot stays empty.
        command: LogCommand,
    },
    /// Asks for all decisions from a slot on.
    CatchUp {
        /// The first slot that the sender has not decided.
        from: u64,
    },
    /// The reply to `CatchUp`.
    CatchUpReply {
        /// The first slot that the sender of the reply has not decided.
        until: u64,
        /// The decisions that the asking replica lacks.
        missed: MissedSlots,
    },
}

/// The decisions that a replica lacks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MissedSlots {
    /// The decisions themselves, in slot order; empty if there are none.
    Decisions {
        /// The first slot.
        from: u64,
        /// The contents of the slots.
        commands: Arc<[LogCommand]>,
    },
    /// A snapshot of the state after all decided slots, because the decisions are no longer available.
    Snapshot(Arc<MachineSnapshot>),
}

/// A replica's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantNames)]
pub enum Timer {
    /// Time to resend messages about the open slot, and to find out which replicas are ahead or behind.
    #[strum(serialize = "ResendStage")]
    Resend,
    /// Time to send a batch that is not full.
    SendBatch,
}

impl Timer {
    pub(super) fn label(&self) -> Label<'_> {
        let words = match self {
            Self::Resend => "checks whether it has to resend anything",
            Self::SendBatch => "stops waiting for more requests",
        };
        Label::action(self.into(), words)
    }
}

/// The color and the explanation of each kind of message.
pub(super) const KINDS: &[MessageKind] = &[
    MessageKind::new("Forward", Color::Data, "a replica sends a request to the others"),
    MessageKind::new(
        "Proposal",
        Color::Proposal,
        "the request that a replica proposes for a slot",
    ),
    MessageKind::new(
        "State",
        Color::Query,
        "says in round 1 whether a majority has proposed the same request",
    ),
    MessageKind::new(
        "Vote",
        Color::Answer,
        "says in round 2 what a majority has said in round 1, so that no two replicas can decide differently",
    ),
    MessageKind::new("Decision", Color::Transfer, "the decision for a slot"),
    MessageKind::new("CatchUp", Color::Repair, "asks for missed decisions"),
    MessageKind::new("CatchUpReply", Color::Repair, "the missed decisions"),
];

impl Payload for Message {
    fn carries(&self, write: &Write) -> bool {
        match self {
            // A `State` message can include the request, too, but doesn't count as carrying the write: its purpose is
            // only to say yes or no.
            Self::Forward { command } | Self::Proposal { command, .. } | Self::Decision { command, .. } => {
                command.carries(write)
            }
            Self::CatchUpReply {
                missed: MissedSlots::Decisions { commands, .. },
                ..
            } => commands.iter().any(|command| command.carries(write)),
            Self::CatchUpReply {
                missed: MissedSlots::Snapshot(machine),
                ..
            } => machine.carries(write),
            _ => false,
        }
    }

    fn brief(&self) -> Option<String> {
        Some(match self {
            Self::State { value, .. } => fill_or_skip(*value).into(),
            Self::Vote { vote, .. } => vote.map_or("unsure", fill_or_skip).into(),
            Self::Decision {
                command: LogCommand::Noop,
                ..
            }
            | Self::CatchUp { .. }
            | Self::CatchUpReply { .. } => {
                return None;
            }
            Self::Forward { command } | Self::Proposal { command, .. } | Self::Decision { command, .. } => {
                command.brief()
            }
        })
    }

    fn round(&self) -> Option<(RoundId, RoundStep)> {
        // The proposals are round 0, and each phase has two more.
        let round = match *self {
            Self::Proposal { slot, .. } => RoundId::Exchange(slot, 0),
            Self::State { slot, phase, .. } => RoundId::Exchange(slot, phase.saturating_mul(2).saturating_sub(1)),
            Self::Vote { slot, phase, .. } => RoundId::Exchange(slot, phase.saturating_mul(2)),
            _ => return None,
        };
        Some((round, RoundStep::yes("")))
    }
}

fn fill_or_skip(value: bool) -> &'static str {
    if value { "fill slot" } else { "skip slot" }
}

fn bit(value: bool) -> char {
    if value { '1' } else { '0' }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Forward { command } => command.fmt(f),
            Self::Proposal { slot, command } => write!(f, "{command} for slot {slot}"),
            Self::State { slot, phase, value, .. } => write!(f, "{} in phase {phase} of slot {slot}", bit(*value)),
            Self::Vote { slot, phase, vote } => write!(f, "{} in phase {phase} of slot {slot}", vote.map_or('?', bit)),
            Self::Decision {
                slot,
                command: LogCommand::Noop,
            } => write!(f, "slot {slot} stays empty"),
            Self::Decision { slot, command } => write!(f, "{command} in slot {slot}"),
            Self::CatchUp { from } => write!(f, "from slot {from}"),
            Self::CatchUpReply {
                until,
                missed: MissedSlots::Snapshot(_),
            } => {
                write!(f, "snapshot of all slots before {until}")
            }
            Self::CatchUpReply {
                until,
                missed: MissedSlots::Decisions { commands, .. },
            } => match commands.len() {
                0 => write!(f, "nothing new before slot {until}"),
                1 => f.write_str("1 decision"),
                count => write!(f, "{count} decisions"),
            },
        }
    }
}
