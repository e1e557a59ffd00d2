//! The methods of [`CausalHistory`] that check each new read against the causal order.
//!
//! A read is first matched with its *sources*, the writes whose values it returned. Its *causes* are these sources, the
//! earlier operations of its session, and all of their causes. The read is *stale* if it fails to reflect a write among
//! its causes, which violates every variant of [causal consistency](super).

use alloc::vec::Vec;

use super::{BadPattern, BadPatternKind, CausalHistory, CausalNode, CausalOp, OperationNumber};

impl CausalHistory {
    /// Returns the write of each value that `read` returned. A value without a write is recorded as a violation, and a
    /// value with several writes makes the history ambiguous.
    pub(super) fn match_values(&mut self, read: OperationNumber, key: u32, values: &[u32]) -> Vec<OperationNumber> {
        let mut sources = Vec::new();
        for &value in values {
            let mut writes = self
                .writes_of(key)
                .iter()
                .filter(|write| self.node(**write).op == CausalOp::Write(Some(value)));
            match (writes.next(), writes.next()) {
                (Some(&write), None) => sources.push(write),
                (Some(_), Some(_)) => self.is_ambiguous = true,
                (None, _) => {
                    self.first_violation.get_or_insert_with(|| BadPattern {
                        pattern: BadPatternKind::ThinAirRead,
                        operations: vec![read],
                    });
                }
            }
        }
        sources
    }

    /// Returns the delete that a read of `key` must have seen, given that it found no value. `previous` is the
    /// operation before the read in its session.
    ///
    /// Returns None if the read has another explanation: the key has several deletes, or the session knew of no value
    /// and may have seen the key's initial state.
    pub(super) fn delete_seen(&self, previous: OperationNumber, key: u32) -> Option<OperationNumber> {
        let mut deletes = self.deletes_of(key);
        let delete = deletes.next()?;
        if deletes.next().is_some() {
            return None;
        }

        let has_removed_known_value = self.writes_of(key).iter().any(|&write| {
            if write == delete || !self.is_cause_or_same(write, previous) {
                return false;
            }
            // A `DeleteKnown` removes only the values that its session had observed. So we can't conclude that the read
            // saw such a delete unless both the deleting and the reading session had observed this write.
            self.node(delete).op != CausalOp::DeleteKnown
                || (self.had_observed_before(delete, write) && self.has_observed(previous, write))
        });
        has_removed_known_value.then_some(delete)
    }

    /// Whether the session of `last` had made `write` or read its value, in any operation up to and including `last`.
    fn has_observed(&self, last: OperationNumber, write: OperationNumber) -> bool {
        let mut operations = core::iter::once(last).chain(self.earlier_in_session(last));
        operations.any(|operation| operation == write || self.node(operation).sources.contains(&write))
    }

    /// Whether the session of `operation` had made `write`, or read from it, before that operation.
    pub(super) fn had_observed_before(&self, operation: OperationNumber, write: OperationNumber) -> bool {
        self.is_cause(write, operation)
            && self
                .node(operation)
                .previous
                .is_some_and(|previous| self.has_observed(previous, write))
    }

    /// Records the violations that a newly added read reveals.
    pub(super) fn check_read(&mut self, read: OperationNumber) {
        let writes = self.writes_of(self.node(read).key);
        let missed = writes
            .iter()
            .copied()
            .find(|write| self.is_cause(*write, read) && self.is_stale(read, *write));
        if let Some(missed) = missed {
            if self.first_violation.is_none() {
                self.first_violation = Some(self.stale_read_pattern(read, missed));
            }
            // Only a read that has missed one of its causes can break a session guarantee.
            self.check_sessions(read);
        }
        self.check_conflicts(read);
    }

    /// Whether `read` returned a value that `write` had replaced, or found nothing although it should have seen `write`
    /// or a later write.
    ///
    /// Returns false if the value was written several times, or if a delete may explain that the read found nothing.
    pub(super) fn is_stale(&self, read: OperationNumber, write: OperationNumber) -> bool {
        let CausalNode {
            key,
            op: CausalOp::Read(values),
            sources,
            ..
        } = self.node(read)
        else {
            return false;
        };
        if !values.is_empty() {
            return sources.iter().any(|source| self.is_cause(*source, write));
        }
        !self.node(write).op.is_delete() && self.deletes_of(*key).all(|delete| self.is_cause(delete, write))
    }

    /// Builds the proof that `read` is stale, given the `missed` write among its causes.
    fn stale_read_pattern(&self, read: OperationNumber, missed: OperationNumber) -> BadPattern {
        let sources = &self.node(read).sources;
        let mut operations: Vec<_> = sources
            .iter()
            .copied()
            .filter(|source| self.is_cause(*source, missed))
            .collect();
        let pattern = if operations.is_empty() {
            BadPatternKind::WriteCoInitRead
        } else {
            BadPatternKind::WriteCoRead
        };

        operations.push(missed);
        if !sources.contains(&missed) {
            operations.extend(self.causal_link(missed, read));
        }
        operations.push(read);
        BadPattern { pattern, operations }
    }

    /// Returns the operations through which the session of `read` first learned of `write`: either a read of `write`
    /// itself, or a write that depends on it and a read of that write. Empty if the session made `write`.
    fn causal_link(&self, write: OperationNumber, read: OperationNumber) -> Vec<OperationNumber> {
        if self.node(write).session == self.node(read).session {
            return Vec::new();
        }

        let earlier: Vec<_> = self.earlier_in_session(read).collect();
        for operation in earlier.into_iter().rev() {
            for &source in &self.node(operation).sources {
                if source == write {
                    return vec![operation];
                }
                if self.is_cause(write, source) {
                    return vec![source, operation];
                }
            }
        }
        Vec::new()
    }
}
