//! The laws that make a merge a lattice. Tests, the search and the workbench all check them here.
//!
//! Shapiro et al., *Conflict-free Replicated Data Types*, 2011, §2.

use alloc::vec::Vec;
use core::convert::Infallible;
use core::fmt;

use super::Merge;

/// A law of values that merge. `a ⊔ b` is `a` after `a.merge(&b)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Law {
    /// `a ⊔ a = a`
    Idempotence,
    /// `a.merge(&b)` returns true exactly if it changes `a`. Gossip passes on only what has changed.
    Report,
    /// `a ⊔ b = b ⊔ a`
    Commutativity,
    /// `(a ⊔ b) ⊔ c = a ⊔ (b ⊔ c)`
    Associativity,
    /// `a ⊔ b = b`, if an update leads from `a` to `b`.
    Inflation,
}

/// Returns `a ⊔ b`, and the result of `merge`. It fails if the code of the merge does.
pub type Join<'a, T, E> = &'a mut dyn FnMut(&T, &T) -> Result<(T, bool), E>;

/// A law that a type breaks, with the states that show it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokenLaw<T> {
    /// The law.
    pub law: Law,
    /// `a`, `b` and `c`, as far as the law has them.
    pub operands: Vec<T>,
    /// The merges in the law, from left to right.
    pub results: Vec<T>,
}

impl Law {
    /// The laws that any states must obey, the simplest first.
    pub const OF_MERGE: [Self; 4] = [Self::Idempotence, Self::Report, Self::Commutativity, Self::Associativity];

    /// Returns its name, such as `commutativity`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Idempotence => "idempotence",
            Self::Report => "result of merge",
            Self::Commutativity => "commutativity",
            Self::Associativity => "associativity",
            Self::Inflation => "inflation",
        }
    }

    fn arity(self) -> usize {
        match self {
            Self::Idempotence => 1,
            Self::Report | Self::Commutativity | Self::Inflation => 2,
            Self::Associativity => 3,
        }
    }

    /// Checks the law on `a`, `b` and `c`. It ignores those that it doesn't have.
    ///
    /// # Errors
    ///
    /// Returns the first error of `join`.
    pub fn check<T: Clone + PartialEq, E>(
        self,
        [a, b, c]: [&T; 3],
        join: Join<'_, T, E>,
    ) -> Result<Option<BrokenLaw<T>>, E> {
        let (first, has_changed) = join(a, if self == Self::Idempotence { a } else { b })?;
        let (holds, results) = match self {
            Self::Idempotence => (first == *a, vec![first]),
            Self::Report => (has_changed == (first != *a), vec![first]),
            Self::Inflation => (first == *b, vec![first]),
            Self::Commutativity => {
                let (swapped, _) = join(b, a)?;
                (first == swapped, vec![first, swapped])
            }
            Self::Associativity => {
                let (left, _) = join(&first, c)?;
                let (last, _) = join(b, c)?;
                let (right, _) = join(a, &last)?;
                (left == right, vec![left, right])
            }
        };
        if holds {
            return Ok(None);
        }
        let operands = [a, b, c].into_iter().take(self.arity()).cloned().collect();
        Ok(Some(BrokenLaw { law: self, operands, results }))
    }

    /// Checks the laws of merging on all pairs and triples that have the last of these states.
    ///
    /// # Errors
    ///
    /// Returns the first error of `join`.
    pub fn check_last<T: Clone + PartialEq, E>(states: &[T], join: Join<'_, T, E>) -> Result<Option<BrokenLaw<T>>, E> {
        let count = states.len();
        for law in Self::OF_MERGE {
            let bound = |operand: usize| if operand < law.arity() { count } else { 1 };
            for a in 0..count {
                for b in 0..bound(1) {
                    for c in 0..bound(2) {
                        if [a, b, c].contains(&(count - 1))
                            && let Some(broken) = law.check([&states[a], &states[b], &states[c]], join)?
                        {
                            return Ok(Some(broken));
                        }
                    }
                }
            }
        }
        Ok(None)
    }
}

/// Names the law, and shows the states and their merges, one in each line.
impl<T: fmt::Debug + PartialEq> fmt::Display for BrokenLaw<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (headline, terms): (&str, &[&str]) = match self.law {
            Law::Idempotence => ("merge is not idempotent", &["a", "a ⊔ a"]),
            Law::Report if self.results[0] == self.operands[0] => {
                ("a.merge(&b) returns true, but has not changed a", &["a", "b", "a ⊔ b"])
            }
            Law::Report => ("a.merge(&b) returns false, but has changed a", &["a", "b", "a ⊔ b"]),
            Law::Commutativity => ("merge is not commutative", &["a", "b", "a ⊔ b", "b ⊔ a"]),
            Law::Associativity => ("merge is not associative", &["a", "b", "c", "(a ⊔ b) ⊔ c", "a ⊔ (b ⊔ c)"]),
            Law::Inflation => ("an update is undone by a merge with the old value", &["old", "new", "old ⊔ new"]),
        };
        f.write_str(headline)?;
        let width = terms.iter().map(|term| term.chars().count()).max().unwrap_or_default();
        for (term, state) in terms.iter().zip(self.operands.iter().chain(&self.results)) {
            write!(f, "\n  {term:width$} = {state:?}")?;
        }
        Ok(())
    }
}

/// The [`Join`] of a compiled type.
#[expect(clippy::unnecessary_wraps, reason = "it is a `Join`")]
pub(super) fn join<T: Merge + Clone>(a: &T, b: &T) -> Result<(T, bool), Infallible> {
    let mut joined = a.clone();
    let has_changed = joined.merge(b);
    Ok((joined, has_changed))
}

/// Checks the laws of merging on all pairs and triples of the given states.
pub fn check_laws<T: Merge + Clone + PartialEq>(states: &[T]) -> Result<(), BrokenLaw<T>> {
    (1..=states.len()).try_for_each(|count| {
        let Ok(broken) = Law::check_last(&states[..count], &mut join);
        broken.map_or(Ok(()), Err)
    })
}
