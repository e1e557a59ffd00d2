//! What a store consists of. Each protocol between its servers has a line in [`OrderingOptions`] or
//! [`ReplicationOptions`], and its options implement [`StoreProtocol`].

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use serde::{Deserialize, Serialize};

use super::catalog::{DynamoOptions, FollowersOptions};
use super::part::{Part, part};
use super::{CustomParts, GivenNames, OptionError, Role, Shards, StoreKind};
use crate::consensus::paxos::PaxosConfig;
use crate::consensus::primary_backup::Views;
use crate::consensus::rabia::RabiaOptions;
use crate::consensus::raft::RaftOptions;
use crate::consensus::vr::VrOptions;
use crate::consensus::{ReadMode, primary_backup};
use crate::crdt::Values;
use crate::environment::{DiskOptions, LinkOptions, LoadOptions};
use crate::gossip::GossipConfig;
use crate::options::{NamedOptions, OptionSpec};
use crate::process::NodeId;
use crate::routing::view::ShardName;
use crate::routing::{Retries, RoutingOptions};
use crate::server::program::{Service, Task, Workload};
use crate::server::{ClientOptions, Node, PacketLoss, Program, ServerOptions, abd};
use crate::storage::smr::KVStoreConfig;
use crate::storage::transactions::TransactionOptions;
use crate::storage::versioned::VersionedOptions;
use crate::time::Span;

/// The components and options of a store, its clients, links and disks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Architecture {
    /// The store that this architecture is a variant of.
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
    /// The names that a story gives to nodes. They change nothing in a run.
    pub names: GivenNames,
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

/// The options of a component, and their place in an architecture. None: the store does not have the component.
pub(super) struct Component {
    pub(super) options: &'static [OptionSpec],
    pub(super) get: fn(&Architecture) -> Option<&dyn NamedOptions>,
    pub(super) get_mut: fn(&mut Architecture) -> Option<&mut dyn NamedOptions>,
}

/// Makes a [`Component`] from the type of its options, and from the field and the pattern that find them.
macro_rules! component {
    ($Options:ty, $field:ident: $pattern:pat => $found:expr) => {
        Component {
            options: <$Options>::OPTIONS,
            get: |store| match &store.$field {
                $pattern => Some($found),
                _ => None,
            },
            get_mut: |store| match &mut store.$field {
                $pattern => Some($found),
                _ => None,
            },
        }
    };
}

pub(super) use component;

/// What a store needs to know about its protocol. Implemented by the protocol's options, in the store's file in
/// [`catalog`](super::catalog).
pub(super) trait StoreProtocol {
    /// Creates the nodes of the protocol: all servers or, if each shard has a group of replicas, one group.
    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Node>;

    /// Returns the role of a server. In a group, servers are numbered from 0.
    fn role(&self, _server: NodeId) -> Role {
        Role::Server
    }

    /// Returns how many nodes an instance of the protocol needs besides the replicas.
    fn nodes_without_copies(&self) -> u32 {
        0
    }

    /// Whether servers agree on an order of requests before they execute them.
    fn is_ordered(&self) -> bool {
        true
    }

    /// Whether the servers act as a single copy: only several of them together confirm a request.
    fn is_one_copy(&self) -> bool {
        true
    }

    /// Whether servers keep their values in a journal, unless the protocol has an option for that.
    fn has_own_journal(&self) -> bool {
        true
    }

    /// Returns the longest time until servers react to the failure of one of them. None if they don't have to.
    fn reacts_within(&self) -> Option<Span>;

    /// Returns the read mode, if the protocol has several.
    fn reads(&self) -> Option<ReadMode> {
        None
    }

    /// Returns where clients may retry a request.
    fn retries(&self) -> Retries {
        Retries::Anywhere
    }

    /// Checks that the options fit together.
    fn validate(&self, _store: &Architecture) -> Result<(), OptionError> {
        Ok(())
    }
}

