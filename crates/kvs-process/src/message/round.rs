//! A protocol-independent description of voting.
//!
//! In a typical *round*, one server sends a request to all voters and waits for a quorum of replies. A message reports
//! its [`RoundId`] and its [`RoundStep`] through [`Payload::round`](super::Payload::round), so that the `votes` figure
//! can draw the rounds of any protocol.

use alloc::string::String;
use alloc::vec::Vec;

use crate::status::Ballot;

/// Identifies a round of voting. The ID only needs to be unique at the server that collects the votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoundId {
    /// Asks for promises, as phase 1 of Paxos does.
    Prepare(Ballot),
    /// Asks voters to accept a value, as phase 2 of Paxos does. The fields are the ballot and the slot.
    Accept(Ballot, u64),
    /// Asks a read quorum for its values. The field numbers the round. The asking server also votes.
    Read(u64),
    /// Stores a value at a write quorum. The field numbers the round. The asking server also votes.
    Write(u64),
    /// All servers send their votes to each other without being asked, as in Rabia. The fields are the slot and the
    /// number of the round within that slot.
    Exchange(u64, u32),
}

/// The role of a message in a round of voting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoundStep {
    /// Asks a voter for the value that it has, or for a promise.
    Ask {
        /// The question, in a word or two.
        words: String,
        /// In phase 1 of Paxos, the voter must report the values that it has accepted from this log slot on.
        first_slot: u64,
    },
    /// Asks a voter to store this value, given as text. None stands for a no-op.
    Store(Option<String>),
    /// A vote in favor.
    Yes {
        /// The voter's current value, as text. Empty if the vote reports no value.
        has: String,
        /// In a reply to phase 1 of Paxos, the log slots in which the voter has accepted a value.
        slots: Vec<u64>,
        /// The first log slot that the voter still stores. It can't report values for earlier slots.
        first_slot: u64,
    },
    /// A rejection, because the voter has promised this higher ballot.
    No(Ballot),
}

impl RoundStep {
    /// Creates a vote in favor that reports the voter's value, but no slots.
    pub fn yes(has: impl Into<String>) -> Self {
        Self::Yes {
            has: has.into(),
            slots: Vec::new(),
            first_slot: 0,
        }
    }
}
