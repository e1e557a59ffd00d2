//! Explores every run of a small cluster: in each state, any message in flight may arrive next and any timer may fire.
//! Up to a bound, messages are lost or duplicated and servers crash.
//!
//! Simulated time does not advance, so runs differ only in the order of events. States that differ only in how they
//! were reached count as one and are explored once.
//!
//! Most steps of different nodes lead to the same state in either order. Then only one order is tried
//! ([`StateSpace::is_redundant`]). This skips no state, only further ways to it. Servers can't be exchanged for each other
//! to save states, because some protocols compare their IDs.
//!
//! [`search`] does not depend on the simulator: it works on any [`StateSpace`], such as a model of a protocol's core.

use alloc::collections::VecDeque;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::iter;

use kvs_check::Budget;
use kvs_check::linearizable::memo::{Memo, fingerprint};
use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Span;
use serde::Serialize;

use super::Counterexample;
use crate::check::invariants::Invariants;
use crate::check::{CheckedRun, Judge, Violation};
use crate::world::{MessageStatus, Moment, World};
use crate::{Fate, History, Input, Operation, Recording, Sim};

/// A state space: states and the choices that lead from one to the next.
pub trait StateSpace: Clone {
    /// A step to another state.
    type Choice: PartialEq;

    /// Returns a hash that is equal for equivalent states.
    fn fingerprint(&self) -> u128;

    /// Adds every step that is possible in this state to the list.
    fn add_choices(&self, choices: &mut Vec<Self::Choice>);

    /// Returns the state after one of the choices.
    #[must_use]
    fn after(self, choice: &Self::Choice) -> Self;

    /// Whether `choice` need not be tried right after `last`, because `last` after `choice` leads to the same state.
    /// Both were possible before.
    ///
    /// Some sorting of all steps must put `choice` before `last` whenever this is true. Otherwise, states are missed.
    fn is_redundant(_last: &Self::Choice, _choice: &Self::Choice) -> bool {
        false
    }
}

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Exploration<Found> {
    /// The number of distinct states.
    pub states: u64,
    /// The number of steps that were tried.
    pub steps: u64,
    /// The greatest number of steps from the first state to another, on the ways that were taken.
    pub deepest: u32,
    /// Whether all reachable states were explored.
    pub is_complete: bool,
    /// The first match.
    pub found: Option<Found>,
    /// Whether the match is one of the nearest to the first state. False if more states had to wait than
    /// [`SearchLimits::breadth`].
    pub is_nearest: bool,
    /// Whether no state had anything to judge: in [`explore`], no request was answered.
    pub is_vacuous: bool,
}

/// How far a search goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SearchLimits {
    /// The maximum number of states to see.
    pub states: u64,
    /// The number of states that may wait to be explored. Up to it, the search goes from the nearest states to the
    /// farthest, so a match is one of the nearest. Beyond, it continues with the newest state, because then hardly more
    /// have to wait. This saves memory.
    pub breadth: usize,
}

/// A state that was seen and not yet explored.
struct Unexplored<S: StateSpace> {
    state: S,
    depth: u32,
    /// The choices in the state before it, and the index of the one that led here.
    before: Option<(Rc<[S::Choice]>, usize)>,
}

impl<S: StateSpace> Unexplored<S> {
    /// Whether a choice leads to a state that is also reached in another order.
    fn is_redundant(&self, choice: &S::Choice) -> bool {
        let before = self.before.as_ref();
        before.is_some_and(|(before, last)| S::is_redundant(&before[*last], choice) && before.contains(choice))
    }
}

