//! The value of a key in a causally consistent store.

use alloc::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{CausalVersion, Dependencies, Merge};

/// A value with its version and its dependencies, which are replaced together. The greatest version wins on every
/// replica.
///
/// The order of versions respects causality: if a writer has seen a value, its write has a greater version. Lloyd et
/// al., *Don't Settle for Eventual: Scalable Causal Consistency for Wide-Area Storage with COPS*, SOSP 2011, call this
/// "causal+".
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CausalWrapper<T> {
    /// The version of the write, which decides whether it wins a merge.
    pub version: CausalVersion,
    /// The value that was written.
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
