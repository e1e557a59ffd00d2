//! Notes the values that the faults of an episode put at risk. Afterward, nothing shows that a server has had them.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use kvs_process::model::{Key, Merge, StoredCrdt, Value, Write};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, ConflictResolution};
use kvs_sim::world::World;

/// The values that the faults and repairs of an episode may cost.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stakes {
    /// The values that servers had when they crashed.
    pub endangered: BTreeMap<Key, BTreeSet<Value>>,
    /// The writes that a replica has shown, and that lose once it merges with the others.
    pub outranked: Vec<Write>,
}

impl Stakes {
    /// Notes the values of a server that is about to crash.
    pub(super) fn note_crash(&mut self, node: NodeId, world: &World) {
        let Some(server) = world.node(node).as_server().filter(|_| world.is_up(node)) else {
            return;
        };
        let leaving = server.status().shards.and_then(|shards| shards.leaving);
        for storage in [server.storage()].into_iter().chain(leaving) {
            for entry in &*storage.all() {
                let values = self.endangered.entry(entry.key.clone()).or_default();
                values.extend(entry.values.iter().cloned());
            }
        }
    }

    /// Notes the writes that a merge of all running replicas would discard, if the store keeps only one winner.
    pub(super) fn note_conflicts(&mut self, config: &ClusterConfig, world: &World) {
        if !has_one_winner(config) {
            return;
        }
        let running = config.server_ids().filter(|server| world.is_up(*server));
        let mut copies: BTreeMap<Key, Vec<&StoredCrdt>> = BTreeMap::new();
        for server in running.filter_map(|server| world.node(server).as_server()) {
            for key in server.storage().keys() {
                let crdt = server.storage().crdt(&key);
                copies.entry(key).or_default().extend(crdt);
            }
        }

        for (key, copies) in copies {
            let Some((first, others)) = copies.split_first() else {
                continue;
            };
            let mut merged = StoredCrdt::clone(first);
            for other in others {
                merged.merge(other);
            }
            for copy in &copies {
                let write = Write {
                    key: key.clone(),
                    value: copy.values().first().cloned(),
                };
                if !write.is_reflected_in(&merged.values()) && !self.outranked.contains(&write) {
                    self.outranked.push(write);
                }
            }
        }
    }

    pub(super) fn is_endangered(&self, key: &Key, value: &Value) -> bool {
        self.endangered.get(key).is_some_and(|values| values.contains(value))
    }
}

/// Whether a store keeps only one of two concurrent writes.
pub(super) fn has_one_winner(config: &ClusterConfig) -> bool {
    matches!(
        config.conflict_resolution(),
        Some(ConflictResolution::Timestamp | ConflictResolution::LogicalOrder)
    )
}
