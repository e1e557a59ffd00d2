//! The addresses of servers and clients.

use core::fmt;

use serde::{Deserialize, Serialize};

/// Identifies a node of a cluster. Nodes are numbered from 0, servers before clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
// Not `serde(transparent)`: the playground's inspector tells an ID from other numbers by the name of this type.
pub struct NodeId(pub u32);

impl NodeId {
    /// The address of the user or test that drives the simulation. Its messages bypass the simulated network in both
    /// directions, so they arrive immediately and are never lost.
    pub const OUTSIDE: Self = Self(u32::MAX);

    /// Returns the node's index in a list of all nodes.
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}
