//! The messages and timers of Rabia.
//!
//! For each slot of the log, the replicas exchange `Proposal`s, and then `State`s and `Vote`s in numbered phases until
//! they reach a `Decision`.

use alloc::sync::Arc;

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
