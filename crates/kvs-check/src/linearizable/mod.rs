//! Linearizability: every operation seems to happen at one instant between its call and its return.
//!
//! A history grows by [calls](Linearizability::call) and [returns](Linearizability::returned) in the order in which
//! they happened. [`judge`](Linearizability::judge) can be called at any time and continues where it stopped. A history
//! of independent parts (the keys of a store) is linearizable if each part is (Herlihy and Wing, 1990), so each part is
//! searched separately, the smallest first.
//!
//! `search` looks for an order of one part. It keeps the calls and returns in `events`, and the visited configurations
//! in [`memo`]. If there is no order, `proof` narrows the history down to a few operations that contradict each other.

mod events;
pub mod memo;
mod proof;
mod search;

use alloc::vec::Vec;

use search::{OrderSearch, ReturnStatus, SearchStatus};

use crate::model::Model;
use crate::{Budget, CheckProgress, Undecided, Verdict};

/// The number of search steps that each independent part of a history, such as a key, gets in the first round. Parts
/// that are still undecided get more steps in later rounds.
const FIRST_ROUND_STEPS: u64 = 10_000;
/// The factor by which the steps per part grow from one round to the next.
const ROUND_GROWTH: u64 = 4;

/// The number of an operation: its index in the order of calls.
pub type OperationNumber = u32;

/// Why a history is not linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotLinearizable {
    /// Operations that contradict each other whatever the others did, in order of their calls.
    pub operations: Vec<OperationNumber>,
    /// Whether each of the `operations` is known to be needed for the contradiction. False if the budget ran out before
    /// that could be checked.
    pub is_minimal: bool,
    /// The operation whose return reveals the violation: until then, the operations on its part of the store (such as
    /// its key) had a valid order. Another part may have an earlier violation.
    pub cannot_be_placed: OperationNumber,
}

impl NotLinearizable {
    /// Maps each operation number through `number`. The mapping must preserve the order of the operations, but may give
    /// several of them the same number.
    pub(super) fn renumbered(self, number: impl Fn(OperationNumber) -> u32) -> Self {
        let mut operations: Vec<u32> = self.operations.into_iter().map(&number).collect();
        operations.dedup();
        Self {
            operations,
            cannot_be_placed: number(self.cannot_be_placed),
            is_minimal: self.is_minimal,
        }
    }
}

/// Locates an operation: the independent part of the store (such as a key) that it belongs to, and its number within
/// that part.
#[derive(Clone, Copy)]
struct PartIndex {
    part: u32,
    number: u32,
}

/// A history, and the search for a sequential order of its operations.
#[derive(Clone)]
pub struct Linearizability<M: Model> {
    model: M,
    /// For each operation, where to find it in `parts`.
    indices: Vec<PartIndex>,
    parts: Vec<Part<M>>,
    /// The violation, once one is found. Later operations can't undo it.
    proof: Option<NotLinearizable>,
}

/// The history of one independent part of the store.
#[derive(Clone)]
struct Part<M: Model> {
    search: OrderSearch<M>,
    /// Maps the part's own operation numbers to those of the whole history.
    operations: Vec<OperationNumber>,
}

impl<M: Model> Linearizability<M> {
    /// Creates an empty history. Each independent part of the store, such as a key, is checked against its own copy of
    /// `model`.
    pub fn new(model: M) -> Self {
        Self {
            model,
            indices: Vec::new(),
            parts: Vec::new(),
            proof: None,
        }
    }

    /// Adds the call of an operation on one independent part of the store, such as a key. Number the parts
    /// consecutively from 0, because unused numbers still take up memory.
    ///
    /// An operation that never returns may take effect at any time after its call, or never.
    pub fn call(&mut self, part: u32, op: M::Op) -> OperationNumber {
        let number = u32::try_from(self.indices.len()).unwrap_or(u32::MAX);
        while self.parts.len() <= part as usize {
            self.parts.push(Part {
                search: OrderSearch::new(self.model.clone()),
                operations: Vec::new(),
            });
        }
        let Part { search, operations } = &mut self.parts[part as usize];
        operations.push(number);
        let number_in_part = search.call(op);
        self.indices.push(PartIndex {
            part,
            number: number_in_part,
        });
        number
    }

    /// Adds the return of an operation with its outcome. Ignores operations that were not called or have already
    /// returned.
    pub fn returned(&mut self, operation: OperationNumber, op: M::Op) {
        self.add_return(operation, Some(op), ReturnStatus::Done);
    }

