//! Views, which say which server is the primary and which servers are its backups. Every change of these roles creates
//! a view with the next number.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::routing::view::ShardView;
use serde::{Deserialize, Serialize};

/// A server incarnation. Without a disk, a restarted server has lost its state, so it counts as a new member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Member {
    /// The server.
    pub node: NodeId,
    /// How often the server had crashed when it became a member. Always 0 in views from an administrator, who doesn't
    /// track crashes.
    pub incarnation: u32,
}

/// A view: a primary and its backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrimaryView {
    /// The number of the view, from 1; 0 means no view.
    pub number: u32,
    /// The server that orders requests.
    pub primary: Option<Member>,
    /// The servers that must apply an operation before the client gets a reply.
    pub backups: Arc<[Member]>,
    /// The number of the earlier view whose state this view starts from. The primary needs the complete state of that
    /// view before it can lead.
    pub from: u32,
}

impl PrimaryView {
    /// Returns the empty view, without a primary.
    pub(super) fn none() -> Self {
        Self {
            number: 0,
            primary: None,
            backups: Arc::new([]),
            from: 0,
        }
    }

    /// Returns the first view: the first of these servers is primary, the others are backups.
    pub(super) fn first(servers: &[NodeId]) -> Self {
        Self::new(1, 0, servers)
    }

    /// Converts an administrator's announcement into a view. The server with the lowest ID is primary.
    pub(super) fn announced(members: &ShardView) -> Self {
        let mut nodes: Vec<NodeId> = members.nodes().collect();
        nodes.sort_unstable();
        Self::new(members.epoch, members.epoch.saturating_sub(1), &nodes)
    }

    fn new(number: u32, from: u32, nodes: &[NodeId]) -> Self {
        let mut members = nodes.iter().map(|&node| Member { node, incarnation: 0 });
        let primary = members.next();
        Self {
            number,
            primary,
            backups: members.collect(),
            from,
        }
    }

    /// Returns all members, the primary first.
    pub(super) fn members(&self) -> impl Iterator<Item = Member> + '_ {
        self.primary.iter().chain(self.backups.iter()).copied()
    }

    pub(super) fn is_backup(&self, node: NodeId) -> bool {
        self.backups.iter().any(|member| member.node == node)
    }
}
