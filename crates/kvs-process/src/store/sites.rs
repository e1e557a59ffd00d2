//! Places servers at sites, which model data centers.

use alloc::vec::Vec;

use super::{ClusterConfig, Role};
use crate::data::SortedMap;
use crate::process::NodeId;

/// The servers of a configuration, grouped by site.
///
/// Sites make it possible to apply the same fault, such as "site 2 is cut off", to stores of any size and shape.
///
/// The servers of each role are assigned to sites round-robin. If shards have replicas, each shard starts over at the
/// first site, so site 2 has `A2`, `B2` and so on.
///
/// With [as many sites as replicas](ClusterConfig::sites), each site thus has a replica of every shard. With sticky
/// routing, the n-th client then only uses servers at the n-th site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sites(Vec<Vec<NodeId>>);

impl Sites {
    /// Assigns the servers of a configuration to a number of sites.
    pub fn new(config: &ClusterConfig, site_count: usize) -> Self {
        let mut sites = vec![Vec::new(); site_count.max(1)];
        let mut placed_by_role: SortedMap<Role, usize> = SortedMap::new();
        let replicated_shard_size = if config.sites() > 1 { config.shard_size() } else { None };

        for server in config.server_ids() {
            let is_first_of_shard = replicated_shard_size.is_some_and(|size| server.0.is_multiple_of(size));
            if is_first_of_shard {
                placed_by_role.clear();
            }

            let role = config.role(server);
            let site = if role == Role::ViewService {
                // A view service is the last node of its shard, so the round-robin starts over after it.
                placed_by_role.clear();
                // Put the view service at the last site, away from the first server that it monitors.
                sites.len() - 1
            } else {
                let placed = placed_by_role.entry(role).or_default();
                let site = *placed % sites.len();
                *placed += 1;
                site
            };
            sites[site].push(server);
        }
        Self(sites)
    }

    /// The servers at each site.
    pub fn servers(&self) -> &[Vec<NodeId>] {
        &self.0
    }
}
