//! Terms, views and ballots: the ways in which protocols number their successive leaders.

use alloc::string::{String, ToString};
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::node_id::NodeId;

/// A period with at most one leader. Within one protocol, later terms compare as greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub enum Term {
    /// A term that begins with an election, as in Raft. An entry keeps the term in which it was created.
    Election(u64),
    /// A term together with its leader, for protocols such as openraft, in which a term may have several leaders.
    ///
    /// In such a protocol, a server may vote again in the same term, for a candidate with a higher ID. In all other
    /// respects, this is like [`Election`](Self::Election). Term 2 under the leader S3 is shown as `term 2.3`.
    Ranked(u64, NodeId),
    /// A view, as in primary-backup replication. A later view can adopt an entry from an earlier view.
    View(u32),
    /// A Paxos ballot. A later ballot can adopt an entry from an earlier ballot.
    Ballot(Ballot),
}

impl Term {
    /// Whether log entries keep this kind of term forever, so that a term and an index together identify an entry. This
    /// is not true of views and ballots, which can adopt earlier entries.
    pub fn identifies_entries(self) -> bool {
        matches!(self, Self::Election(_) | Self::Ranked(..))
    }

    /// Formats only the number, without the word "term" or "view": `3`, or `2.1` for a ballot.
    pub fn number(self) -> String {
        match self {
            Self::Election(term) => term.to_string(),
            Self::Ranked(term, leader) => format!("{term}.{}", u64::from(leader.0) + 1),
            Self::View(view) => view.to_string(),
            Self::Ballot(ballot) => ballot.to_string(),
        }
    }
}

/// Writes `term 3`, `view 2`, or `2.1` for a ballot.
impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Election(_) | Self::Ranked(..) => write!(f, "term {}", self.number()),
            Self::View(view) => write!(f, "view {view}"),
            Self::Ballot(ballot) => ballot.fmt(f),
        }
    }
}

/// A Paxos ballot, which identifies one attempt to become the leader. Ballots are ordered by `num`, then by proposer.
/// The default ballot is lower than all others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ballot {
    /// The attempt's number, from 1.
    pub num: u32,
    /// The proposer's position among the proposers, counting from 1.
    pub proposer_id: u32,
}

impl Ballot {
    /// Converts the ballot to a [`Term`]. Returns `None` for the default ballot, which stands for "no ballot yet".
    pub fn as_term(self) -> Option<Term> {
        (self != Self::default()).then_some(Term::Ballot(self))
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.num, self.proposer_id)
    }
}
