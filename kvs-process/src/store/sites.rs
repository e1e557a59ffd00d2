use alloc::vec::Vec;

use super::{ClusterConfig, Role};
use crate::data::SortedMap;
use crate::process::NodeId;

/// The servers of a configuration by site.
///
/// The servers of each role are assigned to sites round-robin. So "site 2 is cut off" applies to any number of servers,
/// and different stores can get the same fault. If shards have replicas, each shard begins at the first site: site 2
/// has `A2`, `B2` and so on. With [as many sites as replicas](ClusterConfig::sites), each site thus has every shard,
/// and the n-th sticky client stays at the n-th site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sites(Vec<Vec<NodeId>>);

impl Sites {
    /// Assigns the servers of a configuration to a number of sites.
    pub fn new(config: &ClusterConfig, sites: usize) -> Self {
        let mut servers = vec![Vec::new(); sites.max(1)];
        let mut counts: SortedMap<Role, usize> = SortedMap::new();
        let replicated_shard_size = if config.sites() > 1 { config.shard_size() } else { None };
        for server in config.server_ids() {
            if replicated_shard_size.is_some_and(|size| server.0.is_multiple_of(size)) {
                counts.clear();
            }
            let role = config.role(server);
            let count = counts.entry(role).or_default();
            let mut site = *count % servers.len();
            *count += 1;
            if role == Role::ViewService {
                // The view service goes to the last site, away from the first of the servers that it watches. The next
                // shard begins anew.
                site = servers.len() - 1;
                counts.clear();
            }
            servers[site].push(server);
        }
        Self(servers)
    }

    /// The servers at each site.
    pub fn servers(&self) -> &[Vec<NodeId>] {
        &self.0
    }
}
