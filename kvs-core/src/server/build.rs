//! Creates the shared servers from the options of a store.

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
    let map = Arc::new(config.first_map());
    let entries = match config.values.initial_state() {
        InitialState::Crdt(initial) => {
            Entries::Lattice(LatticeKVSCore::new(initial, config.workload(), config.server.timestamps))
        }
        InitialState::Machine(_) => Entries::Core(KVSCore::default()),
    };
    let (servers, options): (Arc<[NodeId]>, _) = (config.server_ids().collect(), Arc::new(config.server.clone()));
    let gossip = gossip.map(|gossip| Arc::new(gossip.clone()));
    let sharding = config.sharding.as_ref().map(|shards| Arc::new(shards.options.clone()));
    let server = |me: NodeId| {
        if let Some(shards) = &config.sharding
            && config.proxy() == Some(me)
        {
            let proxy = ShardProxy::new(shards, map.clone());
            return Server::new::<ShardProxy, _>(Arc::new(proxy), servers.clone()).without_values();
        }
        let gossip = gossip.as_ref().map(|gossip| EpidemicGossip::new(gossip.clone(), servers.clone(), me));
        let sharding =
            sharding.as_ref().map(|options| Sharding::new(options.clone(), map.clone(), me, entries.clone()));
        let server = DirectServer::new(options.clone(), entries.clone(), gossip, sharding);
        let server = match &entries {
            Entries::Lattice(empty) if checks_dependencies(config) => server.checking_dependencies(empty.clone()),
            _ => server,
        };
        Server::new::<DirectServer, _>(Arc::new(server), servers.clone())
    };
    config.server_ids().map(server).collect()
}

/// Whether replicas hold a write back until its dependencies are at their site. A single site always has them.
pub fn checks_dependencies(config: &ClusterConfig) -> bool {
    config.causality_tracking() == Some(CausalityTracking::Dependencies) && config.sites() > 1
}

/// Creates a server that executes requests in the order on which a protocol agrees.
pub fn replicated_log<A: Agreement>(
    config: &ClusterConfig,
    me: NodeId,
    servers: &Arc<[NodeId]>,
    agreement: A,
) -> Server {
    let InitialState::Machine(state) = config.values.initial_state() else {
        unreachable!("no type of store and no option puts values that merge on a log");
    };
    let machine = Machine::new(state, config.server.dedupe, first_group(config, me));
    Server::new::<ReplicatedLog<A>, _>(Arc::new(ReplicatedLog::new(machine, agreement)), servers.clone())
}

/// Returns the keys that a server's group owns at the start. None if all servers store all keys.
pub fn first_group(config: &ClusterConfig, server: NodeId) -> Option<Group> {
    let shards = config.sharding.as_ref().filter(|_| config.is_ordered())?;
    let servers = config.servers - u32::from(config.timestamp_server().is_some());
    Some(Group::new(shards.moves.clone(), servers, config.home(server)?, Arc::new(config.first_map())))
}
