//! Creates the nodes of a store.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::architecture::StoreProtocol;
use super::{Architecture, StorageOptions};
use crate::consensus::primary_backup;
use crate::custom::Part;
use crate::gossip::EpidemicGossip;
use crate::process::NodeId;
use crate::routing::hash::HashOf;
use crate::routing::map::{Placement, ShardMap};
use crate::routing::view::{Shard, ShardName, View};
use crate::routing::{Retries, Router};
use crate::server::program::{ProgramCluster, Task};
use crate::server::{
    Agreement, Client, CustomProgram, CustomServer, Node, Program, ProgramServer, ReplicatedLog, Server, Store,
    TimestampServer, VersionedServer,
};
use crate::sharding::Sharding;
use crate::sorted::SortedMap;
use crate::storage::smr::KVStoreSMR;
use crate::storage::transactions::Records;
use crate::storage::{Entries, Group, KVSCore, LatticeKVSCore, Machine, MachineState};
use crate::typed::{Process, Setting, Setup, StateMachine, new_server};

impl Architecture {
    /// Creates the nodes: servers first, then clients.
    pub fn build(&self) -> Vec<Node> {
        let mut nodes = match (self.protocol(), &self.storage) {
            _ if self.program.is_some() => self.program_servers(),
            _ if let Some(server) = &self.custom.server => self.custom_servers(server.clone()),
            (Some(protocol), _) => {
                self.groups().flat_map(|group| protocol.build(self, &group.map(NodeId).collect())).collect()
            }
            (None, StorageOptions::Versioned(options)) => {
                let server = VersionedServer::new(*options, self.custom.engine.clone());
                vec![Node::Server(Server::Versioned(server)); self.servers as usize]
            }
            (None, _) => self.stores(),
        };
        nodes.extend(self.transactions().map(|options| Node::Timestamps(TimestampServer::new(*options))));
        let map = Arc::new(self.first_map());
        nodes.extend((0..self.clients).map(|index| Node::Client(self.client(index, &map))));
        nodes
    }

