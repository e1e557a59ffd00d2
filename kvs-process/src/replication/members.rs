use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::node_id::NodeId;
use crate::replication::majority;

/// The voting members of a Raft cluster. An entry is committed when a majority of them has stored it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    /// The epoch of the requested view that this set is a step towards.
    pub view: u32,
    /// The servers, sorted.
    pub servers: Arc<[NodeId]>,
}

impl Members {
    /// Creates a set of members that is a step towards a view. The order of `servers` does not matter.
    pub fn new(view: u32, servers: impl IntoIterator<Item = NodeId>) -> Self {
        let mut servers: Vec<NodeId> = servers.into_iter().collect();
        servers.sort_unstable();
        Self { view, servers: servers.into() }
    }

    /// Whether a server is a member.
    pub fn has(&self, server: NodeId) -> bool {
        self.servers.contains(&server)
    }

    /// Returns the size of a majority.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub fn majority(&self) -> u32 {
        majority(self.servers.len() as u32)
    }

    /// Whether every majority of this set shares a server with every majority of the other set.
    pub fn always_meet(&self, others: &Self) -> bool {
        let shared = self.servers.iter().filter(|server| others.has(**server)).count();
        // The minimum number of shared servers in any majority.
        let of_shared = |members: &Self| (members.majority() as usize).saturating_sub(members.servers.len() - shared);
        of_shared(self) + of_shared(others) > shared
    }

    /// Returns the members with one more server, as a step towards this view.
    pub fn with(&self, view: u32, server: NodeId) -> Self {
        Self::new(view, self.servers.iter().copied().chain([server]))
    }

    /// Returns the members without a server, as a step towards this view.
    pub fn without(&self, view: u32, server: NodeId) -> Self {
        Self::new(view, self.servers.iter().copied().filter(|member| *member != server))
    }
}

impl fmt::Display for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("members")?;
        self.servers.iter().try_for_each(|server| write!(f, " S{}", u64::from(server.0) + 1))
    }
}
