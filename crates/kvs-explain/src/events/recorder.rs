//! Replays a run, and builds its [`EventLog`].
//!
//! The simulator's trace says what happens, but not why. So after each event, [`PendingCauses`] looks at which timers
//! are new, and which messages are waiting for a disk. When such a timer fires or such a message leaves, it then knows
//! which step was the cause.

use alloc::borrow::Cow;
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::SortedMap;
use kvs_process::disk::WriteNumber;
use kvs_process::message::{Color, Message, Timer};
use kvs_process::model::{ClientId, Request};
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;
use kvs_sim::world::{MessageStatus, World};
use kvs_sim::{Fate, Input, Recording, Replay, Trace, TraceEntry, TraceEvent, WorkMeter};

use super::{
    Ancestry, ClientReport, EventLog, Lateness, MessageOutcome, Obstacle, ServerState, Step, Transmission, Trigger,
};

/// The most work for telling one request or fault, which the playground does between two animation frames.
pub(crate) const WORK_MAX: u64 = 20_000;
/// Each step compares the waits of its server. This many take as long as the rest of the step.
const WAITS_PER_EVENT: usize = 8;

/// Builds a log, one event of the simulator at a time.
pub(crate) struct Recorder<'a> {
    pub log: EventLog,
    pub replay: Replay,
    /// The state of each server after its last complete step, even if it has crashed since.
    pub servers: Vec<ServerState>,
    recording: &'a Recording,
    names: Names,
    causes: PendingCauses,
    messages: MessageIndex,
    /// The last write that each server has made while booting.
    boot_writes: SortedMap<NodeId, WriteNumber>,
}

impl<'a> Recorder<'a> {
    /// Starts an empty log at the current moment of `replay`.
    pub(crate) fn new(replay: Replay, recording: &'a Recording) -> Self {
        let config = &recording.config;
        let names = Names::new(config);
        let world = replay.sim().world().clone();
        let servers = config
            .server_ids()
            .map(|server| ServerState::new(server, &world, config, &names));
        let mut recorder = Self {
            log: EventLog::default(),
            replay,
            servers: servers.collect(),
            recording,
            names,
            causes: PendingCauses::new(&world),
            messages: MessageIndex::default(),
            boot_writes: config
                .server_ids()
                .map(|server| (server, world.disk(server).last_write()))
                .collect(),
        };

        for (id, status, envelope) in world.in_flight() {
            if status != MessageStatus::Parked {
                recorder.note_message(id, envelope.from, envelope.to, &envelope.message, Ancestry::default());
            }
        }
        recorder
    }

    /// Takes the last state of a server that is down from `world`, in which it has yet to crash.
    pub(crate) fn remember(&mut self, server: NodeId, world: &World) {
        let mut state = ServerState::new(server, world, &self.recording.config, &self.names);
        state.waits.clear();
        self.servers[server.index()] = state;
    }

    pub(crate) fn world(&self) -> &World {
        self.replay.sim().world()
    }

    pub(crate) fn has_step_by(&mut self, until: Time) -> bool {
        self.replay
            .next_moment(self.recording)
            .is_some_and(|next| next.time <= until)
    }

    /// Executes the next input or event. Returns the indices of the steps that this adds to the log.
    pub(crate) fn advance(&mut self) -> Range<usize> {
        let first = self.log.steps.len();
        let input = self.replay.next_input(self.recording).map(|(_, input)| input);
        let has_unsynced_writes = match input {
            Some(Input::Crash(node)) if self.recording.config.is_server(*node) => self.has_unsynced_writes(*node),
            _ => false,
        };
        let had_panicked = self.world().first_panic().is_some();

        let mut trace = Trace::default();
        self.replay.step(self.recording, &mut trace);

        if let Some(input) = input {
            self.note_input(input, &trace);
        }
        for entry in trace.entries() {
            self.note_entry(entry, input, has_unsynced_writes);
        }
        for index in first..self.log.steps.len() {
            self.note_effects(index);
        }
        if !had_panicked
            && self.world().first_panic().is_some()
            && let Some(last) = self.log.steps.last_mut()
        {
            last.has_panicked = true;
        }
        first..self.log.steps.len()
    }

    /// Like [`advance`](Self::advance), but adds the step to `work`. Returns `None` if it is past [`WORK_MAX`].
    pub(crate) fn advance_within(&mut self, work: &mut WorkMeter) -> Option<Range<usize>> {
        if work.spent() > WORK_MAX {
            return None;
        }
        let input = self.replay.next_input(self.recording).map(|(_, input)| input);
        work.add_step(input, self.world());
        let waits = self.servers.iter().map(|server| server.waits.len()).max().unwrap_or(0);
        work.add_events((waits / WAITS_PER_EVENT) as u64, self.world());
        Some(self.advance())
    }

