//! Creates the nodes of a store.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::ClusterConfig;
use crate::client::{ClientNode, ServerTransactions};
use crate::process::{NodeId, Server};
use crate::routing::hash::HashOf;
use crate::routing::map::{Placement, ShardMap};
use crate::routing::view::{Shard, ShardName, ShardView};
use crate::routing::{ClientRouter, RoutingOptions};
use crate::store::Node;

impl ClusterConfig {
    /// Creates the nodes: servers first, then clients.
    pub fn build(&self) -> Vec<Node> {
        let mut servers: Vec<Server> =
            self.groups().flat_map(|group| self.protocol.build(self, &group.map(NodeId).collect())).collect();
        if let Some((me, create)) = self.timestamp_server().zip(self.values.timestamp_server()) {
            servers.push(create(me));
        }
        let map = Arc::new(self.first_map());
        if self.has_fixed_shards() {
            servers = servers.into_iter().map(|server| server.in_fixed_shard(map.clone())).collect();
        }
        let clients = (0..self.clients).map(|index| Node::Client(self.client(index, &map)));
        let rules_off = self.rules_off();
        let servers = servers.into_iter().map(|server| Node::Server(server.without_rules(rules_off.clone())));
        servers.chain(clients).collect()
    }

    /// Creates one more client. Its first request goes to the server with index `index`, modulo the number of servers.
    pub fn new_client(&self, index: u32) -> ClientNode {
        self.client(index, &Arc::new(self.first_map()))
    }

    fn client(&self, index: u32, map: &Arc<ShardMap>) -> ClientNode {
        let options = self.own_clients.get(index as usize).unwrap_or(&self.client);
        let hashed = self.sharding.as_ref().map_or(HashOf::Bytes, |shards| shards.hashed);
        // A spare may become a member later, so clients know all servers.
        let knows_all = self.membership().spares.is_some() && !self.has_groups();
        let known = if knows_all { Arc::new(whole(self.asked_ids())) } else { map.clone() };
        let router = ClientRouter::new(self.routing, hashed, known, index, self.protocol.retries());
        let router = router.with_custom(self.custom.router.clone()).with_proxy(self.proxy());
        let stays = self.replication().gossips() && self.sharding.is_some() && self.routing == RoutingOptions::Sticky;
        let router = if stays { router.at_one_of(self.sites()) } else { router };
        let plain = ClientNode::new(options.clone(), router, self.workload());
        let client =
            if self.servers_run_transactions() { plain.with_library(ServerTransactions::default()) } else { plain };
        self.values.client(self, self.protocol.client(self, index, client))
    }

    /// Returns the first shard map. Without shards, all servers but the spares form a single shard.
    pub fn first_map(&self) -> ShardMap {
        let Some(shards) = &self.sharding else {
            let others = self.membership().spares.unwrap_or(0) + u32::from(self.timestamp_server().is_some());
            let members = self.servers.saturating_sub(others);
            return whole(self.asked_ids().filter(|server| server.0 < members));
        };
        let asked: Vec<NodeId> =
            if self.proxy().is_some() { self.server_ids().collect() } else { self.asked_ids().collect() };
        let nodes = |index: u32| asked.iter().copied().filter(|node| self.shard_index(*node) == Some(index)).collect();
        let shard = |index: u32| Some(Shard { name: ShardName::new(&shards.name(index))?, nodes: nodes(index) });
        let view = ShardView { epoch: 1, shards: (0..shards.shards).filter_map(shard).collect() };
        ShardMap::new(shards.options.placement, Arc::new(view))
    }
}

/// Returns a map with a single shard that all these servers store.
fn whole(servers: impl Iterator<Item = NodeId>) -> ShardMap {
    let all = Shard { name: ShardName::whole(), nodes: servers.collect() };
    ShardMap::new(Placement::Modulo, Arc::new(ShardView { epoch: 1, shards: [all].into() }))
}
