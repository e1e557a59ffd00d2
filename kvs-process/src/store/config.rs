//! The protocol, components and options of a store.

use alloc::vec::Vec;
use core::ops::Range;

use super::{AnyProtocol, CustomParts, GivenNames, Role, Shards, Store, StoreProtocol};
use crate::client::ClientOptions;
use crate::message::MessageKind;
use crate::model::{KeyValue, OperationKind, OperationKinds, Workload};
use crate::process::NodeId;
use crate::replication::ReadMode;
use crate::routing::RoutingOptions;
use crate::routing::view::ShardName;
use crate::store::component::server::ServerOptions;
use crate::store::{
    AnyValueType, CausalityTracking, ConflictResolution, DiskOptions, LinkOptions, LoadOptions, Membership,
    Replication, Resharding, Testability, ValueType,
};
use crate::time::Span;

/// The components and options of a store, its clients, links and disks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterConfig {
    /// The store that this configuration is a variant of, if it has a name.
    pub store: Option<Store>,
    /// The protocol of the servers, with its options.
    pub protocol: AnyProtocol,
    /// The number of servers: all nodes that are not clients, whatever their role.
    pub servers: u32,
    /// The number of clients.
    pub clients: u32,
    /// The routing component: the choice of a server among those that store a key.
    pub routing: RoutingOptions,
    /// The mapping of keys to servers. None: all servers store all keys.
    pub sharding: Option<Shards>,
    /// The type of the values, with its options.
    pub values: AnyValueType,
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
    pub custom: CustomParts,
}

impl ClusterConfig {
    /// Creates a store of one server and two clients, with the default options.
    pub fn new(protocol: impl StoreProtocol) -> Self {
        Self::with_protocol(AnyProtocol::new(protocol))
    }

