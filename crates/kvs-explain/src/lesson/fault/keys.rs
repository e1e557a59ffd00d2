//! Sorts the keys of a run into groups that fare alike after a fault, so that one trial speaks for each group.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, Write, numbered_key};
use kvs_process::process::NodeId;
use kvs_process::routing::map::ShardMap;
use kvs_process::store::{ClusterConfig, ConflictResolution};
use kvs_sim::world::{Moment, World};
use kvs_sim::{Input, Sim};

use crate::lesson::owners::Owners;

/// The keys that clients have used, in groups.
pub(super) struct KeyGroups {
    /// In a store without shards, the first group is empty, and stands for all keys that no other group has.
    pub groups: Vec<Vec<Key>>,
    /// Whether a shard has none of these keys.
    pub has_unused_shard: bool,
}

impl KeyGroups {
    pub(super) fn find(inputs: &[(Moment, Input)], config: &ClusterConfig, sim: &Sim) -> Self {
        let owners = Owners::new(config, sim);
        let mut keys = used_keys(inputs);
        if keys.is_empty() && owners.map().is_some() {
            keys.push(Key::abridged("x"));
        }

        // A client or a server may still go by an old map, or wait for a former owner to hand a key over.
        let mut maps = Vec::from_iter(owners.map().cloned());
        if let Some(newest) = owners.map() {
            maps.extend(
                sim.views()
                    .iter()
                    .rev()
                    .skip(1)
                    .map(|view| newest.with_view(view.clone())),
            );
        }
        let latest_writes = latest_writes(inputs);
        let stands_alone = |key: &Key| {
            // A transaction may have locked the key, and a client may insist on a version of it that it has seen.
            let has_versions = config.conflict_resolution() == Some(ConflictResolution::LogicalOrder);
            config.has_transactions()
                || (has_versions && !is_settled(key, latest_writes.get(key), &owners.of(key), sim.world()))
        };

        let mut groups: Vec<Vec<Key>> = Vec::from_iter(maps.is_empty().then(Vec::new));
        let mut by_route: BTreeMap<Vec<usize>, usize> = BTreeMap::new();
        for key in &keys {
            if stands_alone(key) {
                groups.push(vec![key.clone()]);
            } else if !maps.is_empty() {
                let route = maps.iter().map(|map| map.owner(key)).collect();
                let index = *by_route.entry(route).or_insert(groups.len());
                groups.resize_with(groups.len().max(index + 1), Vec::new);
                groups[index].push(key.clone());
            }
        }
        Self {
            groups,
            has_unused_shard: owners.map().is_some_and(|map| has_unused_shard(map, &keys)),
        }
    }
}

fn has_unused_shard(map: &ShardMap, keys: &[Key]) -> bool {
    let used: BTreeSet<usize> = keys.iter().map(|key| map.owner(key)).collect();
    used.len() < map.view().shards.len()
}

/// Returns the keys of all requests: first the user's, from the latest on, and then the numbered ones.
fn used_keys(inputs: &[(Moment, Input)]) -> Vec<Key> {
    let mut keys = Vec::new();
    let mut numbered = 0;
    for (_, input) in inputs.iter().rev() {
        match input {
            Input::Call { call, .. } => {
                keys.extend(call.op.key().cloned());
                keys.extend(call.op.puts().into_iter().map(|(key, _)| key.clone()));
                if let KVSOperation::Transaction(TransactionOp::Transfer { accounts, .. }) = &call.op {
                    keys.extend(accounts.clone());
                }
            }
            Input::Fill(count) => numbered = numbered.max(*count),
            Input::Traffic(Some(traffic)) => numbered = numbered.max(traffic.keys),
            Input::OpenTraffic(Some(traffic)) => numbered = numbered.max(traffic.keys),
            _ => {}
        }
    }
    keys.extend((1..=numbered).map(numbered_key));

    let mut known = BTreeSet::new();
    keys.retain(|key| known.insert(key.clone()));
    keys
}

/// Returns the user's latest write of each key.
fn latest_writes(inputs: &[(Moment, Input)]) -> BTreeMap<&Key, Write> {
    let mut writes = BTreeMap::new();
    for (_, input) in inputs {
        if let Input::Call { call, .. } = input
            && let Some(key) = call.op.written()
        {
            writes.extend(Write::from_op(&call.op, key).map(|write| (key, write)));
        }
    }
    writes
}

/// Whether all running `replicas` show the same value for a key, which is that of its `latest` write if that is known.
fn is_settled(key: &Key, latest: Option<&Write>, replicas: &[NodeId], world: &World) -> bool {
    let running = replicas.iter().filter(|replica| world.is_up(**replica));
    let mut servers = running
        .filter_map(|replica| world.node(*replica).as_server())
        .peekable();
    let Some(first) = servers.peek().map(|server| server.storage().crdt(key)) else {
        return true;
    };
    let is_current = first.is_some_and(|crdt| latest.is_none_or(|write| write.is_reflected_in(&crdt.values())));
    is_current && servers.all(|server| server.storage().crdt(key) == first && server.held_back(key).is_none())
}
