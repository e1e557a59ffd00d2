//! Finds a minimal set of operations that contradict each other, as a proof that a history has no order.
//!
//! The prover makes many *attempts*. Each keeps a subset of the operations, and searches for an order of them. Writes
//! outside the subset act as *helpers*: they may happen at any time or never. If there still is no order, the subset is
//! a proof regardless of what the other operations did. A proof is minimal if no operation can be dropped from it.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::hash::Hash;

use super::events::EventKind;
use super::memo::fingerprint;
use super::search::{OrderSearch, ReturnStatus, SearchStatus};
use crate::model::Model;
use crate::{Budget, Undecided};

/// The budget for checking whether one subset of the operations is contradictory.
const ATTEMPT_BUDGET: Budget = Budget {
    steps: 30_000,
    configurations: 30_000,
};
/// The total budget for shrinking a proof. Comparing two operations costs one unit, and so does each step of the model.
const TOTAL_BUDGET: u64 = 200_000_000;

/// Operations that contradict each other, by number and in order of their calls.
pub(super) struct ShrunkProof {
    pub(super) operations: Vec<u32>,
    /// Whether each operation is known to be needed for the contradiction. False if the budget ran out before that
    /// could be checked.
    pub(super) is_minimal: bool,
}

/// Finds a minimal set of operations that contradict each other, given that the history up to the return event `last`
/// is not linearizable.
pub(super) fn find<M: Model>(model: &M, search: &OrderSearch<M>, last: u32) -> ShrunkProof {
    let mut prover = Prover {
        model,
        operations: operations_up_to(search, last),
        budget: TOTAL_BUDGET,
        has_undecided_attempt: false,
    };
    let suspects = prover.find_contradiction();
    let mut base = Vec::new();
    let mut kept = prover.minimize(&mut base, &suspects);
    kept.sort_unstable();
    if prover.has_undecided_attempt {
        return prover.drop_single_operations(kept);
    }
    ShrunkProof {
        operations: prover.numbers(&kept),
        is_minimal: true,
    }
}

/// An operation and its fingerprint. Equal operations have equal fingerprints.
#[derive(Clone)]
struct Fingerprinted<'a, Op> {
    op: &'a Op,
    fingerprint: u128,
}

impl<'a, Op: Hash> Fingerprinted<'a, Op> {
    fn new(op: &'a Op) -> Self {
        Self {
            op,
            fingerprint: fingerprint(op),
        }
    }
}

struct ProofOperation<'a, Op> {
    number: u32,
    with_outcome: Fingerprinted<'a, Op>,
    /// The operation as it looked before its outcome was known. This form is used when the operation is left out of a
    /// candidate proof, and so may happen at any time or never.
    as_called: Fingerprinted<'a, Op>,
    status: ReturnStatus,
    /// The indices of its call and its return among the events.
    call: usize,
    returned: Option<usize>,
}

/// Collects the operations of the history as they were known at the event `last`.
fn operations_up_to<M: Model>(search: &OrderSearch<M>, last: u32) -> Vec<ProofOperation<'_, M::Op>> {
    let mut operations: Vec<ProofOperation<'_, M::Op>> = Vec::new();
    let mut indices = BTreeMap::new();
    for (event, (number, kind)) in search.events_up_to(last).enumerate() {
        if kind == EventKind::Call {
            indices.insert(number, operations.len());
            let as_called = Fingerprinted::new(search.op_as_called(number));
            operations.push(ProofOperation {
                number,
                with_outcome: as_called.clone(),
                as_called,
                status: ReturnStatus::Open,
                call: event,
                returned: None,
            });
        } else {
            let operation = &mut operations[indices[&number]];
            // `with_outcome` differs from `as_called` only for a refused write, such as a failed compare-and-set. For
            // any other operation, both are the same reference, so there is no need to hash it again.
            if !core::ptr::eq(search.op(number), operation.as_called.op) {
                operation.with_outcome = Fingerprinted::new(search.op(number));
            }
            operation.status = search.status(number);
            operation.returned = Some(event);
        }
    }
    operations
}