    pub(super) fn with_protocol(protocol: AnyProtocol) -> Self {
        Self {
            store: None,
            protocol,
            servers: 1,
            clients: 2,
            routing: RoutingOptions::Sticky,
            sharding: None,
            values: AnyValueType::new(KeyValue::default()),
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

    /// Returns a store without a name, in which each of so many shards is like this whole store. If keys can move,
    /// there is a spare shard.
    #[must_use]
    pub fn in_shards(self, shards: u32) -> Self {
        let membership = self.membership();
        let replicas = self.servers - membership.nodes_without_copies;
        let spares = u32::from(membership.resharding != Resharding::Unsupported);
        // Shards of one server would have the letter of the named store.
        Self { store: None, ..self }.sharded(Shards { shards, replicas, spares, ..Shards::default() })
    }

    /// Returns this store with another router. A proxy is one more server.
    #[must_use]
    pub fn routed(mut self, routing: RoutingOptions) -> Self {
        self.routing = routing;
        self.servers = self.servers_of_shards().unwrap_or(self.servers);
        self
    }

    /// Returns this store with another type of values.
    #[must_use]
    pub fn with_values(self, values: impl ValueType) -> Self {
        Self { values: AnyValueType::new(values), ..self }
    }

    /// Returns how the servers keep copies.
    pub fn replication(&self) -> Replication {
        self.protocol.replication()
    }

    /// Returns which nodes run the protocol, and how that can change.
    pub fn membership(&self) -> Membership {
        self.protocol.membership()
    }

    /// Returns the same store with another number of replicas. None if it can't have that many.
    pub fn with_servers(&self, replicas: u32) -> Option<Self> {
        let mut config = self.clone();
        config.set("replicas", &format!("{replicas}")).ok()?;
        config.validate().is_ok().then_some(config)
    }

    /// Returns what a search can do with the servers.
    pub fn testability(&self) -> Testability {
        const INTERPRETED_STEP_COST: u64 = 20;
        let own = self.protocol.testability();
        if self.custom.has_interpreted_values { Testability { step_cost: INTERPRETED_STEP_COST, ..own } } else { own }
    }

    /// Returns the kinds of operation that the store takes.
    pub fn operations(&self) -> OperationKinds {
        self.values.operations(self.protocol.operations())
    }

    /// Whether the store takes operations of this kind.
    pub fn takes(&self, kind: OperationKind) -> bool {
        self.operations().contains(kind)
    }

    /// Whether the store has clients. An election has none.
    pub fn has_clients(&self) -> bool {
        self.takes(OperationKind::PutAndGet)
    }

    /// Returns the kinds of the messages that its clients and its protocol list.
    pub fn own_message_kinds(&self) -> impl Iterator<Item = &'static MessageKind> + use<> {
        self.values.vocabulary().messages.iter().chain(self.protocol.vocabulary().messages)
    }

    /// Returns the names of the timers that its clients and its protocol list.
    pub fn own_timer_names(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.values.vocabulary().timers.iter().chain(self.protocol.vocabulary().timers).copied()
    }

    /// Whether replicas merge values of a user's type, which decides for itself what a put means.
    pub fn has_custom_crdt(&self) -> bool {
        self.custom.has_own_storage && self.values.merging().is_some()
    }

    /// Returns how many nodes each shard has, if the keys are divided into shards.
    pub fn shard_size(&self) -> Option<u32> {
        Some(self.sharding.as_ref()?.replicas + self.membership().nodes_without_copies)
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
        let others = shards.shards.saturating_add(shards.spares).saturating_mul(self.membership().nodes_without_copies);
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
        self.values.workload()
    }

    /// Whether each key has one plain value, which any put replaces.
    pub fn has_plain_values(&self) -> bool {
        self.values.merging().is_none()
            && !self.takes(OperationKind::Command)
            && !self.takes(OperationKind::ConditionalPut)
            && !self.clients_run_transactions()
    }

    /// Returns which of two concurrent writes survives, if replicas merge values and their type says so.
    pub fn conflict_resolution(&self) -> Option<ConflictResolution> {
        self.values.merging()?.resolution
    }

    /// Returns how values record which writes they have seen, if replicas merge them and their type says so.
    pub fn causality_tracking(&self) -> Option<CausalityTracking> {
        self.values.merging()?.causality
    }

    /// Whether several servers keep copies that may lag behind, in states that can be compared.
    pub fn has_comparable_replicas(&self) -> bool {
        self.servers > 1 && self.values.merging().is_some()
    }

    /// Whether servers agree on an order of requests before they execute them.
    pub fn is_ordered(&self) -> bool {
        matches!(self.replication(), Replication::Log { .. })
    }

    /// Whether the servers of each shard agree on an order of their own.
    pub fn has_groups(&self) -> bool {
        self.sharding.is_some() && self.is_ordered() && !self.has_fixed_shards()
    }

    /// Whether the keys are divided into shards that never change, because the protocol can't hand them over.
    pub fn has_fixed_shards(&self) -> bool {
        self.sharding.is_some() && self.membership().resharding == Resharding::Unsupported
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
        matches!(self.replication(), Replication::Quorums { .. } | Replication::Log { .. })
    }

    /// Returns the longest time until servers react to the failure of one of them. None if they don't have to.
    pub fn reacts_within(&self) -> Option<Span> {
        match self.replication() {
            Replication::Quorums { reacts_within } | Replication::Log { reacts_within, .. } => Some(reacts_within),
            Replication::Unknown | Replication::None | Replication::Gossip { .. } => None,
        }
    }

    /// Returns the read mode, in stores that have this option.
    pub fn reads(&self) -> Option<ReadMode> {
        match self.replication() {
            Replication::Log { reads, .. } => reads,
            _ => None,
        }
    }

    /// Returns the servers that clients contact by default, in the order of nodes: the proxies, if there are any.
    pub fn asked_ids(&self) -> impl Iterator<Item = NodeId> + '_ {
        let has_proxies =
            self.proxy().is_some() || (self.membership().nodes_without_copies > 0 && self.has_role(Role::Proxy));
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

    /// Whether users can begin, commit and abort transactions, which either their clients or the servers run.
    pub fn has_transactions(&self) -> bool {
        self.takes(OperationKind::Transaction)
    }

    /// Whether clients run transactions, with timestamps from the [timestamp server](Self::timestamp_server).
    pub fn clients_run_transactions(&self) -> bool {
        self.values.timestamp_server().is_some()
    }

    /// Whether clients send begin, commit and abort to the servers, which run the transactions.
    pub fn servers_run_transactions(&self) -> bool {
        self.protocol.operations().contains(OperationKind::Transaction)
    }

    /// Returns the timestamp server, if there is one: the last node that is not a client.
    pub fn timestamp_server(&self) -> Option<NodeId> {
        self.clients_run_transactions().then(|| NodeId(self.servers.saturating_sub(1)))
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
        if self.sharding.is_some() { !self.has_fixed_shards() } else { self.membership().takes_views }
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
