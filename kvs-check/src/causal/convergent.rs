//! Causal convergence: CO and the conflict order CF together have no cycle. A write precedes another write of the same
//! key in CF if a read that saw the second one had the first among its causes.

use alloc::vec::Vec;

use super::{BadPattern, CausalHistory, OperationNumber, PatternKind};

/// The conflict order as far as it is known, and the first cycle.
#[derive(Clone, Debug, Default)]
pub(super) struct Conflicts {
    /// The first write, the second write, and the read that orders them.
    edges: Vec<(OperationNumber, OperationNumber, OperationNumber)>,
    found: Option<BadPattern>,
}

impl Conflicts {
    pub(super) fn found(&self) -> Option<&BadPattern> {
        self.found.as_ref()
    }
}

impl CausalHistory {
    pub(super) fn check_conflicts(&mut self, read: OperationNumber) {
        if self.convergence.found.is_some() {
            return;
        }
        let Some(second) = self.seen_last(read) else { return };
        let firsts = self.writes_of(self.node(read).key).iter().copied();
        let firsts: Vec<_> = firsts
            .filter(|first| *first != second && self.is_cause(*first, read) && !self.is_cause(*first, second))
            .collect();
        for first in firsts {
            self.convergence.edges.push((first, second, read));
            if let Some(way) = self.way(second, first) {
                let mut operations = vec![first, second];
                for operation in way.into_iter().chain([read]) {
                    if !operations.contains(&operation) {
                        operations.push(operation);
                    }
                }
                self.convergence.found = Some(BadPattern { pattern: PatternKind::CyclicCf, operations });
                return;
            }
        }
    }

    /// Finds a path from one write to another along CO and CF. Returns its writes and reads without the first.
    fn way(&self, from: OperationNumber, to: OperationNumber) -> Option<Vec<OperationNumber>> {
        let mut came_from: Vec<Option<(OperationNumber, Option<OperationNumber>)>> = vec![None; self.nodes.len()];
        let mut open = vec![from];
        while let Some(here) = open.pop() {
            if here == to || self.is_cause(here, to) {
                return Some(walk_back(&came_from, from, here, to));
            }
            // Follow CO only to writes from which CF continues.
            for &(first, second, read) in &self.convergence.edges {
                let is_next = first == here || self.is_cause(here, first);
                if is_next && second != from && came_from[second as usize].is_none() {
                    came_from[second as usize] = Some((here, Some(read)));
                    open.push(second);
                }
            }
        }
        None
    }
}

fn walk_back(
    came_from: &[Option<(OperationNumber, Option<OperationNumber>)>],
    from: OperationNumber,
    last: OperationNumber,
    to: OperationNumber,
) -> Vec<OperationNumber> {
    let mut way = vec![to];
    let mut here = last;
    while here != from {
        way.push(here);
        debug_assert!(came_from[here as usize].is_some(), "the search has come to each write from another one");
        let Some((before, read)) = came_from[here as usize] else { break };
        way.extend(read);
        here = before;
    }
    way.reverse();
    way
}
