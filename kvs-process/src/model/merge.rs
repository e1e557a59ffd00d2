//! The trait for values that merge, and the laws that make them a lattice.

use alloc::string::String;
use core::fmt;

/// A value that can be merged with another one.
pub trait Merge {
    /// Merges `other` into `self`. Returns true if that changed `self`.
    fn merge(&mut self, other: &Self) -> bool;
}

/// A lattice law that a type breaks, with the states that show it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BrokenLaw<T> {
    /// `a ⊔ b ≠ b ⊔ a`
    Commutativity(T, T),
    /// `(a ⊔ b) ⊔ c ≠ a ⊔ (b ⊔ c)`
    Associativity(T, T, T),
    /// `a ⊔ a ≠ a`
    Idempotence(T),
    /// `merge` misreported whether it had changed the first state.
    Report(T, T),
}

impl<T: fmt::Debug> fmt::Display for BrokenLaw<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Commutativity(a, b) => {
                write!(f, "a ⊔ b differs from b ⊔ a for a = {a:?}, b = {b:?}")
            }
            Self::Associativity(a, b, c) => {
                write!(f, "(a ⊔ b) ⊔ c differs from a ⊔ (b ⊔ c) for a = {a:?}, b = {b:?}, c = {c:?}")
            }
            Self::Idempotence(a) => write!(f, "a ⊔ a differs from a for a = {a:?}"),
            Self::Report(a, b) => write!(f, "merge misreports whether b changed a for a = {a:?}, b = {b:?}"),
        }
    }
}

impl<T: Merge + Clone + PartialEq + fmt::Debug> BrokenLaw<T> {
    /// Names the law, and shows the states and their merges, one in each line.
    pub fn explain(&self) -> String {
        let joined = |a: &T, b: &T| join(a, b).0;
        match self {
            Self::Idempotence(a) => format!("merge is not idempotent\n  a     = {a:?}\n  a ⊔ a = {:?}", joined(a, a)),
            Self::Commutativity(a, b) => {
                let (ab, ba) = (joined(a, b), joined(b, a));
                format!(
                    "merge is not commutative\n  a     = {a:?}\n  b     = {b:?}\n  a ⊔ b = {ab:?}\n  b ⊔ a = {ba:?}"
                )
            }
            Self::Associativity(a, b, c) => {
                let (left, right) = (joined(&joined(a, b), c), joined(a, &joined(b, c)));
                let states = format!("  a = {a:?}\n  b = {b:?}\n  c = {c:?}");
                format!("merge is not associative\n{states}\n  (a ⊔ b) ⊔ c = {left:?}\n  a ⊔ (b ⊔ c) = {right:?}")
            }
            Self::Report(a, b) => {
                let ab = joined(a, b);
                let wrong = if ab == *a { "true, but has not changed" } else { "false, but has changed" };
                format!("a.merge(&b) returns {wrong} a\n  a     = {a:?}\n  b     = {b:?}\n  a ⊔ b = {ab:?}")
            }
        }
    }
}

/// Returns `a ⊔ b`, and whether `merge` has reported a change.
fn join<T: Merge + Clone>(a: &T, b: &T) -> (T, bool) {
    let mut joined = a.clone();
    let changed = joined.merge(b);
    (joined, changed)
}

/// Checks the lattice laws on all pairs and triples of the given states.
pub fn check_laws<T: Merge + Clone + PartialEq>(states: &[T]) -> Result<(), BrokenLaw<T>> {
    for a in states {
        if join(a, a).0 != *a {
            return Err(BrokenLaw::Idempotence(a.clone()));
        }
        for b in states {
            let (ab, changed) = join(a, b);
            if changed != (ab != *a) {
                return Err(BrokenLaw::Report(a.clone(), b.clone()));
            }
            if ab != join(b, a).0 {
                return Err(BrokenLaw::Commutativity(a.clone(), b.clone()));
            }
            for c in states {
                if join(&ab, c).0 != join(a, &join(b, c).0).0 {
                    return Err(BrokenLaw::Associativity(a.clone(), b.clone(), c.clone()));
                }
            }
        }
    }
    Ok(())
}

/// Whether `a ≤ b` in the order that `merge` defines: merging `a` into `b` changes nothing.
pub fn is_at_most<T: Merge + Clone>(a: &T, b: &T) -> bool {
    !b.clone().merge(a)
}
