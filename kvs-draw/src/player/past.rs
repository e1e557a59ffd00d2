//! What figures need of the past and the trace doesn't have: anomalies, the load, and earlier states of servers.

use std::cell::{Ref, RefCell};

use kvs_process::client::RETRIED;
use kvs_process::message::Message;
use kvs_process::model::{Stored, VectorClock};
use kvs_process::process::{NodeId, Server};
use kvs_process::status::{Field, StatusSnapshot, StorageRef};
use kvs_process::store::Node;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};
use kvs_sim::check::Anomaly;
use kvs_sim::world::{Observer, World};
use kvs_sim::{Recording, Replay};

use super::keyframes::{Keyframes, Present};
use super::stamp::Stamp;

/// Only the first servers are followed: a figure has no room for more.
const SERVERS_MAX: usize = 16;
/// Only the first keys of a server are followed.
const KEYS_MAX: usize = 8;
/// The time between two samples of the load, in microseconds.
const SAMPLE_EVERY: u64 = 500_000;
/// With more states of servers than this, they are collected anew. More than one replay can add.
const STATES_MAX: usize = 6_000;
/// With more samples or anomalies than this, the older half is dropped.
const KEPT_MAX: usize = 2_000;
/// The most steps that one call replays to find the states of servers.
const REPLAYED_MAX: u64 = 3_000;

/// The requests since the beginning of the run.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RequestCounts {
    pub(crate) called: u64,
    pub(crate) retried: u64,
    pub(crate) answered: u64,
    /// Those that each server has handled, including retries.
    pub(crate) handled: [u64; SERVERS_MAX],
}

impl Observer for RequestCounts {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Told { message: Message::Called(_), .. } => self.called += 1,
            WorldEvent::Told { message: Message::Returned(returned), .. } => {
                self.answered += u64::from(returned.outcome.is_success());
            }
            WorldEvent::Marked { mark, .. } if mark == RETRIED => self.retried += 1,
            WorldEvent::Delivered { to, message, .. } if to.index() < SERVERS_MAX => {
                self.handled[to.index()] += u64::from(message.as_request().is_some());
            }
            _ => {}
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct LoadSample {
    step: u64,
    pub(crate) time: Time,
    pub(crate) requests: RequestCounts,
    pub(crate) servers: Vec<ServerLoad>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct ServerLoad {
    /// The number of messages and timers that wait.
    pub(crate) queue: usize,
    /// How long it has worked since the beginning of the run.
    pub(crate) worked: Span,
    pub(crate) leads: bool,
}

/// What a server holds under a key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Held {
    pub(crate) key: String,
    pub(crate) value: String,
    /// A newer value that the server has stored, but doesn't show to readers yet.
    pub(crate) held_back: Option<String>,
    /// The siblings or elements of the value, if it has several.
    pub(crate) siblings: Vec<String>,
    pub(crate) clock: VectorClock,
    /// The timestamp that decides, if the last write wins.
    pub(crate) stamp: Option<Time>,
}

/// A server after a step that has changed it.
#[derive(Debug)]
pub(crate) struct ServerState {
    pub(crate) step: u64,
    pub(crate) time: Time,
    /// The number of inputs up to this step.
    pub(crate) inputs: usize,
    pub(crate) node: NodeId,
    /// The sender of the message that caused the change.
    pub(crate) from: Option<NodeId>,
    pub(crate) is_up: bool,
    /// Empty while the server is down.
    pub(crate) held: Vec<Held>,
    /// None while the server is down.
    pub(crate) status: Option<StatusSnapshot>,
    /// The fields that it offers for its card.
    pub(crate) fields: Vec<Field>,
}

/// The past of a run, up to the last step that was simulated.
#[derive(Default)]
pub(super) struct Past {
    anomalies: Vec<(u64, Anomaly)>,
    samples: Vec<LoadSample>,
    /// Describing a server costs more than a step. So a second replay does it, and only when a figure asks.
    states: RefCell<States>,
}

#[derive(Default)]
struct States {
    /// The replay, and the step at which it began.
    replay: Option<(Replay, u64)>,
    all: Vec<ServerState>,
}

/// The node that takes a step, and the sender of the message that it handles.
#[derive(Default)]
struct Stepping(Option<(NodeId, Option<NodeId>)>);

impl Observer for Stepping {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Delivered { from, to, .. } => self.0 = Some((to, Some(from))),
            WorldEvent::Sent { .. } | WorldEvent::Lost { .. } | WorldEvent::Synced { .. } => {}
            _ => self.0 = self.0.or(Some((event.node(), None))),
        }
    }
}

