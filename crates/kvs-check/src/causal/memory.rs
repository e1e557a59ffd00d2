//! Causal memory: for each session, the operations that it knows of have an order in which each of its reads returns
//! the latest write.
//!
//! The check computes a *happened-before* order for each session. It starts from the causal order, and applies one rule
//! until nothing changes: if a read of the session saw a write, then every other write of that key that happened before
//! the read also happened before that write. Causal memory is violated if this creates a cycle, or puts a write before
//! a read that found nothing.
//!
//! The methods here extend [`CausalHistory`], which keeps the causal order. A *session* is the sequence of one client's
//! operations.

use alloc::vec::Vec;

use fixedbitset::FixedBitSet;

use super::{BadPattern, BadPatternKind, CausalHistory, OperationNumber};
use crate::{Budget, Undecided, Verdict};

impl CausalHistory {
    /// Checks every session for violations of causal memory. `budget` limits the total work across all sessions.
    pub(super) fn check_memory(&self, mut budget: Budget) -> Verdict<BadPattern> {
        let mut is_undecided = false;
        for last in self.last_in_session.iter().flatten() {
            match self.check_session_memory(*last, &mut budget) {
                Verdict::Holds => {}
                Verdict::Undecided(_) => is_undecided = true,
                broken @ Verdict::Broken(_) => return broken,
            }
        }
        if is_undecided {
            Verdict::Undecided(Undecided::OutOfSteps)
        } else {
            Verdict::Holds
        }
    }

    /// Checks the session whose latest operation is `last`.
    fn check_session_memory(&self, last: OperationNumber, budget: &mut Budget) -> Verdict<BadPattern> {
        let mut reads: Vec<_> = core::iter::once(last)
            .chain(self.earlier_in_session(last))
            .filter(|operation| self.node(*operation).op.is_read())
            .collect();
        reads.reverse();
        if reads.is_empty() {
            return Verdict::Holds;
        }

        // Copying the causal order costs one step per operation.
        let Some(steps) = budget.steps.checked_sub(self.nodes.len() as u64) else {
            return Verdict::Undecided(Undecided::OutOfSteps);
        };
        budget.steps = steps;

        let mut order = HappenedBefore::new(self, last);
        match order.saturate(&reads, budget) {
            Verdict::Holds => reads
                .iter()
                .find_map(|read| order.find_missed_write(*read))
                .map_or(Verdict::Holds, Verdict::Broken),
            verdict => verdict,
        }
    }
}

/// The happened-before order of one session.
struct HappenedBefore<'a> {
    history: &'a CausalHistory,
    /// The latest operation of the session. The session knows of this operation and its causes.
    last: OperationNumber,
    /// For each operation, the operations that happened before it.
    pasts: Vec<FixedBitSet>,
}

impl<'a> HappenedBefore<'a> {
    fn new(history: &'a CausalHistory, last: OperationNumber) -> Self {
        let pasts = history.nodes.iter().map(|node| node.past.clone()).collect();
        Self { history, last, pasts }
    }

    /// Orders writes as the session's `reads` require, until nothing changes or a cycle appears.
    fn saturate(&mut self, reads: &[OperationNumber], budget: &mut Budget) -> Verdict<BadPattern> {
        let history = self.history;
        loop {
            let mut has_changed = false;
            for &read in reads {
                let Some(winner) = history.winning_write(read) else {
                    continue;
                };
                for &write in history.writes_of(history.node(read).key) {
                    if !budget.try_spend_step() {
                        return Verdict::Undecided(Undecided::OutOfSteps);
                    }
                    let needs_edge = write != winner && self.precedes(write, read) && !self.precedes(write, winner);
                    if !needs_edge {
                        continue;
                    }
                    if self.precedes(winner, write) {
                        return Verdict::Broken(BadPattern {
                            pattern: BadPatternKind::CyclicHb,
                            operations: vec![write, winner, read],
                        });
                    }

                    budget.charge(self.pasts.len() as u64);
                    self.add_edge(write, winner);
                    has_changed = true;
                }
            }
            if !has_changed {
                return Verdict::Holds;
            }
        }
    }

    /// Puts `first` before `second`, and keeps the order transitive among the operations that the session knows of.
    fn add_edge(&mut self, first: OperationNumber, second: OperationNumber) {
        let mut predecessors = self.pasts[first as usize].clone();
        predecessors.grow(self.pasts.len());
        predecessors.insert(first as usize);

        for (operation, past) in (0..).zip(&mut self.pasts) {
            let is_affected = operation == second || past.contains(second as usize);
            if is_affected && self.history.is_cause_or_same(operation, self.last) {
                past.union_with(&predecessors);
            }
        }
    }

    /// Returns a violation if `read` found nothing, although a write of its key happened before it and the key was
    /// never deleted.
    fn find_missed_write(&self, read: OperationNumber) -> Option<BadPattern> {
        let node = self.history.node(read);
        if !node.op.is_empty_read() || self.history.deletes_of(node.key).next().is_some() {
            return None;
        }
        let write = self
            .history
            .writes_of(node.key)
            .iter()
            .find(|write| self.precedes(**write, read))?;
        Some(BadPattern {
            pattern: BadPatternKind::WriteHbInitRead,
            operations: vec![*write, read],
        })
    }

    fn precedes(&self, first: OperationNumber, second: OperationNumber) -> bool {
        self.pasts[second as usize].contains(first as usize)
    }
}
