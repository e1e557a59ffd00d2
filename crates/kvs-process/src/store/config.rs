//! The configuration of a cluster.
//!
//! This file defines [`ClusterConfig`], its builders, and the properties that follow from its protocol and its value
//! type. See `topology` for which node does what, and `options` and `set_option` for access to options by name.

use alloc::vec::Vec;

use super::component::server::ServerOptions;
use super::{
    AnyProtocol, AnyValueType, CausalityTracking, ClusterConfig, ConflictResolution, CustomParts, DiskOptions,
    GivenNames, LinkOptions, LoadOptions, Membership, Replication, Resharding, Shards, StoreProtocol, Testability,
    ValueType,
};
use crate::client::ClientOptions;
use crate::message::MessageKind;
use crate::model::{KeyValue, OperationKind, OperationKinds, Workload};
use crate::replication::ReadMode;
use crate::routing::RoutingOptions;
use crate::time::Span;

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
            client_overrides: Vec::new(),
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
        self.servers = self.sharded_server_count().unwrap_or(self.servers);
        self
    }

    /// Returns an unnamed store with the given number of shards, each configured like this store. If the protocol
    /// supports moving keys between shards, also adds one spare shard.
    #[must_use]
    pub fn in_shards(self, shards: u32) -> Self {
        let membership = self.membership();
        let replicas = self.servers - membership.nodes_without_copies;
        let spares = if membership.resharding == Resharding::Unsupported {
            0
        } else {
            1
        };
        // Clear `store`, because a named store may use a letter other than `S` in its server names. Single-server
        // shards are called `S1`, `S2` and so on, and each server should have the same name as its shard.
        Self { store: None, ..self }.sharded(Shards {
            shards,
            replicas,
            spares,
            ..Shards::default()
        })
    }

    /// Returns this store with different routing. Routing through a proxy adds a server.
    #[must_use]
    pub fn routed(mut self, routing: RoutingOptions) -> Self {
        self.routing = routing;
        self.servers = self.sharded_server_count().unwrap_or(self.servers);
        self
    }

    /// Returns this store with sticky routing in place of failover.
    #[must_use]
    pub fn without_failover(self) -> Self {
        match self.routing {
            RoutingOptions::Failover => self.routed(RoutingOptions::Sticky),
            _ => self,
        }
    }

    /// Returns this store with another type of values.
    #[must_use]
    pub fn with_values(self, values: impl ValueType) -> Self {
        Self {
            values: AnyValueType::new(values),
            ..self
        }
    }

    /// Returns this store with a different number of replicas, or `None` if that number is not valid for it.
    pub fn with_servers(&self, replicas: u32) -> Option<Self> {
        let mut config = self.clone();
        config.set("replicas", &format!("{replicas}")).ok()?;
        config.validate().is_ok().then_some(config)
    }

    /// Returns how the servers keep copies.
    pub fn replication(&self) -> Replication {
        self.protocol.replication()
    }

    /// Returns which nodes run the protocol, and how that can change.
    pub fn membership(&self) -> Membership {
        self.protocol.membership()
    }

    /// Returns which techniques a search for bugs can use on the servers, such as cloning them.
    pub fn testability(&self) -> Testability {
        /// How many compiled steps one interpreted step counts as in a search's step budget. This accounts for the
        /// interpreter being slower.
        const INTERPRETED_STEP_COST: u64 = 20;

        let mut testability = self.protocol.testability();
        if self.custom.has_interpreted_values {
            testability.step_cost = INTERPRETED_STEP_COST;
        }
        testability
    }

    /// Returns the kinds of operation that the store supports.
    pub fn operations(&self) -> OperationKinds {
        self.values.operations(self.protocol.operations())
    }

    /// Whether the store supports operations of this kind.
    pub fn supports(&self, kind: OperationKind) -> bool {
        self.operations().contains(kind)
    }

    /// Whether the store serves clients at all. This is false for a protocol that only elects a leader.
    pub fn has_clients(&self) -> bool {
        self.supports(OperationKind::PutAndGet)
    }

    /// Returns the message kinds that the value type and the protocol declare.
    pub fn declared_message_kinds(&self) -> impl Iterator<Item = &'static MessageKind> + use<> {
        self.values
            .vocabulary()
            .messages
            .iter()
            .chain(self.protocol.vocabulary().messages)
    }

    /// Returns the timer names that the value type and the protocol declare.
    pub fn declared_timer_names(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.values
            .vocabulary()
            .timers
            .iter()
            .chain(self.protocol.vocabulary().timers)
            .copied()
    }

    /// Whether the values are a user-defined CRDT, in which case a put need not replace the old value.
    pub fn has_custom_crdt(&self) -> bool {
        self.custom.has_own_storage && self.values.merging().is_some()
    }

    /// Returns the kind of data that requests operate on, such as a map or a counter.
    pub fn workload(&self) -> Workload {
        self.values.workload()
    }

    /// Whether each key has one plain value, which any put replaces.
    pub fn has_plain_values(&self) -> bool {
        self.values.merging().is_none()
            && !self.supports(OperationKind::Command)
            && !self.supports(OperationKind::ConditionalPut)
            && !self.clients_run_transactions()
    }

    /// Returns which of two concurrent writes survives a merge, if the value type specifies that.
    pub fn conflict_resolution(&self) -> Option<ConflictResolution> {
        self.values.merging()?.resolution
    }

    /// Returns how a value records which writes it has seen, if the value type specifies that.
    pub fn causality_tracking(&self) -> Option<CausalityTracking> {
        self.values.merging()?.causality
    }

    /// Whether several servers hold mergeable values, so that their states can be compared to check convergence.
    pub fn has_comparable_replicas(&self) -> bool {
        self.servers > 1 && self.values.merging().is_some()
    }

    /// Whether servers agree on an order of requests before they execute them.
    pub fn is_ordered(&self) -> bool {
        matches!(self.replication(), Replication::Log { .. })
    }

    /// Whether each shard is a replica group: its servers agree on an order of requests, and can hand keys over to
    /// other shards.
    pub fn has_groups(&self) -> bool {
        self.sharding.is_some() && self.is_ordered() && !self.has_fixed_shards()
    }

    /// Whether the keys are divided into shards that never change, because the protocol can't hand them over.
    pub fn has_fixed_shards(&self) -> bool {
        self.sharding.is_some() && self.membership().resharding == Resharding::Unsupported
    }

    /// Whether the replicas act as a single copy of the data, because each request goes through a quorum or a shared
    /// log.
    pub fn acts_as_one_copy(&self) -> bool {
        matches!(
            self.replication(),
            Replication::Quorums { .. } | Replication::Log { .. }
        )
    }

    /// Returns the longest time that servers take to react to a failed server. Only protocols with quorums or a log
    /// have such a bound.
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

    /// Whether the store supports transactions, no matter whether clients or servers coordinate them.
    pub fn has_transactions(&self) -> bool {
        self.supports(OperationKind::Transaction)
    }

    /// Whether clients run transactions, with timestamps from the [timestamp server](Self::timestamp_server).
    pub fn clients_run_transactions(&self) -> bool {
        self.values.timestamp_server().is_some()
    }

    /// Whether clients send begin, commit and abort to the servers, which run the transactions.
    pub fn servers_run_transactions(&self) -> bool {
        self.protocol.operations().contains(OperationKind::Transaction)
    }

    /// Whether an administrator can reconfigure the running cluster by announcing a new view: a new shard map, primary
    /// or set of members.
    pub fn has_views(&self) -> bool {
        if self.sharding.is_some() {
            !self.has_fixed_shards()
        } else {
            self.membership().takes_views
        }
    }
}
