//! Finds the sites that must serve their clients alone, in a store that survives
//! [the loss of all others](kvs_process::store::Survives::AllButOwnSite).

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::Sites;

use crate::{Input, Links, Runner};

/// A site at which no server has crashed, with the clients that have never left it.
#[derive(Clone)]
pub(super) struct HealthySite {
    pub(super) servers: Vec<NodeId>,
    /// There is at least one.
    pub(super) clients: Vec<NodeId>,
    /// The servers of all other sites. There is at least one.
    pub(super) others: Vec<NodeId>,
}

impl HealthySite {
    /// Returns all such sites of a run. There are none once the shard map has changed.
    pub(super) fn all(runner: &Runner) -> Vec<Self> {
        let config = runner.config();
        let has_input = |is_it: &dyn Fn(&Input) -> bool| runner.inputs().iter().any(|(_, input)| is_it(input));
        let (count, mut healthy) = (config.sites() as usize, Vec::new());
        for (index, servers) in Sites::new(config, count).servers().iter().enumerate() {
            let is_harmed = has_input(&|input| match input {
                Input::Crash(server) | Input::Wipe(server) => servers.contains(server),
                input => matches!(input, Input::View { .. } | Input::Lost(_)),
            });
            let mut clients: Vec<NodeId> = config.client_ids().skip(index).step_by(count).collect();
            clients.retain(|own| {
                !has_input(&|input| match input {
                    Input::Call { client, call } => client == own && call.to.is_some_and(|to| !servers.contains(&to)),
                    _ => false,
                })
            });
            if count > 1 && !is_harmed && !clients.is_empty() {
                let others = config.server_ids().filter(|server| !servers.contains(server)).collect();
                healthy.push(Self { servers: servers.clone(), clients, others });
            }
        }
        healthy
    }

    /// Returns the input that cuts the site and its clients off from all other servers.
    pub(super) fn cut(&self) -> Input {
        Input::Cut(Links::Between(vec![[&self.servers[..], &self.clients].concat(), self.others.clone()]))
    }

    pub(super) fn is_cut_off(&self, runner: &Runner) -> bool {
        let (mut nodes, world) = (self.servers.iter().chain(&self.clients), runner.world());
        nodes.all(|own| self.others.iter().all(|other| world.is_cut(*own, *other) && world.is_cut(*other, *own)))
    }
}