    /// Creates a server that runs `P`. `settings` has a value for each of its [`OPTIONS`](Process::OPTIONS).
    pub fn process_server<P: Process<M>, M: StateMachine>(
        &self,
        settings: &[(&'static str, Setting)],
    ) -> Part<dyn CustomServer> {
        let (clients_retry, prints_timers) = (self.client.retries > 0, !self.is_example());
        new_server::<P, M>(&Setup { servers: self.servers, settings, clients_retry, prints_timers })
    }

    /// Creates the servers, if all are copies of this one.
    pub(super) fn custom_servers(&self, server: Part<dyn CustomServer>) -> Vec<Node> {
        vec![Node::Server(Server::Custom(CustomProgram::new(server))); self.servers as usize]
    }

    /// Creates the servers that run a program from outside.
    fn program_servers(&self) -> Vec<Node> {
        let service_program = self.service().map(|_| Program::of_services());
        let programs = self.servers - u32::from(service_program.is_some());
        let Task { workload, service, .. } = self.task;
        let cluster = ProgramCluster { servers: programs, workload, service };
        let own = self.program.iter().flat_map(|program| (0..programs).map(move |_| program.clone()));
        own.chain(service_program).map(|program| Node::Program(ProgramServer::new(program, cluster))).collect()
    }

    /// Creates one more client. Its first request goes to the server with index `index`, modulo the number of servers.
    pub fn new_client(&self, index: u32) -> Client {
        self.client(index, &Arc::new(self.first_map()))
    }

    fn client(&self, index: u32, map: &Arc<ShardMap>) -> Client {
        let options = self.own_clients.get(index as usize).unwrap_or(&self.client);
        let hashed = self.sharding.as_ref().map_or(HashOf::Bytes, |shards| shards.hashed);
        // Clients of Raft know all servers: a spare may become a member later.
        let known =
            if self.raft().is_some() && !self.has_groups() { Arc::new(whole(self.asked_ids())) } else { map.clone() };
        let retries = self.protocol().map_or(Retries::SameServer, StoreProtocol::retries);
        let router = Router::new(self.routing, hashed, known, index, retries).with_custom(self.custom.router.clone());
        let is_passed_on = self.primary_backup().is_some_and(primary_backup::Options::passes_reads_on);
        let router = if is_passed_on { router.answered_by_others() } else { router };
        let client = Client::new(Arc::new(options.clone()), router).asking_for(self.workload());
        match (self.transactions(), self.timestamp_server()) {
            (Some(options), Some(server)) => client.with_transactions(*options, server),
            _ if self.program.is_some() => client.counting_across_sessions(),
            _ => client,
        }
    }

    /// Creates servers that execute requests as they arrive.
    pub(super) fn stores(&self) -> Vec<Node> {
        let map = Arc::new(self.first_map());
        let entries = match self.storage {
            StorageOptions::Lattice(values) => {
                Entries::Lattice(LatticeKVSCore::new(values, self.custom.values.clone(), self.server.timestamps))
            }
            _ => Entries::Core(KVSCore::default()),
        };
        let (servers, options): (Arc<[NodeId]>, _) = (self.server_ids().collect(), Arc::new(self.server.clone()));
        let gossip = self.gossip().map(|config| Arc::new(config.clone()));
        let sharding = self.sharding.as_ref().map(|shards| Arc::new(shards.options.clone()));
        let server = |me: NodeId| {
            let gossip = gossip.as_ref().map(|config| EpidemicGossip::new(config.clone(), servers.clone(), me));
            let sharding =
                sharding.as_ref().map(|options| Sharding::new(options.clone(), map.clone(), me, entries.clone()));
            Node::Server(Server::Store(Store::new(options.clone(), entries.clone(), gossip, sharding)))
        };
        self.server_ids().map(server).collect()
    }

    /// Creates a server that executes requests in the order on which a protocol agrees.
    pub(super) fn replicated_log(&self, me: NodeId, agreement: Agreement) -> Node {
        let state = match self.storage {
            _ if let Some(machine) = &self.custom.machine => MachineState::Custom(SortedMap::new(), machine.clone()),
            StorageOptions::Smr(config) => MachineState::Smr(Arc::new(KVStoreSMR::new(Arc::new(config)))),
            StorageOptions::Transactions(options) => MachineState::Transactions(Records::default(), options),
            _ => MachineState::Core(KVSCore::default()),
        };
        let machine = Machine::new(state, self.server.dedupe, self.first_group(me));
        Node::Server(Server::ReplicatedLog(ReplicatedLog::new(machine, agreement)))
    }

    /// Returns the keys that a server's group owns at the start. None if all servers store all keys.
    pub fn first_group(&self, server: NodeId) -> Option<Group> {
        let shards = self.sharding.as_ref().filter(|_| self.is_ordered())?;
        let servers = self.servers - u32::from(self.timestamp_server().is_some());
        Some(Group::new(shards.moves.clone(), servers, self.home(server)?, Arc::new(self.first_map())))
    }

    /// Returns the first shard map. Without shards, all servers but the spares form a single shard.
    pub fn first_map(&self) -> ShardMap {
        let Some(shards) = &self.sharding else {
            let others = self.raft().map_or(0, |options| options.spares) + u32::from(self.timestamp_server().is_some());
            let members = self.servers.saturating_sub(others);
            return whole(self.asked_ids().filter(|server| server.0 < members));
        };
        let nodes = |index: u32| self.asked_ids().filter(|node| self.shard_index(*node) == Some(index)).collect();
        let shard = |index: u32| Some(Shard { name: ShardName::new(&shards.name(index))?, nodes: nodes(index) });
        let view = View { epoch: 1, shards: (0..shards.shards).filter_map(shard).collect() };
        ShardMap::new(shards.options.placement, Arc::new(view))
    }
}

/// Returns a map with a single shard that all these servers store.
fn whole(servers: impl Iterator<Item = NodeId>) -> ShardMap {
    let all = Shard { name: ShardName::whole(), nodes: servers.collect() };
    ShardMap::new(Placement::Modulo, Arc::new(View { epoch: 1, shards: [all].into() }))
}
