//! Places servers at sites, which model data centers.

use alloc::vec::Vec;

use super::plain_names::CITIES;
use super::shards::shard_letter;
use super::{ClusterConfig, Names, Role};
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

impl ClusterConfig {
    /// Names each replica after its [site](super::Sites) and its shard: `TokyoB` is shard B's replica in Tokyo.
    ///
    /// Does nothing unless the store is sharded, has several sites, and there is a city for each site.
    pub fn name_by_site(&mut self) {
        let Some(shards) = &self.sharding else { return };
        if !(2..=CITIES.len()).contains(&(shards.replicas as usize)) {
            return;
        }

        let shard_count = shards.shards + shards.spares;
        let names = Names::new(self);
        for shard in 0..shard_count {
            let replicas: Vec<NodeId> = self
                .server_ids()
                .filter(|&server| self.shard_index(server) == Some(shard))
                .filter(|&server| matches!(self.role(server), Role::Server | Role::Replica))
                .collect();
            for (replica, site) in replicas.into_iter().zip(CITIES) {
                let name = format!("{site}{}", shard_letter(shard));
                // `give` fails if the user has already named this replica. Ignore that, so that the user's name stays.
                let _already_named = self.names.give(names.standard(replica), &name);
            }
        }
    }
}