impl Past {
    /// Notes a step, unless it has been noted before.
    pub(super) fn note(&mut self, present: &Present, anomaly: Option<&Anomaly>) {
        let (step, world) = (present.progress(), present.replay.sim().world());
        if let Some(anomaly) = anomaly
            && self.anomalies.last().is_none_or(|(last, _)| *last < step)
        {
            push(&mut self.anomalies, (step, anomaly.clone()));
        }
        let period = |time: Time| time.as_us() / SAMPLE_EVERY;
        if self.samples.last().is_none_or(|last| period(last.time) < period(world.now())) {
            let servers = world.node_ids().take(SERVERS_MAX).take_while(|node| world.node(*node).as_client().is_none());
            let servers = servers.map(|node| ServerLoad {
                queue: queue_length(world, node),
                worked: world.time_worked(node),
                leads: world.is_up(node) && world.node(node).status().leads,
            });
            let requests = present.seen.requests;
            push(&mut self.samples, LoadSample { step, time: world.now(), requests, servers: servers.collect() });
        }
    }

    /// Drops everything after a step.
    pub(super) fn rewind(&mut self, step: u64) {
        self.anomalies.retain(|(found, _)| *found <= step);
        self.samples.retain(|sample| sample.step <= step);
        let states = self.states.get_mut();
        states.replay.take_if(|(replay, _)| replay.progress() > step);
    }

    /// Returns the latest anomaly up to a step, after the step that has caused it.
    pub(super) fn anomaly(&self, step: u64) -> Option<&(u64, Anomaly)> {
        self.anomalies.iter().rfind(|(found, _)| *found <= step)
    }

    pub(super) fn load_samples(&self, step: u64) -> &[LoadSample] {
        &self.samples[..self.samples.partition_point(|sample| sample.step <= step)]
    }

    /// Returns the states of servers around the present, but not after `last_step`. Each server has at least one that
    /// is not after the present.
    pub(super) fn server_states(
        &self,
        recording: &Recording,
        keyframes: &Keyframes,
        present: &Present,
        last_step: u64,
        is_playing: bool,
    ) -> Ref<'_, [ServerState]> {
        if let Ok(mut states) = self.states.try_borrow_mut() {
            let States { replay, all } = &mut *states;
            let now = present.progress();
            let is_behind = replay.take_if(|(replay, _)| replay.progress() + REPLAYED_MAX < now).is_some();
            replay.take_if(|(_, first)| now < *first || all.len() > STATES_MAX);
            let (replay, _) = replay.get_or_insert_with(|| {
                let keyframe = keyframes.before(now.saturating_sub(REPLAYED_MAX * 2 / 3));
                // In a busy run, there is no time to look back in each frame.
                let is_busy = is_playing && is_behind;
                let start = if is_busy || now - keyframe.progress() > REPLAYED_MAX { present } else { keyframe };
                all.clear();
                recording.config.server_ids().for_each(|node| note_state(all, &start.replay, node, None));
                (start.replay.clone(), start.progress())
            });
            let mut stepping = Stepping::default();
            while replay.progress() < last_step.clamp(now, now + REPLAYED_MAX / 3)
                && replay.step(recording, &mut stepping)
            {
                if let Some((node, from)) = stepping.0.take().filter(|(node, _)| recording.config.is_server(*node)) {
                    note_state(all, replay, node, from);
                }
            }
        }
        Ref::map(self.states.borrow(), |states| states.all.as_slice())
    }
}

