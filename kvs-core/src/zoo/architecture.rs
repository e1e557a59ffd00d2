use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use serde::{Deserialize, Serialize};

use super::protocols::StoreProtocol;
use super::{OrderingOptions, ReplicationOptions, StoreKind};
use crate::consensus::ReadMode;
use crate::consensus::primary_backup::{self, Views};
use crate::gossip::EpidemicGossip;
use crate::options::{CLUSTER, Needs, SAFETY, options};
use crate::process::NodeId;
use crate::routing::hash::HashOf;
use crate::routing::map::{Placement, ShardMap};
use crate::routing::view::{Shard, ShardName, View};
use crate::routing::{Retries, Router, RoutingOptions};
use crate::server::program::{Cluster, Service, Task, Workload};
use crate::server::{
    Agreement, Client, ClientOptions, Node, PacketLoss, Program, ProgramServer, ReplicatedLog, Server, ServerOptions,
    Store, TimestampServer, VersionedServer,
};
use crate::sharding::{Sharding, ShardingOptions};
use crate::storage::smr::{KVStoreConfig, KVStoreSMR};
use crate::storage::transactions::{Records, TransactionOptions};
use crate::storage::versioned::VersionedOptions;
use crate::storage::{Entries, Group, KVSCore, LatticeKVSCore, Machine, MachineState, MoveRules, Values};
use crate::time::Span;
use crate::world::{DiskOptions, LinkOptions, LoadOptions};

/// The components and options of a store, its clients, links and disks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Architecture {
    /// The exhibit that this architecture is a variant of.
    pub kind: StoreKind,
    /// The number of servers: all nodes that are not clients, whatever their role.
    pub servers: u32,
    /// The number of clients.
    pub clients: u32,
    /// The routing component: the choice of a server among those that store a key.
    pub routing: RoutingOptions,
    /// The mapping of keys to servers. None: all servers store all keys.
    pub sharding: Option<Shards>,
    /// The ordering component, by which servers agree on an order of requests.
    pub ordering: OrderingOptions,
    /// The storage component, which determines the values and commands.
    pub storage: StorageOptions,
    /// The replication component, which sends writes to other servers.
    pub replication: ReplicationOptions,
    /// The server options for retries and crashes.
    pub server: ServerOptions,
    /// The client options, for example for retries.
    pub client: ClientOptions,
    /// The options of individual clients, from the first client on. The others use `client`.
    pub own_clients: Vec<ClientOptions>,
    /// The latency, loss and duplication of links.
    pub links: LinkOptions,
    /// The latency and faults of disks.
    pub disks: DiskOptions,
    /// The time that servers need for messages.
    pub load: LoadOptions,
    /// The program of the servers, if it comes from outside. The options of built-in servers then have no effect.
    pub program: Option<Program>,
    /// The task of that program.
    pub task: Task,
}

options! {
    /// The initial division of keys among servers.
    pub struct Shards {
        /// Into how many groups the keys are divided.
        #[option(CLUSTER.named("shards", "Shards").between(1, 12))]
        pub shards: u32 = 3,
        /// How many servers store a copy.
        #[option(CLUSTER.named("replicas", "Replicas").between(1, 1_000).needs(Needs::SeveralCopies))]
        pub replicas: u32 = 1,
        /// How many extra servers there are. They can join later.
        // They form shards of their own, which are not in the first view.
        #[option(CLUSTER.named("spares", "Spares").between(0, 4))]
        pub spares: u32 = 1,
        /// With several regions, a key is assigned to a region first, and then to one of its shards.
        #[option(CLUSTER.named("regions", "Regions").between(1, 3))]
        pub regions: u32 = 1,
        /// The bytes of a key, as servers do; or text with an end mark, as some libraries do. Then clients contact the wrong shard.
        #[option(SAFETY.named("client-hash", "Clients hash"))]
        pub hashed: HashOf = HashOf::Bytes,
        /// The options of sharded servers.
        pub options: ShardingOptions = ShardingOptions::default(),
        /// The rules for moving keys, if the servers of each shard agree on an order.
        pub moves: MoveRules = MoveRules::default(),
    }
}

impl Shards {
    const REGIONS: [&str; 3] = ["east", "west", "south"];

    /// The number of replicas, including those of spare shards.
    pub(super) fn servers(&self) -> u32 {
        self.shards.saturating_add(self.spares).saturating_mul(self.replicas)
    }

