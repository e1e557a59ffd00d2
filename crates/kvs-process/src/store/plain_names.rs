//! Assigns *plain names*, which are easier to follow in a story than standard names such as `C1` and `S2`.
//!
//! Clients are named after people, servers that store values after cities, and other servers after their roles. A name
//! that the user has [given](super::GivenNames) to a node takes precedence. [`Names`] decides which name is shown.

use alloc::string::String;
use alloc::vec::Vec;

use super::{ClusterConfig, Role};
use crate::process::NodeId;

const PEOPLE: [&str; 8] = ["Alice", "Bob", "Carol", "Dave", "Erin", "Frank", "Grace", "Heidi"];
pub(super) const CITIES: [&str; 12] = [
    "Berlin", "Tokyo", "Lima", "Oslo", "Cairo", "Delhi", "Quito", "Perth", "Lagos", "Seoul", "Rome", "Miami",
];

/// Picks a friendly name, such as Alice or Berlin, for each node that the user hasn't named. A node is left out of the
/// result if the names run out.
///
/// If there aren't enough cities for all servers, only the clients get plain names.
pub(super) fn assign(config: &ClusterConfig, has_given_name: impl Fn(NodeId) -> bool) -> Vec<(NodeId, String)> {
    let nodes = || config.server_ids().chain(config.client_ids());
    let roles: Vec<Role> = nodes().map(|node| config.role(node)).collect();
    let has_enough_cities = count(Role::Server, &roles) + count(Role::Replica, &roles) <= CITIES.len();

    let mut assigned = Vec::new();
    let mut displaced = Vec::new();
    for node in nodes() {
        if has_given_name(node) || (config.is_server(node) && !has_enough_cities) {
            continue;
        }
        match preferred_name(node, &roles) {
            Some(name) if config.names.is_taken(&name) => displaced.push(node),
            Some(name) => assigned.push((node, name)),
            None => {}
        }
    }

    // Each displaced node, whose preferred name the user has given to another node, gets the first name that is still
    // free. Doing this in a second pass keeps it from taking a later node's preferred name.
    for node in displaced {
        let is_free = |name: &str| !config.names.is_taken(name) && assigned.iter().all(|(_, used)| used != name);
        if let Some(&name) = name_pool(config.role(node)).iter().find(|name| is_free(name)) {
            assigned.push((node, name.into()));
        }
    }
    assigned
}

/// Returns the name that follows from a node's position among the nodes with the same role. For example, the second
/// server is Tokyo, even if the first server has a given name. `roles` is indexed by node ID.
fn preferred_name(node: NodeId, roles: &[Role]) -> Option<String> {
    let role = roles[node.index()];
    let position = count(role, &roles[..node.index()]);
    let title = match role {
        Role::Client | Role::Server | Role::Replica => return name_pool(role).get(position).map(|&name| name.into()),
        Role::ViewService => "Views",
        Role::TimestampServer => "Clock",
        Role::Proposer => "Proposer",
        Role::Acceptor => "Acceptor",
        Role::Proxy => "Proxy",
    };
    if count(role, roles) == 1 {
        Some(title.into())
    } else {
        Some(format!("{title}{}", position + 1))
    }
}

/// Returns the names that nodes with this role choose from. Empty if they are named after the role itself.
fn name_pool(role: Role) -> &'static [&'static str] {
    match role {
        Role::Client => &PEOPLE,
        Role::Server | Role::Replica => &CITIES,
        Role::ViewService | Role::TimestampServer | Role::Proposer | Role::Acceptor | Role::Proxy => &[],
    }
}

fn count(role: Role, roles: &[Role]) -> usize {
    roles.iter().filter(|other| **other == role).count()
}
