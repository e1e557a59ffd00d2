//! The events that the simulator reports to invariants and other observers of a run.
//!
//! An event that makes a node take a step, such as the delivery of a message, is reported before that step runs.

use serde::{Deserialize, Serialize};

use crate::message::{Message, Timer};
use crate::process::{Mark, NodeId};
use crate::time::Time;

/// The number of a queued event, in order of creation. It also serves as the ID of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Sequence(pub u64);

/// An event in a simulated world.
#[derive(Clone, Copy, Debug)]
pub enum WorldEvent<'a> {
    /// A message is sent. A duplicate counts as another message, with its own ID.
    Sent {
        /// The message's ID.
        id: Sequence,
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// When it will arrive.
        due: Time,
        /// The content.
        message: &'a Message,
    },
    /// A message is lost.
    Lost {
        /// The message's ID.
        id: Sequence,
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The content.
        message: &'a Message,
        /// Why it is lost.
        why: LossReason,
    },
    /// A message arrives. The receiver's step follows.
    Delivered {
        /// The message's ID.
        id: Sequence,
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The content.
        message: &'a Message,
    },
    /// A node receives a message from outside the simulation, such as a user's command. The node's step follows.
    FromOutside {
        /// The receiver.
        node: NodeId,
        /// The content.
        message: &'a Message,
    },
    /// A node sends a message out of the simulation, such as a client's result for its user.
    ToOutside {
        /// The sender.
        node: NodeId,
        /// The content.
        message: &'a Message,
    },
    /// A timer fires. The node's step follows.
    Fired {
        /// The timer's node.
        node: NodeId,
        /// The timer.
        timer: &'a Timer,
    },
    /// A node boots. Its step follows.
    Booted {
        /// The node.
        node: NodeId,
    },
    /// A node crashes.
    Crashed {
        /// The node.
        node: NodeId,
    },
    /// Writes of a node have become durable.
    Synced {
        /// The node.
        node: NodeId,
    },
    /// A node records a mark: a note about its step, such as "ignored a stale vote".
    Marked {
        /// The node.
        node: NodeId,
        /// The note that the node recorded.
        mark: Mark,
        /// The number of the item that the note is about, such as a slot or a term.
        subject: u64,
    },
}

impl WorldEvent<'_> {
    /// Returns the node at which the event happens. For a message that is sent or lost, that is its sender.
    pub fn node(&self) -> NodeId {
        match *self {
            Self::Sent { from, .. } | Self::Lost { from, .. } => from,
            Self::Delivered { to, .. } => to,
            Self::FromOutside { node, .. }
            | Self::ToOutside { node, .. }
            | Self::Fired { node, .. }
            | Self::Booted { node }
            | Self::Crashed { node }
            | Self::Synced { node }
            | Self::Marked { node, .. } => node,
        }
    }
}

/// Why a message is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LossReason {
    /// Random loss on the link.
    Random,
    /// The link is cut.
    Cut,
    /// The receiver is down.
    Down,
    /// The user dropped it.
    Dropped,
    /// The receiver's queue is full.
    Overload,
}
