//! The methods of [`ClusterConfig`] that create a cluster's servers, its clients and its initial shard map.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::{ClusterConfig, Node};
use crate::client::{ClientNode, ServerTransactions};
use crate::process::{NodeId, Server};
use crate::routing::ClientRouter;
use crate::routing::map::{Placement, ShardMap};
use crate::routing::view::{Shard, ShardName, ShardView};

impl ClusterConfig {
    /// Creates the nodes: servers first, then clients.
    pub fn build(&self) -> Vec<Node> {
        let mut servers: Vec<Server> = Vec::new();
        for group in self.groups() {
            let ids = group.map(NodeId).collect();
            servers.extend(self.protocol.build(self, &ids));
        }
        if let Some(id) = self.timestamp_server()
            && let Some(create) = self.values.timestamp_server()
        {
            servers.push(create(id));
        }

        let map = Arc::new(self.initial_shard_map());
        // If the protocol is unaware of shards, its servers need a filter that refuses the keys of other shards.
        if self.has_fixed_shards() {
            servers = servers
                .into_iter()
                .map(|server| server.in_fixed_shard(map.clone()))
                .collect();
        }

        let rules_off = self.rules_off();
        let servers = servers
            .into_iter()
            .map(|server| Node::Server(server.without_rules(rules_off.clone())));
        let clients = (0..self.clients).map(|index| Node::Client(self.build_client(index, &map)));
        servers.chain(clients).collect()
    }

    /// Creates one more client. Its first request goes to the server with index `index`, modulo the number of servers.
    pub fn new_client(&self, index: u32) -> ClientNode {
        self.build_client(index, &Arc::new(self.initial_shard_map()))
    }

    fn build_client(&self, index: u32, map: &Arc<ShardMap>) -> ClientNode {
        let options = self.client_overrides.get(index as usize).unwrap_or(&self.client);
        let router = self.build_router(index, map);
        let mut client = ClientNode::new(options.clone(), router, self.workload());
        if self.servers_run_transactions() {
            client = client.with_library(ServerTransactions::default());
        }

        // Both the protocol and the value type may need their own logic in the client.
        let client = self.protocol.client(self, index, client);
        self.values.client(self, client)
    }

    fn build_router(&self, client_index: u32, map: &Arc<ShardMap>) -> ClientRouter {
        // Spare servers aren't in the initial shard map, but they may join the cluster later, so the client has to know
        // about them, too.
        let needs_all_servers = self.membership().spares.is_some() && !self.has_groups();
        let map = if needs_all_servers {
            Arc::new(single_shard_map(self.entry_points()))
        } else {
            map.clone()
        };

        let router = ClientRouter::new(self.routing, map, client_index, self.protocol.retries())
            .with_custom(self.custom.router.clone())
            .with_proxy(self.proxy());

        let prefers_one_site = self.replication().gossips() && self.sharding.is_some() && self.routing.keeps_server();
        if prefers_one_site {
            router.pinned_to_site(self.sites())
        } else {
            router
        }
    }

    /// Returns the initial shard map. In an unsharded store, all servers except the spares form a single shard.
    pub fn initial_shard_map(&self) -> ShardMap {
        let Some(shards) = &self.sharding else {
            let non_members = self.membership().spares.unwrap_or(0) + self.timestamp_server_count();
            let members = self.servers.saturating_sub(non_members);
            return single_shard_map(self.entry_points().filter(|server| server.0 < members));
        };

        // With a proxy, clients contact only the proxy, but the map must list the servers behind it.
        let servers: Vec<NodeId> = if self.proxy().is_some() {
            self.server_ids().collect()
        } else {
            self.entry_points().collect()
        };
        let initial_shards = (0..shards.shards).filter_map(|index| {
            let name = ShardName::new(&shards.name(index))?;
            let nodes = servers
                .iter()
                .copied()
                .filter(|&server| self.shard_index(server) == Some(index))
                .collect();
            Some(Shard { name, nodes })
        });
        let view = ShardView {
            epoch: 1,
            shards: initial_shards.collect(),
        };
        ShardMap::new(shards.options.placement, Arc::new(view))
    }
}

/// Returns a map in which all the given servers store all keys.
fn single_shard_map(servers: impl Iterator<Item = NodeId>) -> ShardMap {
    let all = Shard {
        name: ShardName::whole(),
        nodes: servers.collect(),
    };
    ShardMap::new(
        Placement::Modulo,
        Arc::new(ShardView {
            epoch: 1,
            shards: [all].into(),
        }),
    )
}
