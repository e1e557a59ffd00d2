//! The two lattices that every totally ordered type gives: its maximum and its minimum.

use serde::{Deserialize, Serialize};

use super::Merge;

/// A value whose `merge` keeps the greater of the two.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Max<T>(pub T);

impl<T: Ord + Clone> Merge for Max<T> {
    fn merge(&mut self, other: &Self) -> bool {
        let other_wins = other.0 > self.0;
        if other_wins {
            self.clone_from(other);
        }
        other_wins
    }
}

/// A value whose `merge` keeps the smaller of the two.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Min<T>(pub T);

impl<T: Ord + Clone> Merge for Min<T> {
    fn merge(&mut self, other: &Self) -> bool {
        let other_wins = other.0 < self.0;
        if other_wins {
            self.clone_from(other);
        }
        other_wins
    }
}
