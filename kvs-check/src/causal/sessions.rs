//! The four session guarantees (Terry et al., "Session guarantees for weakly consistent replicated data", 1994). Each
//! is broken by a read that saw less than it should.

use alloc::vec::Vec;

use super::{CausalHistory, CausalNode, Did, OperationNumber};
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
        self.verdict(self.sessions.0[guarantee as usize].clone())
    }

    pub(super) fn check_sessions(&mut self, read: OperationNumber) {
        let CausalNode { key, saw, session, .. } = self.node(read);
        let is_write_of_key = |operation: OperationNumber| {
            self.node(operation).key == *key && !matches!(self.node(operation).did, Did::Read(_))
        };
        // The outdated writes that the read saw although this write had replaced them.
        let replaced = |write: OperationNumber| if is_write_of_key(write) { self.replaced(read, write) } else { None };
        let mut found: [Option<Vec<OperationNumber>>; 4] = Default::default();
        let mut accuse =
            |guarantee: SessionGuarantee, replaced: Vec<OperationNumber>, operations: &[OperationNumber]| {
                found[guarantee as usize].get_or_insert_with(|| {
                    let mut all = replaced;
                    all.retain(|seen| !operations.contains(seen));
                    all.extend(operations);
                    all.push(read);
                    all
                });
            };
        for earlier in self.earlier(read) {
            if let Some(replaced) = replaced(earlier) {
                accuse(SessionGuarantee::ReadYourWrites, replaced, &[earlier]);
            }
            let saw_before = &self.node(earlier).saw;
            for &seen in saw_before {
                // The earlier read may have returned a value together with its replacement. Seeing both again is no
                // step back.
                let is_news =
                    |replaced: &Vec<_>| replaced.is_empty() || !replaced.iter().all(|it| saw_before.contains(it));
                if let Some(replaced) = replaced(seen).filter(is_news) {
                    accuse(SessionGuarantee::MonotonicReads, replaced, &[seen, earlier]);
                }
                // Writes of the session itself are covered by read-your-writes.
                if self.node(seen).session == *session {
                    continue;
                }
                for cause in self.earlier(seen) {
                    if let Some(replaced) = replaced(cause) {
                        accuse(SessionGuarantee::MonotonicWrites, replaced, &[cause, seen, earlier]);
                    }
                    for &known in &self.node(cause).saw {
                        if let Some(replaced) = replaced(known) {
                            accuse(SessionGuarantee::WritesFollowReads, replaced, &[known, cause, seen, earlier]);
                        }
                    }
                }
            }
        }
        // Values that were returned together although one had replaced the other.
        for &seen in saw.iter().filter(|seen| self.node(**seen).session != *session) {
            for old in replaced(seen).into_iter().flatten() {
                if self.node(old).session == self.node(seen).session {
                    accuse(SessionGuarantee::MonotonicWrites, Vec::new(), &[old, seen]);
                } else if let Some(by) = self.earlier(seen).find(|earlier| self.node(*earlier).saw.contains(&old)) {
                    accuse(SessionGuarantee::WritesFollowReads, Vec::new(), &[old, by, seen]);
                }
            }
        }
        for (broken, found) in self.sessions.0.iter_mut().zip(found) {
            if broken.is_none() {
                *broken = found;
            }
        }
    }

    /// Returns the writes that a read saw although this write had replaced them. Empty if the read found nothing
    /// although it should have found a value. None if the read is consistent with this write.
    ///
    /// A write is certain to replace what its session had read or written under the key. If deletes remove only known
    /// values, a delete may have removed the replacement and left the old value.
    fn replaced(&self, read: OperationNumber, write: OperationNumber) -> Option<Vec<OperationNumber>> {
        let CausalNode { key, did: Did::Read(values), saw, .. } = self.node(read) else { return None };
        if values.is_empty() {
            return self.is_stale(read, write).then(|| saw.clone());
        }
        let known: Vec<_> = saw.iter().copied().filter(|seen| self.knew(write, *seen)).collect();
        if !known.is_empty() {
            return Some(known);
        }
        let may_explain =
            |other: &OperationNumber| self.node(*other).did == Did::DeletedWhatItKnew && !self.is_cause(*other, write);
        let is_old = saw.len() == values.len() && saw.iter().all(|seen| self.is_cause(*seen, write));
        (is_old && !self.writes_of(*key).iter().any(may_explain)).then(|| saw.clone())
    }
}
