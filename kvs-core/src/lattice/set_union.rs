use kvs_process::data::SortedSet;
use serde::{Deserialize, Serialize};

use super::Merge;

/// A set that only grows (G-Set): merging gives the union.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SetUnion<T: Ord>(pub SortedSet<T>);

impl<T: Ord + Clone> Merge for SetUnion<T> {
    fn merge(&mut self, other: &Self) -> bool {
        self.0.merge(&other.0)
    }
}
