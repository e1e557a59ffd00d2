use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::LogCommand;
use crate::op::RequestId;
use crate::time::Span;

/// A summary of a node's protocol state for display: its role, its ballot and the end of its log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProtocolStatus {
    /// The current role, such as `leader`, `follower` or `acceptor`.
    pub role: &'static str,
    /// Whether the node leads.
    pub leads: bool,
    /// The current ballot, term or view, such as `2.1`, `term 3` or `view 2`; empty if there is none.
    pub ballot: String,
    /// The newest slots, in order. Older ones may be on disk, in a snapshot or deleted.
    pub slots: Vec<Slot>,
    /// For a candidate: the votes received and the votes needed.
    pub votes: Option<(u32, u32)>,
    /// For a node with a timeout that detects failures, such as Raft's election timeout: the name of the timer, and the
    /// longest time it can be set to.
    pub patience: Option<(&'static str, Span)>,
}

/// One slot of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slot {
    /// The slot's number.
    pub number: u64,
    /// The command as text, such as `put k=x` or `no-op`; empty if this node does not know it.
    pub command: String,
    /// The requests in the command.
    pub requests: Vec<RequestId>,
    /// The ballot or term in which the command was accepted; empty if there is none.
    pub ballot: String,
    /// The slot's progress, as far as this node knows.
    pub state: SlotState,
}

impl Slot {
    /// Describes a slot with a command.
    pub(super) fn of(number: u64, command: &LogCommand, ballot: String, state: SlotState) -> Self {
        let requests = command.requests().iter().map(|request| request.id).collect();
        Self { number, command: command.to_string(), requests, ballot, state }
    }
}

/// The progress of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SlotState {
    /// A gap: the node has later slots, but not this one.
    Hole,
    /// Proposed, but not known to be accepted.
    Proposed,
    /// Accepted by this node. It may or may not be chosen.
    Accepted,
    /// Chosen (committed): it will never change.
    Chosen,
    /// Chosen and executed on this node.
    Applied,
}

impl ProtocolStatus {
    /// The role of a server that receives the log but does not vote yet.
    pub const LEARNER: &str = "learner";
    /// The role of a server that has not joined the cluster yet, or has left it.
    pub const NO_MEMBER: &str = "not a member";

    /// Whether the node is a voting member.
    pub fn is_member(&self) -> bool {
        self.role != Self::LEARNER && self.role != Self::NO_MEMBER
    }

    /// The maximum number of slots in a summary.
    pub const SLOTS_MAX: usize = 8;
}
