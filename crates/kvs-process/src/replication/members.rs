//! The membership of a Raft cluster.
//!
//! An administrator requests a new set of servers as a numbered *view*. Raft gets there by adding or removing one
//! server at a time, so a single view can lead to several successive [`Members`].

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::node_id::NodeId;
use crate::replication::majority;

/// The voting members of a Raft cluster. An entry is committed when a majority of them has stored it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    /// The number (epoch) of the view that the cluster is moving to, or has reached.
    pub view: u32,
    /// The servers, sorted.
    pub servers: Arc<[NodeId]>,
}

impl Members {
    /// Creates a set of members. `view` is the number of the requested membership that the cluster is moving to or has
    /// reached. The order of `servers` does not matter.
    pub fn new(view: u32, servers: impl IntoIterator<Item = NodeId>) -> Self {
        let mut servers: Vec<NodeId> = servers.into_iter().collect();
        servers.sort_unstable();
        Self {
            view,
            servers: servers.into(),
        }
    }

    /// Whether a server is a member.
    pub fn contains(&self, server: NodeId) -> bool {
        self.servers.contains(&server)
    }

    /// Returns the size of a majority.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub fn majority(&self) -> u32 {
        majority(self.servers.len() as u32)
    }

    /// Whether every majority of this set shares a server with every majority of the other set.
    pub fn majorities_overlap(&self, other: &Self) -> bool {
        let shared = self.servers.iter().filter(|server| other.contains(**server)).count();
        // If the two majorities together need more shared servers than there are, some server must be in both.
        self.min_shared_in_majority(shared) + other.min_shared_in_majority(shared) > shared
    }

    /// Returns the smallest number of shared servers that a majority of this set can contain. `shared` is the number of
    /// servers that this set has in common with another set.
    fn min_shared_in_majority(&self, shared: usize) -> usize {
        let unshared = self.servers.len() - shared;
        (self.majority() as usize).saturating_sub(unshared)
    }

    /// Returns a copy with `server` added. `view` is the number of the requested membership that this change leads
    /// toward.
    pub fn with(&self, view: u32, server: NodeId) -> Self {
        Self::new(view, self.servers.iter().copied().chain([server]))
    }

    /// Returns a copy with `server` removed. `view` is the number of the requested membership that this change leads
    /// toward.
    pub fn without(&self, view: u32, server: NodeId) -> Self {
        Self::new(view, self.servers.iter().copied().filter(|member| *member != server))
    }
}

impl fmt::Display for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("members")?;
        self.servers
            .iter()
            .try_for_each(|server| write!(f, " S{}", u64::from(server.0) + 1))
    }
}
