//! Finds a minimal set of operations that contradict each other, as a proof that a history has no order.
//!
//! An operation outside the proof may have happened at any time or never. So the proof holds whatever the others did.
//! It is minimal if all of its operations are needed.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::hash::Hash;

use super::memo::fingerprint;
use super::search::{Completion, OrderSearch, SearchStatus};
use crate::Budget;
use crate::model::Model;

const ATTEMPT: Budget = Budget { steps: 30_000, configurations: 30_000 };
/// The budget of all attempts together, in comparisons of two operations and steps of the model.
const ATTEMPTS: u64 = 200_000_000;

/// Operations that contradict each other, by number and in order of their calls.
pub(super) struct Core {
    pub(super) operations: Vec<u32>,
    /// Whether each of them is known to be needed. If false, the budget ran out before that was known.
    pub(super) is_minimal: bool,
}

/// Finds a minimal proof for a history that has no order up to this return.
pub(super) fn core<M: Model>(model: &M, search: &OrderSearch<M>, last: u32) -> Core {
    let mut prover = Prover { model, operations: operations_up_to(search, last), budget: ATTEMPTS, is_sure: true };
    let suspects = prover.find_contradiction();
    let mut kept = prover.needed(&mut Vec::new(), false, &suspects);
    kept.sort_unstable();
    let is_minimal = prover.is_sure || prover.drop_single_operations(&mut kept);
    Core { operations: kept.into_iter().map(|at| prover.operations[at].number).collect(), is_minimal }
}

/// An operation and its fingerprint. Equal operations have equal fingerprints.
type Fingerprinted<'a, Op> = (&'a Op, u128);

struct ProofOperation<'a, Op> {
    number: u32,
    /// The operation with its outcome.
    known: Fingerprinted<'a, Op>,
    /// The operation as it was called: outside the proof, it may have had this effect at any time, or never.
    possible: Fingerprinted<'a, Op>,
    end: Completion,
    /// The indices of its call and its return among the events.
    call: usize,
    returned: Option<usize>,
}

fn with_fingerprint<Op: Hash>(op: &Op) -> Fingerprinted<'_, Op> {
    (op, fingerprint(op))
}

fn operations_up_to<M: Model>(search: &OrderSearch<M>, last: u32) -> Vec<ProofOperation<'_, M::Op>> {
    let mut operations: Vec<ProofOperation<'_, M::Op>> = Vec::new();
    let mut indices = BTreeMap::new();
    for (index, (number, is_call)) in search.events_up_to(last).enumerate() {
        if is_call {
            indices.insert(number, operations.len());
            let possible = with_fingerprint(search.op_until_return(number));
            operations.push(ProofOperation {
                number,
                known: possible,
                possible,
                end: Completion::Open,
                call: index,
                returned: None,
            });
        } else {
            let operation = &mut operations[indices[&number]];
            if !core::ptr::eq(search.op(number), operation.possible.0) {
                operation.known = with_fingerprint(search.op(number));
            }
            operation.end = search.end(number);
            operation.returned = Some(index);
        }
    }
    operations
}

struct Prover<'a, M: Model> {
    model: &'a M,
    operations: Vec<ProofOperation<'a, M::Op>>,
    budget: u64,
    /// False once an attempt has run out of budget.
    is_sure: bool,
}

