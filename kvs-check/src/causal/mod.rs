//! Causal consistency: a client that sees an effect also sees its causes.
//!
//! Bouajjani, Enea, Guerraoui and Hamza ("On verifying causal consistency", POPL 2017) define the patterns that violate
//! it, provided that no value is written twice to one key. Session order and "this read saw that write" generate the
//! causal order CO.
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
//! - A delete is a write of nothing. A read of nothing may have seen any earlier delete, so
//!   [`judge`](CausalHistory::judge) searches for a matching without a bad pattern. If deletes remove only known
//!   values, there is no such search: a read of nothing is a violation only if no delete explains it.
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

/// The effect of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Did {
    /// A write of this value; None deletes.
    Wrote(Option<u32>),
    /// A delete of the values that its session had read or written under the key. Values that the session knew only
    /// through other keys may stay.
    DeletedWhatItKnew,
    /// A read that returned these values: none, one, or several.
    Read(Vec<u32>),
}

/// A pattern that violates causal consistency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the table of the module says it")]
pub enum PatternKind {
    ThinAirRead,
    WriteCoInitRead,
    WriteCoRead,
    CyclicCf,
    WriteHbInitRead,
    CyclicHb,
}

impl PatternKind {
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
    pub pattern: PatternKind,
    /// The operations. Causes come before effects, except in a cycle.
    pub operations: Vec<OperationNumber>,
}

/// The variants of causal consistency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notion {
    /// CC, causal consistency: causes come before effects.
    Consistency,
    /// CCv, causal convergence: in addition, all sessions agree on one order of the writes.
    Convergence,
    /// CM, causal memory: in addition, each session sees the writes in one order of its own.
    Memory,
}

#[derive(Clone, Debug)]
struct CausalNode {
    session: u32,
    key: u32,
    did: Did,
    /// All operations before this one in the causal order.
    past: FixedBitSet,
    /// The previous operation of its session.
    before: Option<OperationNumber>,
    /// For a read: the writes that it saw, as far as that is certain.
    saw: Vec<OperationNumber>,
}

/// A history, its causal order, and the first violations in it.
///
/// Add [writes](Self::write) when they are *called*, since others can see them from then on, and [reads](Self::read)
/// when they *return*. A read must be added after the writes that it saw.
#[derive(Clone, Debug, Default)]
pub struct CausalHistory {
    nodes: Vec<CausalNode>,
    last: Vec<Option<OperationNumber>>,
    writes: Vec<Vec<OperationNumber>>,
    consistency: Option<BadPattern>,
    convergence: convergent::Conflicts,
    sessions: sessions::FirstViolations,
    is_ambiguous: bool,
    is_too_long: bool,
}

impl CausalHistory {
    /// Adds a write of this value by a session; None deletes.
    pub fn write(&mut self, session: u32, key: u32, value: Option<u32>) -> OperationNumber {
        self.add(session, key, Did::Wrote(value))
    }

    /// Adds a delete that removes only what the session has read or written under the key.
    pub fn delete_known(&mut self, session: u32, key: u32) -> OperationNumber {
        self.add(session, key, Did::DeletedWhatItKnew)
    }

    /// Adds a read that returned these values.
    pub fn read(&mut self, session: u32, key: u32, values: Vec<u32>) -> OperationNumber {
        self.add(session, key, Did::Read(values))
    }