/// Explores reachable states until `looked_for` returns a match or the limit is reached. Returns the match with its
/// state. Calls `may_go_on` with the number of states after every `1 << 10` of them; false stops the search.
pub fn search<S: StateSpace, B>(
    first: S,
    limits: SearchLimits,
    looked_for: impl Fn(&S) -> Option<B>,
    may_go_on: &mut impl FnMut(u64) -> bool,
) -> Exploration<(S, B)> {
    let mut seen = Memo::default();
    seen.insert(first.fingerprint());
    let mut searched = Exploration {
        states: 1,
        steps: 0,
        deepest: 0,
        is_complete: false,
        found: None,
        is_nearest: true,
        is_vacuous: false,
    };
    let mut waiting = VecDeque::from([Unexplored { state: first, depth: 0, before: None }]);
    // These lists are reused, because this loop runs a million times a second.
    let (mut possible, mut tried) = (Vec::new(), Vec::new());
    loop {
        let are_too_many = waiting.len() > limits.breadth;
        let Some(next) = (if are_too_many { waiting.pop_back() } else { waiting.pop_front() }) else { break };
        searched.is_nearest &= !are_too_many;
        if let Some(found) = looked_for(&next.state) {
            searched.found = Some((next.state, found));
            return searched;
        }
        next.state.add_choices(&mut possible);
        let choices: Rc<[S::Choice]> = possible.drain(..).collect();
        tried.clear();
        tried.extend((0..choices.len()).filter(|index| !next.is_redundant(&choices[*index])));
        let depth = next.depth + 1;
        // The last one needs no copy of the state.
        for (index, state) in tried.iter().copied().zip(iter::repeat_n(next.state, tried.len())) {
            searched.steps += 1;
            let state = state.after(&choices[index]);
            if !seen.insert(state.fingerprint()) {
                continue;
            }
            waiting.push_back(Unexplored { state, depth, before: Some((choices.clone(), index)) });
            searched.states += 1;
            searched.deepest = searched.deepest.max(depth);
            let is_report_due = searched.states.is_multiple_of(1 << 10);
            if searched.states >= limits.states || is_report_due && !may_go_on(searched.states) {
                return searched;
            }
        }
    }
    searched.is_complete = true;
    searched
}

/// How often something may happen in the runs of a search, and how many states it may see.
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
        Self { drops: 0, duplicates: 0, crashes: 0, timers: 0, states: 1_000_000 }
    }
}

/// A state of a small cluster.
#[derive(Clone)]
pub struct ClusterState {
    sim: Sim,
    history: History,
    left: Bounds,
    /// Checks the invariants on every step that led to this state.
    invariants: Invariants,
    broken: Option<Violation>,
    /// A hash of the outcomes that clients got, and of their order.
    told: u128,
    /// The last input and those before it, which states share.
    last: Option<Arc<InputChain>>,
    /// The fingerprint of each node, with its timers and its disk.
    nodes: Vec<u128>,
    /// The fingerprint of each message on its way, oldest first.
    envelopes: Vec<(Sequence, u128)>,
}

struct InputChain {
    input: (Moment, Input),
    before: Option<Arc<InputChain>>,
}

/// Something that can happen next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transition {
    input: Input,
    /// Where it happens. Only this node changes.
    node: NodeId,
    is_client: bool,
    /// Whether it counts towards one of the [`Bounds`].
    is_bounded: bool,
}

impl ClusterState {
    /// Creates the first state, in which the clients have submitted these calls. Each client runs its calls one after
    /// another.
    pub fn new(config: &ClusterConfig, calls: &[(NodeId, Call)], bounds: Bounds) -> Self {
        let mut history = History::default();
        let mut invariants = Invariants::new(config);
        let sim = Sim::new(config, 0, &mut (&mut history, &mut invariants));
        let (nodes, envelopes) = (Vec::new(), Vec::new());
        let mut state =
            Self { sim, history, left: bounds, invariants, broken: None, told: 0, last: None, nodes, envelopes };
        for (client, call) in calls {
            state.act(Input::Call { client: *client, call: call.clone().into() });
        }
        let world = state.sim.world();
        state.nodes = world.node_ids().map(|node| fingerprint_of_node(world, node)).collect();
        state.envelopes = fingerprints_of_envelopes(world, &[]);
        state
    }

    /// The inputs that led to this state.
    pub fn inputs(&self) -> Vec<(Moment, Input)> {
        let all = iter::successors(self.last.as_ref(), |past| past.before.as_ref());
        let mut inputs: Vec<_> = all.map(|past| past.input.clone()).collect();
        inputs.reverse();
        inputs
    }

    /// The calls and returns that led to this state.
    pub fn history(&self) -> &History {
        &self.history
    }

