//! The moves that a puzzle's figure offers to the reader.
//!
//! In a puzzle, the reader drives the run one move at a time, by delivering a [`WaitingMessage`] or by pressing the
//! button of an [`Offer`].

use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::invariant::Sequence;
use kvs_search::moves::{MessageName, MoveInput};

/// A button that makes a move, such as firing a server's timer, rebooting a server, or sending a client's request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// The server or client that the move concerns, if any.
    pub node: Option<NodeId>,
    /// The text on the button.
    pub label: String,
    /// The move that pressing the button makes.
    pub action: MoveInput,
}

/// A message that the reader can deliver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitingMessage {
    /// The ID of the message in this run.
    pub id: Sequence,
    /// The name by which a move refers to the message.
    pub name: MessageName,
    /// The text that the figure shows for the message.
    pub label: String,
    /// The ballot of the message, or the term in which it was sent.
    pub term: Option<Term>,
    /// Whether delivering the message would have no effect: the receiver would neither change its state nor send
    /// anything.
    pub is_ignored: bool,
    /// Whether the receiver would send an answer that the reader can deliver.
    pub is_answered: bool,
    /// Whether a newer message of the same kind is waiting on the same link.
    pub is_superseded: bool,
}
