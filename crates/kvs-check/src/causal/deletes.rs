//! Decides which delete each empty read (a read that found no value) has seen.
//!
//! A read that saw a delete depends on that delete and on all of its causes. But all deletes of a key look the same to
//! a read. So this module guesses a *matching* of empty reads with deletes, rewrites the history as if each delete had
//! written a unique value, and checks the result. If that has a bad pattern, it backtracks to the next matching.
//!
//! The methods here extend [`CausalHistory`]. A [`BadPattern`] is a violation of causal consistency.

use alloc::vec::Vec;

use super::{BadPattern, CausalHistory, CausalNode, CausalNotion, CausalOp, OperationNumber};
use crate::{Budget, Undecided, Verdict};

/// How many pairs of operations count as one step of the search budget. The cost of rewriting a history is measured in
/// pairs because it is quadratic in the number of operations.
const PAIRS_PER_STEP: u64 = 16;

/// The deletes that one empty read may have seen, where None stands for the initial state of the key. The last entry is
/// the current guess, and the others have yet to be tried.
type Guesses = Vec<Option<OperationNumber>>;

/// A copy of a history in which deletes write unique values, and empty reads return them.
struct RewrittenHistory {
    history: CausalHistory,
    /// For each read that found no value in the original history and is included in the copy, the guesses as to which
    /// delete it saw.
    matching: Vec<Guesses>,
}

impl CausalHistory {
    /// Whether some read found nothing after a delete of its key, and so has to be matched with a delete.
    ///
    /// Always false if the history has a [`CausalOp::DeleteKnown`]. Such a delete may leave values behind, so it can't
    /// be rewritten as a write.
    pub(super) fn has_unmatched_reads(&self) -> bool {
        self.nodes.iter().all(|node| node.op != CausalOp::DeleteKnown)
            && self
                .empty_reads()
                .any(|read| self.deletes_before(read).next().is_some())
    }

    /// Searches for a way to match each empty read with the delete that it saw, such that the history has no violation.
    /// If every matching has a violation, returns the first one that the search found.
    pub(super) fn match_deletes(&self, notion: CausalNotion, mut budget: Budget) -> Verdict<BadPattern> {
        // First assume that each read saw the latest delete, as on a single server. Backtracking could take exponential
        // time to reach this matching.
        let latest = self
            .empty_reads()
            .map(|read| vec![self.deletes_before(read).next_back()])
            .collect();
        if self.rewrite(notion, latest).history.find_patterns(notion, budget) == Verdict::Holds {
            return Verdict::Holds;
        }

        let length = self.nodes.len() as u64;
        let steps_per_matching = length + length * length / PAIRS_PER_STEP;
        let mut matching = Vec::new();
        let mut first_pattern = None;
        loop {
            let rewritten = self.rewrite(notion, matching);
            let proof = match rewritten.history.find_patterns(notion, budget) {
                Verdict::Broken(pattern) => first_pattern.get_or_insert(pattern),
                verdict => return verdict,
            };

            matching = rewritten.matching;
            backtrack(&mut matching);
            if matching.is_empty() {
                return Verdict::Broken(proof.clone());
            }
            let Some(steps) = budget.steps.checked_sub(steps_per_matching) else {
                return Verdict::Undecided(Undecided::OutOfSteps);
            };
            budget.steps = steps;
        }
    }

    /// Copies the history so that each empty read returns the unique value of the delete that `matching` guesses for
    /// it. Reads beyond the end of `matching` get fresh guesses.
    ///
    /// The copy stops at its first violation. Later reads can't have caused that violation, so there is no need to try
    /// other guesses for them.
    fn rewrite(&self, notion: CausalNotion, mut matching: Vec<Guesses>) -> RewrittenHistory {
        let mut rewritten = Self::default();
        let mut empty_reads = 0;
        for (number, CausalNode { session, key, op, .. }) in (0..).zip(&self.nodes) {
            let op = match op {
                CausalOp::Write(None) => CausalOp::Write(Some(unique_value(number))),
                CausalOp::Read(values) if values.is_empty() => {
                    if empty_reads == matching.len() {
                        matching.push(self.guesses(number, &rewritten));
                    }
                    let guess = matching[empty_reads].last().copied().flatten();
                    empty_reads += 1;
                    CausalOp::Read(guess.map_or_else(Vec::new, |delete| vec![unique_value(delete)]))
                }
                op => op.clone(),
            };
            rewritten.add(*session, *key, op);

            let diverges = notion == CausalNotion::Convergence && rewritten.conflicts.first_cycle().is_some();
            if rewritten.first_violation.is_some() || diverges {
                break;
            }
        }
        matching.truncate(empty_reads);
        RewrittenHistory {
            history: rewritten,
            matching,
        }
    }

    /// Lists the deletes that an empty `read` may have seen. `rewritten` is the history up to that read.
    ///
    /// Guesses are tried from the end of the list, so the deletes that the reading session already knew of, which add
    /// no causal dependencies, come after the others.
    fn guesses(&self, read: OperationNumber, rewritten: &Self) -> Guesses {
        let CausalNode { key, previous, .. } = *self.node(read);
        let is_known = |write| previous.is_some_and(|previous| rewritten.is_cause_or_same(write, previous));
        let known_writes = || {
            rewritten
                .writes_of(key)
                .iter()
                .copied()
                .filter(|write| is_known(*write))
        };
        // The read can't have seen a delete if its session already knew of a write that replaced the delete.
        let is_replaced = |delete| known_writes().any(|write| rewritten.is_cause(delete, write));

        let unknown = self.deletes_before(read).filter(|delete| !is_known(*delete));
        let known = self.deletes_before(read).filter(|delete| is_known(*delete));
        let mut guesses: Guesses = unknown
            .chain(known)
            .filter(|delete| !is_replaced(*delete))
            .map(Some)
            .collect();
        // The read can only have seen the initial state if its session knew of no write to the key.
        if known_writes().next().is_none() {
            guesses.push(None);
        }
        guesses
    }

    fn empty_reads(&self) -> impl Iterator<Item = OperationNumber> {
        (0..)
            .zip(&self.nodes)
            .filter(|(_, node)| node.op.is_empty_read())
            .map(|(read, _)| read)
    }

    fn deletes_before(&self, read: OperationNumber) -> impl DoubleEndedIterator<Item = OperationNumber> {
        let writes = self.writes_of(self.node(read).key).iter().copied();
        writes.filter(move |write| *write < read && self.node(*write).op == CausalOp::Write(None))
    }
}

/// Advances to the next matching, by switching the latest read that has an untried guess to that guess. Leaves
/// `matching` empty if all guesses have been tried.
fn backtrack(matching: &mut Vec<Guesses>) {
    while let Some(guesses) = matching.last_mut() {
        guesses.pop();
        if !guesses.is_empty() {
            return;
        }
        matching.pop();
    }
}

/// Returns the made-up value that `delete` writes in a rewritten history. These values count down from `u32::MAX` to
/// stay clear of real values, which are small.
fn unique_value(delete: OperationNumber) -> u32 {
    u32::MAX - delete
}
