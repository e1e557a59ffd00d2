//! Runs [invariants](kvs_process::store::invariant): those of the store's protocol, and those that hold for all stores.
//!
//! Events and replies are checked as they happen. The state of a server can only be inspected once the world has
//! finished its step, so [`Invariants`] notes which servers were active, and checks them afterward.

mod requests;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, Outcome, RequestId, Response};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    ConsensusCounts, InvariantList, InvariantResult, InvariantViolation, ObservedStep, RunFacts, WorldEvent, violated,
};
use kvs_process::time::Time;

use super::Violation;
use super::replicas::catching_up_time;
use crate::world::{Observer, World};

/// Watches a world and reports violated invariants.
///
/// Pass it to the world as an observer, and call [`after_step`](Self::after_step) after every event and input.
#[derive(Clone)]
pub struct Invariants {
    all: InvariantList,
    facts: RunFacts,
    /// The responses that have already been checked, by request.
    answers: SortedMap<RequestId, Vec<Arc<Response>>>,
    /// The number of servers. They have the lowest node IDs, and the clients follow.
    servers: usize,
    /// The servers that have taken a step since the last check.
    active_servers: Vec<ActiveServer>,
    /// The first violation that was found during the current step.
    violation: Option<Violation>,
}

#[derive(Clone)]
struct ActiveServer {
    node: NodeId,
    /// Whether one of the server's steps was its boot.
    has_started: bool,
}

impl Invariants {
    /// Collects the invariants that apply to a store with this configuration.
    pub fn new(config: &ClusterConfig) -> Self {
        let mut all = InvariantList::default();
        all.add(requests::RequestInvariants::new(config));
        config.protocol.invariants(config, &mut all);
        Self {
            all,
            facts: RunFacts {
                catching_up_time: catching_up_time(config),
                ..RunFacts::default()
            },
            answers: SortedMap::new(),
            servers: config.servers as usize,
            active_servers: Vec::new(),
            violation: None,
        }
    }

    /// Returns how many elections and dropped log entries the invariants have seen so far, summed over all shards.
    pub fn counts(&self) -> ConsensusCounts {
        self.all
            .iter()
            .fold(ConsensusCounts::default(), |sum, invariant| sum + invariant.counts())
    }

    /// Checks all invariants after a step. Returns the first violation.
    pub fn after_step(&mut self, world: &World) -> Result<(), Violation> {
        if let Some(violation) = self.violation.take() {
            return Err(violation);
        }

        for ActiveServer { node, has_started } in self.active_servers.drain(..) {
            if !world.is_up(node) {
                continue;
            }
            let step = ObservedStep {
                node,
                has_started,
                state: world.node(node),
                cluster: world,
            };
            let checked = self
                .all
                .for_server(Some(node))
                .try_for_each(|invariant| invariant.on_step(&step));
            checked.map_err(|violated| to_violation(violated, Some(node)))?;
        }

        let checked = self
            .all
            .for_server(None)
            .try_for_each(|invariant| invariant.after_step(world, &self.facts));
        checked.map_err(|violated| to_violation(violated, None))
    }

    /// Checks the invariants that hold once a run is quiet: no faults, all servers up, and enough time.
    pub fn when_quiet(&self, world: &World) -> Result<(), Violation> {
        let checked = self
            .all
            .iter()
            .try_for_each(|invariant| invariant.when_quiet(world, &self.facts));
        checked.map_err(|violated| to_violation(violated, None))
    }

    /// Whether servers agree on who belongs to the cluster, and have nothing left to do.
    pub fn are_quiet(&self, world: &World) -> bool {
        self.all.iter().all(|invariant| invariant.is_quiet(world, &self.facts))
    }

    /// Stores the violation in `checked`, if any, for `after_step` to report. Only the first violation of a step is
    /// kept.
    fn record_result(&mut self, checked: InvariantResult, node: NodeId) {
        if let Err(violated) = checked {
            self.violation.get_or_insert(to_violation(violated, Some(node)));
        }
    }

    fn is_server(&self, node: NodeId) -> bool {
        node.index() < self.servers
    }

    /// Notes that a server has taken a step, so that its state is checked afterward. Ignores clients.
    fn mark_active(&mut self, active: ActiveServer) {
        if !self.is_server(active.node) {
            return;
        }
        match self.active_servers.iter_mut().find(|known| known.node == active.node) {
            Some(known) => known.has_started |= active.has_started,
            None => self.active_servers.push(active),
        }
    }

    /// Remembers the request that an event introduces, if any, so that replies can be checked against it.
    fn record_request(&mut self, event: WorldEvent<'_>) {
        let request = match event {
            WorldEvent::ToOutside {
                message: Message::Called(request),
                ..
            } => request,
            // A client that coordinates a transaction sends internal requests, for which there is no `Message::Called`.
            // Record those when they are sent.
            WorldEvent::Sent {
                message: Message::Request(request),
                ..
            }
            | WorldEvent::Lost {
                message: Message::Request(request),
                ..
            } if matches!(request.op, KVSOperation::Transaction(_)) => request,
            _ => return,
        };
        self.facts.requests.insert(request.id, request.clone());
    }

    fn on_response(&mut self, server: NodeId, response: &Arc<Response>) {
        // Servers also send each other requests, to move keys. Only replies to clients are checked.
        if self.is_server(response.id.client.node) {
            return;
        }

        // Check each response only once, even if it is forwarded or sent again.
        let answers = self.answers.entry(response.id).or_default();
        if answers.iter().any(|known| Arc::ptr_eq(known, response)) {
            return;
        }
        answers.push(response.clone());

        let checked = match self.facts.requests.get(&response.id) {
            None => violated(
                "valid replies",
                format!("{} got a reply, but was never sent", response.id),
            ),
            Some(request) => self
                .all
                .for_server(Some(server))
                .try_for_each(|invariant| invariant.on_reply(server, request, response)),
        };
        self.record_result(checked, server);
    }
}

/// Attributes a violation to the node that the invariant names, or else to the node that was being checked.
fn to_violation(violated: InvariantViolation, checked_node: Option<NodeId>) -> Violation {
    Violation {
        node: violated.node.or(checked_node).filter(|node| *node != NodeId::OUTSIDE),
        origin: violated.origin,
        ..Violation::invariant(violated.name, violated.description)
    }
}

impl Observer for Invariants {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        self.record_request(event);

        let node = event.node();
        let server = self.is_server(node).then_some(node);
        let checked = self
            .all
            .for_server(server)
            .try_for_each(|invariant| invariant.on_event(&event, &self.facts));
        self.record_result(checked, node);

        match event {
            WorldEvent::Delivered { to: node, .. }
            | WorldEvent::FromOutside { node, .. }
            | WorldEvent::Fired { node, .. } => {
                self.mark_active(ActiveServer {
                    node,
                    has_started: false,
                });
            }
            WorldEvent::Booted { node } => self.mark_active(ActiveServer {
                node,
                has_started: true,
            }),
            WorldEvent::ToOutside {
                message: Message::Returned(returned),
                ..
            } => {
                let request = self.facts.requests.get(&returned.id);
                if matches!(returned.outcome, Outcome::Ok(_)) && request.is_some_and(|request| request.op.is_write()) {
                    self.facts.acknowledged.insert(returned.id);
                }
            }
            // A wrong reply is a violation even if the network loses it.
            WorldEvent::Sent { from, message, .. } | WorldEvent::Lost { from, message, .. } => {
                if let Some(response) = message.as_response() {
                    self.on_response(from, response);
                }
            }
            _ => {}
        }
    }
}
