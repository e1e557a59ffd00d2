//! A simulated store: a [`World`] of servers and clients that accepts [`Input`]s.
//!
//! The world only knows about nodes, links and disks. A [`Sim`] adds what depends on the store: `validate` checks
//! whether an input makes sense for it, `apply` carries the input out, and `rules` holds or drops the messages that the
//! user has selected. A `Sim` also acts as the store's administrator, who announces *views*: numbered versions of the
//! map that says which servers make up each shard.

mod apply;
mod rules;
mod validate;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::{PacketLoss, sharding};
use kvs_process::model::{OperationKinds, Workload};
use kvs_process::process::NodeId;
use kvs_process::routing::view::{ShardName, ShardView, ViewError};
use kvs_process::store::{ClusterConfig, Resharding};
use kvs_process::time::Time;
use rules::MessageRule;

use crate::world::{Moment, Observer, World};
use crate::{Input, Refusal};

/// A world of server and client nodes, with the user's rules for messages.
#[derive(Clone)]
pub struct Sim {
    world: World,
    /// The servers have the lowest node IDs, and the clients follow them.
    server_count: u32,
    /// All announced views, oldest first. Empty unless the store has shards or takes its views from outside.
    views: Arc<[Arc<ShardView>]>,
    /// The error to return if a view is announced although `views` is empty.
    view_refusal: Refusal,
    /// Whether a restarted server is sent the views even if the initial view is still the only one.
    always_resends_views: bool,
    /// Indexed by server. Servers that all shards share come last, and have no entry.
    homes: Arc<[ShardHome]>,
    may_reshard: bool,
    /// Whether each shard is a consensus group, whose servers can only join and leave together.
    has_groups: bool,
    is_replicated: bool,
    operations: OperationKinds,
    workload: Workload,
    clients_run_transactions: bool,
    /// The configured packet loss at clients and servers, or `None` if the store has no such option.
    initial_loss: Option<PacketLoss>,
    /// The packet loss that the latest [`Input::PacketLoss`] has set.
    changed_loss: Option<PacketLoss>,
    rules: Vec<MessageRule>,
    /// The messages that declared shards lost. They are sent again to servers that restart.
    lost_shards: Vec<sharding::Message>,
    /// Whether a user has written the values or the state machine in Rust.
    has_custom_types: bool,
}

/// The shard that a server belongs to whenever it is a member of the store.
struct ShardHome {
    shard: ShardName,
    /// Whether clients send their requests to this server. Shard maps list only such servers.
    is_entry_point: bool,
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
        let view_refusal = if config.membership().spares.is_some() {
            Refusal::NoSpares
        } else if config.has_view_service() {
            Refusal::ViewService
        } else {
            Refusal::NotSharded
        };
        let homes = config.server_ids().filter_map(|server| {
            let shard = config.home_shard(server)?;
            let is_entry_point = config.entry_points().any(|entry_point| entry_point == server);
            Some(ShardHome { shard, is_entry_point })
        });

        Self {
            world: world.with_load(config.load),
            server_count: config.servers,
            views: views.into(),
            view_refusal,
            always_resends_views: config.has_views() && config.is_ordered(),
            homes: homes.collect(),
            may_reshard: config.membership().resharding != Resharding::Forbidden,
            has_groups: config.has_groups(),
            is_replicated: config.replication().gossips() || config.is_ordered(),
            operations: config.operations(),
            workload: config.workload(),
            clients_run_transactions: config.clients_run_transactions(),
            initial_loss: config.protocol.packet_loss(),
            changed_loss: None,
            rules: Vec::new(),
            lost_shards: Vec::new(),
            has_custom_types: config.custom.specification.is_some(),
        }
    }

    /// Returns all announced views, oldest first. Empty if the store takes no views from outside.
    pub fn views(&self) -> &[Arc<ShardView>] {
        &self.views
    }

    /// Returns the newest announced view; None if there is none.
    pub fn newest_view(&self) -> Option<&Arc<ShardView>> {
        self.views.last()
    }

    /// Returns the newest view as the basis for the next one, or an error if the store takes no views from outside.
    pub(crate) fn view_to_follow(&self) -> Result<&Arc<ShardView>, Refusal> {
        self.newest_view().ok_or(self.view_refusal)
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

    /// Returns the input that announces the next view, in which `nodes` have joined their home shards, or have left
    /// them if `joins` is false. If each shard is a consensus group, the whole group joins or leaves.
    pub fn membership_change(&self, nodes: &[NodeId], joins: bool) -> Result<Input, Refusal> {
        let newest = self.view_to_follow()?;
        let mut view = ShardView::clone(newest);
        for node in nodes {
            let home = &self.homes.get(node.index()).ok_or(ViewError::UnknownNode)?.shard;
            let group = if self.has_groups {
                self.entry_points_of(home)
            } else {
                [*node].into()
            };
            for node in group {
                view = if joins {
                    view.with(home, node)
                } else {
                    view.without(node)
                };
            }
        }
        view.epoch = newest.epoch.saturating_add(1);
        Ok(Input::View { view, to: Vec::new() })
    }

    /// Returns the servers that a shard map lists for `shard`.
    fn entry_points_of(&self, shard: &ShardName) -> Vec<NodeId> {
        (0..)
            .zip(self.homes.iter())
            .filter(|(_, home)| home.shard == *shard && home.is_entry_point)
            .map(|(index, _)| NodeId(index))
            .collect()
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
        // The world doesn't know the message rules, so go step by step to apply them after each event.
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
