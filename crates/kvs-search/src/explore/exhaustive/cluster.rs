//! The state space of a simulated cluster, for the exhaustive search.
//!
//! Two states are the same if they agree on the nodes, the messages in flight, what clients have observed, and the
//! remaining [`Bounds`]. A step changes only one node, so the fingerprints of the other parts are cached. There is no
//! symmetry reduction: servers are not interchangeable, because some protocols compare their IDs.
//!
//! Some invariants remember earlier steps, such as who has led each term. That memory is not part of the state, so they
//! only check the steps after a state against the first path that reached it.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::iter;

use kvs_check::linearizable::memo::{Memo, fingerprint};
use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::Sequence;
use kvs_sim::check::invariants::Invariants;
use kvs_sim::check::{CheckedRun, Violation};
use kvs_sim::world::{MessageStatus, Moment, World};
use kvs_sim::{Fate, History, Input, Recording, Sim};

use super::guarantees::GuaranteeChecks;
use super::state_space::{StateSpace, fingerprint_of};
use crate::explore::Counterexample;

/// The random seed with which every search starts its simulation. A counterexample's recording gets the same seed,
/// so that its replay starts from the same state.
const SEED: u64 = 0;

/// Limits on the faults and timeouts in each run, and on the size of the whole search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// The maximum number of lost messages.
    pub drops: u32,
    /// The maximum number of duplicated messages.
    pub duplicates: u32,
    /// The maximum number of crashes. Each crashed server may restart.
    pub crashes: u32,
    /// The maximum number of timers that fire.
    pub timers: u32,
    /// The maximum number of states to explore.
    pub states: u64,
}

impl Default for Bounds {
    fn default() -> Self {
        Self {
            drops: 0,
            duplicates: 0,
            crashes: 0,
            timers: 0,
            states: 1_000_000,
        }
    }
}

/// A state of a small cluster.
#[derive(Clone)]
pub struct ClusterState {
    sim: Sim,
    history: History,
    /// The faults and timeouts that may still happen.
    remaining: Bounds,
    /// Checks the invariants on every step that led to this state.
    invariants: Invariants,
    /// The first invariant that was violated on the way to this state.
    violated_invariant: Option<Violation>,
    /// A hash of the outcomes that clients got, and of their order.
    history_fingerprint: u128,
    /// The inputs that have led to this state.
    last_input: Option<Arc<InputChain>>,
    /// The fingerprint of each node, with its timers and its disk.
    node_fingerprints: Vec<u128>,
    /// The messages in flight, oldest first.
    messages: Vec<HashedMessage>,
}

/// A message in flight. Copies of a message have different IDs, but can have the same fingerprint.
#[derive(Clone, Copy)]
struct HashedMessage {
    id: Sequence,
    fingerprint: u128,
}

/// A linked list of inputs, newest first, so that states can share their common past.
struct InputChain {
    input: (Moment, Input),
    previous: Option<Arc<InputChain>>,
}

/// A possible next step from a `ClusterState`, such as delivering a message or crashing a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transition {
    input: Input,
    /// The only node that the transition can change.
    node: NodeId,
    is_client: bool,
    /// Whether the transition counts toward one of the [`Bounds`].
    is_bounded: bool,
}

impl Transition {
    fn new(node: NodeId, input: Input, world: &World) -> Self {
        let is_bounded = match &input {
            Input::Message { fate, .. } => *fate != Fate::Deliver,
            Input::Restart(_) => false,
            _ => true,
        };
        Self {
            input,
            node,
            is_client: world.node(node).as_client().is_some(),
            is_bounded,
        }
    }
}

impl ClusterState {
    /// Creates the first state, in which the clients have submitted these calls. Each client runs its calls one after
    /// another.
    pub fn new(config: &ClusterConfig, calls: &[(NodeId, Call)], bounds: Bounds) -> Self {
        let mut history = History::default();
        let mut invariants = Invariants::new(config);
        let sim = Sim::new(config, SEED, &mut (&mut history, &mut invariants));
        let mut state = Self {
            sim,
            history,
            remaining: bounds,
            invariants,
            violated_invariant: None,
            history_fingerprint: 0,
            last_input: None,
            node_fingerprints: Vec::new(),
            messages: Vec::new(),
        };
        for (client, call) in calls {
            state.apply(Input::Call {
                client: *client,
                call: call.clone().into(),
            });
        }

        let world = state.sim.world();
        state.node_fingerprints = world.node_ids().map(|node| fingerprint_of_node(world, node)).collect();
        state.messages = state.hash_messages();
        state
    }