    /// Finds out why the latest request of a client has no reply yet, not counting any that it sends in step `before`
    /// or later.
    pub(crate) fn obstacle(&self, client: NodeId, before: usize) -> Option<Obstacle> {
        let attempt = self.log.messages.iter().rfind(|sent| {
            let is_earlier = sent.ancestry.cause.is_some_and(|cause| cause < before);
            sent.from == client && is_earlier && sent.attempted_request().is_some()
        })?;
        // Under open-loop traffic, a client has many requests at once, so the latest need not be the one that waits.
        if attempt.attempted_request()?.client.session >= ClientId::FIRST_OPEN_SESSION {
            return None;
        }
        Obstacle::find(attempt, &self.log, &self.servers, &self.recording.config, self.world())
    }

    /// Whether a crash would lose a write of a node, other than those with which it boots.
    fn has_unsynced_writes(&self, node: NodeId) -> bool {
        let disk = self.world().disk(node);
        disk.last_write() > disk.durable() && self.boot_writes.get(&node) != Some(&disk.last_write())
    }

    /// Adds a step for an input, unless the step of some node already says what the input does.
    fn note_input(&mut self, input: &Input, trace: &Trace) {
        let is_delivery = |entry: &TraceEntry| matches!(entry.event, TraceEvent::Delivered { .. });
        let message = match input {
            Input::Call { .. } | Input::Crash(_) | Input::Restart(_) | Input::Fire { .. } => return,
            Input::Message { .. } if trace.entries().iter().any(is_delivery) => return,
            Input::Message { id, .. } => self.messages.indices.get(id).copied(),
            _ => None,
        };
        self.add_step(
            NodeId::OUTSIDE,
            Trigger::Input(input.clone(), message),
            Ancestry::default(),
        );
    }

    fn note_entry(&mut self, entry: &TraceEntry, input: Option<&Input>, has_unsynced_writes: bool) {
        match &entry.event {
            TraceEvent::Sent {
                id, from, to, message, ..
            } => match input {
                Some(Input::Message {
                    id: original,
                    fate: Fate::Duplicate,
                }) => self.note_duplicate(*id, *original),
                _ => {
                    self.note_message(*id, *from, *to, message, self.ancestry_of(*id, *from));
                }
            },
            // A message that is lost as it leaves has no `Sent` entry, so it may be new here.
            TraceEvent::Lost {
                id,
                from,
                to,
                message,
                why,
            } => {
                let index = self.note_message(*id, *from, *to, message, self.ancestry_of(*id, *from));
                self.log.messages[index].outcome = MessageOutcome::Lost(entry.time, *why);
            }
            // So may a message that was in its receiver's queue when the log began.
            TraceEvent::Delivered { id, from, to, message } => {
                let index = self.note_message(*id, *from, *to, message, Ancestry::default());
                self.note_delivery(index);
            }
            TraceEvent::Fired { node, timer } => {
                self.note_timer(*node, timer, input.is_some());
            }
            TraceEvent::Booted { node } => {
                let last_write = self.world().disk(*node).last_write();
                self.boot_writes.insert(*node, last_write);
                self.add_step(*node, Trigger::Boot, Ancestry::default());
            }
            // A node that halts or panics crashes, too, but that belongs to the step in which it does so.
            TraceEvent::Crashed { node } if matches!(input, Some(Input::Crash(_) | Input::Wipe(_))) => {
                self.add_step(*node, Trigger::Crash { has_unsynced_writes }, Ancestry::default());
            }
            TraceEvent::FromOutside { node, .. } => self.add_step(*node, Trigger::Instruction, Ancestry::default()),
            TraceEvent::ToOutside { message, .. } => self.note_report(message),
            TraceEvent::Marked { mark, .. } => {
                if let Some(step) = self.log.steps.last_mut() {
                    step.marks.push((*mark, entry.line));
                }
            }
            TraceEvent::Synced { node } => self.causes.note_sync(*node, self.replay.sim().world()),
            TraceEvent::Crashed { .. } | TraceEvent::Input(_) => {}
        }
    }

    fn note_timer(&mut self, node: NodeId, timer: &Timer, is_forced: bool) {
        let pending = self.causes.timers[node.index()]
            .extract_if(.., |set| set.timer == *timer)
            .next();
        let trigger = match &pending {
            Some(set) if set.is_sync => Trigger::Sync,
            _ => Trigger::Timer(timer.clone()),
        };
        self.add_step(
            node,
            trigger,
            pending.as_ref().map(|set| set.ancestry).unwrap_or_default(),
        );
        if let Some(step) = self.log.steps.last_mut() {
            step.is_forced = is_forced;
            step.is_action = is_forced && pending.is_none();
        }
    }

