//! The protocol, components and options of a store.

use alloc::vec::Vec;
use core::ops::Range;

use serde::{Deserialize, Serialize};

use super::{AnyProtocol, CustomParts, GivenNames, Properties, Role, Shards, Store, StoreProtocol};
use crate::client::ClientOptions;
use crate::message::PacketLoss;
use crate::model::Workload;
use crate::process::NodeId;
use crate::replication::ReadMode;
use crate::routing::RoutingOptions;
use crate::routing::view::ShardName;
use crate::store::component::server::ServerOptions;
use crate::store::component::smr::KVStoreConfig;
use crate::store::component::transactions::TransactionOptions;
use crate::store::component::values::Values;
use crate::store::component::versioned::VersionedOptions;
use crate::store::{DiskOptions, LinkOptions, LoadOptions};
use crate::time::Span;

/// The components and options of a store, its clients, links and disks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub struct ClusterConfig {
    /// The store that this configuration is a variant of, if it has a name.
    #[serde(skip)]
    pub store: Option<Store>,
    /// The protocol of the servers, with its options.
    #[serde(skip, default = "AnyProtocol::none")]
    pub protocol: AnyProtocol,
    /// The number of servers: all nodes that are not clients, whatever their role.
    pub servers: u32,
    /// The number of clients.
    pub clients: u32,
    /// The routing component: the choice of a server among those that store a key.
    pub routing: RoutingOptions,
    /// The mapping of keys to servers. None: all servers store all keys.
    pub sharding: Option<Shards>,
    /// The storage component, which determines the values and commands.
    pub storage: StorageOptions,
    /// The server options for retries and crashes.
    pub server: ServerOptions,
    /// The client options, for example for retries.
    pub client: ClientOptions,
    /// The options of individual clients, from the first client on. The others use `client`.
    pub own_clients: Vec<ClientOptions>,
    /// The names that a story gives to nodes. They change nothing in a run.
    pub names: GivenNames,
    /// The latency, loss and duplication of links.
    pub links: LinkOptions,
    /// The latency and faults of disks.
    pub disks: DiskOptions,
    /// The time that servers need for messages.
    pub load: LoadOptions,
    /// The parts that a user has written in Rust. No link or schedule has them.
    #[serde(skip)]
    pub custom: CustomParts,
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

impl ClusterConfig {
    /// Creates a store of one server and two clients, with the default options.
    pub fn new(protocol: impl StoreProtocol) -> Self {
        Self {
            store: None,
            protocol: AnyProtocol::new(protocol),
            servers: 1,
            clients: 2,
            routing: RoutingOptions::Sticky,
            sharding: None,
            storage: StorageOptions::Core,
            server: ServerOptions::default(),
            client: ClientOptions::default(),
            own_clients: Vec::new(),
            names: GivenNames::default(),
            links: LinkOptions::default(),
            disks: DiskOptions::default(),
            load: LoadOptions::default(),
            custom: CustomParts::default(),
        }
    }

    /// Returns this store with its keys divided into shards.
    #[must_use]
    pub fn sharded(mut self, shards: Shards) -> Self {
        self.protocol.set_replicas(shards.replicas);
        self.sharding = Some(shards);
        self.servers = self.servers_of_shards().unwrap_or(self.servers);
        self
    }

    /// Returns this store with another router. A proxy is one more server.
    #[must_use]
    pub fn routed(mut self, routing: RoutingOptions) -> Self {
        self.routing = routing;
        self.servers = self.servers_of_shards().unwrap_or(self.servers);
        self
    }

    /// Returns the properties of the protocol.
    pub fn properties(&self) -> Properties {
        self.protocol.properties()
    }

    /// Returns how many nodes each shard has, if the keys are divided into shards.
    pub fn shard_size(&self) -> Option<u32> {
        Some(self.sharding.as_ref()?.replicas + self.properties().nodes_without_copies)
    }

    /// Returns the index of a server's home shard among all shards, spare ones included.
    pub fn shard_index(&self, server: NodeId) -> Option<u32> {
        if self.proxy() == Some(server) {
            return None;
        }
        server.0.checked_div(self.shard_size()?)
    }

    /// Returns the number of [sites](super::Sites) if each is to have one copy of every key.
    pub fn sites(&self) -> u32 {
        self.sharding.as_ref().map_or(self.servers, |shards| shards.replicas)
    }

    /// Returns the proxy in front of the shards, if there is one: the last node that is not a client.
    pub fn proxy(&self) -> Option<NodeId> {
        let has_proxy = self.routing == RoutingOptions::Proxy && self.sharding.is_some();
        has_proxy.then(|| NodeId(self.servers.saturating_sub(1)))
    }

