//! Finds the sites that must be able to serve their clients on their own.
//!
//! A *site* is a group of servers with one replica of each shard, like a data center. A store can
//! [promise](kvs_process::store::Survives::AllButOwnSite) that each site keeps serving its own clients while it is cut
//! off from all other sites. The promise is only tested on a [`HealthySite`].

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::process::NodeId;
use kvs_process::store::Sites;
use kvs_sim::{Input, Links, Runner};

/// A site at which no server has crashed.
#[derive(Clone)]
pub(super) struct HealthySite {
    pub(super) servers: Vec<NodeId>,
    /// The site's clients that have never sent a request to another site. Never empty.
    pub(super) clients: Vec<NodeId>,
    /// The servers of all other sites. Never empty.
    pub(super) others: Vec<NodeId>,
}

impl HealthySite {
    /// Returns all healthy sites of a run. There are none once the shard map has changed.
    pub(super) fn all(runner: &Runner) -> Vec<Self> {
        let config = runner.config();
        let site_count = config.sites() as usize;
        if site_count < 2 || has_shard_map_changed(runner) {
            return Vec::new();
        }

        let mut healthy = Vec::new();
        for (index, servers) in Sites::new(config, site_count).servers().iter().enumerate() {
            // Clients are assigned to sites round-robin.
            let mut clients: Vec<NodeId> = config.client_ids().skip(index).step_by(site_count).collect();
            clients.retain(|client| !has_left_site(*client, servers, runner));
            if clients.is_empty() || has_any_crashed(servers, runner) {
                continue;
            }

            let others = config.server_ids().filter(|server| !servers.contains(server)).collect();
            healthy.push(Self {
                servers: servers.clone(),
                clients,
                others,
            });
        }
        healthy
    }

    /// Returns the input that cuts the site and its clients off from all other servers.
    pub(super) fn cut(&self) -> Input {
        Input::Cut(Links::Between(vec![self.nodes().collect(), self.others.clone()]))
    }

    /// Whether all links between the site and the other servers are cut, in both directions.
    pub(super) fn is_cut_off(&self, runner: &Runner) -> bool {
        let world = runner.world();
        self.nodes().all(|own| {
            self.others
                .iter()
                .all(|&other| world.is_cut(own, other) && world.is_cut(other, own))
        })
    }

    fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.servers.iter().chain(&self.clients).copied()
    }
}

pub(super) fn has_shard_map_changed(runner: &Runner) -> bool {
    runner
        .inputs()
        .iter()
        .any(|(_, input)| matches!(input, Input::View { .. } | Input::Lost(_)))
}

fn has_any_crashed(servers: &[NodeId], runner: &Runner) -> bool {
    runner.inputs().iter().any(|(_, input)| match input {
        Input::Crash(server) | Input::Wipe(server) => servers.contains(server),
        _ => false,
    })
}

/// Whether a client has ever failed over, or addressed a request to a server outside of `site`.
fn has_left_site(client: NodeId, site: &[NodeId], runner: &Runner) -> bool {
    let node = runner.world().node(client);
    if node.as_client().is_some_and(ClientNode::has_failed_over) {
        return true;
    }
    runner.inputs().iter().any(|(_, input)| match input {
        Input::Call { client: caller, call } if *caller == client => call.to.is_some_and(|to| !site.contains(&to)),
        _ => false,
    })
}
