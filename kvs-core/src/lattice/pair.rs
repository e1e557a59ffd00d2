//! The product of two lattices.

use serde::{Deserialize, Serialize};

use super::Merge;

/// Two lattices that are merged separately.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pair<A, B>(pub A, pub B);

impl<A: Merge, B: Merge> Merge for Pair<A, B> {
    fn merge(&mut self, other: &Self) -> bool {
        let first_changed = self.0.merge(&other.0);
        let second_changed = self.1.merge(&other.1);
        first_changed || second_changed
    }
}