    fn writers(&self, key: u32, value: u32) -> impl Iterator<Item = OperationNumber> {
        self.writes_of(key).iter().copied().filter(move |write| self.node(*write).did == Did::Wrote(Some(value)))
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

    /// Returns the write that a read saw, if every other write that the read knew must precede it.
    fn seen_last(&self, read: OperationNumber) -> Option<OperationNumber> {
        let CausalNode { did: Did::Read(values), saw, .. } = self.node(read) else { return None };
        let &[seen] = &saw[..] else { return None };
        // Several values don't order their writes, and a delete of known values leaves the others.
        (values.len() <= 1 && self.node(seen).did != Did::DeletedWhatItKnew).then_some(seen)
    }

    /// Returns the earlier operations of the same session, the latest first.
    fn earlier(&self, operation: OperationNumber) -> impl Iterator<Item = OperationNumber> {
        core::iter::successors(self.node(operation).before, |operation| self.node(*operation).before)
    }

    fn add(&mut self, session: u32, key: u32, did: Did) -> OperationNumber {
        let number = u32::try_from(self.nodes.len()).unwrap_or(u32::MAX);
        if number >= OPERATIONS_MAX {
            self.is_too_long = true;
            return number;
        }
        let grow = |length: usize, to: u32| length.max(to as usize + 1);
        self.last.resize(grow(self.last.len(), session), None);
        self.writes.resize(grow(self.writes.len(), key), Vec::new());

        let before = self.last[session as usize].replace(number);
        let mut thin_air = false;
        let mut saw = Vec::new();
        if let Did::Read(values) = &did {
            for value in values {
                let (first, second) = {
                    let mut writers = self.writers(key, *value);
                    (writers.next(), writers.next())
                };
                match (first, second) {
                    (None, _) => thin_air = true,
                    (Some(writer), None) => saw.push(writer),
                    (Some(_), Some(_)) => self.is_ambiguous = true,
                }
            }
        }
        if did == Did::Read(Vec::new()) {
            saw.extend(before.and_then(|before| self.deletion_seen(before, key)));
        }
        let mut past = FixedBitSet::with_capacity(number as usize + 1);
        for cause in before.iter().chain(&saw) {
            past.union_with(&self.node(*cause).past);
            past.insert(*cause as usize);
        }
        if !matches!(did, Did::Read(_)) {
            self.writes[key as usize].push(number);
        }
        self.nodes.push(CausalNode { session, key, did, past, before, saw });
        if thin_air {
            let operations = vec![number];
            self.consistency.get_or_insert(BadPattern { pattern: PatternKind::ThinAirRead, operations });
        }
        if matches!(self.node(number).did, Did::Read(_)) {
            self.check_read(number);
        }
        number
    }

    /// Returns the delete that a session must have seen because it found nothing under a key although it knew a value:
    /// the only delete of the key, if there is just one.
    fn deletion_seen(&self, before: OperationNumber, key: u32) -> Option<OperationNumber> {
        let writes = self.writes_of(key);
        let knows = |write: &OperationNumber| *write == before || self.is_cause(*write, before);
        let is_value = |write: &OperationNumber| matches!(self.node(*write).did, Did::Wrote(Some(_)));
        let mut deletes = writes.iter().copied().filter(|write| !is_value(write));
        let (only, others) = (deletes.next()?, deletes.next());
        // If deletes remove only known values, this one explains the read only if both sessions had seen the same value
        // under this key.
        let explains = |write: &OperationNumber| match self.node(only).did {
            Did::DeletedWhatItKnew => self.knew(only, *write) && self.has_met(before, *write),
            _ => true,
        };
        let is_certain =
            others.is_none() && writes.iter().any(|write| is_value(write) && knows(write) && explains(write));
        is_certain.then_some(only)
    }

    /// Whether a session had made a write, or read its value, up to and including this operation.
    fn has_met(&self, last: OperationNumber, write: OperationNumber) -> bool {
        let mut operations = core::iter::once(last).chain(self.earlier(last));
        operations.any(|operation| operation == write || self.node(operation).saw.contains(&write))
    }

    /// Whether the session of a write had earlier made another write, or read its value.
    fn knew(&self, write: OperationNumber, other: OperationNumber) -> bool {
        self.is_cause(other, write) && self.node(write).before.is_some_and(|before| self.has_met(before, other))
    }

    fn check_read(&mut self, read: OperationNumber) {
        let newer = self.writes_of(self.node(read).key).iter().copied();
        let newer = newer.filter(|write| self.is_cause(*write, read)).find(|write| self.is_stale(read, *write));
        if let Some(newer) = newer {
            if self.consistency.is_none() {
                let saw = &self.node(read).saw;
                let mut operations: Vec<_> = saw.iter().copied().filter(|seen| self.is_cause(*seen, newer)).collect();
                let pattern =
                    if operations.is_empty() { PatternKind::WriteCoInitRead } else { PatternKind::WriteCoRead };
                operations.push(newer);
                if !saw.contains(&newer) {
                    operations.extend(self.messenger(newer, read));
                }
                operations.push(read);
                self.consistency = Some(BadPattern { pattern, operations });
            }
            // Session guarantees are about causes of the read. If no cause was missed, none of them is broken.
            self.check_sessions(read);
        }
        self.check_conflicts(read);
    }

    /// Whether a read returned a value that this write had replaced, or nothing although it should have seen this write
    /// or a later one.
    ///
    /// Returns false if the value was written several times, or if a delete may explain that the read found nothing.
    fn is_stale(&self, read: OperationNumber, write: OperationNumber) -> bool {
        let CausalNode { key, did: Did::Read(values), saw, .. } = self.node(read) else { return false };
        if !values.is_empty() {
            return saw.iter().any(|seen| self.is_cause(*seen, write));
        }
        let is_delete =
            |other: &OperationNumber| matches!(self.node(*other).did, Did::Wrote(None) | Did::DeletedWhatItKnew);
        let mut deletes = self.writes_of(*key).iter().copied().filter(is_delete);
        !is_delete(&write) && deletes.all(|delete| self.is_cause(delete, write))
    }

    /// Returns how the session of a read learned of a write: the read by which it first saw the write or an effect of
    /// it, preceded by that effect if it isn't the write itself. Empty if the session made the write.
    fn messenger(&self, write: OperationNumber, read: OperationNumber) -> Vec<OperationNumber> {
        if self.node(write).session == self.node(read).session {
            return Vec::new();
        }
        let earlier: Vec<_> = self.earlier(read).collect();
        let knows = |other: &OperationNumber| {
            self.node(*other).saw.iter().copied().find(|seen| *seen == write || self.is_cause(write, *seen))
        };
        // The first such read.
        let told = earlier.iter().rev().find_map(|other| Some((*other, knows(other)?)));
        match told {
            Some((by, seen)) if seen == write => vec![by],
            Some((by, seen)) => vec![seen, by],
            None => Vec::new(),
        }
    }

    /// Checks whether the history is causally consistent in the given sense.
    pub fn judge(&self, notion: Notion, budget: Budget) -> Verdict<BadPattern> {
        match self.find_patterns(notion, budget) {
            Verdict::Holds if self.has_unmatched_reads() => self.match_deletes(notion, budget),
            verdict => verdict,
        }
    }

    /// Looks for violations that don't depend on which delete a read saw. This is fast enough to call after each
    /// operation, but with deletes, only [`judge`](Self::judge) can tell that the history is consistent.
    pub fn find_patterns(&self, notion: Notion, budget: Budget) -> Verdict<BadPattern> {
        let found = match notion {
            Notion::Convergence => self.consistency.as_ref().or(self.convergence.found()),
            Notion::Consistency | Notion::Memory => self.consistency.as_ref(),
        };
        if found.is_none() && notion == Notion::Memory && !self.is_too_long {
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
}
