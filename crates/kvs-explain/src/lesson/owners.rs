//! Finds the servers that store a key.

use alloc::vec::Vec;

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::map::ShardMap;
use kvs_process::store::ClusterConfig;
use kvs_sim::Sim;

/// Assigns keys to servers by the newest shard map. It builds the map's ring once, which takes longer than a lookup.
pub(super) struct Owners<'a> {
    config: &'a ClusterConfig,
    /// `None` in a store without shards.
    map: Option<ShardMap>,
}

impl<'a> Owners<'a> {
    pub(super) fn new(config: &'a ClusterConfig, sim: &Sim) -> Self {
        let map = config.sharding.as_ref().map(|shards| match sim.newest_view() {
            Some(view) => ShardMap::new(shards.options.placement, view.clone()),
            None => config.initial_shard_map(),
        });
        Self { config, map }
    }

    pub(super) fn map(&self) -> Option<&ShardMap> {
        self.map.as_ref()
    }

    /// Returns the servers that the map lists for a key, or all servers if the store has no shards.
    pub(super) fn of(&self, key: &Key) -> Vec<NodeId> {
        match &self.map {
            Some(map) => map.shard_of(key).nodes.to_vec(),
            None => self.config.server_ids().collect(),
        }
    }

    /// Whether a server is in the shard of a key, or in none. The map may list only some servers of a shard.
    pub(super) fn may_serve(&self, server: NodeId, key: &Key) -> bool {
        let shard = self.config.shard_index(server);
        shard.is_none()
            || self
                .of(key)
                .iter()
                .any(|owner| self.config.shard_index(*owner) == shard)
    }
}