    /// Returns how many servers there are according to the options, if the keys are divided into shards.
    pub(super) fn servers_of_shards(&self) -> Option<u32> {
        let shards = self.sharding.as_ref()?;
        let others = shards.shards.saturating_add(shards.spares).saturating_mul(self.properties().nodes_without_copies);
        let shared = u32::from(self.timestamp_server().is_some()) + u32::from(self.proxy().is_some());
        Some(shards.servers().saturating_add(others + shared))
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
        if !self.is_server(node) {
            Role::Client
        } else if self.timestamp_server() == Some(node) {
            Role::TimestampServer
        } else if self.proxy() == Some(node) {
            Role::Proxy
        } else {
            let servers = self.group_size().max(1);
            self.protocol.role(node.0 % servers, servers)
        }
    }

    /// Returns the kind of data that requests are about, which follows from the values.
    pub fn workload(&self) -> Workload {
        match self.storage {
            StorageOptions::Lattice(Values::Set) => Workload::Set,
            StorageOptions::Lattice(Values::Counter) => Workload::Counter,
            _ => Workload::Map,
        }
    }

    /// Whether several servers keep copies that may lag behind, in states that can be compared.
    pub fn has_comparable_replicas(&self) -> bool {
        self.servers > 1 && matches!(self.storage, StorageOptions::Lattice(_))
    }

    /// Whether servers agree on an order of requests before they execute them.
    pub fn is_ordered(&self) -> bool {
        self.properties().is_ordered
    }

    /// Whether the servers of each shard agree on an order of their own.
    pub fn has_groups(&self) -> bool {
        self.sharding.is_some() && self.is_ordered() && !self.has_fixed_shards()
    }

    /// Whether the keys are divided into shards that never change, because the protocol can't hand them over.
    pub fn has_fixed_shards(&self) -> bool {
        self.sharding.is_some() && !self.properties().moves_keys
    }

    /// Returns how many nodes run one instance of the protocol.
    pub fn group_size(&self) -> u32 {
        self.shard_size().filter(|_| self.is_ordered() || self.has_fixed_shards()).unwrap_or(self.servers)
    }

    /// Returns the servers, as numbers of nodes, by instance of the protocol: those of each shard, or all.
    pub fn groups(&self) -> impl Iterator<Item = Range<u32>> + use<> {
        let servers = self.servers - u32::from(self.timestamp_server().is_some());
        let size = self.group_size().max(1);
        (0..servers).step_by(size as usize).map(move |first| first..servers.min(first + size))
    }

    /// Whether several servers act as a single copy, because only several of them together confirm a request.
    pub fn is_one_copy(&self) -> bool {
        self.properties().is_one_copy
    }

    /// Returns the longest time until servers react to the failure of one of them. None if they don't have to.
    pub fn reacts_within(&self) -> Option<Span> {
        self.properties().reacts_within
    }

    /// Returns the read mode, in stores that have this option.
    pub fn reads(&self) -> Option<ReadMode> {
        self.properties().reads
    }

    /// Returns the servers that clients contact by default, in the order of nodes: the proxies, if there are any.
    pub fn asked_ids(&self) -> impl Iterator<Item = NodeId> + '_ {
        let has_proxies =
            self.proxy().is_some() || (self.properties().nodes_without_copies > 0 && self.has_role(Role::Proxy));
        self.server_ids().filter(move |server| match self.role(*server) {
            Role::Proxy => true,
            Role::Server | Role::Replica => !has_proxies,
            Role::Proposer | Role::Acceptor | Role::ViewService | Role::TimestampServer | Role::Client => false,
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

    /// Returns the rates at which clients drop requests and the server drops replies on purpose, if the store has these
    /// options.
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

    /// Whether clients can send compare-and-set.
    pub fn has_cas(&self) -> bool {
        self.properties().takes_cas
    }

    /// Whether users can begin, commit and abort transactions, which either their clients or the servers run.
    pub fn has_transactions(&self) -> bool {
        self.transactions().is_some() || self.properties().takes_transactions
    }

    /// The options of transactions, if clients run them.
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
        self.view_service(NodeId(0)).is_some()
    }

    /// Returns the view service of a server's group, if there is one: the last node of the group.
    pub fn view_service(&self, server: NodeId) -> Option<NodeId> {
        let last = NodeId(self.groups().find(|group| group.contains(&server.0))?.next_back()?);
        (self.role(last) == Role::ViewService).then_some(last)
    }

    /// Whether shard maps, primaries or members are announced from outside.
    pub fn has_views(&self) -> bool {
        if self.sharding.is_some() { self.properties().moves_keys } else { self.properties().takes_views }
    }

    /// Whether one of the servers has this role.
    pub fn has_role(&self, role: Role) -> bool {
        self.server_ids().any(|server| self.role(server) == role)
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
