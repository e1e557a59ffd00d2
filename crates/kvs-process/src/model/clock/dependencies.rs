//! Explicit dependency tracking for causal consistency.
//!
//! Each write gets a [`CausalVersion`], and carries the versions that its client had seen as its [`Dependencies`].

use core::fmt;

use serde::{Deserialize, Serialize};

use super::ReplicaId;
use crate::data::SortedMap;
use crate::model::{Key, Merge};

/// The version of a write: a Lamport timestamp and the replica that wrote it. Versions are totally ordered, and a write
/// has a greater version than everything its writer had seen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CausalVersion {
    /// One more than the greatest timestamp that the writer had seen. Lamport, *Time, Clocks, and the Ordering of
    /// Events*, CACM 1978.
    pub lamport: u64,
    /// The replica that wrote the value.
    pub replica: ReplicaId,
}

impl fmt::Display for CausalVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "version {} of {}", self.lamport, self.replica)
    }
}

/// The dependencies of a value: for each key, the oldest version that a reader of the value may see.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Dependencies(pub SortedMap<Key, CausalVersion>);

impl Dependencies {
    /// Creates a dependency on one version of one key.
    pub fn on(key: &Key, version: CausalVersion) -> Self {
        Self(SortedMap::from([(key.clone(), version)]))
    }
}

/// Keeps the greater version of each key.
impl Merge for Dependencies {
    fn merge(&mut self, other: &Self) -> bool {
        self.0.keep_greater(&other.0)
    }
}