    fn add_step(&mut self, node: NodeId, trigger: Trigger, ancestry: Ancestry) {
        self.log.steps.push(Step {
            at: self.replay.moment(),
            progress: self.replay.progress(),
            node,
            trigger,
            ancestry,
            marks: Vec::new(),
            ended_waits: Vec::new(),
            completed_wait: None,
            changes: Vec::new(),
            sent: Vec::new(),
            reports: Vec::new(),
            obstacle: None,
            is_forced: false,
            is_action: false,
            has_panicked: false,
        });
    }

    /// Returns the earlier steps that a message depends on. The message must be leaving `from` right now.
    fn ancestry_of(&self, id: Sequence, from: NodeId) -> Ancestry {
        match self.causes.parked.get(&id) {
            Some(ancestry) => *ancestry,
            None => Ancestry::from_step(self.log.steps.iter().rposition(|step| step.node == from)),
        }
    }

    /// Adds a message to the log unless it is already there, and returns its index.
    fn note_message(&mut self, id: Sequence, from: NodeId, to: NodeId, message: &Message, ancestry: Ancestry) -> usize {
        if let Some(index) = self.messages.indices.get(&id) {
            return *index;
        }
        let index = self.log.messages.len();

        // When a link duplicates a message, it sends the copy first, with a higher ID.
        if let Some(twin) = self.log.messages.last()
            && twin.id > id
            && (twin.from, twin.to, &twin.message) == (from, to, message)
        {
            self.note_duplicate(id, twin.id);
            return index;
        }

        let original = match message.as_request() {
            Some(request) if !self.recording.config.is_server(from) => self.messages.note_request(request, index),
            _ => index,
        };
        self.messages.indices.insert(id, index);
        let world = self.replay.sim().world();
        self.log.messages.push(Transmission {
            id,
            from,
            to,
            message: message.clone(),
            ancestry,
            sent: world.now(),
            term: world.node(from).status().term,
            original,
            is_retry: original != index,
            outcome: MessageOutcome::Outstanding,
            lateness: None,
        });
        if let Some(cause) = ancestry.cause {
            self.log.steps[cause].sent.push(index);
        }
        index
    }

    fn note_duplicate(&mut self, id: Sequence, original: Sequence) {
        if let Some(&original) = self.messages.indices.get(&original) {
            self.messages.indices.insert(id, self.log.messages.len());
            let copy = Transmission {
                id,
                ..self.log.messages[original].clone()
            };
            self.log.messages.push(copy);
        }
    }

    fn note_delivery(&mut self, index: usize) {
        let arrived = &mut self.log.messages[index];
        arrived.outcome = MessageOutcome::Handled(self.log.steps.len());
        arrived.lateness = self
            .messages
            .note_arrival(arrived, self.servers.get(arrived.to.index()));

        let Transmission { to, ancestry, .. } = *arrived;
        self.add_step(to, Trigger::Message(index), ancestry);
    }

    fn note_report(&mut self, message: &Message) {
        if let Some(step) = self.log.steps.last_mut() {
            step.reports.extend(ClientReport::from_message(message));
        }
    }

    /// Completes a step with what only the world after it shows.
    fn note_effects(&mut self, index: usize) {
        let world = self.replay.sim().world();
        let step = &mut self.log.steps[index];
        let node = step.node;
        if node == NodeId::OUTSIDE {
            return;
        }
        self.causes.note_step(node, Some(index), world);

        let Some(server) = self.servers.get_mut(node.index()) else {
            let retries = step.sent.iter().any(|sent| self.log.messages[*sent].is_retry);
            if matches!(step.trigger, Trigger::Timer(_)) && (retries || step.ends_operation()) {
                self.log.steps[index].obstacle = self.obstacle(node, index);
            }
            return;
        };
        if !world.is_up(node) || matches!(step.trigger, Trigger::Crash { .. }) {
            server.waits.clear();
            return;
        }

        let answer = step.message().map(|message| &self.log.messages[message]);
        // A rejection ends a wait without completing it, and so does news of a decision that others have made.
        let answer = answer.filter(|answer| {
            !matches!(
                answer.message.label().look().color,
                Color::Rejection | Color::Transfer | Color::Repair
            )
        });
        let before = server.update(world, &self.recording.config, &self.names);
        step.changes = server.changes_since(&before, matches!(step.trigger, Trigger::Boot));
        step.completed_wait = answer.and_then(|answer| server.wait_completed_by(answer.from, &before));
        step.ended_waits = server.waits_ended_since(&before).cloned().collect();
    }
}