    /// The inputs that led to this state.
    pub fn inputs(&self) -> Vec<(Moment, Input)> {
        let chain = iter::successors(self.last_input.as_ref(), |link| link.previous.as_ref());
        let mut inputs: Vec<_> = chain.map(|link| link.input.clone()).collect();
        inputs.reverse();
        inputs
    }

    /// The calls and returns that led to this state.
    pub fn history(&self) -> &History {
        &self.history
    }

    fn apply(&mut self, input: Input) {
        let moment = self.sim.world().moment();
        let events = self.history.events().len();
        let mut observers = (&mut self.history, &mut self.invariants);
        // The search only chooses inputs that are possible, so there is no refusal to handle.
        let _refused = self.sim.apply(&input, &mut observers);
        // Completes disk syncs, which take no time here.
        self.sim.advance_to(moment.time, &mut observers);

        self.last_input = Some(Arc::new(InputChain {
            input: (moment, input),
            previous: self.last_input.take(),
        }));
        if self.history.events().len() > events {
            self.history_fingerprint = fingerprint_of_history(&self.history);
        }
        if let Err(violation) = self.invariants.after_step(self.sim.world()) {
            self.violated_invariant.get_or_insert(violation);
        }
    }

    /// Returns the messages that are now in flight. Reuses the fingerprints of those that `self.messages` already has.
    fn hash_messages(&self) -> Vec<HashedMessage> {
        let world = self.sim.world();
        let messages = world.in_flight().into_iter().map(|(id, _, envelope)| {
            let from = envelope.from;
            let to = envelope.to;
            let fingerprint = if world.link_options(from, to).fifo {
                // On a FIFO link, the message's position is part of the state. It can change, so it isn't cached.
                let position = world.messages_before(id, from, to) as u64;
                fingerprint_of(&(from, to, &envelope.message, position))
            } else if let Ok(index) = self.messages.binary_search_by_key(&id, |known| known.id) {
                self.messages[index].fingerprint
            } else {
                fingerprint_of(&(from, to, &envelope.message))
            };
            HashedMessage { id, fingerprint }
        });
        messages.collect()
    }

    /// Adds the transitions that deliver, drop or duplicate a message.
    fn add_message_choices(&self, choices: &mut Vec<Transition>) {
        let world = self.sim.world();
        let mut add = |node, input| choices.push(Transition::new(node, input, world));
        let mut seen = Vec::new();
        for ((id, status, envelope), message) in world.in_flight().into_iter().zip(&self.messages) {
            // Skip parked messages, which are still waiting for a disk sync before they leave. Also skip duplicates of
            // an earlier message, because they would only lead to the same states again.
            if status == MessageStatus::Parked || seen.contains(&message.fingerprint) {
                continue;
            }
            seen.push(message.fingerprint);

            if !world.would_overtake(id) {
                add(envelope.to, Input::message(id, Fate::Deliver));
            }
            if self.remaining.drops > 0 {
                add(envelope.to, Input::message(id, Fate::Drop));
            }
            if self.remaining.duplicates > 0 {
                add(envelope.to, Input::message(id, Fate::Duplicate));
            }
        }
    }

    /// Adds the transitions that crash a server, restart it, or fire a timer.
    fn add_node_choices(&self, choices: &mut Vec<Transition>) {
        let world = self.sim.world();
        let mut add = |node, input| choices.push(Transition::new(node, input, world));
        for node in world.node_ids() {
            let is_server = world.node(node).as_client().is_none();
            if is_server && world.is_up(node) && self.remaining.crashes > 0 {
                add(node, Input::Crash(node));
            }
            if is_server && !world.is_up(node) {
                add(node, Input::Restart(node));
            }
            if self.remaining.timers > 0 {
                for (timer, _) in world.timers(node) {
                    let timer = timer.name().into();
                    add(node, Input::Fire { node, timer });
                }
            }
        }
    }

