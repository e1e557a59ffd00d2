//! Chooses the servers that stay down or cut off, and ends all other faults.

use alloc::vec::Vec;

use kvs_process::message::PacketLoss;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Fault, Faults, Survives};

use super::site::HealthySite;
use crate::explore::random::{Leader, Random, releases, reliable_links, repairs_of};
use crate::{Input, Links, Runner};

/// The servers that a store must do without.
#[derive(Default)]
pub(super) struct Victims {
    pub(super) down: Vec<NodeId>,
    /// These run, but the remaining servers don't reach them.
    pub(super) cut_off: Vec<NodeId>,
    /// The only site that remains, if the victims are all others. Then its clients don't reach them either.
    pub(super) site: Option<HealthySite>,
}

impl Victims {
    /// Mostly draws as many victims as the store survives, with the leader among them.
    pub(super) fn draw(runner: &Runner, survives: Survives, faults: Faults) -> Self {
        // A stream of its own leaves the rest of the run as it is.
        let mut random = Random::new(runner.recording().seed.reverse_bits());
        let (may_crash, may_cut) = (faults.contains(Fault::Crash), faults.contains(Fault::Partition));
        let mut victims = Self::default();
        // Some stalls need all servers, such as one in which a server that lags disrupts the others.
        if !(may_crash || may_cut) || random.one_in(8) {
            return victims;
        }
        if survives == Survives::AllButOwnSite && may_cut {
            let sites = HealthySite::all(runner);
            return random.choose(&sites).map_or(victims, Self::outside);
        }
        for mut peers in peer_groups(runner.config()) {
            for _ in 0..losses(survives, &peers, runner) {
                let victim = match Leader::among(&peers, runner) {
                    Some(leader) if !random.one_in(3) => leader.node,
                    _ => random.pick(&peers, peers[0]),
                };
                peers.retain(|peer| *peer != victim);
                if may_crash && (!may_cut || random.one_in(2)) {
                    victims.down.push(victim);
                } else {
                    victims.cut_off.push(victim);
                }
            }
        }
        victims
    }

    /// Returns the servers that are down or cut off now, but no more than the store survives.
    pub(super) fn present(runner: &Runner, survives: Survives) -> Self {
        let mut victims = Self::default();
        if survives == Survives::AllButOwnSite {
            return HealthySite::all(runner).iter().find(|site| site.is_cut_off(runner)).map_or(victims, Self::outside);
        }
        for peers in peer_groups(runner.config()) {
            let most = victims.count() + losses(survives, &peers, runner);
            for server in peers {
                if victims.count() == most {
                    break;
                }
                if !runner.world().is_up(server) {
                    victims.down.push(server);
                } else if is_cut_off(server, runner) {
                    victims.cut_off.push(server);
                }
            }
        }
        victims
    }

    fn outside(site: &HealthySite) -> Self {
        Self { down: Vec::new(), cut_off: site.others.clone(), site: Some(site.clone()) }
    }

    pub(super) fn count(&self) -> usize {
        self.down.len() + self.cut_off.len()
    }

    pub(super) fn contains(&self, server: NodeId) -> bool {
        self.down.contains(&server) || self.cut_off.contains(&server)
    }

    /// Returns the inputs after which the loss of these servers is the only fault.
    pub(super) fn inputs(&self, runner: &Runner) -> Vec<Input> {
        let (store, world) = (runner.config(), runner.world());
        let mut inputs = Vec::new();
        let must_heal = world.cuts().any(|(from, to)| !self.contains(from) && !self.contains(to));
        if must_heal {
            inputs.push(Input::HealAll);
        }
        if let Some(site) = &self.site
            && (must_heal || !site.is_cut_off(runner))
        {
            inputs.push(site.cut());
        }
        for server in store.server_ids() {
            if !self.down.contains(&server) {
                inputs.extend(repairs_of(server, world));
            } else if world.is_up(server) {
                inputs.push(Input::Crash(server));
            }
            if self.site.is_none() && self.cut_off.contains(&server) && (must_heal || !is_cut_off(server, runner)) {
                let others = store.server_ids().filter(|other| *other != server).collect();
                inputs.push(Input::Cut(Links::Between(vec![vec![server], others])));
            }
        }
        let links = reliable_links(store);
        if world.node_ids().any(|from| world.node_ids().any(|to| *world.link_options(from, to) != links)) {
            inputs.push(Input::LinksEverywhere(links));
        }
        inputs.extend(missing_ends(runner));
        inputs.extend(releases(world));
        inputs.extend(missing_view(runner));
        inputs
    }
}

/// Returns how many of these peers may be lost. If the members change, the servers can be anywhere between two views.
/// So only those count that are members in all.
fn losses(survives: Survives, peers: &[NodeId], runner: &Runner) -> usize {
    let views = if runner.config().sharding.is_some() { &[] } else { runner.sim().views() };
    let is_member = |peer: &&NodeId| views.iter().all(|view| view.shards.iter().any(|it| it.nodes.contains(peer)));
    survives.losses(peers.iter().filter(is_member).count())
}

/// Returns the view that an administrator has to announce, if the store waits for one.
fn missing_view(runner: &Runner) -> Option<Input> {
    let config = runner.config();
    let membership = config.membership();
    if membership.takes_views && membership.spares.is_none() {
        // Only a new view lets a server back in that has crashed.
        return runner.sim().change_of_members(&config.server_ids().collect::<Vec<_>>(), true).ok();
    }
    // A server that no other one contacts would never learn of a view that it wasn't told.
    let last = runner.inputs().iter().rfind(|(_, input)| matches!(input, Input::View { .. }));
    let is_partial = matches!(last, Some((_, Input::View { to, .. })) if !to.is_empty());
    runner.sim().change_of_members(&[], true).ok().filter(|_| is_partial)
}

/// Returns the sets of servers that can stand in for each other: those with one role in one shard.
fn peer_groups(config: &ClusterConfig) -> Vec<Vec<NodeId>> {
    let mut groups = Vec::new();
    for shard in config.groups() {
        let mut servers: Vec<NodeId> = shard.map(NodeId).collect();
        while let Some(&first) = servers.first() {
            groups.push(servers.extract_if(.., |server| config.role(*server) == config.role(first)).collect());
        }
    }
    groups
}

fn is_cut_off(server: NodeId, runner: &Runner) -> bool {
    let (mut servers, world) = (runner.config().server_ids(), runner.world());
    servers.all(|other| other == server || (world.is_cut(server, other) && world.is_cut(other, server)))
}

/// Returns the inputs that end the holds, the packet loss and the random traffic that are still on.
fn missing_ends(runner: &Runner) -> Vec<Input> {
    let mut ends = Vec::new();
    for (_, input) in runner.inputs() {
        match input {
            Input::Hold(pattern) => ends.push(Input::Release(pattern.clone())),
            Input::PacketLoss(loss) if *loss != PacketLoss::default() => {
                ends.push(Input::PacketLoss(PacketLoss::default()));
            }
            Input::Traffic(Some(_)) => ends.push(Input::Traffic(None)),
            Input::OpenTraffic(Some(_)) => ends.push(Input::OpenTraffic(None)),
            _ => ends.retain(|end| end != input),
        }
    }
    ends
}