/// Shrinks a history to a proof. Its methods refer to operations by their indices in `operations`.
struct Prover<'a, M: Model> {
    model: &'a M,
    operations: Vec<ProofOperation<'a, M::Op>>,
    /// What remains of [`TOTAL_BUDGET`].
    budget: u64,
    /// Whether checking some subset of the operations ran out of budget, which may have left unnecessary operations in
    /// the proof.
    has_undecided_attempt: bool,
}

impl<M: Model> Prover<'_, M> {
    /// Returns a small, but not yet minimal, set of operations that contradict each other, the latest first.
    ///
    /// The violation shows up at the end of the history, so this tries the last operation, then the last two, the last
    /// four, and so on. Each set is also tried together with the earlier operations that could explain its answers.
    fn find_contradiction(&mut self) -> Vec<usize> {
        let mut latest: Vec<usize> = (0..self.operations.len()).collect();
        latest.sort_by_key(|index| {
            let ProofOperation { returned, call, .. } = self.operations[*index];
            core::cmp::Reverse(returned.unwrap_or(call))
        });

        let mut size = 1;
        while size < latest.len() && self.budget > 0 {
            let (window, earlier) = latest.split_at(size);
            if self.try_refute(window) {
                return window.to_vec();
            }

            self.budget = self.budget.saturating_sub((size * earlier.len()) as u64);
            let helpers = earlier.iter().filter(|index| {
                let helper = self.operations[**index].as_called.op;
                window
                    .iter()
                    .any(|suspect| self.model.helps(helper, self.operations[*suspect].with_outcome.op))
            });
            let with_helpers: Vec<usize> = window.iter().chain(helpers).copied().collect();
            if with_helpers.len() > size && self.try_refute(&with_helpers) {
                return with_helpers;
            }
            size *= 2;
        }
        latest
    }

    /// Returns a minimal subset of `candidates` that is contradictory together with `base`, preferring candidates near
    /// the front. Assumes that `base` is contradictory with all candidates, but not by itself.
    ///
    /// This is QuickXplain (Junker, "QuickXplain: preferred explanations and relaxations for over-constrained
    /// problems", 2004).
    fn minimize(&mut self, base: &mut Vec<usize>, candidates: &[usize]) -> Vec<usize> {
        if candidates.len() < 2 || self.budget == 0 {
            return candidates.to_vec();
        }

        let (front, back) = candidates.split_at(candidates.len() / 2);
        let mut needed = self.minimize_with(base, front, back);
        let needed_from_front = self.minimize_with(base, &needed, front);
        needed.extend(needed_from_front);
        needed
    }

    /// Like [`minimize`](Self::minimize), but temporarily adds `extra` to `base`, which may make all candidates
    /// unnecessary.
    fn minimize_with(&mut self, base: &mut Vec<usize>, extra: &[usize], candidates: &[usize]) -> Vec<usize> {
        let length = base.len();
        base.extend(extra);
        let is_enough = !extra.is_empty() && self.try_refute(base);
        let needed = if is_enough {
            Vec::new()
        } else {
            self.minimize(base, candidates)
        };
        base.truncate(length);
        needed
    }

    /// Tries removing each operation from the proof `kept`, one at a time. This catches unnecessary operations that
    /// stayed in because an earlier check ran out of budget.
    fn drop_single_operations(&mut self, mut kept: Vec<usize>) -> ShrunkProof {
        let mut are_all_decided = true;
        let mut index = 0;
        while self.budget > 0 && index < kept.len() {
            let dropped = kept.remove(index);
            match self.attempt(&kept) {
                SearchStatus::Broken(_) => continue,
                SearchStatus::Holds => {}
                SearchStatus::Undecided(_) => are_all_decided = false,
            }
            kept.insert(index, dropped);
            index += 1;
        }
        ShrunkProof {
            operations: self.numbers(&kept),
            is_minimal: are_all_decided && index == kept.len(),
        }
    }

    fn numbers(&self, indices: &[usize]) -> Vec<u32> {
        indices.iter().map(|index| self.operations[*index].number).collect()
    }

    /// Tries to show that the `kept` operations contradict each other. If the budget runs out, records that and returns
    /// false.
    fn try_refute(&mut self, kept: &[usize]) -> bool {
        let status = self.attempt(kept);
        self.has_undecided_attempt |= matches!(status, SearchStatus::Undecided(_));
        matches!(status, SearchStatus::Broken(_))
    }

    /// Searches for an order of the `kept` operations, in which all others may happen at any time or never.
    fn attempt(&mut self, kept: &[usize]) -> SearchStatus {
        let mut kept = kept.to_vec();
        kept.sort_unstable();
        let Some(helpers) = self.helpers(&kept) else {
            self.budget = 0;
            return SearchStatus::Undecided(Undecided::OutOfSteps);
        };

        let steps = ATTEMPT_BUDGET.steps.min(self.budget);
        let mut left = Budget {
            steps,
            ..ATTEMPT_BUDGET
        };
        let status = self.build_search(&kept, &helpers).run(&mut left);
        self.budget -= steps - left.steps;
        status
    }

    /// Returns the writes outside `kept` that could explain the outcome of a kept operation, either directly or by
    /// enabling another such write. Returns None if the budget runs out.
    fn helpers(&mut self, kept: &[usize]) -> Option<Vec<usize>> {
        let Self {
            model,
            operations,
            budget,
            ..
        } = self;
        let mut is_included = vec![false; operations.len()];
        for &index in kept {
            is_included[index] = true;
        }
        let mut helpers = Vec::new();
        let mut to_help: Vec<_> = kept.iter().map(|index| &operations[*index].with_outcome).collect();
        let mut helped = BTreeSet::new();

        while let Some(&Fingerprinted { op, fingerprint }) = to_help.pop() {
            let is_new = helped.insert(fingerprint);
            if !is_new {
                continue;
            }
            *budget = budget.checked_sub(operations.len() as u64)?;
            for (index, ProofOperation { as_called, .. }) in operations.iter().enumerate() {
                if !is_included[index] && !model.is_read(as_called.op) && model.helps(as_called.op, op) {
                    is_included[index] = true;
                    to_help.push(as_called);
                    helpers.push(index);
                }
            }
        }
        helpers.sort_unstable();
        Some(helpers)
    }

    /// Builds a search over the `kept` operations. The writes in `helpers` are added as calls that never return, so
    /// they may take effect at any time or never.
    fn build_search(&self, kept: &[usize], helpers: &[usize]) -> OrderSearch<M> {
        let Self { model, operations, .. } = self;
        let mut search = OrderSearch::new((*model).clone());

        let mut copies: BTreeMap<u128, HelperCopies> = BTreeMap::new();
        for index in helpers {
            let Fingerprinted { op, fingerprint } = operations[*index].as_called;
            let HelperCopies { count, latest } = copies.entry(fingerprint).or_default();
            // A helper that overwrites the whole state is needed at most once before each kept operation, so further
            // copies of it would only slow down the search.
            if *count < kept.len() || !model.determines_state(op) {
                *latest = Some(search.call_after(op.clone(), *latest));
                *count += 1;
            }
        }

        // Replay the calls and returns of the kept operations in their original order.
        let mut events = Vec::new();
        for &index in kept {
            events.push((operations[index].call, index));
            if let Some(returned) = operations[index].returned {
                events.push((returned, index));
            }
        }
        events.sort_unstable();

        let mut numbers = BTreeMap::new();
        for (event, index) in events {
            let ProofOperation {
                with_outcome,
                status,
                call,
                ..
            } = &operations[index];
            if event == *call {
                numbers.insert(index, search.call(with_outcome.op.clone()));
            } else {
                search.returned(numbers[&index], with_outcome.op.clone(), *status);
            }
        }
        search
    }
}

/// Tracks how many copies of the same helper (a write from outside the candidate proof) have been added to a search.
#[derive(Default)]
struct HelperCopies {
    count: usize,
    /// The operation number of the most recently added copy.
    latest: Option<u32>,
}