/// Declares a component of stores whose choices are protocols. Each protocol has its options, the method of
/// [`Architecture`] that returns them, and its name and label on the page; `or` adds a choice that is an option of the
/// same protocol.
macro_rules! protocols {
    (
        $(#[$about:meta])*
        pub enum $Choices:ident in $field:ident {
            $(#[$of_none:meta])*
            $None:ident = ($none:literal, $none_label:literal),
            $(
                $(#[$of_protocol:meta])*
                $Protocol:ident($Options:ty) as $options:ident = ($name:literal, $label:literal)
                    $(or ($other:literal, $other_label:literal))?,
            )*
        }
    ) => {
        $(#[$about])*
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum $Choices {
            $(#[$of_none])*
            $None,
            $($(#[$of_protocol])* $Protocol($Options),)*
        }

        impl $Choices {
            /// All choices, in the order of the page.
            pub(super) const PARTS: &[Part] =
                &[part($none, $none_label), $(part($name, $label), $(part($other, $other_label),)?)*];

            /// The options of the protocols.
            pub(super) const COMPONENTS: &[Component] =
                &[$(component!($Options, $field: $Choices::$Protocol(it) => it)),*];

            /// Returns the name of the choice.
            pub(super) fn name(&self) -> &'static str {
                match self {
                    Self::$None => $none,
                    $(Self::$Protocol(_) => $name,)*
                }
            }

            /// Returns the protocol, if one was chosen.
            pub(super) fn protocol(&self) -> Option<&dyn StoreProtocol> {
                match self {
                    Self::$None => None,
                    $(Self::$Protocol(options) => Some(options),)*
                }
            }
        }

        impl Architecture {
            $(
                #[doc = concat!("The options of the protocol `", $name, "`, if the store uses it.")]
                pub fn $options(&self) -> Option<&$Options> {
                    match &self.$field {
                        $Choices::$Protocol(options) => Some(options),
                        _ => None,
                    }
                }
            )*
        }
    };
}

protocols! {
    /// The ordering component.
    pub enum OrderingOptions in ordering {
        /// Each server runs requests in the order of arrival.
        Arrival = ("arrival", "Order of arrival"),
        /// Replicas take turns as primary, one per view.
        Vr(VrOptions) as vr = ("vr", "Viewstamped Replication"),
        /// A leader replicates a log.
        Raft(RaftOptions) as raft = ("raft", "Raft"),
        /// Proposers and acceptors agree on one sequence for all replicas.
        MultiPaxos(PaxosConfig) as paxos = ("multi-paxos", "Multi-Paxos"),
        /// Replicas agree on an order without a leader.
        Rabia(RabiaOptions) as rabia = ("rabia", "Rabia"),
    }
}

protocols! {
    /// The replication component.
    pub enum ReplicationOptions in replication {
        /// No separate replication: a single server, or an ordered store that replicates through its log.
        NoReplication = ("none", "None"),
        /// Replicas gossip.
        EpidemicGossip(GossipConfig) as gossip = ("gossip", "Gossip"),
        /// A primary replicates to backups.
        PrimaryBackup(primary_backup::Options) as primary_backup = ("primary-backup", "Primary and backups") or ("chain", "Chain"),
        /// A majority of the replicas keeps each value.
        Abd(abd::Options) as abd = ("majorities", "Majorities"),
        /// A leader ships its log to followers.
        Followers(FollowersOptions) as followers = ("followers", "Leader and followers"),
        /// Any server reads and writes a quorum of a key's replicas.
        Dynamo(DynamoOptions) as dynamo = ("dynamo", "Dynamo quorums"),
    }
}

impl Architecture {
    /// Returns how many nodes each shard has, if the keys are divided into shards.
    pub fn shard_size(&self) -> Option<u32> {
        Some(self.sharding.as_ref()?.replicas + self.nodes_without_copies())
    }

    /// Returns the index of a server's home shard among all shards, spare ones included.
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

    /// Returns the requests that clients send: those of the task if a user's program runs, and otherwise those that fit
    /// the values.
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

    /// Whether this is the same task as another one, whatever programs of users they run, and whether these use
    /// services.
    pub fn is_same_task(&self, other: &Self) -> bool {
        let task = |store: &Self| Self {
            servers: store.servers - u32::from(store.service().is_some()),
            task: Task { service: Service::None, ..store.task.clone() },
            program: None,
            ..store.clone()
        };
        task(self) == task(other)
    }

    /// Whether the servers are written with the typed API: by a user, or as one of the [examples](crate::examples).
    pub fn runs_process(&self) -> bool {
        self.custom.server.is_some() || self.is_example()
    }

    /// Whether the servers are one of the [examples](crate::examples).
    pub fn is_example(&self) -> bool {
        self.followers().is_some() || self.dynamo().is_some()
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
