//! A world of servers and clients, with the user's rules for messages.

mod apply;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::{PacketLoss, sharding};
use kvs_process::model::{OperationKinds, Workload};
use kvs_process::process::{NodeId, SourceLine};
use kvs_process::routing::view::{ShardName, ShardView, ViewError};
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::store::{ClusterConfig, Resharding};
use kvs_process::time::Time;

use crate::world::{Moment, Observer, World};
use crate::{Input, Pattern, Refusal};

/// A rule for messages that are sent from now on: hold every matching message, or drop the next one.
#[derive(Clone, Debug, PartialEq, Eq)]
struct MessageRule {
    pattern: Pattern,
    what: Hit,
}

/// A world of server and client nodes, with the user's rules for messages.
#[derive(Clone)]
pub struct Sim {
    world: World,
    servers: u32,
    /// All announced views, oldest first. Empty unless the store has shards or takes its views from outside.
    views: Arc<[Arc<ShardView>]>,
    /// The refusal for an announced view in a store that takes none.
    view_refusal: Refusal,
    /// Whether a restarted server is told all views, even if there is only the first one.
    tells_who_starts: bool,
    /// The home shard of each server, and whether the server takes requests for it. Shard maps name only those that do.
    homes: Arc<[(ShardName, bool)]>,
    may_reshard: bool,
    /// Whether a shard joins and leaves only with all its servers, because they agree on an order.
    has_groups: bool,
    is_replicated: bool,
    operations: OperationKinds,
    workload: Workload,
    clients_run_transactions: bool,
    /// The packet loss at clients and servers: from the options, if the store has it, and from the last
    /// [`Input::PacketLoss`].
    first_loss: Option<PacketLoss>,
    told_loss: Option<PacketLoss>,
    orders: Vec<MessageRule>,
    /// The messages that declared shards lost, for servers that restart.
    lost: Vec<sharding::Message>,
    /// Whether a user has written the values or the state machine in Rust.
    has_custom_types: bool,
}

impl Sim {
    /// Creates a simulation of this configuration and boots all nodes.
    pub fn new(config: &ClusterConfig, seed: u64, observer: &mut dyn Observer) -> Self {
        let custom = &config.custom;
        let (guard, nodes) = (custom.guard.clone(), config.build());
        let world = World::guarded(guard, nodes, seed, config.links, config.disks, observer);
        Self {
            world: world.with_load(config.load),
            servers: config.servers,
            views: config.has_views().then(|| config.first_map().view().clone()).into_iter().collect(),
            view_refusal: match (config.membership().spares, config.has_view_service()) {
                (Some(_), _) => Refusal::NoSpares,
                (None, true) => Refusal::ViewService,
                (None, false) => Refusal::NotSharded,
            },
            tells_who_starts: config.has_views() && config.is_ordered(),
            homes: {
                let home = |server| Some((config.home(server)?, config.asked_ids().any(|it| it == server)));
                config.server_ids().filter_map(home).collect()
            },
            may_reshard: config.membership().resharding != Resharding::Forbidden,
            has_groups: config.has_groups(),
            is_replicated: config.replication().gossips() || config.is_ordered(),
            operations: config.operations(),
            workload: config.workload(),
            clients_run_transactions: config.clients_run_transactions(),
            first_loss: config.protocol.packet_loss(),
            told_loss: None,
            orders: Vec::new(),
            lost: Vec::new(),
            has_custom_types: custom.specification.is_some(),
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

    /// Returns the view that the next one must follow. Refused if the store takes no views from outside.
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
        self.told_loss.or(self.first_loss)
    }

    /// Builds the next view, in which these servers join their home shards, or leave. If the servers of a shard agree
    /// on an order, the others join or leave with them.
    pub fn change_of_members(&self, nodes: &[NodeId], joins: bool) -> Result<Input, Refusal> {
        let newest = self.view_to_follow()?;
        let mut view = ShardView::clone(newest);
        for node in nodes {
            let (home, _) = self.homes.get(node.index()).ok_or(ViewError::UnknownNode)?;
            let group = if self.has_groups { self.servers_of(home) } else { [*node].into() };
            for node in group {
                view = if joins { view.with(home, node) } else { view.without(node) };
            }
        }
        view.epoch = newest.epoch.saturating_add(1);
        Ok(Input::View { view, to: Vec::new() })
    }

    /// Returns the servers that take requests for this shard if it is in the shard map.
    fn servers_of(&self, shard: &ShardName) -> Vec<NodeId> {
        let homes = (0..).map(NodeId).zip(self.homes.iter());
        homes.filter(|(_, (home, is_asked))| home == shard && *is_asked).map(|(server, _)| server).collect()
    }

    /// Returns the moment right after the next event; None if there is none.
    pub fn next_moment(&mut self) -> Option<Moment> {
        self.world.next_moment()
    }

    /// Executes the next event. Returns false if there is none.
    pub fn step(&mut self, observer: &mut dyn Observer) -> bool {
        self.apply_with_rules(observer, |world, watch| world.step(watch))
    }

    /// Executes all events up to a moment.
    pub fn advance_to_moment(&mut self, until: Moment, observer: &mut dyn Observer) {
        while self.next_moment().is_some_and(|next| next <= until) {
            self.step(observer);
        }
        self.world.advance_to_moment(until, observer);
    }

    /// Executes all events up to and including `until`.
    pub fn advance_to(&mut self, until: Time, observer: &mut dyn Observer) {
        self.advance_to_moment(Moment { time: until, events: u32::MAX }, observer);
    }

    /// Runs `act` on the world, then applies the rules for messages to those that were sent.
    fn apply_with_rules<T>(
        &mut self,
        observer: &mut dyn Observer,
        act: impl FnOnce(&mut World, &mut dyn Observer) -> T,
    ) -> T {
        if self.orders.is_empty() {
            return act(&mut self.world, observer);
        }
        let mut watch = RuleObserver { observer, orders: &mut self.orders, hits: Vec::new() };
        let result = act(&mut self.world, &mut watch);
        for (id, what) in watch.hits {
            match what {
                Hit::Hold => self.world.hold_message(id),
                Hit::Drop => self.world.drop_message(id, observer),
            };
        }
        result
    }
}

/// What a rule does to a matching message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Hit {
    Hold,
    Drop,
}

/// An observer that forwards all events and collects the messages that match a rule.
struct RuleObserver<'a> {
    observer: &'a mut dyn Observer,
    orders: &'a mut Vec<MessageRule>,
    hits: Vec<(Sequence, Hit)>,
}

impl Observer for RuleObserver<'_> {
    fn saw(&mut self, now: Time, event: WorldEvent<'_>) {
        self.observer.saw(now, event);
        if let WorldEvent::Sent { id, from, to, message, .. } = event
            && let Some(index) = self.orders.iter().position(|order| order.pattern.matches(from, to, message))
        {
            let what = self.orders[index].what;
            if what == Hit::Drop {
                self.orders.remove(index);
            }
            self.hits.push((id, what));
        }
    }

    fn saw_line(&mut self, line: SourceLine) {
        self.observer.saw_line(line);
    }
}
