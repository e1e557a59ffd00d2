//! Causal consistency: a client that sees an effect also sees its causes. The operations of one client form a
//! *session*.
//!
//! Bouajjani, Enea, Guerraoui and Hamza ("On verifying causal consistency", POPL 2017) define the patterns that violate
//! it, provided that no value is written twice to one key. Session order and "this read saw that write" generate the
//! causal order CO. The table shows which patterns violate causal consistency (CC), causal convergence (CCv) and causal
//! memory (CM). `reads` finds the first three, `convergent` finds CyclicCF, and `memory` finds the last two.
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
mod reads;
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
    /// A delete that removes only the values that its session has read or written under this key. Other values may
    /// survive, even if they causally precede the delete by way of another key.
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
    /// CCv, causal convergence: causes come before effects, and all sessions agree on one order of the writes.
    Convergence,
    /// CM, causal memory: causes come before effects, and each session sees the writes in one order, which may differ
    /// between sessions.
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
    /// The first violation of basic causal consistency. It also violates the stronger variants, causal convergence and
    /// causal memory.
    first_violation: Option<BadPattern>,
    conflicts: convergent::Conflicts,
    session_violations: sessions::FirstViolations,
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

    /// Turns the result of looking for a violation into a verdict. Finding none proves nothing if a part of the history
    /// couldn't be checked.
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
        let sources = match (&op, previous) {
            (CausalOp::Read(values), _) if !values.is_empty() => self.match_values(number, key, values),
            (CausalOp::Read(_), Some(previous)) => self.delete_seen(previous, key).into_iter().collect(),
            _ => Vec::new(),
        };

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

    /// Whether `cause` precedes `effect` in the causal order.
    fn is_cause(&self, cause: OperationNumber, effect: OperationNumber) -> bool {
        self.node(effect).past.contains(cause as usize)
    }

    fn is_cause_or_same(&self, cause: OperationNumber, effect: OperationNumber) -> bool {
        cause == effect || self.is_cause(cause, effect)
    }

    /// Returns the single write that `read` saw. That write has won over all other writes of the key that causally
    /// precede the read. Returns None if the read doesn't identify such a winner.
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
