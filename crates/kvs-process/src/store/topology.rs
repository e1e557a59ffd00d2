//! The methods of [`ClusterConfig`] that tell which [`Role`] a node has, and which shard it belongs to.
//!
//! Both follow from a node's ID, because nodes are always numbered in this order:
//!
//! 1. The servers that run the protocol, shard by shard, with spare shards last.
//! 2. The timestamp server or the proxy in front of the shards, if there is one.
//! 3. The clients.
//!
//! A *group* is a range of servers that run one instance of the protocol together, such as one Raft cluster.

use core::ops::Range;

use super::{ClusterConfig, Role};
use crate::process::NodeId;
use crate::routing::RoutingOptions;
use crate::routing::view::ShardName;

impl ClusterConfig {
    /// Returns the IDs of all nodes that are not clients.
    pub fn server_ids(&self) -> impl DoubleEndedIterator<Item = NodeId> + ExactSizeIterator + use<> {
        (0..self.servers).map(NodeId)
    }

    /// Returns the IDs of all clients.
    pub fn client_ids(&self) -> impl DoubleEndedIterator<Item = NodeId> + use<> {
        (self.servers..self.servers + self.clients).map(NodeId)
    }

    /// Whether this node is a server.
    pub fn is_server(&self, node: NodeId) -> bool {
        node.0 < self.servers
    }

    /// Returns the role of a node.
    pub fn role(&self, node: NodeId) -> Role {
        if !self.is_server(node) {
            Role::Client
        } else if self.timestamp_server() == Some(node) {
            Role::TimestampServer
        } else if self.proxy() == Some(node) {
            Role::Proxy
        } else {
            let group_size = self.group_size().max(1);
            self.protocol.role(node.0 % group_size, group_size)
        }
    }

    /// Whether one of the servers has this role.
    pub fn has_role(&self, role: Role) -> bool {
        self.server_ids().any(|server| self.role(server) == role)
    }

    /// Whether a client may send requests to this server.
    pub fn takes_requests(&self, server: NodeId) -> bool {
        matches!(self.role(server), Role::Server | Role::Replica | Role::Proxy)
    }

    /// Returns the servers that clients contact by default: the proxies if there are any, or else the servers that
    /// store values.
    pub fn entry_points(&self) -> impl Iterator<Item = NodeId> + '_ {
        let has_proxies =
            self.proxy().is_some() || (self.membership().nodes_without_copies > 0 && self.has_role(Role::Proxy));
        self.server_ids().filter(move |server| match self.role(*server) {
            Role::Proxy => true,
            Role::Server | Role::Replica => !has_proxies,
            Role::Proposer | Role::Acceptor | Role::ViewService | Role::TimestampServer | Role::Client => false,
        })
    }

    /// Returns the proxy in front of the shards, if there is one. It is always the last server.
    pub fn proxy(&self) -> Option<NodeId> {
        let has_proxy = self.routing == RoutingOptions::Proxy && self.sharding.is_some();
        has_proxy.then(|| NodeId(self.servers.saturating_sub(1)))
    }

    /// Returns the proxy that gets the requests of all clients, if the store has just one.
    pub fn only_proxy(&self) -> Option<NodeId> {
        let mut entry_points = self.entry_points();
        let first = entry_points.next()?;
        (self.role(first) == Role::Proxy && entry_points.next().is_none()).then_some(first)
    }

    /// Returns the timestamp server, if there is one. It is always the last server.
    pub fn timestamp_server(&self) -> Option<NodeId> {
        self.clients_run_transactions()
            .then(|| NodeId(self.servers.saturating_sub(1)))
    }

    /// Whether a view service appoints the primary. In a sharded store, each shard has its own view service.
    pub fn has_view_service(&self) -> bool {
        self.view_service(NodeId(0)).is_some()
    }

    /// Returns the view service of a server's group, if there is one. It is always the last node of the group.
    pub fn view_service(&self, server: NodeId) -> Option<NodeId> {
        let mut group = self.groups().find(|group| group.contains(&server.0))?;
        let last = NodeId(group.next_back()?);
        (self.role(last) == Role::ViewService).then_some(last)
    }

    /// Returns the range of node IDs for each group of servers that run the protocol together, such as one Raft
    /// cluster.
    pub fn groups(&self) -> impl Iterator<Item = Range<u32>> + use<> {
        let servers = self.servers - self.timestamp_server_count();
        let size = self.group_size().max(1);
        (0..servers)
            .step_by(size as usize)
            .map(move |first| first..servers.min(first + size))
    }

    /// Returns the number of nodes in each group that runs the protocol together, such as one Raft cluster.
    pub fn group_size(&self) -> u32 {
        match self.shard_size() {
            Some(shard_size) if self.is_ordered() || self.has_fixed_shards() => shard_size,
            _ => self.servers,
        }
    }

    /// Returns how many nodes each shard has, if the keys are divided into shards.
    pub fn shard_size(&self) -> Option<u32> {
        Some(self.sharding.as_ref()?.replicas + self.membership().nodes_without_copies)
    }

    /// Returns the shard that the configuration assigns `server` to. For a spare server, this is the shard that it will
    /// serve once it joins.
    pub fn home_shard(&self, server: NodeId) -> Option<ShardName> {
        if self.timestamp_server() == Some(server) {
            return None;
        }
        let Some(shards) = &self.sharding else {
            return self.has_views().then(ShardName::whole);
        };
        ShardName::new(&shards.name(self.shard_index(server)?))
    }

    /// Returns the index of the shard that the configuration assigns `server` to. Spare shards are numbered, too.
    pub fn shard_index(&self, server: NodeId) -> Option<u32> {
        if self.proxy() == Some(server) {
            return None;
        }
        server.0.checked_div(self.shard_size()?)
    }

    /// Returns the number of [sites](super::Sites) that gives each site exactly one copy of every key.
    pub fn sites(&self) -> u32 {
        self.sharding.as_ref().map_or(self.servers, |shards| shards.replicas)
    }

    /// Computes the total number of servers that a sharded store needs. Returns `None` if the store is not sharded.
    pub(super) fn sharded_server_count(&self) -> Option<u32> {
        let shards = self.sharding.as_ref()?;
        let shard_count = shards.shards.saturating_add(shards.spares);
        let mut without_copies = shard_count.saturating_mul(self.membership().nodes_without_copies);
        without_copies += self.timestamp_server_count();
        if self.proxy().is_some() {
            without_copies += 1;
        }
        Some(shards.servers().saturating_add(without_copies))
    }

    pub(super) fn timestamp_server_count(&self) -> u32 {
        if self.timestamp_server().is_some() { 1 } else { 0 }
    }
}
