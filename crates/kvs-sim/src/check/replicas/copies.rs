//! Searches a cluster for copies of a value, or for a record of its deletion.
//!
//! A value that no client can read right now is not necessarily lost. It may be in a log entry that has yet to be
//! executed, on the disk of a server that is down, or in a message in flight.

use alloc::vec::Vec;

use kvs_process::disk::Disk;
use kvs_process::message::{Message, sharding};
use kvs_process::model::{Key, Value, Write};
use kvs_process::process::{ClockReadings, Event, Host, NodeId, Server};
use kvs_process::random::Odometer;
use kvs_process::status::{MergedValues, ServerStatus, StorageRef};
use kvs_process::store::ClusterConfig;

use crate::check::CheckedRun;
use crate::world::World;

/// Whether a server has this value, or will have it once it restarts or receives a message that is in flight.
pub fn has_copy(run: &CheckedRun<'_>, key: &Key, value: &Value) -> bool {
    is_on_a_server(run, key, value, |node| will_recover(run.world, node, key, value))
        || receivers_of(run, key, value).next().is_some()
}

/// Whether a server has this value. `will_recover` says whether one that is down has it on its disk.
pub(super) fn is_on_a_server(
    run: &CheckedRun<'_>,
    key: &Key,
    value: &Value,
    will_recover: impl Fn(NodeId) -> bool,
) -> bool {
    let CheckedRun { world, config, .. } = run;
    config.server_ids().any(|node| {
        let Some(server) = world.node(node).as_server() else {
            return false;
        };
        if world.is_up(node) {
            server_has(server, key, value)
        } else {
            config.protocol.recovers_values(config) && will_recover(node)
        }
    })
}

/// Iterates over the receivers of the messages that carry this value, and haven't been handled yet.
pub(super) fn receivers_of(run: &CheckedRun<'_>, key: &Key, value: &Value) -> impl Iterator<Item = NodeId> {
    let envelopes = run.world.unhandled();
    let carriers = envelopes.filter(|envelope| message_carries(run.config, &envelope.message, key, value));
    carriers.map(|envelope| envelope.to)
}

/// Whether a server has this value and may return it to a client.
pub(super) fn may_be_served(run: &CheckedRun<'_>, key: &Key, value: &Value) -> bool {
    let CheckedRun { world, config, .. } = run;
    if config.sharding.is_none() || !config.has_plain_values() {
        return has_copy(run, key, value);
    }

    // Only look at the main storage of servers that have the newest shard map. A former owner can still have an old
    // value, because it is handing the key over or has an outdated map. That copy doesn't count, because the new owner
    // may have changed the key since.
    let servers = || config.server_ids().filter_map(|node| world.node(node).as_server());
    let epoch = |server: &Server| server.status().shards.map(|shards| shards.map.view().epoch);
    let newest_epoch = servers().filter_map(epoch).max();
    servers().any(|server| epoch(server) == newest_epoch && storage_has(server.storage(), key, value))
}

/// Whether a server or a message in flight records that this value was deleted or replaced.
pub(super) fn is_known_as_replaced(run: &CheckedRun<'_>, key: &Key, value: &Value) -> bool {
    let CheckedRun { world, config, .. } = run;
    let is_known_to_server = config.server_ids().any(|node| {
        let Some(server) = world.node(node).as_server() else {
            return false;
        };
        if world.is_up(node) {
            server_has_replaced(node, server, key, value)
        } else {
            config.server.journal && !will_recover(world, node, key, value)
        }
    });
    is_known_to_server
        || world
            .unhandled()
            .any(|envelope| message_replaces(&envelope.message, key, value))
}