    /// Adds the return of an operation that did exactly what its call described.
    pub(crate) fn returned_as_called(&mut self, operation: OperationNumber) {
        self.add_return(operation, None, ReturnStatus::Done);
    }

    /// Adds the return of an operation with an unknown outcome. It has either taken effect by now or never will.
    pub fn returned_unknown(&mut self, operation: OperationNumber) {
        self.add_return(operation, None, ReturnStatus::Unknown);
    }

    /// Adds a return. `op` is the operation with its outcome, or None to keep the operation as it was called.
    fn add_return(&mut self, operation: OperationNumber, op: Option<M::Op>, status: ReturnStatus) {
        let Some(PartIndex { part, number }) = self.indices.get(operation as usize).copied() else {
            return;
        };
        let search = &mut self.parts[part as usize].search;
        if search.status(number) == ReturnStatus::Open {
            let op = op.unwrap_or_else(|| search.op(number).clone());
            search.returned(number, op, status);
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.indices.len()
    }

    /// Checks whether the history is linearizable. If the budget runs out, another call continues where this one
    /// stopped.
    pub fn judge(&mut self, budget: Budget) -> Verdict<NotLinearizable> {
        self.judge_with_progress(budget, &mut |_| {})
    }

    /// Like [`judge`](Self::judge), but reports progress to `watch` periodically, and once more if the search gives up.
    pub fn judge_with_progress(
        &mut self,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Verdict<NotLinearizable> {
        if let Some(proof) = &self.proof {
            return Verdict::Broken(proof.clone());
        }

        // Let the parts of the history take turns, so that a part that is hard to decide doesn't keep us from finding
        // an obvious violation in another.
        let mut undecided = self.undecided_parts();
        let mut spent = 0;
        let mut round_steps = FIRST_ROUND_STEPS;
        let mut why = Undecided::OutOfSteps;
        let mut next_report = CheckProgress::INTERVAL;
        while !undecided.is_empty() && spent < budget.steps {
            let mut still_undecided = Vec::new();
            let mut can_more_steps_help = false;
            for part in undecided {
                let granted = round_steps.min(budget.steps - spent);
                let mut share = Budget {
                    steps: granted,
                    ..budget
                };
                let status = self.parts[part].search.run(&mut share);
                spent += granted - share.steps;
                if spent >= next_report {
                    next_report += CheckProgress::INTERVAL;
                    watch(self.progress(spent));
                }

                match status {
                    SearchStatus::Holds => {}
                    SearchStatus::Broken(event) => {
                        let proof = self.prove(part, event);
                        self.proof = Some(proof.clone());
                        return Verdict::Broken(proof);
                    }
                    SearchStatus::Undecided(reason) => {
                        why = reason;
                        can_more_steps_help |= reason == Undecided::OutOfSteps;
                        still_undecided.push(part);
                    }
                }
            }
            undecided = still_undecided;
            // Progress is only reported between calls of `run`, so limit each call to the reporting interval.
            round_steps = CheckProgress::INTERVAL.min(round_steps * ROUND_GROWTH);
            if !can_more_steps_help {
                break;
            }
        }

        if undecided.is_empty() {
            return Verdict::Holds;
        }
        watch(self.progress(spent));
        Verdict::Undecided(why)
    }

    /// Returns the parts that still need a search, the smallest first.
    fn undecided_parts(&self) -> Vec<usize> {
        let mut undecided: Vec<usize> = (0..self.parts.len())
            .filter(|part| !self.parts[*part].search.is_decided())
            .collect();
        undecided.sort_by_key(|part| self.parts[*part].search.len());
        undecided
    }

    fn progress(&self, steps: u64) -> CheckProgress {
        let unordered: u64 = self.parts.iter().map(|part| u64::from(part.search.unordered())).sum();
        CheckProgress {
            steps,
            ordered: self.len() as u64 - unordered,
            total: self.len() as u64,
        }
    }

    /// Finds the operations of `part` that contradict each other, given that its history up to `event` is not
    /// linearizable.
    fn prove(&self, part: usize, event: u32) -> NotLinearizable {
        let Part { search, operations } = &self.parts[part];
        let event = search.first_broken_event(event);
        let global_number = |number: u32| operations[number as usize];
        let proof::ShrunkProof { operations, is_minimal } = proof::find(&self.model, search, event);
        NotLinearizable {
            operations: operations.into_iter().map(global_number).collect(),
            is_minimal,
            cannot_be_placed: global_number(search.operation_of(event)),
        }
    }
}
