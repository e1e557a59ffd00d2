//! Merging, by which replicas combine values that they have updated independently.
//!
//! For replicas to converge however messages are reordered or duplicated, a merge must be idempotent, commutative and
//! associative. [`Law`](super::Law) defines and checks these properties.

/// A value that can be merged with another one.
pub trait Merge {
    /// Merges `other` into `self`. Returns true if that changed `self`.
    fn merge(&mut self, other: &Self) -> bool;
}

/// Whether `a ≤ b` in the order that `merge` defines: merging `a` into `b` changes nothing.
pub fn is_at_most<T: Merge + Clone>(a: &T, b: &T) -> bool {
    !b.clone().merge(a)
}
