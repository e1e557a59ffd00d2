//! Lists the arrangements that suit a store: wires for a few servers, a ring for peers, and ranks for roles or shards.

use std::ops::RangeInclusive;

use kvs_layout::cluster::Arrangement;
use kvs_process::process::NodeId;
use kvs_process::store::Role;

use super::detail::{Detail, WIRED_PEERS_MAX};
use super::story::{Roster, Snapshot};
use super::topology::is_chain;
use super::view::ClusterView;

/// The most servers of a store with shards whose links get wires, and the most people.
const WIRED_SERVERS_MAX: usize = 7;
const WIRED_PEOPLE_MAX: usize = 4;
const RING_SERVERS_MAX: usize = 11;
/// So many peers stay on their ring, even if rows would be lower.
const KEPT_RING_SIZES: RangeInclusive<usize> = 4..=6;

/// Returns the sets of links that might get wires: all that the author's run uses, and those of a cluster at rest.
pub(super) fn wired(view: &ClusterView<'_>, snapshots: &[Snapshot], detail: Detail) -> Vec<Vec<[usize; 2]>> {
    if detail < Detail::Essential || !is_small(view) {
        return Vec::new();
    }
    let all_links = snapshots.iter().flat_map(Snapshot::usual_links);
    let (mut visits, peers): (Vec<[usize; 2]>, Vec<[usize; 2]>) =
        all_links.partition(|link| link[0] < view.people.len());
    let mut sets = Vec::new();
    if view.options.is_scene || view.options.is_still {
        let mut used: Vec<[usize; 2]> = snapshots.iter().flat_map(Snapshot::traced_links).collect();
        for visit in visits.iter().rev() {
            if used.iter().all(|link| link[0] != visit[0]) {
                used.push(*visit);
            }
        }
        sets.push([peers.clone(), used].concat());
        // A story is about its end.
        visits.reverse();
    }
    if view.config.sharding.is_none() || view.config.proxy().is_some() {
        sets.push([peers, homes(view, &visits)].concat());
    }
    for links in &mut sets {
        links.sort_unstable();
        links.dedup();
    }
    sets.dedup();
    sets
}

fn is_small(view: &ClusterView<'_>) -> bool {
    let config = view.config;
    let servers_max = match config.shard_size() {
        Some(size) if size as usize <= WIRED_PEERS_MAX => WIRED_SERVERS_MAX,
        _ => WIRED_PEERS_MAX,
    };
    (1..=servers_max).contains(&view.servers.len())
        && view.people.len() <= WIRED_PEOPLE_MAX
        && !config.has_role(Role::Acceptor)
        && !config.clients_run_transactions()
}

/// Gives each person the first server of her `visits`. Among peers, each gets one of her own if there are enough.
fn homes(view: &ClusterView<'_>, visits: &[[usize; 2]]) -> Vec<[usize; 2]> {
    let people = view.people.len();
    let servers = people..people + view.servers.len();
    let mut homes: Vec<[usize; 2]> = Vec::new();
    for person in 0..people {
        let visited = || visits.iter().filter(|visit| visit[0] == person).map(|visit| visit[1]);
        let is_free = |server: &usize| view.config.proxy().is_some() || homes.iter().all(|home| home[1] != *server);
        let home = visited()
            .chain(servers.clone())
            .find(is_free)
            .or_else(|| visited().next());
        homes.push([person, home.unwrap_or(servers.start)]);
    }
    homes
}

/// Returns the arrangement without wires that says most about the store, and maybe one that only saves room.
pub(super) fn open(view: &ClusterView<'_>, roster: &Roster, detail: Detail) -> Vec<Arrangement> {
    if detail == Detail::Dots {
        return vec![Arrangement::Dots];
    }
    let servers = roster.nodes()[view.people.len()..].to_vec();
    let ranks = ranks(view, servers.clone());
    let (proxy, others): (Vec<NodeId>, _) = servers.iter().partition(|server| view.config.proxy() == Some(**server));
    let tiers = [proxy, others].into_iter().filter(|tier| !tier.is_empty());
    let all = Arrangement::Ranks(tiers.map(|tier| roster.indices_of(&tier)).collect());
    let own = match &ranks[..] {
        [peers] if peers.len() <= RING_SERVERS_MAX && view.config.sharding.is_none() => {
            Arrangement::Ring(roster.indices_of(&ring_order(view)))
        }
        _ => Arrangement::Ranks(ranks.iter().map(|rank| roster.indices_of(rank)).collect()),
    };
    // To save room, one may mix peers, but not shards or roles.
    let has_groups = view.config.has_role(Role::Acceptor) || view.config.shard_size() > Some(1);
    // In two rows, the links of a few peers would be a tangle.
    let needs_ring = matches!(&own, Arrangement::Ring(peers) if KEPT_RING_SIZES.contains(&peers.len()));
    if detail <= Detail::Essential && own != all && !has_groups && !needs_ring {
        vec![own, all]
    } else {
        vec![own]
    }
}

/// Groups the servers in the order in which a request reaches them.
fn ranks(view: &ClusterView<'_>, mut servers: Vec<NodeId>) -> Vec<Vec<NodeId>> {
    let config = view.config;
    let has_replicated_shards = config.shard_size().is_some_and(|size| size > 1);
    let rank_of = |server: &NodeId| {
        let shard = config.shard_index(*server).filter(|_| has_replicated_shards);
        match config.role(*server) {
            _ if config.proxy() == Some(*server) => (0, None, 0),
            Role::TimestampServer => (2, None, 0),
            // The view service of a chain stands beside its middle.
            Role::ViewService if is_chain(config) => (1, None, (config.servers - 1) / 2),
            _ if is_chain(config) => (1, None, server.0),
            Role::Proxy => (1, shard, 0),
            Role::Proposer => (1, shard, 1),
            Role::Acceptor => (1, shard, 2),
            _ => (1, shard, 3),
        }
    };
    servers.sort_by_key(rank_of);
    let ranks = servers.chunk_by(|one, next| rank_of(one) == rank_of(next));
    ranks.map(Vec::from).collect()
}

/// Returns the servers in their order on a ring. Unless the author has arranged them, the only server that a
/// person uses stands next to her.
fn ring_order(view: &ClusterView<'_>) -> Vec<NodeId> {
    let mut order = view.servers.clone();
    for (place, &person) in view.people.iter().enumerate().take(2) {
        let mut used = view.options.servers_of(person);
        if let Some(server) = used.next()
            && used.all(|other| other == server)
            && let Some(index) = order
                .iter()
                .position(|other| *other == server)
                .filter(|index| *index > place)
        {
            order[place..=index].rotate_right(1);
        }
    }
    view.arrange(&mut order);
    order
}