impl<M: Model> Prover<'_, M> {
    /// Returns operations that contradict each other, the latest first. Returns few if few suffice.
    ///
    /// The history breaks at its end, so this tries the last operation, then the last two, the last four, and so on.
    /// Each set is also tried together with all operations that could explain what it saw.
    fn find_contradiction(&mut self) -> Vec<usize> {
        let mut latest: Vec<usize> = (0..self.operations.len()).collect();
        latest.sort_by_key(|at| {
            let ProofOperation { returned, call, .. } = self.operations[*at];
            core::cmp::Reverse(returned.unwrap_or(call))
        });
        let mut size = 1;
        while size < latest.len() && self.budget > 0 {
            let (window, earlier) = latest.split_at(size);
            if self.contradict(window) {
                return window.to_vec();
            }
            self.budget = self.budget.saturating_sub((size * earlier.len()) as u64);
            let explains = |at: &&usize| {
                let helper = self.operations[**at].possible.0;
                window.iter().any(|by| self.model.helps(helper, self.operations[*by].known.0))
            };
            let with_help: Vec<usize> = window.iter().chain(earlier.iter().filter(explains)).copied().collect();
            if with_help.len() > size && self.contradict(&with_help) {
                return with_help;
            }
            size *= 2;
        }
        latest
    }

    /// Returns a minimal subset of `among` that contradicts itself together with `base`, given that all of `among`
    /// does. This is QuickXplain (Junker, "QuickXplain: preferred explanations and relaxations for over-constrained
    /// problems", 2004). Prefers the first operations.
    fn needed(&mut self, base: &mut Vec<usize>, has_grown: bool, among: &[usize]) -> Vec<usize> {
        if has_grown && self.contradict(base) {
            return Vec::new();
        }
        if among.len() < 2 || self.budget == 0 {
            return among.to_vec();
        }
        let (first, second) = among.split_at(among.len() / 2);
        let length = base.len();
        base.extend(first);
        let mut needed = self.needed(base, true, second);
        base.truncate(length);
        base.extend(&needed);
        let of_first = self.needed(base, !needed.is_empty(), first);
        base.truncate(length);
        needed.extend(of_first);
        needed
    }

    /// Drops single operations that an earlier attempt could not decide on. Returns whether all that remain are needed.
    fn drop_single_operations(&mut self, kept: &mut Vec<usize>) -> bool {
        let mut is_minimal = true;
        let mut at = 0;
        while self.budget > 0 && at < kept.len() {
            let spared = kept.remove(at);
            self.is_sure = true;
            if self.contradict(kept) {
                continue;
            }
            is_minimal &= self.is_sure;
            kept.insert(at, spared);
            at += 1;
        }
        is_minimal && at == kept.len()
    }

    /// Whether these operations contradict each other, whenever the others happened, if at all. Also returns false if
    /// the budget runs out.
    fn contradict(&mut self, kept: &[usize]) -> bool {
        let mut kept = kept.to_vec();
        kept.sort_unstable();
        let Some(helpers) = self.helpers(&kept) else {
            (self.budget, self.is_sure) = (0, false);
            return false;
        };
        let steps = ATTEMPT.steps.min(self.budget);
        let mut left = Budget { steps, ..ATTEMPT };
        let status = self.search(&kept, &helpers).run(&mut left);
        self.budget -= steps - left.steps;
        self.is_sure &= !matches!(status, SearchStatus::Undecided(_));
        matches!(status, SearchStatus::Broken(_))
    }

    /// Returns the other operations that matter: writes that a kept operation or another helper could see. None if the
    /// budget runs out.
    fn helpers(&mut self, kept: &[usize]) -> Option<Vec<usize>> {
        let Self { model, operations, budget, .. } = self;
        let mut is_known = vec![false; operations.len()];
        kept.iter().for_each(|at| is_known[*at] = true);
        let mut helpers = Vec::new();
        let mut to_help: Vec<_> = kept.iter().map(|at| operations[*at].known).collect();
        let mut helped = BTreeSet::new();
        while let Some((by, fingerprint)) = to_help.pop() {
            if !helped.insert(fingerprint) {
                continue;
            }
            *budget = budget.checked_sub(operations.len() as u64)?;
            for (at, ProofOperation { possible, .. }) in operations.iter().enumerate() {
                if !is_known[at] && !model.is_read(possible.0) && model.helps(possible.0, by) {
                    is_known[at] = true;
                    to_help.push(*possible);
                    helpers.push(at);
                }
            }
        }
        helpers.sort_unstable();
        Some(helpers)
    }

    /// Builds a history of the kept operations in which the helpers may happen at any time or never.
    fn search(&self, kept: &[usize], helpers: &[usize]) -> OrderSearch<M> {
        let Self { model, operations, .. } = self;
        let mut search = OrderSearch::new((*model).clone());
        // The number of equal helpers by fingerprint, and the last one.
        let mut equal: BTreeMap<u128, (usize, Option<u32>)> = BTreeMap::new();
        for at in helpers {
            let (op, fingerprint) = operations[*at].possible;
            let (count, last) = equal.entry(fingerprint).or_default();
            // If the operation leads to the same state from anywhere, one copy per kept operation is enough.
            if *count < kept.len() || !model.settles(op) {
                *last = Some(search.call_like(op.clone(), *last));
                *count += 1;
            }
        }
        let mut events: Vec<(usize, usize, bool)> = Vec::new();
        for &at in kept {
            events.push((operations[at].call, at, true));
            events.extend(operations[at].returned.map(|index| (index, at, false)));
        }
        events.sort_unstable();
        let mut numbers = BTreeMap::new();
        for (_, at, is_call) in events {
            let ProofOperation { known: (op, _), end, .. } = &operations[at];
            if is_call {
                numbers.insert(at, search.call((*op).clone()));
            } else {
                search.returned(numbers[&at], (*op).clone(), *end);
            }
        }
        search
    }
}
