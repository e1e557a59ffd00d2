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
use crate::Budget;
use crate::model::Model;

/// The budget of a single attempt.
const ATTEMPT_BUDGET: Budget = Budget {
    steps: 30_000,
    configurations: 30_000,
};
/// The budget of all attempts together, in comparisons of two operations and steps of the model.
const TOTAL_BUDGET: u64 = 200_000_000;

/// Operations that contradict each other, by number and in order of their calls.
pub(super) struct ShrunkProof {
    pub(super) operations: Vec<u32>,
    /// Whether each operation is known to be needed. If false, the budget ran out before that was known.
    pub(super) is_minimal: bool,
}

/// Finds a minimal proof for a history that has no order up to the return event `last`.
pub(super) fn find<M: Model>(model: &M, search: &OrderSearch<M>, last: u32) -> ShrunkProof {
    let mut prover = Prover {
        model,
        operations: operations_up_to(search, last),
        budget: TOTAL_BUDGET,
        is_conclusive: true,
    };
    let suspects = prover.find_contradiction();
    let mut kept = prover.minimize(&mut Vec::new(), &suspects);
    kept.sort_unstable();
    let is_minimal = prover.is_conclusive || prover.drop_single_operations(&mut kept);
    ShrunkProof {
        operations: kept.into_iter().map(|index| prover.operations[index].number).collect(),
        is_minimal,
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
    /// The operation with its outcome.
    known: Fingerprinted<'a, Op>,
    /// The operation as it was called: outside the proof, it may have had this effect at any time, or never.
    possible: Fingerprinted<'a, Op>,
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
            let possible = Fingerprinted::new(search.op_until_return(number));
            operations.push(ProofOperation {
                number,
                known: possible.clone(),
                possible,
                status: ReturnStatus::Open,
                call: event,
                returned: None,
            });
        } else {
            let operation = &mut operations[indices[&number]];
            // Only a refused write has two different forms, so avoid hashing any other operation twice.
            if !core::ptr::eq(search.op(number), operation.possible.op) {
                operation.known = Fingerprinted::new(search.op(number));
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
    /// False once an attempt has run out of budget.
    is_conclusive: bool,
}

impl<M: Model> Prover<'_, M> {
    /// Returns a small, but not yet minimal, set of operations that contradict each other, the latest first.
    ///
    /// The history breaks at its end, so this tries the last operation, then the last two, the last four, and so on.
    /// Each set is also tried together with the earlier operations that could explain its answers.
    fn find_contradiction(&mut self) -> Vec<usize> {
        let mut latest: Vec<usize> = (0..self.operations.len()).collect();
        latest.sort_by_key(|index| {
            let ProofOperation { returned, call, .. } = self.operations[*index];
            core::cmp::Reverse(returned.unwrap_or(call))
        });

        let mut size = 1;
        while size < latest.len() && self.budget > 0 {
            let (window, earlier) = latest.split_at(size);
            if self.is_contradictory(window) {
                return window.to_vec();
            }

            self.budget = self.budget.saturating_sub((size * earlier.len()) as u64);
            let helpers = earlier.iter().filter(|index| {
                let helper = self.operations[**index].possible.op;
                window
                    .iter()
                    .any(|suspect| self.model.helps(helper, self.operations[*suspect].known.op))
            });
            let with_helpers: Vec<usize> = window.iter().chain(helpers).copied().collect();
            if with_helpers.len() > size && self.is_contradictory(&with_helpers) {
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
        let is_enough = !extra.is_empty() && self.is_contradictory(base);
        let needed = if is_enough {
            Vec::new()
        } else {
            self.minimize(base, candidates)
        };
        base.truncate(length);
        needed
    }

    /// Tries to drop each operation in turn, since an undecided attempt may have left unnecessary ones in the proof.
    /// Returns whether all remaining operations are known to be needed.
    fn drop_single_operations(&mut self, kept: &mut Vec<usize>) -> bool {
        let mut is_minimal = true;
        let mut index = 0;
        while self.budget > 0 && index < kept.len() {
            let dropped = kept.remove(index);
            self.is_conclusive = true;
            if self.is_contradictory(kept) {
                continue;
            }
            is_minimal &= self.is_conclusive;
            kept.insert(index, dropped);
            index += 1;
        }
        is_minimal && index == kept.len()
    }

    /// Whether the `kept` operations contradict each other, no matter if and when the others happened. Returns false if
    /// the budget runs out.
    fn is_contradictory(&mut self, kept: &[usize]) -> bool {
        let mut kept = kept.to_vec();
        kept.sort_unstable();
        let Some(helpers) = self.helpers(&kept) else {
            self.budget = 0;
            self.is_conclusive = false;
            return false;
        };

        let steps = ATTEMPT_BUDGET.steps.min(self.budget);
        let mut left = Budget {
            steps,
            ..ATTEMPT_BUDGET
        };
        let status = self.build_search(&kept, &helpers).run(&mut left);
        self.budget -= steps - left.steps;
        self.is_conclusive &= !matches!(status, SearchStatus::Undecided(_));
        matches!(status, SearchStatus::Broken(_))
    }

    /// Returns the other operations that matter: writes that a kept operation or another helper could see. None if the
    /// budget runs out.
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
        let mut to_help: Vec<_> = kept.iter().map(|index| &operations[*index].known).collect();
        let mut helped = BTreeSet::new();

        while let Some(&Fingerprinted { op, fingerprint }) = to_help.pop() {
            if !helped.insert(fingerprint) {
                continue;
            }
            *budget = budget.checked_sub(operations.len() as u64)?;
            for (index, ProofOperation { possible, .. }) in operations.iter().enumerate() {
                if !is_included[index] && !model.is_read(possible.op) && model.helps(possible.op, op) {
                    is_included[index] = true;
                    to_help.push(possible);
                    helpers.push(index);
                }
            }
        }
        helpers.sort_unstable();
        Some(helpers)
    }

    /// Builds a history of the kept operations in which the helpers may happen at any time or never.
    fn build_search(&self, kept: &[usize], helpers: &[usize]) -> OrderSearch<M> {
        let Self { model, operations, .. } = self;
        let mut search = OrderSearch::new((*model).clone());

        // For each fingerprint, how many such helpers have been added, and the number of the latest.
        let mut equal: BTreeMap<u128, (usize, Option<u32>)> = BTreeMap::new();
        for index in helpers {
            let Fingerprinted { op, fingerprint } = operations[*index].possible;
            let (count, last) = equal.entry(fingerprint).or_default();
            // If the operation leads to the same state from anywhere, one copy per kept operation is enough.
            if *count < kept.len() || !model.determines_state(op) {
                *last = Some(search.call_after(op.clone(), *last));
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
                known, status, call, ..
            } = &operations[index];
            if event == *call {
                numbers.insert(index, search.call(known.op.clone()));
            } else {
                search.returned(numbers[&index], known.op.clone(), *status);
            }
        }
        search
    }
}
