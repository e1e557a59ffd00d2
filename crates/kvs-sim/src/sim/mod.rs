//! A simulated store: a [`World`] of servers and clients that accepts [`Input`](crate::Input)s.
//!
//! The world only knows about nodes, links and disks. A [`Sim`] adds what depends on the store: `validate` checks
//! whether an input makes sense for it, `apply` carries the input out, and `rules` holds or drops the messages that the
//! user has selected. With `by_hand`, the user is the network. A `Sim` also acts as the store's administrator, who
//! announces *views*: numbered versions of the map that says which servers make up each shard.

mod apply;
mod by_hand;
mod requests;
mod rules;
mod validate;
mod views;

use alloc::sync::Arc;
use alloc::vec::Vec;

pub use by_hand::WAIT_MAX;
pub use by_hand::{TICK, Timeout, WaitingMessage};
use kvs_process::message::{PacketLoss, sharding};
use kvs_process::model::{OperationKinds, Workload};
use kvs_process::process::NodeId;
use kvs_process::routing::view::ShardView;
use kvs_process::store::{ClusterConfig, Resharding};
use kvs_process::time::Time;
use rules::MessageRule;
use views::{ShardHome, shard_homes, view_refusal};

use crate::Refusal;
use crate::world::{Moment, Observer, World};

/// A simulated store: a `World` of servers and clients, plus the user's rules for holding or dropping messages.
#[derive(Clone)]
pub struct Sim {
    world: World,
    /// The number of servers. They have the lowest node IDs, and the clients follow them.
    server_count: u32,
    /// All views (versions of the shard map) that have been announced, oldest first. Empty unless the store has shards,
    /// or lets an administrator change its members.
    views: Arc<[Arc<ShardView>]>,
    /// The error to return for an `Input::View` if this store doesn't accept any, for example because it has no shards.
    /// Only used if `views` is empty.
    view_refusal: Refusal,
    /// Whether a restarted server is sent `views` even if the shard map has never changed.
    always_resends_views: bool,
    /// The shard that each server belongs to, indexed by node ID. Servers that all shards share, such as proxies, have
    /// no entry. They have the highest server IDs, so they leave no gaps.
    homes: Arc<[ShardHome]>,
    may_reshard: bool,
    /// Whether each shard is a consensus group, whose servers can only join and leave together.
    has_groups: bool,
    /// Whether servers replicate their data, so that a shard may have more than one server.
    is_replicated: bool,
    /// The kinds of operations that the store supports.
    operations: OperationKinds,
    workload: Workload,
    clients_run_transactions: bool,
    /// The configured packet loss at clients and servers, or `None` if the store has no such option.
    initial_loss: Option<PacketLoss>,
    /// The packet loss that the latest [`Input::PacketLoss`](crate::Input::PacketLoss) has set.
    changed_loss: Option<PacketLoss>,
    rules: Vec<MessageRule>,
    /// Since when the user is the network, if she is.
    by_hand_since: Option<Time>,
    /// Each client that an [`Input::Connect`](crate::Input::Connect) has tied to a server, with that server.
    connections: Vec<(NodeId, NodeId)>,
    /// The messages that declared shards lost. They are sent again to servers that restart.
    lost_shards: Vec<sharding::Message>,
    /// Whether the store uses a user-defined value type or state machine.
    has_custom_types: bool,
}

impl Sim {
    /// Creates a simulation of this configuration and boots all nodes.
    pub fn new(config: &ClusterConfig, seed: u64, observer: &mut dyn Observer) -> Self {
        let world = World::guarded(
            config.custom.guard.clone(),
            config.build(),
            seed,
            config.links,
            config.disks,
            observer,
        );

        let mut views = Vec::new();
        if config.has_views() {
            views.push(config.initial_shard_map().view().clone());
        }

        Self {
            world: world.with_load(config.load),
            server_count: config.servers,
            views: views.into(),
            view_refusal: view_refusal(config),
            always_resends_views: config.has_views() && config.is_ordered(),
            homes: shard_homes(config),
            may_reshard: config.membership().resharding != Resharding::Forbidden,
            has_groups: config.has_groups(),
            is_replicated: config.replication().gossips() || config.is_ordered(),
            operations: config.operations(),
            workload: config.workload(),
            clients_run_transactions: config.clients_run_transactions(),
            initial_loss: config.protocol.packet_loss(),
            changed_loss: None,
            rules: Vec::new(),
            by_hand_since: None,
            connections: Vec::new(),
            lost_shards: Vec::new(),
            has_custom_types: config.custom.specification.is_some(),
        }
    }

    /// Returns the world.
    pub fn world(&self) -> &World {
        &self.world
    }

    pub(crate) fn world_mut(&mut self) -> &mut World {
        &mut self.world
    }

    /// Returns the current packet loss at clients and servers; None if only the network loses messages in this store.
    pub fn packet_loss(&self) -> Option<PacketLoss> {
        self.changed_loss.or(self.initial_loss)
    }

    /// Returns the moment right after the next event; None if there is none.
    pub fn next_moment(&mut self) -> Option<Moment> {
        self.world.next_moment()
    }

    /// Executes the next event. Returns false if there is none.
    pub fn step(&mut self, observer: &mut dyn Observer) -> bool {
        self.with_rules(observer, |world, observer| world.step(observer))
    }

    /// Executes all events up to a moment.
    pub fn advance_to_moment(&mut self, until: Moment, observer: &mut dyn Observer) {
        // The world doesn't know the rules for holding and dropping messages, so execute one event at a time and apply
        // the rules after each.
        while self.next_moment().is_some_and(|next| next <= until) {
            self.step(observer);
        }
        self.world.advance_to_moment(until, observer);
    }

    /// Executes all events up to and including `until`.
    pub fn advance_to(&mut self, until: Time, observer: &mut dyn Observer) {
        self.advance_to_moment(until.into(), observer);
    }
}
