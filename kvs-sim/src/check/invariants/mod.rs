//! Runs [invariants](kvs_process::store::invariant): those of the store's protocol, and those that hold for all stores.

mod requests;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, Outcome, RequestId, Response};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{
    Checked, ConsensusCounts, Facts, InvariantList, Step, Violated, WorldEvent, violated,
};
use kvs_process::store::{ClusterConfig, Role};
use kvs_process::time::Time;

use super::Violation;
use super::replicas::catching_up_time;
use crate::world::{Observer, World};

/// Whether a store has stopped by design, because no server that may lead has the state any more.
pub fn is_stuck(config: &ClusterConfig, world: &World) -> bool {
    config.groups().any(|servers| config.protocol.is_stuck(config, &servers, world))
        || lacks_damaged_server(config, world)
}

/// Whether the store needs a server whose disk was damaged: because only that one has its data, or because too few
/// others are left.
fn lacks_damaged_server(config: &ClusterConfig, world: &World) -> bool {
    let has_fixed_servers = config.has_groups() || !config.has_views();
    let are_enough = config.groups().all(|servers| servers.len() >= 3);
    let goes_on_without = config.is_ordered() && are_enough && has_fixed_servers;
    let is_out = |node: &NodeId| {
        let is_only = matches!(config.role(*node), Role::ViewService | Role::TimestampServer);
        world.disk(*node).has_rotted() && (!goes_on_without || (is_only && !world.is_up(*node)))
    };
    config.server_ids().any(|node| is_out(&node))
}

/// `node`: where the check was made, unless the invariant names another node.
fn violation(violated: Violated, node: Option<NodeId>) -> Violation {
    Violation {
        node: violated.node.or(node).filter(|node| *node != NodeId::OUTSIDE),
        has_users_words: violated.has_users_words,
        ..Violation::of_invariant(violated.name, violated.what)
    }
}

/// Watches a world and reports violated invariants.
///
/// Pass it to the world as an observer, and call [`after_step`](Self::after_step) after every event and input.
#[derive(Clone)]
pub struct Invariants {
    all: InvariantList,
    facts: Facts,
    /// Every answer that a server gave.
    answers: SortedMap<RequestId, Vec<Arc<Response>>>,
    /// The number of nodes that are no clients. They come first.
    servers: usize,
    /// The nodes that have taken a step since the last check, and whether each has started in it.
    stepped: Vec<(NodeId, bool)>,
    violation: Option<Violation>,
}

impl Invariants {
    /// Creates the invariants that this configuration keeps.
    pub fn new(config: &ClusterConfig) -> Self {
        let mut all = InvariantList::default();
        all.add(requests::RequestInvariants::new(config));
        config.protocol.invariants(config, &mut all);
        Self {
            all,
            facts: Facts { catching_up_time: catching_up_time(config), ..Facts::default() },
            answers: SortedMap::new(),
            servers: config.servers as usize,
            stepped: Vec::new(),
            violation: None,
        }
    }

    /// Returns the elections and dropped entries so far, in all shards.
    pub fn counts(&self) -> ConsensusCounts {
        self.all.iter().fold(ConsensusCounts::default(), |sum, invariant| sum + invariant.counts())
    }

    /// Checks all invariants after a step. Returns the first violation.
    pub fn after_step(&mut self, world: &World) -> Result<(), Violation> {
        if let Some(violation) = self.violation.take() {
            return Err(violation);
        }
        for (node, has_started) in self.stepped.drain(..).filter(|(node, _)| world.is_up(*node)) {
            let step = Step { node, has_started, state: world.node(node), cluster: world };
            let checked = self.all.about(Some(node)).try_for_each(|invariant| invariant.on_step(&step));
            checked.map_err(|violated| violation(violated, Some(node)))?;
        }
        let checked = self.all.about(None).try_for_each(|invariant| invariant.after_step(world, &self.facts));
        checked.map_err(|violated| violation(violated, None))
    }

    /// Checks the invariants that hold once a run is quiet: no faults, all servers up, and enough time.
    pub fn when_quiet(&self, world: &World) -> Result<(), Violation> {
        let checked = self.all.iter().try_for_each(|invariant| invariant.when_quiet(world, &self.facts));
        checked.map_err(|violated| violation(violated, None))
    }

    /// Whether servers agree on who belongs to the cluster, and have nothing left to do.
    pub fn are_quiet(&self, world: &World) -> bool {
        self.all.iter().all(|invariant| invariant.is_quiet(world, &self.facts))
    }

    /// Keeps the first violation until the end of the step.
    fn note(&mut self, checked: Checked, node: NodeId) {
        if let Err(violated) = checked {
            self.violation.get_or_insert(violation(violated, Some(node)));
        }
    }

    fn steps(&mut self, node: NodeId, starts: bool) {
        if node.index() >= self.servers {
            return;
        }
        match self.stepped.iter_mut().find(|(known, _)| *known == node) {
            Some((_, has_started)) => *has_started |= starts,
            None => self.stepped.push((node, starts)),
        }
    }

    fn on_response(&mut self, server: NodeId, response: &Arc<Response>) {
        // Another server has asked for that, to move keys.
        if response.id.client.node.index() < self.servers {
            return;
        }
        let answers = self.answers.entry(response.id).or_default();
        if answers.iter().any(|known| Arc::ptr_eq(known, response)) {
            return;
        }
        answers.push(response.clone());
        let checked = match self.facts.requests.get(&response.id) {
            None => violated("valid replies", format!("{} got a reply, but was never sent", response.id)),
            Some(request) => self.all.about(Some(server)).try_for_each(|it| it.on_reply(server, request, response)),
        };
        self.note(checked, server);
    }
}

impl Observer for Invariants {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Told { message: Message::Called(request), .. } => {
                self.facts.requests.insert(request.id, request.clone());
            }
            // The requests by which a client runs a transaction.
            WorldEvent::Sent { message: Message::Request(request), .. }
            | WorldEvent::Lost { message: Message::Request(request), .. }
                if matches!(request.op, KVSOperation::Transaction(_)) =>
            {
                self.facts.requests.insert(request.id, request.clone());
            }
            _ => {}
        }
        let node = event.node();
        let server = Some(node).filter(|node| node.index() < self.servers);
        let checked = self.all.about(server).try_for_each(|it| it.on_event(&event, &self.facts));
        self.note(checked, node);
        match event {
            WorldEvent::Delivered { to: node, .. }
            | WorldEvent::Asked { node, .. }
            | WorldEvent::Fired { node, .. } => {
                self.steps(node, false);
            }
            WorldEvent::Booted { node } => self.steps(node, true),
            WorldEvent::Told { message: Message::Returned(returned), .. } => {
                let request = self.facts.requests.get(&returned.id);
                if matches!(returned.outcome, Outcome::Ok(_)) && request.is_some_and(|request| request.op.is_write()) {
                    self.facts.acknowledged.insert(returned.id);
                }
            }
            // A lost answer was still given.
            WorldEvent::Sent { from, message, .. } | WorldEvent::Lost { from, message, .. } => {
                if let Some(response) = message.as_response() {
                    self.on_response(from, response);
                }
            }
            _ => {}
        }
    }
}
