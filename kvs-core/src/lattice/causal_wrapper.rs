use alloc::sync::Arc;
use core::fmt;

use serde::{Deserialize, Serialize};

use super::{MapUnion, Max, Merge, ReplicaId};
use crate::key::Key;
use crate::sorted::SortedMap;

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
pub type Dependencies = MapUnion<Key, Max<CausalVersion>>;

impl Dependencies {
    /// Creates a dependency on one version of one key.
    pub fn on(key: &Key, version: CausalVersion) -> Self {
        Self(SortedMap::from([(key.clone(), Max(version))]))
    }
}

/// A value with its version and its dependencies, which are replaced together. The greatest version wins on every
/// replica.
///
/// The order of versions respects causality: if a writer has seen a value, its write has a greater version. Lloyd et
/// al., *Don't Settle for Eventual: Scalable Causal Consistency for Wide-Area Storage with COPS*, SOSP 2011, call this
/// "causal+".
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CausalWrapper<T> {
    /// The version.
    pub version: CausalVersion,
    /// The value.
    pub value: T,
    /// The versions that the writer had seen.
    pub dependencies: Arc<Dependencies>,
}

impl<T: Clone> Merge for CausalWrapper<T> {
    fn merge(&mut self, other: &Self) -> bool {
        let is_newer = other.version > self.version;
        if is_newer {
            self.clone_from(other);
        }
        is_newer
    }
}