    fn act(&mut self, input: Input) {
        let moment = self.sim.world().moment();
        let events = self.history.events().len();
        let mut observers = (&mut self.history, &mut self.invariants);
        // Only possible inputs are chosen, so this one is not refused.
        let _possible = self.sim.apply(&input, &mut observers);
        // Completes disk syncs, which take no time here.
        self.sim.advance_to(moment.time, &mut observers);
        self.last = Some(Arc::new(InputChain { input: (moment, input), before: self.last.take() }));
        if self.history.events().len() > events {
            self.told = fingerprint_of_history(&self.history);
        }
        if let Err(violation) = self.invariants.after_step(self.sim.world()) {
            self.broken.get_or_insert(violation);
        }
    }

    /// Returns the violation in this state, if there is one. `judged` has the histories that were judged before.
    fn violation(&self, config: &ClusterConfig, bounds: Bounds, judged: &RefCell<Memo>) -> Option<Violation> {
        if self.broken.is_some() {
            return self.broken.clone();
        }
        // Without an answer, only time could break a guarantee, and it does not advance.
        if self.history.operations().iter().all(|operation| operation.ended.is_none()) {
            return None;
        }
        // Many states have the same history. After a crash, the verdict also depends on what that server had confirmed.
        let has_crashed = self.left.crashes < bounds.crashes;
        if !has_crashed && !judged.borrow_mut().insert(self.told) {
            return None;
        }
        let events = self.history.events().len();
        let inputs = self.inputs();
        let run = CheckedRun::new(config, self.sim.world(), &self.history, events, &inputs);
        Judge::new(config).violation(&run, Budget::LIVE)
    }
}

impl StateSpace for ClusterState {
    type Choice = Transition;

    /// Ignores the inputs that led to this state.
    fn fingerprint(&self) -> u128 {
        let mut envelopes: Vec<u128> = self.envelopes.iter().map(|(_, envelope)| *envelope).collect();
        envelopes.sort_unstable();
        let Bounds { drops, duplicates, crashes, timers, .. } = self.left;
        fingerprint(&(&self.nodes, envelopes, self.told, drops, duplicates, crashes, timers))
    }

    fn add_choices(&self, choices: &mut Vec<Transition>) {
        let world = self.sim.world();
        let mut add = |node: NodeId, is_bounded: bool, input: Input| {
            choices.push(Transition { input, node, is_client: world.node(node).as_client().is_some(), is_bounded });
        };
        let mut seen: Vec<u128> = Vec::new();
        for ((id, status, envelope), (_, fingerprint)) in world.in_flight().into_iter().zip(&self.envelopes) {
            // Of identical messages, one is enough. Parked messages wait for a disk sync, which releases them.
            if status == MessageStatus::Parked || seen.contains(fingerprint) {
                continue;
            }
            seen.push(*fingerprint);
            if !world.would_overtake(id) {
                add(envelope.to, false, Input::Message { id, fate: Fate::Deliver });
            }
            for (fate, left) in [(Fate::Drop, self.left.drops), (Fate::Duplicate, self.left.duplicates)] {
                if left > 0 {
                    add(envelope.to, true, Input::Message { id, fate });
                }
            }
        }
        for node in world.node_ids() {
            let is_server = world.node(node).as_client().is_none();
            if is_server && world.is_up(node) && self.left.crashes > 0 {
                add(node, true, Input::Crash(node));
            }
            if is_server && !world.is_up(node) {
                add(node, false, Input::Restart(node));
            }
            if self.left.timers > 0 {
                for (timer, _) in world.timers(node) {
                    add(node, true, Input::Fire { node, timer: timer.name().into() });
                }
            }
        }
    }

    fn after(mut self, step: &Transition) -> Self {
        let left = match &step.input {
            Input::Message { fate: Fate::Drop, .. } => Some(&mut self.left.drops),
            Input::Message { fate: Fate::Duplicate, .. } => Some(&mut self.left.duplicates),
            Input::Crash(_) => Some(&mut self.left.crashes),
            Input::Fire { .. } => Some(&mut self.left.timers),
            _ => None,
        };
        if let Some(left) = left {
            *left = left.saturating_sub(1);
        }
        self.act(step.input.clone());
        let world = self.sim.world();
        self.nodes[step.node.index()] = fingerprint_of_node(world, step.node);
        self.envelopes = fingerprints_of_envelopes(world, &self.envelopes);
        self
    }

    /// Steps of different nodes don't disturb each other. But the order in which clients get answers matters, and one
    /// step may use up the bound of the other.
    fn is_redundant(last: &Transition, step: &Transition) -> bool {
        step.node < last.node && !(step.is_client && last.is_client) && !(step.is_bounded && last.is_bounded)
    }
}

