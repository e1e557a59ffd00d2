//! The moves that the picture of a puzzle offers.

use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::invariant::Sequence;
use kvs_sim::moves::{MessageName, MoveInput};

/// A button: a timer or a reboot of a server, or a request of a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// The server or the person; None if it is about neither.
    pub node: Option<NodeId>,
    /// The label.
    pub label: String,
    /// The move.
    pub action: MoveInput,
}

/// A message that the reader can deliver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitingMessage {
    /// Its ID in this run.
    pub id: Sequence,
    /// Its name in a move.
    pub name: MessageName,
    /// The text of its label.
    pub words: String,
    /// Its ballot, or the term in which it was sent.
    pub term: Option<Term>,
    /// Whether its receiver would neither change nor send anything.
    pub is_ignored: bool,
    /// Whether its receiver would send an answer that the reader can deliver.
    pub is_answered: bool,
    /// Whether a newer message of its kind waits on its link.
    pub is_superseded: bool,
}
