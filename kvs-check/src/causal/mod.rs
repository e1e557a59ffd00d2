//! Causal consistency: a client that sees an effect also sees its causes.
//!
//! Bouajjani, Enea, Guerraoui and Hamza ("On verifying causal consistency", POPL 2017) define the patterns that violate
//! it, provided that no value is written twice to one key. Session order and "this read saw that write" generate the
//! causal order CO. The table shows which patterns violate causal consistency (CC), causal convergence (CCv) and causal
//! memory (CM). This file finds the first three, `convergent` finds CyclicCF, and `memory` finds the last two.
//!
//! | pattern | means | CC | CCv | CM |
//! |---|---|---|---|---|
//! | ThinAirRead | a read returned a value that was never written | ✗ | ✗ | ✗ |
//! | WriteCOInitRead | a read found nothing although a write of the key was among its causes | ✗ | ✗ | ✗ |
//! | WriteCORead | a read saw a write although a later one was among its causes | ✗ | ✗ | ✗ |
//! | CyclicCF | no order of all writes explains how reads saw concurrent writes | | ✗ | |
//! | WriteHBInitRead, CyclicHB | no order explains what one session saw | | | ✗ |
//!
//! The paper's first pattern, CyclicCO, can't occur here: operations are added in the order in which they happened, so
//! none is its own cause.
//!
//! Beyond the paper:
//!
//! - A read may return several values if their writes were concurrent, but none that another returned write had
//!   causally replaced.
//! - A delete is a write without a value. An *empty read*, which found no value, may have seen any earlier delete, so
//!   [`judge`](CausalHistory::judge) searches for a way to match empty reads with deletes that has no bad pattern. If
//!   deletes remove only known values, there is no such search: an empty read is a violation only if no delete can
//!   explain it.
//! - A read of a value that was written twice is never a violation, but makes the verdict undecided.

mod convergent;
mod deletes;
mod memory;
mod sessions;

use alloc::vec::Vec;

use fixedbitset::FixedBitSet;
pub use sessions::SessionGuarantee;

use crate::linearizable::OperationNumber;
use crate::{Budget, Undecided, Verdict};

/// The maximum number of operations: the causal order of n operations takes n²/16 bytes.
pub const OPERATIONS_MAX: u32 = 4_000;

/// An operation on a key, with its result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CausalOp {
    /// A write of this value; None deletes.
    Write(Option<u32>),
    /// A delete of the values that its session had read or written under the key. Values that the session knew only
    /// through other keys may stay.
    DeleteKnown,
    /// A read that returned these values: none, one, or several.
    Read(Vec<u32>),
}

impl CausalOp {
    fn is_read(&self) -> bool {
        matches!(self, Self::Read(_))
    }

    fn is_empty_read(&self) -> bool {
        matches!(self, Self::Read(values) if values.is_empty())
    }

    fn is_delete(&self) -> bool {
        matches!(self, Self::Write(None) | Self::DeleteKnown)
    }
}

/// A pattern that violates causal consistency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(
    missing_docs,
    reason = "the table in the module documentation describes the variants"
)]
pub enum BadPatternKind {
    ThinAirRead,
    WriteCoInitRead,
    WriteCoRead,
    CyclicCf,
    WriteHbInitRead,
    CyclicHb,
}

impl BadPatternKind {
    /// Describes the pattern in a clause.
    pub fn meaning(self) -> &'static str {
        match self {
            Self::ThinAirRead => "a read returned a value that was never written",
            Self::WriteCoInitRead => {
                "a read found nothing, although the client had seen something that depends on a write to this key"
            }
            Self::WriteCoRead => {
                "a read returned a value, although the client had seen something that depends on a newer one"
            }
            Self::CyclicCf => "clients saw concurrent writes in orders that contradict each other",
            Self::WriteHbInitRead => {
                "a read found nothing, although what the client had seen before puts a write first"
            }
            Self::CyclicHb => "this client saw concurrent writes in an order that contradicts itself",
        }
    }
}

/// A violation: a pattern and the operations that form it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadPattern {
    /// The pattern.
    pub pattern: BadPatternKind,
    /// The operations. Causes come before effects, except in a cycle.
    pub operations: Vec<OperationNumber>,
}

