//! Finds a server that goes on, or waits, only because it can't see the whole cluster.

use alloc::boxed::Box;

use kvs_process::process::NodeId;
use kvs_process::status::{Need, ServerRole};
use kvs_process::store::ClusterConfig;
use kvs_sim::world::World;

use crate::events::{Shortfall, successor_of, waits_of};

/// A fact about a server that the server itself can't know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BlindSpot {
    /// The first server leads in this role, but the second does so in a later term.
    Replaced(NodeId, ServerRole, NodeId),
    /// A server is blocked for as long as the faults last.
    Blocked(Box<Shortfall>),
}

impl BlindSpot {
    /// Finds a leader that has been replaced, or else a server that is blocked.
    pub fn find(config: &ClusterConfig, world: &World) -> Option<Self> {
        let replaced = config.server_ids().find_map(|server| {
            let successor = successor_of(server, world, config)?;
            Some(Self::Replaced(server, world.node(server).status().role?, successor))
        });
        replaced.or_else(|| blocked_server(world, config).map(Box::new).map(Self::Blocked))
    }
}

fn blocked_server(world: &World, config: &ClusterConfig) -> Option<Shortfall> {
    // A message that is still on its way may end a wait, even if its sender is down by now.
    let expects_message = |server: NodeId| {
        let mut messages = world.unhandled();
        messages.any(|envelope| envelope.to == server && config.is_server(envelope.from))
    };
    let servers = config
        .server_ids()
        .filter(|server| world.is_up(*server) && !expects_message(*server));
    let waits = servers.flat_map(|server| waits_of(server, world).into_iter().map(move |wait| (server, wait)));
    // A wait for answers that holds up no request is background work.
    let mut urgent = waits.filter(|(_, wait)| !wait.is_background() || matches!(wait.need, Need::Other(_)));
    urgent.find_map(|(server, wait)| {
        let shortfall = Shortfall::ignoring_holds(server, &wait, world);
        shortfall.is_hopeless().then_some(shortfall)
    })
}