    /// Returns the name of a shard, or the name that a spare shard gets when it joins.
    pub(super) fn name(&self, shard: u32) -> String {
        let name = if self.replicas == 1 { format!("S{}", shard + 1) } else { shard_letter(shard).into() };
        match self.regions {
            0 | 1 => name,
            regions => {
                let region = u64::from(shard) * u64::from(regions) / u64::from(self.shards.max(1));
                let last = Self::REGIONS.len() - 1;
                format!("{}/{name}", Self::REGIONS[usize::try_from(region).map_or(last, |region| region.min(last))])
            }
        }
    }
}

/// Returns a map with a single shard that all these servers store.
fn whole(servers: impl Iterator<Item = NodeId>) -> ShardMap {
    let all = Shard { name: ShardName::whole(), nodes: servers.collect() };
    ShardMap::new(Placement::Modulo, Arc::new(View { epoch: 1, shards: [all].into() }))
}

/// Returns the letter of a shard: `A`, `B`, `D`, … without `C`, because `C1` is a client.
pub(super) fn shard_letter(shard: u32) -> char {
    const LETTERS: &[u8] = b"ABDEFGHIJKLMNOPQRSTUVWXYZ";
    LETTERS.get(shard as usize).copied().map_or('?', char::from)
}

/// The storage component.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StorageOptions {
    /// One value per key, for operations in one order.
    Core,
    /// Values that replicas merge.
    Lattice(Values),
    /// A replicated state machine, which runs more commands in one order.
    Smr(KVStoreConfig),
    /// Versioned values, stored in an engine.
    Versioned(VersionedOptions),
    /// Versions and locks, for transactions.
    Transactions(TransactionOptions),
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// Serves client requests and stores values.
    Server,
    /// Forwards client requests.
    Proxy,
    /// Proposes the next commands.
    Proposer,
    /// Votes on proposals.
    Acceptor,
    /// Executes the decided commands.
    Replica,
    /// Decides which server is primary.
    ViewService,
    /// A store that users' programs use.
    Service,
    /// Gives out timestamps for transactions.
    TimestampServer,
    /// Sends requests.
    Client,
}

impl Role {
    /// The title on the page.
    pub fn title(self) -> &'static str {
        match self {
            Self::Server => "server",
            Self::Proxy => "proxy",
            Self::Proposer => "proposer",
            Self::Acceptor => "acceptor",
            Self::Replica => "replica",
            Self::ViewService => "view service",
            Self::Service => "service",
            Self::TimestampServer => "timestamp server",
            Self::Client => "client",
        }
    }
}

impl Architecture {
    /// Creates the nodes: servers first, then clients.
    pub fn build(&self) -> Vec<Node> {
        let mut nodes = match (self.protocol(), &self.storage) {
            _ if self.program.is_some() => self.program_servers(),
            (Some(protocol), _) => {
                self.groups().flat_map(|group| protocol.build(self, &group.map(NodeId).collect())).collect()
            }
            (None, StorageOptions::Versioned(options)) => {
                let server = |_| Node::Server(Server::Versioned(VersionedServer::new(*options)));
                self.server_ids().map(server).collect()
            }
            (None, _) => self.stores(),
        };
        nodes.extend(self.transactions().map(|options| Node::Timestamps(TimestampServer::new(*options))));
        let map = Arc::new(self.first_map());
        nodes.extend((0..self.clients).map(|index| Node::Client(self.client(index, &map))));
        nodes
    }

    /// Creates the servers that run a program from outside.
    fn program_servers(&self) -> Vec<Node> {
        let service_program = self.service().map(|_| Program::of_services());
        let programs = self.servers - u32::from(service_program.is_some());
        let Task { workload, service, .. } = self.task;
        let cluster = Cluster { servers: programs, first: self.first_number(), workload, service };
        let own = self.program.iter().flat_map(|program| (0..programs).map(move |_| program.clone()));
        own.chain(service_program).map(|program| Node::Program(ProgramServer::new(program, cluster))).collect()
    }

    /// Returns the number of the first server in its name: 1, or what a user's program expects.
    pub(super) fn first_number(&self) -> u32 {
        let servers = self.servers - u32::from(self.service().is_some());
        self.program.as_ref().map_or(1, |program| program.first_number(servers))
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
        let router = Router::new(self.routing, hashed, known, index, retries);
        let is_passed_on = self.primary_backup().is_some_and(primary_backup::Options::passes_reads_on);
        let router = if is_passed_on { router.answered_by_others() } else { router };
        let client = Client::new(Arc::new(options.clone()), router).asking_for(self.workload());
        match (self.transactions(), self.timestamp_server()) {
            (Some(options), Some(server)) => client.with_transactions(*options, server),
            _ => client,
        }
    }