/// The variants of causal consistency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CausalNotion {
    /// CC, causal consistency: causes come before effects.
    Consistency,
    /// CCv, causal convergence: in addition, all sessions agree on one order of the writes.
    Convergence,
    /// CM, causal memory: in addition, each session sees the writes in one order of its own.
    Memory,
}

/// An operation, and its place in the causal order.
#[derive(Clone, Debug)]
struct CausalNode {
    session: u32,
    key: u32,
    op: CausalOp,
    /// All operations before this one in the causal order.
    past: FixedBitSet,
    /// The previous operation of its session.
    previous: Option<OperationNumber>,
    /// The writes that this operation is known to have read from. Empty unless it is a read.
    sources: Vec<OperationNumber>,
}

/// A history, its causal order, and the first violations in it.
///
/// Add [writes](Self::write) when they are *called*, since others can see them from then on, and [reads](Self::read)
/// when they *return*. A read must be added after the writes that it saw.
#[derive(Clone, Debug, Default)]
pub struct CausalHistory {
    nodes: Vec<CausalNode>,
    /// The latest operation of each session.
    last_in_session: Vec<Option<OperationNumber>>,
    /// The writes and deletes of each key.
    writes: Vec<Vec<OperationNumber>>,
    /// The first pattern that violates CC, and therefore CCv and CM as well.
    first_violation: Option<BadPattern>,
    conflicts: convergent::Conflicts,
    sessions: sessions::FirstViolations,
    /// Whether a read returned a value that was written to its key more than once.
    is_ambiguous: bool,
    /// Whether operations were dropped because the history had reached [`OPERATIONS_MAX`].
    is_too_long: bool,
}

impl CausalHistory {
    /// Adds a write of this value by a session; None deletes.
    pub fn write(&mut self, session: u32, key: u32, value: Option<u32>) -> OperationNumber {
        self.add(session, key, CausalOp::Write(value))
    }

    /// Adds a delete that removes only what the session has read or written under the key.
    pub fn delete_known(&mut self, session: u32, key: u32) -> OperationNumber {
        self.add(session, key, CausalOp::DeleteKnown)
    }

    /// Adds a read that returned these values.
    pub fn read(&mut self, session: u32, key: u32, values: Vec<u32>) -> OperationNumber {
        self.add(session, key, CausalOp::Read(values))
    }

    /// Checks whether the history is causally consistent in the given sense.
    pub fn judge(&self, notion: CausalNotion, budget: Budget) -> Verdict<BadPattern> {
        match self.find_patterns(notion, budget) {
            Verdict::Holds if self.has_unmatched_reads() => self.match_deletes(notion, budget),
            verdict => verdict,
        }
    }

    /// Looks for violations that don't depend on which delete a read saw. This is fast enough to call after each
    /// operation, but with deletes, only [`judge`](Self::judge) can tell that the history is consistent.
    pub fn find_patterns(&self, notion: CausalNotion, budget: Budget) -> Verdict<BadPattern> {
        let found = match notion {
            CausalNotion::Convergence => self.first_violation.as_ref().or(self.conflicts.first_cycle()),
            CausalNotion::Consistency | CausalNotion::Memory => self.first_violation.as_ref(),
        };
        if found.is_none() && notion == CausalNotion::Memory && !self.is_too_long {
            match self.check_memory(budget) {
                Verdict::Holds => {}
                other => return other,
            }
        }
        self.verdict(found.cloned())
    }

    fn verdict<Proof>(&self, found: Option<Proof>) -> Verdict<Proof> {
        match found {
            Some(proof) => Verdict::Broken(proof),
            None if self.is_too_long => Verdict::Undecided(Undecided::TooLong { limit: OPERATIONS_MAX }),
            None if self.is_ambiguous => Verdict::Undecided(Undecided::Ambiguous),
            None => Verdict::Holds,
        }
    }

