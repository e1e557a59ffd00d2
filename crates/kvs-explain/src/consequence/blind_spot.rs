//! Finds a server that goes on, or waits, only because it can't see the whole cluster.

use alloc::string::String;

use kvs_process::process::NodeId;
use kvs_process::status::Need;
use kvs_process::store::ClusterConfig;
use kvs_sim::Recording;
use kvs_sim::world::World;

use crate::events::{EventLog, Obstacle, Shortfall, successor_of, waits_of};
use crate::narrator::conclusion::join;
use crate::narrator::{Narrator, Quoting, changes, waits};

/// Describes, as Markdown, a leader that has been replaced without knowing it, or else a server that is blocked for as
/// long as the faults last. Returns `None` if there is neither.
pub fn describe_blind_spot(recording: &Recording, world: &World) -> Option<String> {
    let log = EventLog::default();
    let narrator = Narrator::new(&log, recording, Quoting::Brief);
    let text = replaced_leader(world, &narrator).or_else(|| {
        let shortfall = blocked_server(world, &recording.config)?;
        // Without a rule, the store's reason may be false.
        let has_all_rules = recording.config.rules_off().is_empty();
        let principle = if has_all_rules { shortfall.wait.reason } else { "" };
        Some(join([
            &waits::obstacle(&Obstacle::Wait(shortfall.into()), &narrator),
            principle,
        ]))
    })?;
    Some(narrator.naming.apply(&text))
}

fn replaced_leader(world: &World, narrator: &Narrator<'_>) -> Option<String> {
    narrator.config.server_ids().find_map(|server| {
        let successor = successor_of(server, world, narrator.config)?;
        let role = world.node(server).status().role?;
        Some(changes::replaced(server, role, successor, narrator.names()))
    })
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
