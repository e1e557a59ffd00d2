//! Compares the data of servers that replicate the same keys.

use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::model::{Key, Value};
use kvs_process::process::NodeId;
use kvs_process::routing::view::Shard;
use kvs_process::status::{MergedValues, ServerRole, StorageRef};

use crate::world::World;

/// Two replicas, and a key for which their data differs.
pub(super) struct ReplicaDifference {
    pub(super) one: NodeId,
    pub(super) other: NodeId,
    pub(super) key: Key,
}

/// Finds two servers that should have equal data, but don't.
pub(super) fn find_difference(world: &World) -> Option<ReplicaDifference> {
    for group in replica_groups(world) {
        let Some((&one, others)) = group.split_first() else {
            continue;
        };
        for &other in others {
            if let Some(key) = differing_key(world, one, other) {
                return Some(ReplicaDifference { one, other, key });
            }
        }
    }
    None
}

/// Counts the distinct states among servers that should have equal data, so 1 means that they agree.
///
/// With several shards, returns the highest count of any shard. Ignores servers that are down or idle, such as a server
/// that is neither the primary nor a backup.
pub fn count_distinct_states(world: &World) -> usize {
    let mut highest_count = 0;
    for group in replica_groups(world) {
        let distinct: SortedSet<_> = group
            .into_iter()
            .filter(|node| world.node(*node).status().role != Some(ServerRole::Idle))
            .map(|node| contents(world, node))
            .collect();
        highest_count = highest_count.max(distinct.len());
    }
    highest_count
}

/// Whether a server stores a value that it doesn't return to clients yet.
pub(super) fn holds_back_values(world: &World, node: NodeId) -> bool {
    let Some(stored) = stored_values(world, node) else {
        return false;
    };
    readable_values(world, node).is_some_and(|readable| differing_merged_key(stored, readable).is_some())
}

/// Returns the groups of servers that should have equal data: one group per shard, or a single group if the store is
/// not sharded. Leaves out servers that are down.
pub fn replica_groups(world: &World) -> Vec<Vec<NodeId>> {
    let servers = || {
        world
            .node_ids()
            .filter(|node| world.is_up(*node) && world.node(*node).as_server().is_some())
    };
    let views = servers().filter_map(|node| Some(world.node(node).status().shards?.map.view()));
    let Some(newest_view) = views.max_by_key(|view| view.epoch) else {
        return vec![servers().collect()];
    };
    newest_view
        .shards
        .iter()
        .map(|shard| servers().filter(|node| is_in_shard(world, *node, shard)).collect())
        .collect()
}

fn is_in_shard(world: &World, node: NodeId, shard: &Shard) -> bool {
    // The shard map may list only the proxies of a group, so prefer the group that the server itself reports.
    match world.node(node).status().shards.and_then(|shards| shards.group) {
        Some(group) => *group == shard.name,
        None => shard.nodes.contains(&node),
    }
}

fn contents(world: &World, node: NodeId) -> Vec<(Key, Vec<Value>)> {
    let Some(server) = world.node(node).as_server() else {
        return Vec::new();
    };
    server
        .storage()
        .all()
        .iter()
        .map(|entry| (entry.key.clone(), entry.values.clone()))
        .collect()
}

/// Returns a key for which two servers have different data.
///
/// If the servers use a built-in storage, only values that merge (CRDTs) are compared. Otherwise, this compares what a
/// read of each key would return.
fn differing_key(world: &World, one: NodeId, other: NodeId) -> Option<Key> {
    let server = world.node(one).as_server()?;
    let other_server = world.node(other).as_server()?;
    if !server.has_storage() {
        return differing_plain_key(server.storage(), other_server.storage());
    }

    differing_merged_key(stored_values(world, one)?, stored_values(world, other)?)
        .or_else(|| differing_merged_key(readable_values(world, one)?, readable_values(world, other)?))
}

fn differing_plain_key(one: StorageRef<'_>, other: StorageRef<'_>) -> Option<Key> {
    one.keys()
        .into_iter()
        .chain(other.keys())
        .find(|key| one.read(key) != other.read(key))
}

fn differing_merged_key(one: &dyn MergedValues, other: &dyn MergedValues) -> Option<Key> {
    unmatched_key(one, other).or_else(|| unmatched_key(other, one))
}

/// Returns a key of `values` that is missing from `other`, or has a different value there. Ignores tombstones that
/// expire.
fn unmatched_key(values: &dyn MergedValues, other: &dyn MergedValues) -> Option<Key> {
    values
        .visible()
        .find(|(key, stored)| {
            !other
                .get(key)
                .is_some_and(|counterpart| counterpart.is_equivalent(stored))
        })
        .map(|(key, _)| key.clone())
}

/// Returns the values that a server stores, if they are of a type that merges.
fn stored_values(world: &World, node: NodeId) -> Option<&dyn MergedValues> {
    match world.node(node).as_server()?.storage() {
        StorageRef::Lattice(values) => Some(values),
        _ => None,
    }
}

/// Returns the values that clients can read, if the server keeps a separate copy of its data for reads.
fn readable_values(world: &World, node: NodeId) -> Option<&dyn MergedValues> {
    match world.node(node).status().read_copy? {
        StorageRef::Lattice(values) => Some(values),
        _ => None,
    }
}