    /// Adds an operation to the causal order, and records the violations that it reveals.
    fn add(&mut self, session: u32, key: u32, op: CausalOp) -> OperationNumber {
        let number = u32::try_from(self.nodes.len()).unwrap_or(u32::MAX);
        if number >= OPERATIONS_MAX {
            self.is_too_long = true;
            return number;
        }
        if self.last_in_session.len() <= session as usize {
            self.last_in_session.resize(session as usize + 1, None);
        }
        if self.writes.len() <= key as usize {
            self.writes.resize(key as usize + 1, Vec::new());
        }

        let previous = self.last_in_session[session as usize].replace(number);
        let mut sources = Vec::new();
        if let CausalOp::Read(values) = &op {
            sources = self.match_values(number, key, values);
            if values.is_empty()
                && let Some(previous) = previous
                && let Some(delete) = self.delete_seen(previous, key)
            {
                sources.push(delete);
            }
        }

        let mut past = FixedBitSet::with_capacity(number as usize + 1);
        for cause in previous.iter().chain(&sources) {
            past.union_with(&self.node(*cause).past);
            past.insert(*cause as usize);
        }
        self.nodes.push(CausalNode {
            session,
            key,
            op,
            past,
            previous,
            sources,
        });

        if self.node(number).op.is_read() {
            self.check_read(number);
        } else {
            self.writes[key as usize].push(number);
        }
        number
    }

    /// Returns the write of each value that `read` returned. A value without a write is recorded as a violation, and a
    /// value with several writes makes the history ambiguous.
    fn match_values(&mut self, read: OperationNumber, key: u32, values: &[u32]) -> Vec<OperationNumber> {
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

    /// Returns the delete that an empty read of `key` must have seen, where `previous` precedes the read in its
    /// session. This is certain only if the session knew of a value, and the key has exactly one delete.
    fn delete_seen(&self, previous: OperationNumber, key: u32) -> Option<OperationNumber> {
        let mut deletes = self.deletes_of(key);
        let delete = deletes.next()?;
        if deletes.next().is_some() {
            return None;
        }

        let has_removed_known_value = self.writes_of(key).iter().any(|&write| {
            if write == delete || !self.is_cause_or_same(write, previous) {
                return false;
            }
            // A `DeleteKnown` explains the read only if both sessions had observed the same value under this key.
            self.node(delete).op != CausalOp::DeleteKnown
                || (self.had_observed_before(delete, write) && self.has_observed(previous, write))
        });
        has_removed_known_value.then_some(delete)
    }

    /// Whether `last`, or an earlier operation of its session, is `write` or has read from it.
    fn has_observed(&self, last: OperationNumber, write: OperationNumber) -> bool {
        let mut operations = core::iter::once(last).chain(self.earlier_in_session(last));
        operations.any(|operation| operation == write || self.node(operation).sources.contains(&write))
    }

    /// Whether the session of `operation` had made `write`, or read from it, before that operation.
    fn had_observed_before(&self, operation: OperationNumber, write: OperationNumber) -> bool {
        self.is_cause(write, operation)
            && self
                .node(operation)
                .previous
                .is_some_and(|previous| self.has_observed(previous, write))
    }

    fn check_read(&mut self, read: OperationNumber) {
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
    fn is_stale(&self, read: OperationNumber, write: OperationNumber) -> bool {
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

    fn deletes_of(&self, key: u32) -> impl Iterator<Item = OperationNumber> {
        self.writes_of(key)
            .iter()
            .copied()
            .filter(|write| self.node(*write).op.is_delete())
    }

    fn writes_of(&self, key: u32) -> &[OperationNumber] {
        self.writes.get(key as usize).map_or(&[], Vec::as_slice)
    }

    fn node(&self, operation: OperationNumber) -> &CausalNode {
        &self.nodes[operation as usize]
    }

    fn is_cause(&self, cause: OperationNumber, effect: OperationNumber) -> bool {
        self.node(effect).past.contains(cause as usize)
    }

    fn is_cause_or_same(&self, cause: OperationNumber, effect: OperationNumber) -> bool {
        cause == effect || self.is_cause(cause, effect)
    }

    /// Returns the write that `read` saw, if the read proves that this write won over all other writes of the key among
    /// its causes.
    fn winning_write(&self, read: OperationNumber) -> Option<OperationNumber> {
        let CausalNode {
            op: CausalOp::Read(values),
            sources,
            ..
        } = self.node(read)
        else {
            return None;
        };
        let &[seen] = &sources[..] else { return None };
        // A read of several values has no winner, and a `DeleteKnown` doesn't replace concurrent writes.
        (values.len() <= 1 && self.node(seen).op != CausalOp::DeleteKnown).then_some(seen)
    }

    /// Returns the earlier operations of the same session, the latest first.
    fn earlier_in_session(&self, operation: OperationNumber) -> impl Iterator<Item = OperationNumber> {
        core::iter::successors(self.node(operation).previous, |operation| {
            self.node(*operation).previous
        })
    }
}