/// Remembers enough about earlier messages to recognize retries and late arrivals.
#[derive(Default)]
struct MessageIndex {
    /// Maps the ID of a message to its index in the log.
    indices: SortedMap<Sequence, usize>,
    /// The last request that each client has sent, with the index of its first attempt.
    requests: SortedMap<NodeId, (Arc<Request>, usize)>,
    /// For each sender, receiver and kind, the indices of the original messages that have arrived, in sorted order.
    arrivals: SortedMap<(NodeId, NodeId, Cow<'static, str>), Vec<usize>>,
}

impl MessageIndex {
    /// Notes that a client sends a request as the message at `index`. Returns the index of its first attempt.
    fn note_request(&mut self, request: &Arc<Request>, index: usize) -> usize {
        let client = request.id.client.node;
        if let Some((previous, first)) = self.requests.get(&client)
            && previous.id == request.id
            && previous.op == request.op
        {
            return *first;
        }
        self.requests.insert(client, (request.clone(), index));
        index
    }

    fn note_arrival(&mut self, sent: &Transmission, receiver: Option<&ServerState>) -> Option<Lateness> {
        let arrived = self
            .arrivals
            .entry((sent.from, sent.to, sent.message.kind()))
            .or_default();
        let Err(position) = arrived.binary_search(&sent.original) else {
            return Some(Lateness::Duplicate);
        };
        let is_overtaken = position < arrived.len();
        arrived.insert(position, sent.original);

        match sent.term {
            Some(term) if sent.term < receiver.and_then(ServerState::term) => Some(Lateness::FromTerm(term)),
            _ => is_overtaken.then_some(Lateness::Overtaken),
        }
    }
}

/// The causes of the timers that have yet to fire, and of the messages that have yet to leave.
struct PendingCauses {
    /// The messages that have had to wait for a disk sync.
    parked: SortedMap<Sequence, Ancestry>,
    /// For each node whose disk is syncing, the step that made the disk busy.
    busy_disks: SortedMap<NodeId, Option<usize>>,
    /// The timers that are set on each node.
    timers: Vec<Vec<PendingTimer>>,
}

struct PendingTimer {
    /// The event that will fire the timer.
    id: Sequence,
    timer: Timer,
    due: Time,
    ancestry: Ancestry,
    /// Whether the simulator has set the timer to notify the node of a finished sync.
    is_sync: bool,
}

impl PendingCauses {
    fn new(world: &World) -> Self {
        let mut causes = Self {
            parked: SortedMap::new(),
            busy_disks: SortedMap::new(),
            timers: world.node_ids().map(|_| Vec::new()).collect(),
        };
        for node in world.node_ids() {
            causes.note_step(node, None, world);
        }
        causes
    }

    /// Attributes a node's new timers, disk sync and waiting messages to the step that it has just taken.
    fn note_step(&mut self, node: NodeId, step: Option<usize>, world: &World) {
        let is_sync = false;
        self.note_timers(node, Ancestry::from_step(step), is_sync, world);

        let timed_by = self.note_disk(node, step, world);
        for id in world.parked(node) {
            self.parked.entry(id).or_insert(Ancestry { cause: step, timed_by });
        }
    }

    fn note_sync(&mut self, node: NodeId, world: &World) {
        let is_sync = true;
        let made_busy_by = self.note_disk(node, None, world);
        self.note_timers(node, Ancestry::from_step(made_busy_by), is_sync, world);
    }

    /// Returns the step that started the current or just finished sync of a node's disk. If the disk was idle before,
    /// that is `step` itself.
    fn note_disk(&mut self, node: NodeId, step: Option<usize>, world: &World) -> Option<usize> {
        if world.is_syncing(node) {
            *self.busy_disks.entry(node).or_insert(step)
        } else {
            self.busy_disks.remove(&node).unwrap_or(step)
        }
    }

    /// Updates the list of a node's timers. Every new or rescheduled timer gets this `ancestry`.
    fn note_timers(&mut self, node: NodeId, ancestry: Ancestry, is_sync: bool, world: &World) {
        let mut known = VecDeque::from(core::mem::take(&mut self.timers[node.index()]));
        let mut current = Vec::with_capacity(known.len());
        for (id, timer, due) in world.timers_as_set(node) {
            // Under load, a node has thousands of timers. Nearly all keep their order, so the search ends at once.
            let is_unchanged = |set: &PendingTimer| set.due == due && (set.id == id || set.timer == *timer);
            let unchanged = known
                .iter()
                .position(is_unchanged)
                .and_then(|index| known.remove(index));
            current.push(match unchanged {
                Some(set) => PendingTimer { id, ..set },
                None => PendingTimer {
                    id,
                    timer: timer.clone(),
                    due,
                    ancestry,
                    is_sync,
                },
            });
        }
        self.timers[node.index()] = current;
    }
}

impl Ancestry {
    fn from_step(step: Option<usize>) -> Self {
        Self {
            cause: step,
            timed_by: step,
        }
    }
}