    /// Returns the violation in this state, if any. `bounds` are the limits that the search started with.
    /// `checked_histories` holds the fingerprints of the client histories that have already been checked.
    pub(super) fn violation(
        &self,
        config: &ClusterConfig,
        bounds: Bounds,
        checked_histories: &mut Memo,
        guarantees: &mut GuaranteeChecks,
    ) -> Option<Violation> {
        if self.violated_invariant.is_some() {
            return self.violated_invariant.clone();
        }
        // If no operation has ended yet, there is nothing to check. Only the passing of time could break a guarantee,
        // and time doesn't advance in this search.
        let operations = self.history.operations();
        if operations.iter().all(|operation| operation.ended.is_none()) {
            return None;
        }

        // Many states share a history, so each history is checked only once. That doesn't work after a crash, when the
        // verdict also depends on what the crashed server had acknowledged.
        let has_crashed = self.remaining.crashes < bounds.crashes;
        if !has_crashed {
            let is_new = checked_histories.insert(self.history_fingerprint);
            if !is_new {
                return None;
            }
        }

        let events = self.history.events().len();
        let inputs = self.inputs();
        let run = CheckedRun::new(config, self.sim.world(), &self.history, events, &inputs);
        guarantees.violation(&run)
    }

    /// Returns the run that leads to this state, as a counterexample.
    pub(super) fn to_counterexample(&self, config: &ClusterConfig, violation: Violation) -> Counterexample {
        let mut recording = Recording::new(config.clone(), SEED);
        recording.swap_tail(0, self.inputs());
        Counterexample::with_history(violation, recording, self.sim.world().now(), &self.history)
    }
}

impl StateSpace for ClusterState {
    type Choice = Transition;

    /// Leaves out the inputs that led to this state, so that different paths to it give the same fingerprint.
    fn fingerprint(&self) -> u128 {
        let mut messages: Vec<u128> = self.messages.iter().map(|message| message.fingerprint).collect();
        messages.sort_unstable();
        let Bounds {
            drops,
            duplicates,
            crashes,
            timers,
            ..
        } = self.remaining;
        fingerprint(&(
            &self.node_fingerprints,
            messages,
            self.history_fingerprint,
            // A step can violate an invariant and still end in a known state. The search must not skip that step.
            self.violated_invariant.is_some(),
            drops,
            duplicates,
            crashes,
            timers,
        ))
    }

    fn add_choices(&self, choices: &mut Vec<Transition>) {
        self.add_message_choices(choices);
        self.add_node_choices(choices);
    }

    fn after(mut self, step: &Transition) -> Self {
        let remaining = match &step.input {
            Input::Message { fate: Fate::Drop, .. } => Some(&mut self.remaining.drops),
            Input::Message {
                fate: Fate::Duplicate, ..
            } => Some(&mut self.remaining.duplicates),
            Input::Crash(_) => Some(&mut self.remaining.crashes),
            Input::Fire { .. } => Some(&mut self.remaining.timers),
            _ => None,
        };
        if let Some(remaining) = remaining {
            *remaining = remaining.saturating_sub(1);
        }

        self.apply(step.input.clone());
        let world = self.sim.world();
        self.node_fingerprints[step.node.index()] = fingerprint_of_node(world, step.node);
        self.messages = self.hash_messages();
        self
    }

    /// Steps at different nodes give the same result in either order, so they are only tried in the order of node IDs.
    ///
    /// Both orders are still tried in two cases. If both steps are at clients, the history records which came first. If
    /// both count toward the `Bounds`, the first may use up the allowance that the second needs.
    fn is_redundant(last: &Transition, step: &Transition) -> bool {
        let are_both_at_clients = step.is_client && last.is_client;
        let are_both_bounded = step.is_bounded && last.is_bounded;
        step.node < last.node && !are_both_at_clients && !are_both_bounded
    }
}

fn fingerprint_of_node(world: &World, node: NodeId) -> u128 {
    let mut timers: Vec<String> = world
        .timers(node)
        .iter()
        .map(|(timer, _)| format!("{timer:?}"))
        .collect();
    timers.sort_unstable();
    let disk = world.disk(node);
    let files: Vec<_> = disk.files().map(|file| (file, disk.read(file))).collect();
    fingerprint_of(&(world.node(node), world.is_up(node), timers, files, disk.durable()))
}

/// Returns a hash of the outcomes that clients got, and of their order.
fn fingerprint_of_history(history: &History) -> u128 {
    let outcomes: Vec<_> = history
        .operations()
        .iter()
        .map(|operation| (operation.id, operation.ended.as_ref().map(|ended| &ended.outcome)))
        .collect();
    fingerprint_of(&(outcomes, history.events()))
}
