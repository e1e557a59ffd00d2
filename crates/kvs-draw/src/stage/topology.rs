//! Chooses the links between nodes.
//!
//! Any node can send to any other, but drawing every link would clutter the stage. A person gets a link to the server
//! that she currently uses, and servers get links to the peers that they regularly talk to. A link is named by its two
//! nodes, the lower ID first.

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};
use kvs_sim::{Input, TraceEvent};

use super::view::ClusterView;

/// How many of the latest trace entries are searched for the server that a client has last dealt with.
const ENTRIES_MAX: usize = 1_000;
/// With more servers in a group than this, only a leader's links are drawn. All of them would be a gray mesh.
const MESH_SERVERS_MAX: u32 = 9;

/// Returns the links that are drawn even if nothing is cut. Servers that are only dots have none among them.
pub(super) fn usual_links(view: &ClusterView<'_>, has_cards: bool) -> Vec<(NodeId, NodeId)> {
    // Where links cross, the later one takes the click. That should be the one between servers.
    let mut links = Vec::new();
    for &person in &view.people {
        let server = server_of(view, person).filter(|server| view.servers.contains(server));
        links.extend(server.map(|server| (server, person)));
    }
    if has_cards {
        for (index, &one) in view.servers.iter().enumerate() {
            let peers = view.servers[index + 1..]
                .iter()
                .filter(|other| are_peers(view, one, **other));
            links.extend(peers.map(|other| (one, *other)));
        }
    }
    links
}

/// Whether the servers form a chain, from its head to its tail.
pub(super) fn is_chain(config: &ClusterConfig) -> bool {
    config.protocol.vocabulary().is_chain && config.sharding.is_none()
}

/// Returns the server to which a client's link is drawn. This is the first of the following that exists: the server
/// that the client was moved to, the proxy, the server that the client is waiting for, the server that it has dealt
/// with last, or the server that will get its next request.
fn server_of(view: &ClusterView<'_>, person: NodeId) -> Option<NodeId> {
    let client = view.world.node(person).as_client()?;
    if let Some(server) = view.player.sim().connection_of(person).or(view.config.proxy()) {
        return Some(server);
    }
    if let Some((_, server)) = client.pending() {
        return Some(server);
    }
    if let [only] = view.servers[..] {
        return Some(only);
    }

    for entry in view.player.trace().iter().rev().take(ENTRIES_MAX) {
        match entry.event {
            // A request without a reply matters more than an earlier one that got one.
            TraceEvent::Sent { from, to, .. } if from == person && view.servers.contains(&to) => return Some(to),
            TraceEvent::Delivered { from, to, .. } if to == person && view.servers.contains(&from) => {
                return Some(from);
            }
            TraceEvent::Input(Input::Connect { client, .. }) if client == person => break,
            _ => {}
        }
    }
    if let Some(server) = view.options.servers_of(person).next() {
        return Some(server);
    }
    if view.config.sharding.is_some() {
        // The next server depends on the key, which isn't known yet.
        return None;
    }
    client.router().server(0)
}

/// Whether two servers talk to each other regularly enough to get a link. `one` must have the lower ID.
fn are_peers(view: &ClusterView<'_>, one: NodeId, other: NodeId) -> bool {
    let config = view.config;
    if config.proxy() == Some(other) {
        // The proxy forwards each request to a server at the client's site. The nth client is at the nth site.
        return one.0 % config.sites() < config.clients;
    }
    if config.shard_index(one) != config.shard_index(other) {
        // Shards only talk when keys move. That gets a link only if a task is about cutting it.
        let are_few = config.shard_size() == Some(1) && config.proxy().is_none() && config.servers <= MESH_SERVERS_MAX;
        return are_few && view.offers_cut((one, other));
    }

    let has_leader = || view.world.node(one).status().leads || view.world.node(other).status().leads;
    match (config.role(one), config.role(other)) {
        (Role::Proposer, role) | (role, Role::Proposer) => match role {
            Role::Proxy | Role::Acceptor => true,
            Role::Proposer => false,
            _ => has_leader(),
        },
        (Role::Acceptor | Role::Proxy, _) | (_, Role::Acceptor | Role::Proxy) => false,
        (Role::ViewService, _) | (_, Role::ViewService) => true,
        _ if config.has_role(Role::Acceptor) => false,
        _ if is_chain(config) => !view.servers.iter().any(|server| one < *server && *server < other),
        _ => config.sites() <= MESH_SERVERS_MAX || has_leader(),
    }
}
