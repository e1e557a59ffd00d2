//! Linearizability: every operation seems to happen at one instant between its call and its return.
//!
//! A history grows by [calls](Linearizability::call) and [returns](Linearizability::returned) in the order in which
//! they happened. [`judge`](Linearizability::judge) can be called at any time and continues where it stopped. A history
//! of independent parts (the keys of a store) is linearizable if each part is (Herlihy and Wing, 1990), so each part is
//! searched separately, the smallest first.

pub mod memo;
mod proof;
mod search;

use alloc::vec::Vec;

use search::{Completion, OrderSearch, SearchStatus};

use crate::model::Model;
use crate::{Budget, CheckProgress, Undecided, Verdict};

/// The number of an operation: its index in the order of calls.
pub type OperationNumber = u32;

/// Why a history is not linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotLinearizable {
    /// Operations that contradict each other whatever the others did, in order of their calls.
    pub operations: Vec<OperationNumber>,
    /// Whether all of them are needed. If false, the budget ran out before that was known.
    pub is_minimal: bool,
    /// The operation whose return breaks its part: up to this return the part has no order, up to the one before it
    /// has. Another part may break earlier.
    pub cannot_be_placed: OperationNumber,
}

impl NotLinearizable {
    /// Replaces the numbers of operations. `number` must keep their order, and may give several operations the same
    /// number.
    pub(super) fn renumbered(self, number: impl Fn(OperationNumber) -> u32) -> Self {
        let mut operations: Vec<u32> = self.operations.into_iter().map(&number).collect();
        operations.dedup();
        Self { operations, cannot_be_placed: number(self.cannot_be_placed), is_minimal: self.is_minimal }
    }
}

/// The part of an operation, and its number within that part.
#[derive(Clone, Copy)]
struct PartitionIndex {
    part: u32,
    number: u32,
}

/// A history, and the search for a sequential order of its operations.
#[derive(Clone)]
pub struct Linearizability<M: Model> {
    model: M,
    indices: Vec<PartitionIndex>,
    parts: Vec<Partition<M>>,
    proof: Option<NotLinearizable>,
}

#[derive(Clone)]
struct Partition<M: Model> {
    search: OrderSearch<M>,
    /// The numbers of its operations in the whole history.
    operations: Vec<OperationNumber>,
}

impl<M: Model> Linearizability<M> {
    /// Creates an empty history of a store whose parts each behave like the model.
    pub fn new(model: M) -> Self {
        Self { model, indices: Vec::new(), parts: Vec::new(), proof: None }
    }

    /// Adds the call of an operation on a part. Parts should be numbered from 0 without gaps: a gap costs memory.
    ///
    /// An operation that never returns may take effect at any time after its call, or never.
    pub fn call(&mut self, part: u32, op: M::Op) -> OperationNumber {
        let number = u32::try_from(self.indices.len()).unwrap_or(u32::MAX);
        while self.parts.len() <= part as usize {
            self.parts.push(Partition { search: OrderSearch::new(self.model.clone()), operations: Vec::new() });
        }
        let home = &mut self.parts[part as usize];
        home.operations.push(number);
        self.indices.push(PartitionIndex { part, number: home.search.call(op) });
        number
    }

    /// Adds the return of an operation with its outcome. Ignores operations that were not called or have already
    /// returned.
    pub fn returned(&mut self, operation: OperationNumber, op: M::Op) {
        self.end(operation, Some(op), Completion::Done);
    }

    pub(crate) fn returned_as_called(&mut self, operation: OperationNumber) {
        self.end(operation, None, Completion::Done);
    }

    /// Ends an operation with an unknown outcome: if it took effect at all, then before now.
    pub fn returned_unknown(&mut self, operation: OperationNumber) {
        self.end(operation, None, Completion::MayBeDone);
    }

    fn end(&mut self, operation: OperationNumber, op: Option<M::Op>, end: Completion) {
        let Some(PartitionIndex { part, number }) = self.indices.get(operation as usize).copied() else { return };
        let search = &mut self.parts[part as usize].search;
        if search.end(number) == Completion::Open {
            let op = op.unwrap_or_else(|| search.op(number).clone());
            search.returned(number, op, end);
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.indices.len()
    }

    /// Checks whether the history is linearizable. If the budget runs out, another call continues where this one
    /// stopped.
    pub fn judge(&mut self, budget: Budget) -> Verdict<NotLinearizable> {
        self.judge_watched(budget, &mut |_| {})
    }

    /// Like [`judge`](Self::judge), but tells `watch` how far a long search is, and where an undecided one stopped.
    pub fn judge_watched(&mut self, budget: Budget, watch: &mut dyn FnMut(CheckProgress)) -> Verdict<NotLinearizable> {
        if let Some(proof) = &self.proof {
            return Verdict::Broken(proof.clone());
        }
        let mut left = budget;
        let mut open: Vec<usize> = (0..self.parts.len()).filter(|at| !self.parts[*at].search.is_decided()).collect();
        open.sort_by_key(|at| self.parts[*at].search.len());
        // Work in rounds: a part that is hard to decide must not delay one that is easy to refute.
        let mut round = 10_000;
        let mut why = Undecided::OutOfSteps;
        let mut next_report = CheckProgress::INTERVAL;
        while !open.is_empty() && left.steps > 0 {
            let mut still_open = Vec::new();
            let mut has_progress = false;
            for at in open {
                let mut share = Budget { steps: round.min(left.steps), ..budget };
                let before = share.steps;
                let status = self.parts[at].search.run(&mut share);
                left.steps -= before - share.steps;
                if budget.steps - left.steps >= next_report {
                    next_report += CheckProgress::INTERVAL;
                    watch(self.progress(budget.steps - left.steps));
                }
                match status {
                    SearchStatus::Holds => {}
                    SearchStatus::Broken(event) => {
                        let proof = self.prove(at, event);
                        self.proof = Some(proof.clone());
                        return Verdict::Broken(proof);
                    }
                    SearchStatus::Undecided(reason) => {
                        why = reason;
                        has_progress |= reason == Undecided::OutOfSteps;
                        still_open.push(at);
                    }
                }
            }
            open = still_open;
            round = CheckProgress::INTERVAL.min(round * 4);
            if !has_progress {
                break;
            }
        }
        if open.is_empty() {
            return Verdict::Holds;
        }
        watch(self.progress(budget.steps - left.steps));
        Verdict::Undecided(why)
    }

    fn progress(&self, steps: u64) -> CheckProgress {
        let missing: u64 = self.parts.iter().map(|part| u64::from(part.search.missing())).sum();
        CheckProgress { steps, ordered: self.len() as u64 - missing, total: self.len() as u64 }
    }

    fn prove(&self, part: usize, event: u32) -> NotLinearizable {
        let Partition { search, operations } = &self.parts[part];
        let event = search.shortest_broken(event);
        let whole = |number: u32| operations[number as usize];
        let proof::Core { operations, is_minimal } = proof::core(&self.model, search, event);
        NotLinearizable {
            operations: operations.into_iter().map(whole).collect(),
            is_minimal,
            cannot_be_placed: whole(search.operation_of(event)),
        }
    }
}
