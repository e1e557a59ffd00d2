//! The four session guarantees (Terry et al., "Session guarantees for weakly consistent replicated data", 1994).
//!
//! Each guarantee names certain writes that a read must reflect. When a read turns out to be stale, this module goes
//! through these writes to find out which guarantees the read has broken.
//!
//! The methods here extend [`CausalHistory`]. A *session* is the sequence of one client's operations, and the *sources*
//! of a read are the writes that it saw.

use alloc::vec::Vec;

use super::{CausalHistory, CausalNode, CausalOp, OperationNumber};
use crate::Verdict;

/// A guarantee to the operations of one session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SessionGuarantee {
    /// A read sees the earlier writes of its session, or newer ones.
    ReadYourWrites,
    /// A read sees what its session has read before, or something newer.
    MonotonicReads,
    /// A session that sees a write also sees the earlier writes of the session that made it.
    MonotonicWrites,
    /// A session that sees a write also sees what the writing session had read before it.
    WritesFollowReads,
}

/// For each guarantee, the operations that broke it first.
#[derive(Clone, Debug, Default)]
pub(super) struct FirstViolations([Option<Vec<OperationNumber>>; 4]);

impl CausalHistory {
    /// Checks whether every session kept a guarantee. If not, returns the operations that prove it, causes before
    /// effects.
    pub fn judge_sessions(&self, guarantee: SessionGuarantee) -> Verdict<Vec<OperationNumber>> {
        self.verdict(self.session_violations.0[guarantee as usize].clone())
    }

    /// Finds the session guarantees that a stale `read` breaks, and records a violation for each one that wasn't
    /// already broken.
    pub(super) fn check_sessions(&mut self, read: OperationNumber) {
        // The check borrows the whole history, so move the violations out while it adds to them.
        let violations = core::mem::take(&mut self.session_violations);
        let mut check = StaleReadCheck {
            history: self,
            read,
            violations,
        };
        for earlier in self.earlier_in_session(read) {
            check.compare_with_earlier(earlier);
        }
        check.compare_returned_values();
        self.session_violations = check.violations;
    }
}

/// Finds the guarantees that one stale read breaks.
struct StaleReadCheck<'a> {
    history: &'a CausalHistory,
    read: OperationNumber,
    violations: FirstViolations,
}

impl StaleReadCheck<'_> {
    /// Checks that the read reflects what an `earlier` operation of its session wrote or saw.
    fn compare_with_earlier(&mut self, earlier: OperationNumber) {
        let history = self.history;
        if let Some(outdated) = self.outdated_by(earlier) {
            self.report(SessionGuarantee::ReadYourWrites, outdated, &[earlier]);
        }

        let seen_earlier = &history.node(earlier).sources;
        for &seen in seen_earlier {
            if let Some(outdated) = self.outdated_by(seen) {
                // The earlier read may have returned a value together with its replacement. Seeing the old value again
                // is not a step back in that case.
                let is_repeat = !outdated.is_empty() && outdated.iter().all(|write| seen_earlier.contains(write));
                if !is_repeat {
                    self.report(SessionGuarantee::MonotonicReads, outdated, &[seen, earlier]);
                }
            }

            // Writes of the session itself are covered by read-your-writes.
            if !self.is_same_session(seen, self.read) {
                self.compare_with_writer(seen, earlier);
            }
        }
    }

    /// Checks the guarantees that involve a second session. The read `earlier` saw that session's write `seen`, so
    /// `self.read` has to reflect everything that the writer wrote or saw before `seen`.
    fn compare_with_writer(&mut self, seen: OperationNumber, earlier: OperationNumber) {
        let history = self.history;
        for cause in history.earlier_in_session(seen) {
            if let Some(outdated) = self.outdated_by(cause) {
                self.report(SessionGuarantee::MonotonicWrites, outdated, &[cause, seen, earlier]);
            }
            for &source in &history.node(cause).sources {
                if let Some(outdated) = self.outdated_by(source) {
                    self.report(
                        SessionGuarantee::WritesFollowReads,
                        outdated,
                        &[source, cause, seen, earlier],
                    );
                }
            }
        }
    }

    /// Checks whether the read returned two values together although one had replaced the other.
    fn compare_returned_values(&mut self) {
        let history = self.history;
        for &new in &history.node(self.read).sources {
            if self.is_same_session(new, self.read) {
                continue;
            }
            let Some(outdated) = self.outdated_by(new) else {
                continue;
            };
            for old in outdated {
                if self.is_same_session(old, new) {
                    self.report(SessionGuarantee::MonotonicWrites, Vec::new(), &[old, new]);
                } else if let Some(read_of_old) = history
                    .earlier_in_session(new)
                    .find(|earlier| history.node(*earlier).sources.contains(&old))
                {
                    self.report(
                        SessionGuarantee::WritesFollowReads,
                        Vec::new(),
                        &[old, read_of_old, new],
                    );
                }
            }
        }
    }

    /// Returns the writes that the read saw although `write` had replaced them. The list may be empty if the read
    /// wrongly found nothing.
    ///
    /// Returns None if the read is consistent with `write`, or if that operation is not a write of the same key.
    fn outdated_by(&self, write: OperationNumber) -> Option<Vec<OperationNumber>> {
        let history = self.history;
        let CausalNode {
            key,
            op: CausalOp::Read(values),
            sources,
            ..
        } = history.node(self.read)
        else {
            return None;
        };
        if history.node(write).key != *key || history.node(write).op.is_read() {
            return None;
        }
        if values.is_empty() {
            return history.is_stale(self.read, write).then(|| sources.clone());
        }

        // A write certainly replaces the values that its own session had read or written under the key.
        let observed: Vec<_> = sources
            .iter()
            .copied()
            .filter(|source| history.had_observed_before(write, *source))
            .collect();
        if !observed.is_empty() {
            return Some(observed);
        }

        // Otherwise, the read only counts as outdated if every value that it returned causally precedes `write`.
        let are_all_older =
            sources.len() == values.len() && sources.iter().all(|source| history.is_cause(*source, write));
        if !are_all_older {
            return None;
        }

        // A `DeleteKnown` may have removed the new value and left the old ones.
        let may_be_deleted = history
            .deletes_of(*key)
            .any(|delete| history.node(delete).op == CausalOp::DeleteKnown && !history.is_cause(delete, write));
        if may_be_deleted { None } else { Some(sources.clone()) }
    }

    /// Records a violation, unless the guarantee is already broken. The proof lists the `outdated` writes, then the
    /// `chain` of operations that obliged the read to see something newer, and finally the read.
    fn report(&mut self, guarantee: SessionGuarantee, outdated: Vec<OperationNumber>, chain: &[OperationNumber]) {
        self.violations.0[guarantee as usize].get_or_insert_with(|| {
            let mut proof = outdated;
            proof.retain(|write| !chain.contains(write));
            proof.extend(chain);
            proof.push(self.read);
            proof
        });
    }

    fn is_same_session(&self, first: OperationNumber, second: OperationNumber) -> bool {
        self.history.node(first).session == self.history.node(second).session
    }
}