/// Returns the fingerprint of each message on its way. The known ones are sorted by the messages' numbers.
fn fingerprints_of_envelopes(world: &World, known: &[(Sequence, u128)]) -> Vec<(Sequence, u128)> {
    let envelopes = world.in_flight().into_iter().map(|(id, _, envelope)| {
        let (from, to) = (envelope.from, envelope.to);
        // On such a link, the order of the messages is a part of the state.
        if world.link_options(from, to).fifo {
            return (id, fingerprint_of(&(from, to, &envelope.message, world.messages_before(id, from, to) as u64)));
        }
        let index = known.binary_search_by_key(&id, |(id, _)| *id);
        let new = |_| fingerprint_of(&(from, to, &envelope.message));
        (id, index.map_or_else(new, |index| known[index].1))
    });
    envelopes.collect()
}

fn fingerprint_of_node(world: &World, node: NodeId) -> u128 {
    let mut timers: Vec<String> = world.timers(node).iter().map(|(timer, _)| format!("{timer:?}")).collect();
    timers.sort_unstable();
    let disk = world.disk(node);
    let files: Vec<_> = disk.files().map(|file| (file, disk.read(file))).collect();
    fingerprint_of(&(world.node(node), world.is_up(node), timers, files, disk.durable()))
}

/// Returns a hash of the outcomes that clients got, and of their order.
fn fingerprint_of_history(history: &History) -> u128 {
    let operations = history.operations().iter();
    let told: Vec<_> =
        operations.map(|operation| (operation.id, operation.ended.as_ref().map(|ended| &ended.outcome))).collect();
    fingerprint_of(&(told, history.events()))
}

/// Returns a fingerprint of any value that can be serialized.
pub fn fingerprint_of(value: &impl Serialize) -> u128 {
    // Few nodes need more space than this.
    let mut buffer = [0; 1 << 10];
    match postcard::to_slice(value, &mut buffer) {
        Ok(bytes) => fingerprint(&*bytes),
        // Serializing plain data into memory does not fail.
        Err(_) => fingerprint(postcard::to_allocvec(value).unwrap_or_default().as_slice()),
    }
}

/// Returns the configuration with reliable links, slow enough that no message arrives by itself, and with disks that
/// sync at once.
pub fn standing_still(config: &ClusterConfig) -> ClusterConfig {
    let mut still = config.clone();
    (still.links.latency_min, still.links.latency_max) = (STILL, STILL);
    (still.links.loss, still.links.duplication) = (Probability::NEVER, Probability::NEVER);
    if config.options().any(|(option, _)| option.name == "sync-latency" && config.has_effect(option)) {
        still.disks.sync_latency = Span::ZERO;
    }
    still
}

/// The states that may wait in [`explore`] take some 200 MB.
const BREADTH: usize = 1 << 14;

/// A latency that never passes, because simulated time does not advance during a search.
const STILL: Span = Span::from_secs(10);

/// Explores reachable states until a guarantee or an invariant breaks. Calls `may_go_on` with the number of states
/// after every `1 << 10` of them; false stops the search.
pub fn explore(
    config: &ClusterConfig,
    calls: &[(NodeId, Call)],
    bounds: Bounds,
    may_go_on: &mut impl FnMut(u64) -> bool,
) -> Exploration<Counterexample> {
    let config = &standing_still(config);
    let first = ClusterState::new(config, calls, bounds);
    let limits = SearchLimits { states: bounds.states, breadth: BREADTH };
    let judged = RefCell::default();
    let has_answer = Cell::new(false);
    let violation = |state: &ClusterState| {
        has_answer.set(has_answer.get() || state.history.operations().iter().any(Operation::is_answered));
        state.violation(config, bounds, &judged)
    };
    let searched = search(first, limits, violation, may_go_on);
    let Exploration { states, steps, deepest, is_complete, found, is_nearest, .. } = searched;
    let found = found.map(|(state, violation)| {
        let at = state.sim.world().now();
        let mut recording = Recording::new(config.clone(), 0);
        recording.swap_tail(0, state.inputs());
        Counterexample::with_history(violation, recording, at, &state.history)
    });
    Exploration { states, steps, deepest, is_complete, found, is_nearest, is_vacuous: !has_answer.get() }
}
