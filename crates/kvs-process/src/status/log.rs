//! The entries of a replicated log, in a form that is the same for all protocols.
//!
//! A server converts its own entries to [`LogEntry`]s for its status. Figures draw them, and invariants compare them
//! across servers.

use alloc::sync::Arc;
use core::fmt;

use super::Term;
use crate::model::{KVSOperation, Request, RequestId};
use crate::node_id::NodeId;
use crate::replication::{LogCommand, Members};

/// An entry in one server's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogEntry {
    /// The position in the log. Paxos and Rabia call this a slot, and count from 0. Other protocols count from 1.
    pub index: u64,
    /// The command, or `None` if this entry stands for a [gap in the log](EntryState::Hole).
    pub command: Option<LogCommand>,
    /// The term in which the entry was created or accepted, if the server remembers one.
    pub term: Option<Term>,
    /// The entry's progress, as far as this server knows.
    pub state: EntryState,
}

impl LogEntry {
    /// Creates an entry with this index, command, term and state.
    pub fn new(index: u64, command: &LogCommand, term: Option<Term>, state: EntryState) -> Self {
        Self {
            index,
            command: Some(command.clone()),
            term,
            state,
        }
    }

    /// Creates an accepted entry with a client's request. Its index is assigned later, by
    /// [`ServerStatus::with_log`](super::ServerStatus::with_log).
    pub fn of(id: RequestId, op: KVSOperation) -> Self {
        let request = Request::new(id, op);
        Self {
            command: Some(LogCommand::Op(Arc::new(request))),
            ..Self::no_op()
        }
    }

    /// Creates an accepted entry without a request.
    pub fn no_op() -> Self {
        Self::new(0, &LogCommand::Noop, None, EntryState::Accepted)
    }

    /// Creates an accepted entry with a command of any type.
    ///
    /// The command is shown and compared by its `Debug` output, which must therefore be the same on all servers.
    pub fn custom(command: &impl fmt::Debug) -> Self {
        Self {
            command: Some(LogCommand::Custom(format!("{command:?}").into())),
            ..Self::no_op()
        }
    }

    /// Creates an accepted entry that changes the voting members.
    pub fn members(voters: impl IntoIterator<Item = NodeId>) -> Self {
        Self {
            command: Some(LogCommand::Members(Members::new(0, voters))),
            ..Self::no_op()
        }
    }

    /// Creates an accepted entry that begins a joint consensus, in which decisions need a majority of both sets.
    pub fn joint_members(old: impl IntoIterator<Item = NodeId>, new: impl IntoIterator<Item = NodeId>) -> Self {
        Self::custom(&format_args!("{} + {}", Members::new(0, old), Members::new(0, new)))
    }

    /// Adds the number of the term in which the entry was created.
    #[must_use]
    pub fn in_term(self, term: impl Into<u64>) -> Self {
        Self {
            term: Some(Term::Election(term.into())),
            ..self
        }
    }

    /// Adds the term in which the entry was created, and the leader that has created it: see [`Term::Ranked`].
    #[must_use]
    pub fn in_term_of(self, term: impl Into<u64>, leader: NodeId) -> Self {
        Self {
            term: Some(Term::Ranked(term.into(), leader)),
            ..self
        }
    }

    /// Returns the IDs of the requests in the command, in order.
    pub fn requests(&self) -> impl Iterator<Item = RequestId> + '_ {
        self.command
            .iter()
            .flat_map(LogCommand::requests)
            .map(|request| request.id)
    }

    /// Whether the command contains this request.
    pub fn has(&self, id: RequestId) -> bool {
        self.requests().any(|own| own == id)
    }

    /// Whether the server knows that this entry is committed.
    pub(crate) fn is_committed(&self) -> bool {
        self.state >= EntryState::Chosen
    }

    /// Whether `self` and `other` are copies of the same entry. In Raft, equal commands from different terms are
    /// different entries (Raft paper, section 5.3).
    pub fn is_copy_of(&self, other: &Self) -> bool {
        let has_same_origin = match (self.term, other.term) {
            (Some(own), Some(theirs)) if own.identifies_entries() => own == theirs,
            _ => true,
        };
        has_same_origin && self.index == other.index && self.command == other.command
    }
}

/// The progress of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EntryState {
    /// A gap: the server has later entries, but not this one.
    Hole,
    /// Proposed, but not known to be accepted.
    Proposed,
    /// Accepted by this server. It may or may not be chosen.
    Accepted,
    /// Chosen (committed): it will never change.
    Chosen,
    /// Chosen and executed on this server.
    Applied,
}
