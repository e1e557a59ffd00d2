//! Chooses the servers that stay down or cut off during a progress check, and ends all other faults.
//!
//! A store declares how many servers it [survives](Survives) losing, such as any minority. That limit applies to each
//! *peer group* separately: the servers that have the same role in the same shard.

use alloc::vec::Vec;

use kvs_process::message::PacketLoss;
use kvs_process::process::NodeId;
use kvs_process::routing::RoutingOptions;
use kvs_process::store::{ClusterConfig, Fault, Faults, Survives};
use kvs_sim::{Input, Links, Runner};

use super::site::{HealthySite, has_shard_map_changed};
use crate::explore::random::{LeaderClaim, RunRng, releases, reliable_links, repairs_of, view_of_current_members};

/// The servers that stay down or cut off during a progress check. The store must serve requests without them.
#[derive(Default)]
pub(super) struct LostServers {
    pub(super) down: Vec<NodeId>,
    /// The servers that are running, but that the remaining servers can't reach.
    pub(super) cut_off: Vec<NodeId>,
    /// The one site that remains, if all other sites are lost. Its clients can't reach the lost servers either.
    pub(super) site: Option<HealthySite>,
    /// Whether the servers only go down once the replicas agree, so that those that remain have all that clients need.
    pub(super) awaits_convergence: bool,
}

impl LostServers {
    /// Randomly chooses the servers that stay down or cut off: usually as many as the store promises to tolerate,
    /// preferably including the leader.
    pub(super) fn draw(runner: &Runner, survives: Survives, faults: Faults) -> Self {
        // A separate generator keeps these draws from affecting the rest of the run.
        let mut random = RunRng::new(runner.recording().seed.reverse_bits());
        let may_crash = faults.contains(Fault::Crash);
        let may_cut = faults.contains(Fault::Partition);

        // Sometimes lose no server at all. Some stalls only occur with every server present, as when a lagging server
        // disrupts the others.
        if !(may_crash || may_cut) || random.one_in(8) {
            return Self::default();
        }
        let fails_over = runner.config().routing == RoutingOptions::Failover;
        if survives == Survives::AllButOwnSite && fails_over && may_crash && random.one_in(2) {
            return Self::all_but_one_replica(runner, &mut random);
        }
        if survives == Survives::AllButOwnSite && may_cut {
            let sites = HealthySite::all(runner);
            return random.choose(&sites).map(Self::outside).unwrap_or_default();
        }

        let mut lost = Self::default();
        for mut peers in peer_groups(runner.config()) {
            for _ in 0..tolerated_losses(survives, &peers, runner) {
                let server = match LeaderClaim::latest(&peers, runner) {
                    Some(leader) if !random.one_in(3) => leader.node,
                    _ => random.pick(&peers, peers[0]),
                };
                peers.retain(|peer| *peer != server);
                if may_crash && (!may_cut || random.one_in(2)) {
                    lost.down.push(server);
                } else {
                    lost.cut_off.push(server);
                }
            }
        }
        lost
    }

    /// Leaves one random replica of each shard. Loses no server if the shard map has changed, because a client may then
    /// need the servers of an earlier map.
    pub(super) fn all_but_one_replica(runner: &Runner, random: &mut RunRng) -> Self {
        if has_shard_map_changed(runner) {
            return Self::default();
        }
        let mut down = Vec::new();
        for shard in runner.config().initial_shard_map().view().shards.iter() {
            let survivor = random.choose(&shard.nodes);
            down.extend(shard.nodes.iter().filter(|server| Some(*server) != survivor));
        }
        Self {
            down,
            awaits_convergence: true,
            ..Self::default()
        }
    }

    /// Returns the servers that are down or cut off now, up to the number that the store promises to tolerate.
    pub(super) fn current(runner: &Runner, survives: Survives) -> Self {
        if survives == Survives::AllButOwnSite {
            let sites = HealthySite::all(runner);
            return sites
                .iter()
                .find(|site| site.is_cut_off(runner))
                .map(Self::outside)
                .unwrap_or_default();
        }

        let mut lost = Self::default();
        for peers in peer_groups(runner.config()) {
            let limit = lost.count() + tolerated_losses(survives, &peers, runner);
            for server in peers {
                if lost.count() == limit {
                    break;
                }
                if !runner.world().is_up(server) {
                    lost.down.push(server);
                } else if is_cut_off(server, runner) {
                    lost.cut_off.push(server);
                }
            }
        }
        lost
    }

    /// Treats every server outside of `site` as cut off, so that only `site` remains.
    fn outside(site: &HealthySite) -> Self {
        Self {
            cut_off: site.others.clone(),
            site: Some(site.clone()),
            ..Self::default()
        }
    }

    pub(super) fn count(&self) -> usize {
        self.down.len() + self.cut_off.len()
    }

    pub(super) fn contains(&self, server: NodeId) -> bool {
        self.down.contains(&server) || self.cut_off.contains(&server)
    }

