//! Builds the two kinds of server that several stores share, [`DirectServer`] and [`ReplicatedLog`], from a
//! [`ClusterConfig`]. The configuration decides which components they get, such as gossip and sharding.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, Server};
use kvs_process::store::{CausalityTracking, ClusterConfig, InitialState};

use super::proxy::ShardProxy;
use super::{DirectServer, ReplicatedLog};
use crate::consensus::Agreement;
use crate::gossip::{EpidemicGossip, GossipConfig};
use crate::sharding::Sharding;
use crate::storage::{Entries, Group, KVSCore, LatticeKVSCore, Machine};

/// Creates servers that execute requests as they arrive, and their proxy if they have one.
pub fn direct_servers(config: &ClusterConfig, gossip: Option<&GossipConfig>) -> Vec<Server> {
    let map = Arc::new(config.initial_shard_map());
    let entries = match config.values.initial_state() {
        InitialState::Crdt(initial) => Entries::Lattice(LatticeKVSCore::new(
            initial,
            config.workload(),
            config.server.timestamps,
        )),
        InitialState::Machine(_) => Entries::Core(KVSCore::default()),
    };
    let servers: Arc<[NodeId]> = config.server_ids().collect();
    let options = Arc::new(config.server.clone());
    let gossip_options = gossip.cloned().map(Arc::new);
    let sharding_options = config.sharding.as_ref().map(|shards| Arc::new(shards.options.clone()));

    let build_server = |me: NodeId| {
        if let Some(shards) = &config.sharding
            && config.proxy() == Some(me)
        {
            let proxy = ShardProxy::new(shards, map.clone(), me);
            return Server::new::<ShardProxy, _>(Arc::new(proxy), servers.clone()).without_values();
        }

        let gossip = gossip_options
            .as_ref()
            .map(|options| EpidemicGossip::new(options.clone(), servers.clone(), me));
        let sharding = sharding_options
            .as_ref()
            .map(|options| Sharding::new(options.clone(), map.clone(), me, entries.clone()));
        let mut server = DirectServer::new(options.clone(), entries.clone(), gossip, sharding);
        if let Entries::Lattice(empty) = &entries
            && checks_dependencies(config)
        {
            server = server.with_dependency_checks(empty.clone());
        }
        Server::new::<DirectServer, _>(Arc::new(server), servers.clone())
    };
    config.server_ids().map(build_server).collect()
}

/// Whether replicas hide a write from readers until its dependencies have reached their *site*: a data center with one
/// replica of each shard. With only one site, the dependencies are always there, so no check is needed.
pub fn checks_dependencies(config: &ClusterConfig) -> bool {
    config.causality_tracking() == Some(CausalityTracking::Dependencies) && config.sites() > 1
}

/// Creates a server that uses the consensus protocol `agreement` to order requests before executing them.
pub fn replicated_log<A: Agreement>(
    config: &ClusterConfig,
    me: NodeId,
    servers: &Arc<[NodeId]>,
    agreement: A,
) -> Server {
    let InitialState::Machine(state) = config.values.initial_state() else {
        unreachable!("no type of store and no option puts values that merge on a log");
    };
    let machine = Machine::new(state, config.server.dedupe, initial_group(config, me));
    let server = ReplicatedLog::new(machine, agreement);
    Server::new::<ReplicatedLog<A>, _>(Arc::new(server), servers.clone())
}

/// Returns the initial state of the replica group to which `server` belongs. None unless the server is part of a shard
/// that orders its requests.
pub fn initial_group(config: &ClusterConfig, server: NodeId) -> Option<Group> {
    let shards = config.sharding.as_ref()?;
    if !config.is_ordered() {
        return None;
    }

    // The timestamp server belongs to no group.
    let servers_in_groups = if config.timestamp_server().is_some() {
        config.servers - 1
    } else {
        config.servers
    };
    let shard = config.home_shard(server)?;
    Some(Group::new(
        shards.moves.clone(),
        servers_in_groups,
        shard,
        Arc::new(config.initial_shard_map()),
    ))
}
