//! The trait for values that merge. [`Law`](super::Law) says what makes them a lattice.

/// A value that can be merged with another one.
pub trait Merge {
    /// Merges `other` into `self`. Returns true if that changed `self`.
    fn merge(&mut self, other: &Self) -> bool;
}

/// Whether `a ≤ b` in the order that `merge` defines: merging `a` into `b` changes nothing.
pub fn is_at_most<T: Merge + Clone>(a: &T, b: &T) -> bool {
    !b.clone().merge(a)
}
