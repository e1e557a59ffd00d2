//! Decides whether a cluster has come to rest, for the statements `settle` and `expect agree`.
//!
//! The checks look directly at the state of the nodes, so they send no messages and don't affect the run.

use kvs_process::client::ClientNode;
use kvs_process::data::SortedMap;
use kvs_process::routing::view::ShardName;
use kvs_process::status::{ServerRole, StorageRef};
use kvs_process::store::ClusterConfig;

use crate::world::World;

/// Whether every operation of every client has ended.
pub(super) fn are_clients_idle(world: &World) -> bool {
    world
        .node_ids()
        .filter_map(|node| world.node(node).as_client())
        .all(ClientNode::is_idle)
}

/// Whether the running replicas of each shard have the same data, and no view change or handoff is in progress.
pub fn has_converged(world: &World, config: &ClusterConfig) -> bool {
    let is_primary_backup = config.replication().waits_for_all();

    // Each server is compared with the first server of its shard. A store without shards uses the key `None`.
    let mut storage_by_shard: SortedMap<Option<&ShardName>, StorageRef<'_>> = SortedMap::new();
    let mut term_by_shard = SortedMap::new();
    let mut cluster_epoch = None;

    for node in world.node_ids().filter(|node| world.is_up(*node)) {
        let Some(server) = world.node(node).as_server() else {
            continue;
        };
        let status = server.status();
        if status.role == Some(ServerRole::Idle) {
            continue;
        }
        if status
            .read_copy
            .is_some_and(|read_copy| has_hidden_updates(read_copy, server.storage()))
        {
            return false;
        }

        // In a sharded store, all servers must have the same version of the shard map, and be done handing off keys.
        let mut shard = None;
        if let Some(sharding) = status.shards {
            let view = sharding.map.view();
            let epoch = *cluster_epoch.get_or_insert(view.epoch);
            if !sharding.is_settled || view.epoch != epoch {
                return false;
            }

            shard = sharding.group.or_else(|| view.shard_of(node).map(|shard| &shard.name));
            if shard.is_none() {
                // The server belongs to no shard in the current shard map, so its data doesn't count.
                continue;
            }
        }

        // With primary-backup replication, a change of primary or backups is complete only when all servers of the
        // shard report the same term, and the primary has transferred its state to the backups. Until then, the primary
        // has its role but doesn't lead yet.
        if is_primary_backup {
            let is_transferring_state = status.role.is_some_and(ServerRole::is_leading) && !status.leads;
            let shard_term = *term_by_shard.entry(shard).or_insert(status.term);
            if is_transferring_state || status.term != shard_term {
                return false;
            }
        }

        let storage = server.storage();
        let shard_storage = *storage_by_shard.entry(shard).or_insert(storage);
        if !is_same_data(shard_storage, storage) {
            return false;
        }
    }
    true
}

/// Whether a replica has stored updates that are not yet in `read_copy`, the copy from which it answers reads.
fn has_hidden_updates(read_copy: StorageRef<'_>, storage: StorageRef<'_>) -> bool {
    match (read_copy, storage) {
        (StorageRef::Lattice(visible), StorageRef::Lattice(stored)) => !visible.iter().eq(stored.iter()),
        _ => false,
    }
}

fn is_same_data(left: StorageRef<'_>, right: StorageRef<'_>) -> bool {
    match (left, right) {
        (StorageRef::Machine(left), StorageRef::Machine(right)) => left.save() == right.save(),
        (StorageRef::Lattice(left), StorageRef::Lattice(right)) => left.iter().eq(right.iter()),
        (StorageRef::Versioned(left), StorageRef::Versioned(right)) => left == right,
        _ => false,
    }
}
