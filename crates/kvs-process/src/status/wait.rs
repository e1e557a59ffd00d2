//! What a server is waiting for, and why.
//!
//! A trace shows what has happened, but only the store knows what it needs. So a server states each of its [`Wait`]s,
//! with the same numbers that its protocol decides by. The simulator adds what only it can know, such as that a missing
//! server has crashed.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use crate::model::{Key, RequestId};
use crate::node_id::NodeId;
use crate::replication::LogCommand;

/// Something that a server can't do yet, with what it needs first.
///
/// ```
/// # use kvs_process::process::NodeId;
/// # use kvs_process::status::Wait;
/// # let acceptors = [NodeId(0), NodeId(1), NodeId(2)];
/// // The reader is told: "To commit slot 3, S1 needs 2 of 3 acceptors, and so far has only 1."
/// let wait = Wait::quorum("commit slot 3", 2, &acceptors)
///     .called("acceptor")
///     .answered_by([NodeId(0)])
///     .because("Any two majorities share an acceptor, so the next leader will hear of this value.");
///
/// assert_eq!(wait.missing(), [NodeId(1), NodeId(2)]);
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wait {
    /// What the server will do when the wait ends, in words that can follow "to": `commit slot 3`. It must not change
    /// while the wait lasts, because the simulator recognizes a wait by it.
    pub goal: String,
    /// What ends the wait.
    pub need: Need,
    /// The servers that could help to end the wait. This includes the waiting server if its own vote counts.
    pub among: Vec<NodeId>,
    /// The word for one of these servers. Its plural must end in "s".
    pub noun: &'static str,
    /// The words beside the tally on the stage, such as `votes for milk`. If this is empty, the goal stands there.
    pub label: String,
    /// Whether the answers are only about a no-op, which a scene may hide.
    pub is_no_op: bool,
    /// The servers that have answered so far.
    pub answered: Vec<NodeId>,
    /// The requests that can't go on until the wait ends.
    pub blocked: Blocked,
    /// The key whose write the wait keeps from readers, if there is one.
    pub key: Option<Key>,
    /// Why the protocol waits, in a sentence or two. It may be empty.
    pub reason: &'static str,
    /// The wait whose end has led to this one, with its answers. A wait that begins and ends in one step is never
    /// stated on its own, so this is the only way for the stage to show its tally.
    pub previous: Option<Box<Self>>,
}

/// What ends a [`Wait`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Need {
    /// Answers from this many servers.
    Answers(usize),
    /// Something that isn't counted, in words that can follow "needs": `the keys of shard B`.
    Other(String),
}

/// The requests that a [`Wait`] holds up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Blocked {
    /// These requests. There are none if the wait is part of some background work.
    Requests(Vec<RequestId>),
    /// Every request that the server's replica group gets, as during an election.
    All,
}

impl Wait {
    /// Creates a wait for answers from any `needed` of the servers `among`.
    pub fn quorum(goal: impl Into<String>, needed: usize, among: &[NodeId]) -> Self {
        Self::new(goal.into(), Need::Answers(needed), among)
    }

    /// Creates a wait for an answer from each of these servers.
    pub fn all(goal: impl Into<String>, servers: &[NodeId]) -> Self {
        Self::quorum(goal, servers.len(), servers)
    }

    /// Creates a wait for something other than answers, such as a lock, or a write that another write depends on.
    /// `sources` are the servers that could provide it. There are none if it only takes time.
    pub fn needing(goal: impl Into<String>, what: impl Into<String>, sources: &[NodeId]) -> Self {
        Self::new(goal.into(), Need::Other(what.into()), sources)
    }

    fn new(goal: String, need: Need, among: &[NodeId]) -> Self {
        Self {
            goal,
            need,
            among: among.to_vec(),
            noun: "server",
            label: String::new(),
            is_no_op: false,
            answered: Vec::new(),
            blocked: Blocked::Requests(Vec::new()),
            key: None,
            reason: "",
            previous: None,
        }
    }

    /// Sets the word for one of the servers, such as `backup`. The default is `server`.
    #[must_use]
    pub fn called(self, noun: &'static str) -> Self {
        Self { noun, ..self }
    }

    /// Sets the words beside the tally, such as `votes for milk`. A small card has room only for the first word.
    #[must_use]
    pub fn counting(self, label: impl Into<String>) -> Self {
        Self {
            label: label.into(),
            ..self
        }
    }

    /// States the log entry that the answers are about.
    #[must_use]
    pub fn about(self, command: &LogCommand) -> Self {
        Self {
            is_no_op: *command == LogCommand::Noop,
            ..self
        }
    }

    /// Adds servers that have answered. Each counts once, and only if it is among those that can end the wait.
    #[must_use]
    pub fn answered_by(mut self, servers: impl IntoIterator<Item = NodeId>) -> Self {
        for server in servers {
            if self.among.contains(&server) && !self.answered.contains(&server) {
                self.answered.push(server);
            }
        }
        self
    }

    /// Sets the requests that the wait holds up.
    #[must_use]
    pub fn blocking(self, requests: impl IntoIterator<Item = RequestId>) -> Self {
        Self {
            blocked: Blocked::Requests(requests.into_iter().collect()),
            ..self
        }
    }

    /// Says that the wait holds up [all requests](Blocked::All).
    #[must_use]
    pub fn blocking_all(self) -> Self {
        Self {
            blocked: Blocked::All,
            ..self
        }
    }

    /// Says that the server hides a write of this key from readers until the wait ends.
    #[must_use]
    pub fn hiding(self, key: &Key) -> Self {
        Self {
            key: Some(key.clone()),
            ..self
        }
    }

    /// Sets the reason for the wait, in a sentence or two.
    #[must_use]
    pub fn because(self, reason: &'static str) -> Self {
        Self { reason, ..self }
    }

    /// Returns the servers that could help to end the wait, and haven't answered yet.
    pub fn missing(&self) -> Vec<NodeId> {
        let mut missing = self.among.clone();
        missing.retain(|server| !self.answered.contains(server));
        missing
    }

    /// Whether the wait holds up no request.
    pub fn is_background(&self) -> bool {
        matches!(&self.blocked, Blocked::Requests(requests) if requests.is_empty())
    }

    /// Whether the wait names this request as one that it holds up.
    pub fn is_for(&self, request: RequestId) -> bool {
        matches!(&self.blocked, Blocked::Requests(requests) if requests.contains(&request))
    }
}