/// Whether a server has this value in its storage, among the keys that it is handing over, or in a log entry that it
/// has yet to execute. A server that doesn't expose its values is assumed to have it.
pub(super) fn server_has(server: &Server, key: &Key, value: &Value) -> bool {
    if storage_has(server.storage(), key, value) || server.hides_values() {
        return true;
    }

    let status = server.status();
    let leaving = status.shards.and_then(|shards| shards.leaving);
    if leaving.is_some_and(|storage| storage_has(storage, key, value)) {
        return true;
    }

    let write = Write {
        key: key.clone(),
        value: Some(value.clone()),
    };
    let mut unapplied = status
        .log
        .into_iter()
        .flatten()
        .filter(|entry| entry.index >= status.next_to_apply);
    unapplied.any(|entry| entry.command.is_some_and(|command| command.carries(&write)))
}

fn server_has_replaced(node: NodeId, server: &Server, key: &Key, value: &Value) -> bool {
    let ServerStatus { shards, tombstones, .. } = server.status();
    let is_replaced_in =
        |store: &dyn MergedValues| store.get(key).is_some_and(|stored| !stored.values().contains(value));

    let leaving = shards.and_then(|shards| shards.leaving);
    let is_replaced_in_handoff = matches!(leaving, Some(StorageRef::Lattice(store)) if is_replaced_in(store));
    let is_replaced_in_storage = match server.storage() {
        StorageRef::Lattice(store) => is_replaced_in(store),
        storage => {
            // A missing value only counts as deleted or replaced if this server is responsible for the key.
            let is_owner = shards.is_none_or(|shards| shards.group.is_some() || shards.map.owns(node, key));
            is_owner && !storage_has(storage, key, value)
        }
    };
    tombstones.contains(&key) || is_replaced_in_handoff || is_replaced_in_storage
}

fn storage_has(storage: StorageRef<'_>, key: &Key, value: &Value) -> bool {
    storage.entry(key).values.contains(value)
}

/// Whether a server that is down will have this value after a restart.
fn will_recover(world: &World, node: NodeId, key: &Key, value: &Value) -> bool {
    rebooted(world, node).is_some_and(|server| server_has(&server, key, value))
}

/// Boots a copy of a server that is down.
pub(super) fn rebooted(world: &World, node: NodeId) -> Option<Server> {
    let mut server = world.node(node).as_server()?.clone();
    let host = Host {
        me: node,
        incarnation: 0,
        clocks: ClockReadings::default(),
        effects: &mut Vec::new(),
        disk: &mut Disk::clone(world.disk(node)).into(),
        choices: &mut Odometer::default(),
    };
    server.step(Event::Boot, host);
    Some(server)
}

fn message_carries(config: &ClusterConfig, message: &Message, key: &Key, value: &Value) -> bool {
    match message {
        Message::Sharding(sharding::Message::Handoff { parcels, .. }) => parcels
            .iter()
            .any(|(parcel_key, parcel)| parcel_key == key && parcel.values().contains(value)),
        // If requests go through a quorum or a shared log, servers must store a write before they confirm it. So in
        // such a store, a copy that only exists in a message doesn't count.
        Message::Peer(message) if !config.acts_as_one_copy() => message.label().carries(&Write {
            key: key.clone(),
            value: Some(value.clone()),
        }),
        // A duplicate of the client's request may still arrive and write the value again.
        Message::Sharding(sharding::Message::Proxy(request)) => request.op.puts().contains(&(key, value)),
        message => message
            .as_request()
            .is_some_and(|request| request.op.puts().contains(&(key, value))),
    }
}

fn message_replaces(message: &Message, key: &Key, value: &Value) -> bool {
    match message {
        Message::Peer(message) => message.label().replaces(key, value),
        Message::Sharding(sharding::Message::Handoff { parcels, .. }) => parcels
            .iter()
            .any(|(parcel_key, parcel)| parcel_key == key && !parcel.values().contains(value)),
        // A duplicate of the client's request may still arrive and remove the value again.
        Message::Sharding(sharding::Message::Proxy(request)) => request.op.writes(key),
        message => message.as_request().is_some_and(|request| request.op.writes(key)),
    }
}
