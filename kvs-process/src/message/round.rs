use alloc::string::String;
use alloc::vec::Vec;

use crate::status::Ballot;

/// Identifies a round of votes among those of the server that asks, or that counts them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoundId {
    /// Asks for promises, as phase 1 of Paxos does.
    Prepare(Ballot),
    /// Asks to accept a value for a slot, as phase 2 of Paxos does.
    Accept(Ballot, u64),
    /// Asks a read quorum for its values. The server that asks has a vote, too.
    Read(u64),
    /// Stores a value at a write quorum. The server that asks has a vote, too.
    Write(u64),
    /// All servers send their votes on a slot to each other, and none asks. The second number counts these rounds.
    Exchange(u64, u32),
}

/// The part that a message has in a round of votes, for the figure `votes`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoundStep {
    /// Asks a voter for the value that it has, or for a promise.
    Ask {
        /// The question, in a word or two.
        words: String,
        /// The first slot that a promise must report.
        first_slot: u64,
    },
    /// Asks a voter to store this value. None stands for a no-op.
    Store(Option<String>),
    /// Agrees.
    Yes {
        /// The value that the voter reports to have. It may be empty.
        has: String,
        /// The slots that a promise reports.
        slots: Vec<u64>,
        /// The first slot that the voter has not deleted.
        first_slot: u64,
    },
    /// Refuses, because the voter has promised this higher ballot.
    No(Ballot),
}

impl RoundStep {
    /// Creates a vote that reports this value, and no slots.
    pub fn yes(has: impl Into<String>) -> Self {
        Self::Yes { has: has.into(), slots: Vec::new(), first_slot: 0 }
    }
}
