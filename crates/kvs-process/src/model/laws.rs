//! The algebraic laws that a [`Merge`] must obey for replicas to converge, and checks of these laws on sample states.
//!
//! [`check_laws`] is the entry point for compiled types. The methods of [`Law`] take the merge as a [`Join`] function,
//! so they also work for interpreted code, which can fail.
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
    /// `a.merge(&b)` returns true if and only if it changes `a`. Gossip relies on this to decide what to pass on.
    ChangeReport,
    /// `a ⊔ b = b ⊔ a`
    Commutativity,
    /// `(a ⊔ b) ⊔ c = a ⊔ (b ⊔ c)`
    Associativity,
    /// `a ⊔ b = b`, if an update leads from `a` to `b`.
    Inflation,
}

/// A function that returns `a ⊔ b` and whether the merge reported a change, or an error if the merge could not run.
pub type Join<'a, T, E> = &'a mut dyn FnMut(&T, &T) -> Result<(T, bool), E>;

/// A law that a type breaks, with the states that show it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokenLaw<T> {
    /// The law.
    pub law: Law,
    /// The states for which the law fails: `a`, then `b` and `c` if the law uses them.
    pub operands: Vec<T>,
    /// The results of the merges on the left and right sides of the law's equation. If only one side has a merge, as in
    /// `a ⊔ a = a`, there is only one result.
    pub results: Vec<T>,
}

impl Law {
    /// The laws that must hold for arbitrary states, simplest first. Inflation is missing because it only applies to
    /// the states before and after an update.
    const MERGE_LAWS: [Self; 4] = [
        Self::Idempotence,
        Self::ChangeReport,
        Self::Commutativity,
        Self::Associativity,
    ];

    /// Returns the law's name, such as `commutativity`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Idempotence => "idempotence",
            Self::ChangeReport => "result of merge",
            Self::Commutativity => "commutativity",
            Self::Associativity => "associativity",
            Self::Inflation => "inflation",
        }
    }

    /// Returns the number of operands that the law uses.
    fn arity(self) -> usize {
        match self {
            Self::Idempotence => 1,
            Self::ChangeReport | Self::Commutativity | Self::Inflation => 2,
            Self::Associativity => 3,
        }
    }

    /// Checks the law on `a`, `b` and `c`, and returns a counterexample if it fails. Operands that the law doesn't use
    /// are ignored.
    ///
    /// # Errors
    ///
    /// Returns the first error of `join`.
    pub fn check<T: Clone + PartialEq, E>(
        self,
        [a, b, c]: [&T; 3],
        join: Join<'_, T, E>,
    ) -> Result<Option<BrokenLaw<T>>, E> {
        let b = if self == Self::Idempotence { a } else { b };
        let (ab, has_changed) = join(a, b)?;
        let (holds, results) = match self {
            Self::Idempotence => (ab == *a, vec![ab]),
            Self::ChangeReport => (has_changed == (ab != *a), vec![ab]),
            Self::Inflation => (ab == *b, vec![ab]),
            Self::Commutativity => {
                let (ba, _) = join(b, a)?;
                (ab == ba, vec![ab, ba])
            }
            Self::Associativity => {
                let (left, _) = join(&ab, c)?;
                let (bc, _) = join(b, c)?;
                let (right, _) = join(a, &bc)?;
                (left == right, vec![left, right])
            }
        };
        if holds {
            return Ok(None);
        }

        let operands = [a, b, c].into_iter().take(self.arity()).cloned().collect();
        Ok(Some(BrokenLaw {
            law: self,
            operands,
            results,
        }))
    }

    /// Checks the merge laws on all combinations of `states` that include the last state. Calling this after adding
    /// each state covers every combination exactly once.
    ///
    /// # Errors
    ///
    /// Returns the first error of `join`.
    pub fn check_last<T: Clone + PartialEq, E>(states: &[T], join: Join<'_, T, E>) -> Result<Option<BrokenLaw<T>>, E> {
        for law in Self::MERGE_LAWS {
            if let Some(broken) = law.check_combinations_with_last(states, join)? {
                return Ok(Some(broken));
            }
        }
        Ok(None)
    }

    fn check_combinations_with_last<T: Clone + PartialEq, E>(
        self,
        states: &[T],
        join: Join<'_, T, E>,
    ) -> Result<Option<BrokenLaw<T>>, E> {
        let count = states.len();
        // There is no need to vary an operand that the law doesn't use.
        let b_count = if self.arity() >= 2 { count } else { 1 };
        let c_count = if self.arity() >= 3 { count } else { 1 };

        for a in 0..count {
            for b in 0..b_count {
                for c in 0..c_count {
                    let includes_last = [a, b, c].contains(&(count - 1));
                    if !includes_last {
                        continue;
                    }
                    if let Some(broken) = self.check([&states[a], &states[b], &states[c]], join)? {
                        return Ok(Some(broken));
                    }
                }
            }
        }
        Ok(None)
    }
}

/// Names the law, and shows the states and their merges, one per line.
impl<T: fmt::Debug + PartialEq> fmt::Display for BrokenLaw<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (headline, terms): (&str, &[&str]) = match self.law {
            Law::Idempotence => ("merge is not idempotent", &["a", "a ⊔ a"]),
            Law::ChangeReport if self.results[0] == self.operands[0] => {
                ("a.merge(&b) returns true, but has not changed a", &["a", "b", "a ⊔ b"])
            }
            Law::ChangeReport => ("a.merge(&b) returns false, but has changed a", &["a", "b", "a ⊔ b"]),
            Law::Commutativity => ("merge is not commutative", &["a", "b", "a ⊔ b", "b ⊔ a"]),
            Law::Associativity => (
                "merge is not associative",
                &["a", "b", "c", "(a ⊔ b) ⊔ c", "a ⊔ (b ⊔ c)"],
            ),
            Law::Inflation => (
                "an update is undone by a merge with the old value",
                &["old", "new", "old ⊔ new"],
            ),
        };
        f.write_str(headline)?;

        let width = terms.iter().map(|term| term.chars().count()).max().unwrap_or_default();
        for (term, state) in terms.iter().zip(self.operands.iter().chain(&self.results)) {
            write!(f, "\n  {term:width$} = {state:?}")?;
        }
        Ok(())
    }
}

/// The [`Join`] function for any type that implements [`Merge`].
#[expect(clippy::unnecessary_wraps, reason = "the signature must match `Join`")]
pub(super) fn join<T: Merge + Clone>(a: &T, b: &T) -> Result<(T, bool), Infallible> {
    let mut joined = a.clone();
    let has_changed = joined.merge(b);
    Ok((joined, has_changed))
}

/// Checks the laws of merging on all pairs and triples of the given states.
pub fn check_laws<T: Merge + Clone + PartialEq>(states: &[T]) -> Result<(), BrokenLaw<T>> {
    for count in 1..=states.len() {
        if let Ok(Some(broken)) = Law::check_last(&states[..count], &mut join) {
            return Err(broken);
        }
    }
    Ok(())
}