    /// Returns the inputs that crash or cut off the lost servers, and that end every other fault.
    pub(super) fn inputs(&self, runner: &Runner) -> Vec<Input> {
        let mut inputs = self.server_inputs(runner);
        inputs.extend(link_repair(runner));
        inputs.extend(ends_of_ongoing_faults(runner));
        inputs.extend(releases(runner.world()));
        inputs.extend(missing_view(runner));
        inputs
    }

    /// Returns the inputs that crash or cut off the lost servers, and that repair and reconnect all others.
    fn server_inputs(&self, runner: &Runner) -> Vec<Input> {
        let config = runner.config();
        let world = runner.world();
        let mut inputs = Vec::new();

        // `HealAll` also reconnects the lost servers, so they have to be cut off again after it.
        let must_heal = world
            .cuts()
            .any(|(from, to)| !self.contains(from) && !self.contains(to));
        if must_heal {
            inputs.push(Input::HealAll);
        }
        if let Some(site) = &self.site
            && (must_heal || !site.is_cut_off(runner))
        {
            inputs.push(site.cut());
        }

        for server in config.server_ids() {
            if !self.down.contains(&server) {
                inputs.extend(repairs_of(server, world));
            } else if world.is_up(server) {
                inputs.push(Input::Crash(server));
            }

            let needs_own_cut = self.site.is_none() && self.cut_off.contains(&server);
            if needs_own_cut && (must_heal || !is_cut_off(server, runner)) {
                let others = config.server_ids().filter(|other| *other != server).collect();
                inputs.push(Input::Cut(Links::Between(vec![vec![server], others])));
            }
        }

        inputs
    }
}

/// Returns how many of these peers the store must survive losing.
///
/// After a membership change, some servers may still use an old member list (view). So a peer only counts toward the
/// size of the group if it is a member in every view.
fn tolerated_losses(survives: Survives, peers: &[NodeId], runner: &Runner) -> usize {
    let views = if runner.config().sharding.is_some() {
        &[]
    } else {
        runner.sim().views()
    };
    let is_member = |peer: &&NodeId| {
        views
            .iter()
            .all(|view| view.shards.iter().any(|shard| shard.nodes.contains(peer)))
    };
    survives.losses(peers.iter().filter(is_member).count())
}

/// Returns the input that makes all links reliable, unless they already are.
fn link_repair(runner: &Runner) -> Option<Input> {
    let world = runner.world();
    let reliable = reliable_links(runner.config());
    let has_bad_link = |from| world.node_ids().any(|to| *world.link_options(from, to) != reliable);
    world
        .node_ids()
        .any(has_bad_link)
        .then_some(Input::LinksEverywhere(reliable))
}

/// Returns the announcement of a membership view, if the store needs one from its administrator in order to recover.
fn missing_view(runner: &Runner) -> Option<Input> {
    let config = runner.config();
    let membership = config.membership();
    if membership.takes_views && membership.spares.is_none() {
        // This store has membership views but no spare servers, so a crashed server can only rejoin through a new view.
        let all_servers: Vec<NodeId> = config.server_ids().collect();
        return runner.sim().membership_change(&all_servers, true).ok();
    }

    // If only some servers were told of the last view, the others may never hear of it, so announce the members again.
    let last = runner
        .inputs()
        .iter()
        .rfind(|(_, input)| matches!(input, Input::View { .. }));
    let is_partial = matches!(last, Some((_, Input::View { to, .. })) if !to.is_empty());
    if is_partial {
        view_of_current_members(runner)
    } else {
        None
    }
}

/// Returns the sets of servers that can stand in for each other: those with the same role in the same shard.
fn peer_groups(config: &ClusterConfig) -> Vec<Vec<NodeId>> {
    let mut groups = Vec::new();
    for shard in config.groups() {
        let mut servers: Vec<NodeId> = shard.map(NodeId).collect();
        while let Some(&first) = servers.first() {
            groups.push(
                servers
                    .extract_if(.., |server| config.role(*server) == config.role(first))
                    .collect(),
            );
        }
    }
    groups
}

/// Whether the links between `server` and all other servers are cut, in both directions.
fn is_cut_off(server: NodeId, runner: &Runner) -> bool {
    let world = runner.world();
    let mut servers = runner.config().server_ids();
    servers.all(|other| other == server || (world.is_cut(server, other) && world.is_cut(other, server)))
}

/// Returns the inputs that turn off whichever of these are still active: rules that hold messages back, packet loss,
/// and random traffic.
fn ends_of_ongoing_faults(runner: &Runner) -> Vec<Input> {
    let mut ends = Vec::new();
    for (_, input) in runner.inputs() {
        match input {
            Input::Hold(pattern) => ends.push(Input::Release(pattern.clone())),
            Input::PacketLoss(loss) if *loss != PacketLoss::default() => {
                ends.push(Input::PacketLoss(PacketLoss::default()));
            }
            Input::Traffic(Some(_)) => ends.push(Input::Traffic(None)),
            Input::OpenTraffic(Some(_)) => ends.push(Input::OpenTraffic(None)),
            // If the run has already ended a fault, it need not be ended again.
            _ => ends.retain(|end| end != input),
        }
    }
    ends
}