    /// Creates servers that execute requests as they arrive.
    pub(super) fn stores(&self) -> Vec<Node> {
        let map = Arc::new(self.first_map());
        let entries = match self.storage {
            StorageOptions::Lattice(values) => Entries::Lattice(LatticeKVSCore::new(values, self.server.timestamps)),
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

    /// Returns how many nodes each shard has, if the keys are divided into shards.
    pub fn shard_size(&self) -> Option<u32> {
        Some(self.sharding.as_ref()?.replicas + self.nodes_without_copies())
    }

    /// Returns the place of a server's home shard among all shards, spare ones included.
    pub fn shard_index(&self, server: NodeId) -> Option<u32> {
        server.0.checked_div(self.shard_size()?)
    }

    /// Returns how many servers there are according to the options, if the keys are divided into shards.
    pub(super) fn servers_of_shards(&self) -> Option<u32> {
        let shards = self.sharding.as_ref()?;
        let others = shards.shards.saturating_add(shards.spares).saturating_mul(self.nodes_without_copies());
        Some(shards.servers().saturating_add(others + u32::from(self.timestamp_server().is_some())))
    }

    /// Returns how many nodes an instance of the protocol needs besides the replicas.
    fn nodes_without_copies(&self) -> u32 {
        self.protocol().map_or(0, StoreProtocol::nodes_without_copies)
    }

    /// Returns the shard that a server belongs to when it is a member, even if it isn't one now.
    pub fn home(&self, server: NodeId) -> Option<ShardName> {
        if self.timestamp_server() == Some(server) {
            return None;
        }
        let Some(shards) = &self.sharding else {
            return self.has_views().then(ShardName::whole);
        };
        ShardName::new(&shards.name(self.shard_index(server)?))
    }

    /// Returns the role of a node.
    pub fn role(&self, node: NodeId) -> Role {
        match self.protocol() {
            _ if !self.is_server(node) => Role::Client,
            _ if self.view_service(node) == Some(node) => Role::ViewService,
            _ if self.service() == Some(node) => Role::Service,
            _ if self.timestamp_server() == Some(node) => Role::TimestampServer,
            Some(protocol) => protocol.role(NodeId(node.0 % self.group_size().max(1))),
            None => Role::Server,
        }
    }

    /// Returns the requests that clients send: those of the task if a user's program runs, and otherwise those that fit the values.
    pub fn workload(&self) -> Workload {
        match self.storage {
            StorageOptions::Lattice(Values::Set) => Workload::GSet,
            StorageOptions::Lattice(Values::Counter) => Workload::PnCounter,
            _ => self.task.workload,
        }
    }

    /// Returns the protocol between the servers, if there is one.
    pub(super) fn protocol(&self) -> Option<&dyn StoreProtocol> {
        self.ordering.protocol().or_else(|| self.replication.protocol())
    }

    /// Returns this store with another program. If that may use services, it has all of them, as in Maelstrom.
    #[must_use]
    pub fn running(mut self, program: Program) -> Self {
        if self.task.service == Service::None && program.may_use_services() {
            self.task.service = Service::All;
            self.servers += 1;
        }
        self.program = Some(program);
        self
    }

    /// Whether this is the same task as another one, whatever programs of users they run, and whether these use services.
    pub fn is_same_task(&self, other: &Self) -> bool {
        let task = |store: &Self| Self {
            servers: store.servers - u32::from(store.service().is_some()),
            task: Task { service: Service::None, ..store.task.clone() },
            program: None,
            ..store.clone()
        };
        task(self) == task(other)
    }

    /// Whether servers agree on an order of requests before they execute them.
    pub fn is_ordered(&self) -> bool {
        self.protocol().is_some_and(StoreProtocol::is_ordered)
    }

    /// Whether the servers of each shard agree on an order of their own.
    pub fn has_groups(&self) -> bool {
        self.sharding.is_some() && self.is_ordered()
    }

    /// Returns how many nodes run one instance of the protocol.
    pub(super) fn group_size(&self) -> u32 {
        self.shard_size().filter(|_| self.is_ordered()).unwrap_or(self.servers)
    }

    /// Returns the servers, as numbers of nodes, by instance of the protocol: those of each shard, or all.
    pub fn groups(&self) -> impl Iterator<Item = Range<u32>> + use<> {
        let servers = self.servers - u32::from(self.timestamp_server().is_some());
        let size = self.group_size().max(1);
        (0..servers).step_by(size as usize).map(move |first| first..servers.min(first + size))
    }

    /// Whether several servers act as a single copy, because only several of them together confirm a request.
    pub fn is_one_copy(&self) -> bool {
        self.protocol().is_some_and(StoreProtocol::is_one_copy)
    }

    /// Returns the longest time until servers react to the failure of one of them. None if they don't have to.
    pub fn reacts_within(&self) -> Option<Span> {
        self.protocol()?.reacts_within()
    }

    /// Returns the read mode, in stores that have this option.
    pub fn reads(&self) -> Option<ReadMode> {
        self.protocol()?.reads()
    }

    /// Returns the servers that clients contact by default, in the order of nodes: the proxies, if there are any.
    pub fn asked_ids(&self) -> impl Iterator<Item = NodeId> + '_ {
        let has_proxies = self.paxos().is_some();
        self.server_ids().filter(move |server| match self.role(*server) {
            Role::Proxy => true,
            Role::Server | Role::Replica => !has_proxies,
            Role::Proposer
            | Role::Acceptor
            | Role::ViewService
            | Role::Service
            | Role::TimestampServer
            | Role::Client => false,
        })
    }

    /// Whether a client may send requests to this server.
    pub fn takes_requests(&self, server: NodeId) -> bool {
        matches!(self.role(server), Role::Server | Role::Replica | Role::Proxy)
    }

    /// The options of the versioned store, if it is one.
    pub fn versioned(&self) -> Option<&VersionedOptions> {
        match &self.storage {
            StorageOptions::Versioned(options) => Some(options),
            _ => None,
        }
    }

    /// Returns the rates at which clients drop requests and the server drops replies on purpose, if the store has these options.
    pub fn packet_loss(&self) -> Option<PacketLoss> {
        let requests = self.client.clerk.as_ref()?.request_loss;
        Some(PacketLoss { requests, replies: self.versioned()?.reply_loss })
    }

    /// The options of the replicated state machine, if there is one.
    pub fn smr(&self) -> Option<&KVStoreConfig> {
        match &self.storage {
            StorageOptions::Smr(config) => Some(config),
            _ => None,
        }
    }

    /// The options of transactions, if the store has them.
    pub fn transactions(&self) -> Option<&TransactionOptions> {
        match &self.storage {
            StorageOptions::Transactions(options) => Some(options),
            _ => None,
        }
    }

    /// Returns the timestamp server, if there is one: the last node that is not a client.
    pub fn timestamp_server(&self) -> Option<NodeId> {
        self.transactions().map(|_| NodeId(self.servers.saturating_sub(1)))
    }

    /// Whether a view service names the primary. If there are shards, each has one.
    pub fn has_view_service(&self) -> bool {
        self.primary_backup().is_some_and(|options| options.views == Views::Service)
    }

    /// Returns the view service of a server's group, if there is one: the last node of the group.
    pub fn view_service(&self, server: NodeId) -> Option<NodeId> {
        let mut groups = self.has_view_service().then(|| self.groups())?;
        groups.find(|group| group.contains(&server.0))?.next_back().map(NodeId)
    }

    /// Returns the store that users' programs use, if there is one: the last node that is not a client.
    pub fn service(&self) -> Option<NodeId> {
        let has_one = self.program.is_some() && self.task.service != Service::None;
        has_one.then(|| NodeId(self.servers.saturating_sub(1)))
    }

    /// Whether shard maps, primaries or members are announced from outside.
    pub fn has_views(&self) -> bool {
        let has_spares = self.raft().is_some_and(|options| options.spares > 0);
        has_spares
            || self.sharding.is_some()
            || self.primary_backup().is_some_and(|options| options.views == Views::External)
    }

    /// The servers.
    pub fn server_ids(&self) -> impl DoubleEndedIterator<Item = NodeId> + ExactSizeIterator + use<> {
        (0..self.servers).map(NodeId)
    }

    /// The clients.
    pub fn client_ids(&self) -> impl DoubleEndedIterator<Item = NodeId> + use<> {
        (self.servers..self.servers + self.clients).map(NodeId)
    }

    /// Whether this node is a server.
    pub fn is_server(&self, node: NodeId) -> bool {
        node.0 < self.servers
    }
}