/// Returns the number of messages that wait for a server, without the one that it works on.
pub(crate) fn queue_length(world: &World, node: NodeId) -> usize {
    // A server can keep requests in a queue of its own.
    let own = if world.is_up(node) { world.node(node).status().waiting } else { 0 };
    world.queue_length(node).saturating_sub(1) + own
}

fn push<T>(all: &mut Vec<T>, new: T) {
    if all.len() >= KEPT_MAX {
        all.drain(..KEPT_MAX / 2);
    }
    all.push(new);
}

fn note_state(all: &mut Vec<ServerState>, replay: &Replay, node: NodeId, from: Option<NodeId>) {
    if node.index() >= SERVERS_MAX {
        return;
    }
    let world = replay.sim().world();
    let is_up = world.is_up(node);
    let running = is_up.then(|| world.node(node));
    let (held, status) = running.map(|node| (Held::one_by_one(node), node.status().snapshot())).unwrap_or_default();
    let fields = running.map(|node| node.status().into_fields()).unwrap_or_default();
    let differs =
        |last: &ServerState| (last.is_up, &last.held, &last.status, &last.fields) != (is_up, &held, &status, &fields);
    if all.iter().rfind(|state| state.node == node).is_none_or(differs) {
        let (step, time, inputs) = (replay.progress(), world.now(), replay.inputs_done());
        all.push(ServerState { step, time, inputs, node, from, is_up, held, status, fields });
    }
}

impl ServerState {
    pub(crate) fn stamp(&self) -> Stamp {
        Stamp { time: self.time, inputs: self.inputs }
    }
}

impl Held {
    /// Whether one of these has its key and its value.
    pub(crate) fn is_among(&self, others: &[Self]) -> bool {
        others.iter().any(|other| other.key == self.key && other.value == self.value)
    }

    /// Returns the value that is stored, whether or not readers get it.
    pub(crate) fn stored(&self) -> &str {
        self.held_back.as_ref().unwrap_or(&self.value)
    }

    /// Whether both have stored the same version. One of them may hold it back.
    pub(crate) fn is_same_version(&self, other: &Self) -> bool {
        self.stored() == other.stored() && self.clock == other.clock && self.stamp == other.stamp
    }

    /// Returns the first entries of a node.
    pub(crate) fn all(node: &Node) -> Vec<Self> {
        let Some(server) = node.as_server() else { return Vec::new() };
        let entry = |key| {
            let clock = server.storage().kept(key).context;
            let stored = if let StorageRef::Lattice(entries) = server.storage() { entries.get(key) } else { None };
            let stamp = stored.and_then(Stored::timestamp).map(|timestamp| timestamp.time);
            let read = server.read(key);
            let siblings = read.values().filter(|values| values.len() > 1).unwrap_or_default();
            let siblings = siblings.iter().map(ToString::to_string).collect();
            let held_back = server.held_back(key).map(|stored| stored.to_string());
            Self { key: key.to_string(), value: read.to_string(), held_back, siblings, clock, stamp }
        };
        server.storage().keys().iter().take(KEYS_MAX).map(entry).collect()
    }

    /// Like [`Self::all`], with an entry for each sibling that a process shows.
    pub(crate) fn one_by_one(node: &Node) -> Vec<Self> {
        let Some(siblings) = node.as_server().and_then(Server::siblings) else { return Self::all(node) };
        siblings
            .iter()
            .map(|(key, value)| Self { key: key.to_string(), value: value.to_string(), ..Self::default() })
            .collect()
    }

    /// Returns `x = 1`.
    pub(crate) fn line(&self) -> String {
        format!("{} = {}", self.key, self.value)
    }
}

/// Returns a server's term, or else the number that it shows in place of one.
pub(crate) fn term_or_activity(status: &StatusSnapshot) -> Option<String> {
    status.term.map(|term| term.to_string()).or_else(|| Some(status.activity?.to_string()))
}
