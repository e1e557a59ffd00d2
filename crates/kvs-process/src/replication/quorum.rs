//! Majority quorums, and the counting of votes toward them.

use serde::{Deserialize, Serialize};

use crate::data::SortedSet;
use crate::node_id::NodeId;

/// Returns the size of the smallest majority of `n` nodes. Any two majorities share a node.
pub const fn majority(n: u32) -> u32 {
    n / 2 + 1
}

/// The votes for one candidate or proposal. A repeated vote does not count.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Votes {
    voters: SortedSet<NodeId>,
}

impl Votes {
    /// Adds a vote. Returns the number of votes so far.
    pub fn add(&mut self, voter: NodeId) -> u32 {
        self.voters.insert(voter);
        self.count()
    }

    /// Returns the number of votes.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub fn count(&self) -> u32 {
        self.voters.len() as u32
    }

    /// Returns the nodes that have voted.
    pub fn voters(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.voters.iter().copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_majorities_share_a_member() {
        for n in 1..20 {
            assert!(2 * majority(n) > n);
            assert!(2 * (majority(n) - 1) <= n);
        }
    }

    #[test]
    fn duplicate_votes_count_once() {
        let one = NodeId(1);
        let other = NodeId(2);

        let mut votes = Votes::default();
        assert_eq!([votes.add(one), votes.add(one), votes.add(other)], [1, 1, 2]);
    }
}
