//! The dominating pair: a value that is guarded by a clock.

use core::cmp::Ordering;

use serde::{Deserialize, Serialize};

use super::Merge;

/// A pair in which the greater clock wins. If the clocks are equal or concurrent, both clocks and values are merged.
/// **Not a lattice.**
///
/// The merge is not associative, even if every write increments its own entry. Example: replica a writes x; replica b
/// writes y without having seen x; then a replaces x by z. The order x, y, z gives {x, y, z}. The order x, z, y gives
/// {y, z}, with the same clock. Included to show this mistake; [`MvRegister`](super::MvRegister) does it correctly.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DomPair<K, V> {
    /// A partially ordered timestamp, typically a vector clock.
    pub clock: K,
    /// The value, typically a set that collects concurrent writes.
    pub value: V,
}

impl<K: Merge + PartialOrd + Clone, V: Merge + Clone> Merge for DomPair<K, V> {
    fn merge(&mut self, other: &Self) -> bool {
        match self.clock.partial_cmp(&other.clock) {
            Some(Ordering::Greater) => false,
            Some(Ordering::Less) => {
                self.clone_from(other);
                true
            }
            Some(Ordering::Equal) | None => {
                let clock_changed = self.clock.merge(&other.clock);
                let value_changed = self.value.merge(&other.value);
                clock_changed || value_changed
            }
        }
    }
}
