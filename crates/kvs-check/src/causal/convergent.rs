//! Causal convergence: all sessions agree on one order of concurrent writes.
//!
//! If a read has two writes of its key among its causes and returns the value of only one, that write has won the
//! conflict. The *conflict order* puts the loser before the winner. A history is convergent if the conflict order and
//! the causal order together have no cycle.
//!
//! The methods here extend [`CausalHistory`], which keeps the causal order. The *causes* of an operation are all that
//! precede it in that order.

use alloc::vec::Vec;

use super::{BadPattern, BadPatternKind, CausalHistory, OperationNumber};

/// The known edges of the conflict order, which puts the loser of two concurrent writes before the winner, and the
/// first cycle found among them.
#[derive(Clone, Debug, Default)]
pub(super) struct Conflicts {
    edges: Vec<ConflictEdge>,
    first_cycle: Option<BadPattern>,
}

impl Conflicts {
    pub(super) fn first_cycle(&self) -> Option<&BadPattern> {
        self.first_cycle.as_ref()
    }
}

/// Two writes of a key, and the read that shows which of them won.
#[derive(Clone, Copy, Debug)]
struct ConflictEdge {
    loser: OperationNumber,
    winner: OperationNumber,
    read: OperationNumber,
}

/// How the search for a path reached a write.
#[derive(Clone, Copy)]
struct PathLink {
    /// The previous write on the path.
    previous: OperationNumber,
    /// The read that showed that this write won a conflict. The search got here along that conflict edge.
    read: OperationNumber,
}

impl CausalHistory {
    /// Adds the conflict edges that a new read implies, and records a violation if one of them closes a cycle.
    pub(super) fn check_conflicts(&mut self, read: OperationNumber) {
        if self.conflicts.first_cycle.is_some() {
            return;
        }
        let Some(winner) = self.winning_write(read) else { return };

        // A write that causally precedes the winner needs no edge.
        let losers: Vec<_> = self
            .writes_of(self.node(read).key)
            .iter()
            .copied()
            .filter(|write| *write != winner && self.is_cause(*write, read) && !self.is_cause(*write, winner))
            .collect();
        for loser in losers {
            self.conflicts.edges.push(ConflictEdge { loser, winner, read });
            let Some(path) = self.find_path(winner, loser) else {
                continue;
            };

            let mut operations = vec![loser, winner];
            for operation in path.into_iter().chain([read]) {
                if !operations.contains(&operation) {
                    operations.push(operation);
                }
            }
            self.conflicts.first_cycle = Some(BadPattern {
                pattern: BadPatternKind::CyclicCf,
                operations,
            });
            return;
        }
    }

    /// Finds a path between two writes along the causal order and the conflict order. Returns the writes and reads on
    /// the path, except for `from`.
    fn find_path(&self, from: OperationNumber, to: OperationNumber) -> Option<Vec<OperationNumber>> {
        let mut links = vec![None; self.nodes.len()];
        let mut stack = vec![from];
        while let Some(write) = stack.pop() {
            if self.is_cause_or_same(write, to) {
                let mut path = path_to(write, &links);
                path.push(to);
                return Some(path);
            }

            // The causal order is transitive, so it is enough to follow it to writes at which a conflict edge begins.
            for &ConflictEdge { loser, winner, read } in &self.conflicts.edges {
                if self.is_cause_or_same(write, loser) && winner != from && links[winner as usize].is_none() {
                    links[winner as usize] = Some(PathLink { previous: write, read });
                    stack.push(winner);
                }
            }
        }
        None
    }
}

/// Follows `links` back from `write` to the start of the search, and returns that path in forward order, without its
/// starting point.
fn path_to(mut write: OperationNumber, links: &[Option<PathLink>]) -> Vec<OperationNumber> {
    let mut path = Vec::new();
    while let Some(PathLink { previous, read }) = links[write as usize] {
        path.push(write);
        path.push(read);
        write = previous;
    }
    path.reverse();
    path
}
