//! The status of a server: all that figures, explanations and the search know about it, whatever its protocol.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use crate::log::LogCommand;
use crate::op::RequestId;
use crate::time::Span;

/// A server's part in its protocol. A protocol fills in what it has, and leaves the rest as in [`new`](Self::new).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerStatus {
    /// The current role.
    pub role: ServerRole,
    /// Whether the server leads. A primary does so only when its backups have its state.
    pub leads: bool,
    /// The current term, view or ballot.
    pub term: Option<Term>,
    /// A few words for people, such as `slot 3`, in place of a term. No code reads them.
    pub activity: String,
    /// The newest entries of the log, in order: at most [`LOG_MAX`](Self::LOG_MAX).
    pub log: Vec<LogEntry>,
    /// The index of the entry that the server will execute next. Earlier ones may be in a snapshot, and not in `log`.
    pub next_to_apply: u64,
    /// For a candidate: the votes received and the votes needed.
    pub votes: Option<(u32, u32)>,
    /// The timer that detects failures, such as Raft's election timer: its name, and the longest time it can be set to.
    pub timer: Option<(&'static str, Span)>,
}

impl ServerStatus {
    /// The maximum number of entries in [`log`](Self::log).
    pub const LOG_MAX: usize = 8;

    /// Creates a status with nothing but a role.
    pub fn new(role: ServerRole) -> Self {
        let (activity, log) = (String::new(), Vec::new());
        Self { role, leads: false, term: None, activity, log, next_to_apply: 0, votes: None, timer: None }
    }

    /// Whether the server is a voting member.
    pub fn is_member(&self) -> bool {
        !matches!(self.role, ServerRole::Learner | ServerRole::NotAMember)
    }
}

/// The role that a server has at present.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum ServerRole {
    /// Has been elected.
    Leader,
    /// Waits for a leader's messages.
    Follower,
    /// Asks whether it could win an election.
    #[strum(serialize = "pre-candidate")]
    PreCandidate,
    /// Asks for votes or promises.
    Candidate,
    /// Receives the log, but does not vote yet.
    Learner,
    /// Has not joined the cluster yet, or has left it.
    #[strum(serialize = "not a member")]
    NotAMember,
    /// Orders the requests of a view.
    Primary,
    /// Copies the primary's requests.
    Backup,
    /// Is neither primary nor backup.
    Idle,
    /// Takes part in a view change.
    Changing,
    /// Asks the others for its state after a crash.
    Recovering,
    /// Is the first server of a chain.
    Head,
    /// Is between the ends of a chain.
    Middle,
    /// Is the last server of a chain.
    Tail,
    /// Is the only server of a chain.
    #[strum(serialize = "head and tail")]
    HeadAndTail,
    /// Executes decided requests.
    Replica,
    /// Votes on proposals.
    Acceptor,
    /// Passes requests on.
    Proxy,
    /// Names the primary.
    #[strum(serialize = "view service")]
    ViewService,
    /// Gives out timestamps.
    #[strum(serialize = "timestamp server")]
    TimestampServer,
}

impl ServerRole {
    /// Returns the role's name in lower case.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// The period of one leader. Within a protocol, a later one is greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Term {
    /// A term that begins with an election, as in Raft. An entry keeps the term in which it was created.
    Election(u64),
    /// A view. A later view can take over an entry.
    View(u32),
    /// A ballot of Paxos. A later ballot can take over an entry.
    Ballot(Ballot),
}

/// Writes `term 3`, `view 2`, or `2.1` for a ballot.
impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Election(term) => write!(f, "term {term}"),
            Self::View(view) => write!(f, "view {view}"),
            Self::Ballot(ballot) => ballot.fmt(f),
        }
    }
}

/// The number of an attempt to lead. Ballots are ordered by `num`, then by proposer. The default is lower than all
/// others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ballot {
    /// The attempt's number, from 1.
    pub num: u32,
    /// The proposer's position among the proposers, from 1: L1 is 1.
    pub proposer_id: u32,
}

impl Ballot {
    /// Returns the ballot for a status. The default ballot means that there is none.
    pub(crate) fn as_term(self) -> Option<Term> {
        (self != Self::default()).then_some(Term::Ballot(self))
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.num, self.proposer_id)
    }
}

/// An entry of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogEntry {
    /// Its position in the log. Paxos and Rabia call it a slot, and count from 0; the others count from 1.
    pub index: u64,
    /// The command. None in a [hole](EntryState::Hole).
    pub command: Option<LogCommand>,
    /// The term in which the entry was created or accepted, if the server remembers one.
    pub term: Option<Term>,
    /// The entry's progress, as far as this server knows.
    pub state: EntryState,
}

impl LogEntry {
    pub(crate) fn new(index: u64, command: &LogCommand, term: Option<Term>, state: EntryState) -> Self {
        Self { index, command: Some(command.clone()), term, state }
    }

    /// Returns the IDs of the requests in the command, in order.
    pub fn requests(&self) -> impl Iterator<Item = RequestId> + '_ {
        self.command.iter().flat_map(LogCommand::requests).map(|request| request.id)
    }

    /// Whether the command contains this request.
    pub fn has(&self, id: RequestId) -> bool {
        self.requests().any(|own| own == id)
    }

    /// Whether both are copies of one entry. In Raft, equal commands of different terms are different entries (Raft
    /// paper, section 5.3).
    pub fn is_copy_of(&self, other: &Self) -> bool {
        let has_same_origin = match (self.term, other.term) {
            (Some(Term::Election(own)), Some(Term::Election(theirs))) => own == theirs,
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
