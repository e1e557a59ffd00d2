//! Simulates a run from a call on, and notes the cause of each step.

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::{Message, Timer};
use kvs_process::model::{ClientId, KVSOperation, Outcome, RequestId};
use kvs_process::process::{Mark, NodeId};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{Loss, Sequence};
use kvs_process::time::{Span, Time};

use super::progress::{Progress, Tracker};
use crate::world::World;
use crate::{Input, Recording, Replay, Trace, TraceEvent};

/// How long the run is simulated without a reply. The built-in clients give up earlier.
const REPLY_WAIT_MAX: Span = Span::from_secs(30);
/// How long it is simulated after the reply, while a replica lacks the write.
pub(super) const SPREAD_WAIT_MAX: Span = Span::from_secs(10);
/// The most events that are simulated. The page does this between two frames.
const EVENTS_MAX: u32 = 10_000;

/// The part of a run that begins with a call. Steps and messages refer to each other by their indices.
pub(super) struct Record<'a> {
    pub(super) config: &'a ClusterConfig,
    pub(super) client: NodeId,
    pub(super) op: KVSOperation,
    pub(super) called: Time,
    pub(super) steps: Vec<NodeStep>,
    pub(super) messages: Vec<Transmission>,
    /// The step in which the client begins the operation. It is the first one, unless the client was busy.
    pub(super) root: Option<usize>,
    /// The step in which the client reports the outcome.
    pub(super) end: Option<(usize, Outcome)>,
    pub(super) tracker: Tracker,
    /// The time up to which the run was simulated.
    pub(super) until: Time,
}

/// A node handles one event.
pub(super) struct NodeStep {
    pub(super) time: Time,
    pub(super) node: NodeId,
    pub(super) trigger: Trigger,
    /// The step that has sent the message or set the timer. None if that was before the call.
    pub(super) cause: Option<usize>,
    /// The step that decides when it happens. That is its cause, unless a disk was busy already.
    timed_by: Option<usize>,
    /// Whether its chain of causes leads back to the request.
    pub(super) is_caused_by_request: bool,
    pub(super) marks: Vec<Mark>,
    pub(super) progress: Progress,
}

pub(super) enum Trigger {
    Message(usize),
    Timer(Timer),
    /// The node has asked to be told when its writes are durable.
    Sync,
    Boot,
    /// A message from the user.
    Input,
}

/// A message between two nodes.
pub(super) struct Transmission {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: Message,
    /// The step that has made it. None if that was before the call.
    pub(super) cause: Option<usize>,
    /// The step that decides when it leaves. That is its cause, unless it waits for a disk that was busy already.
    timed_by: Option<usize>,
    pub(super) sent: Time,
    pub(super) arrival: Arrival,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Arrival {
    /// The receiver has handled it in this step.
    Handled(usize),
    Lost(Time, Loss),
    /// It is held, or waits at a server that is paused.
    Outstanding,
}

impl NodeStep {
    /// Returns the message that the node handles.
    pub(super) fn message(&self) -> Option<usize> {
        match self.trigger {
            Trigger::Message(index) => Some(index),
            Trigger::Timer(_) | Trigger::Sync | Trigger::Boot | Trigger::Input => None,
        }
    }
}

impl<'a> Record<'a> {
    /// Simulates the run until the request has ended and all replicas have its write. None unless the next step of the
    /// replay is a call.
    pub(super) fn new(mut replay: Replay, recording: &'a Recording) -> Option<Self> {
        let (moment, Input::Call { client, call }) = replay.next_input(recording)? else { return None };
        let world = replay.sim().world();
        let record = Self {
            config: &recording.config,
            client: *client,
            op: call.op.clone(),
            called: moment.time,
            steps: Vec::new(),
            messages: Vec::new(),
            root: None,
            end: None,
            tracker: Tracker::new(&call.op, &recording.config, world),
            until: moment.time,
        };
        let mut recorder = Recorder::new(record, world);
        for _ in 0..EVENTS_MAX {
            let Some(deadline) = recorder.record.deadline() else { break };
            if replay.next_moment(recording).is_none_or(|next| next.time > deadline) {
                recorder.record.until = deadline;
                break;
            }
            let mut trace = Trace::default();
            replay.step(recording, &mut trace);
            recorder.note(&trace, replay.sim().world());
        }
        Some(recorder.record)
    }

    /// Returns the time up to which the run is of interest. None if nothing is left to wait for.
    fn deadline(&self) -> Option<Time> {
        match self.end {
            None => Some(self.called + REPLY_WAIT_MAX),
            Some(_) if !self.tracker.is_spreading() => None,
            Some((index, _)) => Some(self.steps[index].time + SPREAD_WAIT_MAX),
        }
    }

    /// Returns the messages whose delay would delay the outcome: those of the chain in which each step decides when the
    /// next one happens.
    pub(super) fn critical_messages(&self) -> Vec<usize> {
        let last = self.end.as_ref().map(|(step, _)| *step);
        let chain = core::iter::successors(last, |step| self.steps[*step].timed_by);
        chain.filter_map(|step| self.steps[step].message()).collect()
    }

    pub(super) fn caused_messages(&self) -> impl Iterator<Item = Sequence> {
        let is_caused =
            |message: &&Transmission| message.cause.is_some_and(|step| self.steps[step].is_caused_by_request);
        self.messages.iter().filter(is_caused).map(|message| message.id)
    }

    /// Iterates over the messages that a step has made, with their indices.
    fn messages_of(&self, step: usize) -> impl Iterator<Item = (usize, &Transmission)> {
        self.messages.iter().enumerate().filter(move |(_, message)| message.cause == Some(step))
    }

    /// Returns the messages of the same kind that the same step sends to other nodes.
    pub(super) fn other_copies(&self, index: usize) -> Vec<usize> {
        let own = &self.messages[index];
        let of_step = own.cause.into_iter().flat_map(|step| self.messages_of(step));
        let copies = of_step.filter(|(_, other)| other.to != own.to && other.message.kind() == own.message.kind());
        copies.map(|(index, _)| index).collect()
    }

    /// Returns the receivers of those [copies](Self::other_copies), each once.
    pub(super) fn other_receivers(&self, index: usize) -> Vec<NodeId> {
        let receivers: SortedSet<NodeId> =
            self.other_copies(index).iter().map(|copy| self.messages[*copy].to).collect();
        receivers.into_iter().collect()
    }

    /// Returns a message that is made in the same step as a reply, and brings the write to another server.
    pub(super) fn write_sent_with(&self, reply: usize) -> Option<usize> {
        let reply = &self.messages[reply];
        reply.message.as_response()?;
        let brings_write = |sent: &Transmission| match sent.arrival {
            Arrival::Handled(step) => sent.to != reply.to && self.steps[step].progress.stored.is_some(),
            Arrival::Lost(..) | Arrival::Outstanding => false,
        };
        self.messages_of(reply.cause?).find(|(_, sent)| brings_write(sent)).map(|(index, _)| index)
    }

    /// Whether a message arrives before an earlier one of its kind on the same link, which the request has caused.
    pub(super) fn overtakes(&self, index: usize) -> bool {
        let own = &self.messages[index];
        let Arrival::Handled(step) = own.arrival else { return false };
        self.messages[..index].iter().any(|earlier| {
            (earlier.from, earlier.to) == (own.from, own.to)
                && earlier.message.kind() == own.message.kind()
                && earlier.cause.is_some_and(|cause| self.steps[cause].is_caused_by_request)
                && matches!(earlier.arrival, Arrival::Handled(later) if later > step)
        })
    }

    /// Returns the last step of a node before an index that the request has caused.
    pub(super) fn last_caused_step(&self, node: NodeId, before: usize) -> Option<usize> {
        self.steps[..before].iter().rposition(|step| step.node == node && step.is_caused_by_request)
    }
}

/// Fills a record, one event of the world at a time.
struct Recorder<'a> {
    record: Record<'a>,
    /// The index of each message.
    indices: SortedMap<Sequence, usize>,
    /// The origin of each message that has waited for a disk.
    parked: SortedMap<Sequence, Origin>,
    /// For each node whose disk is syncing: the step since which it has been busy. None if that was before the call.
    busy_disks: SortedMap<NodeId, Option<usize>>,
    /// The timers that are set on each node.
    timers: Vec<Vec<SetTimer>>,
    /// The number of the client's calls that begin before the one that is followed.
    calls_before: usize,
    /// The number of calls that the client has got after it.
    calls_after: usize,
    /// Whether the client has begun an operation, and has not reported its outcome.
    is_client_busy: bool,
}

/// The steps that a message or another step goes back to. None stands for one before the call.
#[derive(Clone, Copy, Default)]
struct Origin {
    cause: Option<usize>,
    timed_by: Option<usize>,
}

impl Origin {
    fn step(step: Option<usize>) -> Self {
        Self { cause: step, timed_by: step }
    }
}

struct SetTimer {
    timer: Timer,
    due: Time,
    origin: TimerOrigin,
}

#[derive(Clone, Copy)]
enum TimerOrigin {
    BeforeCall,
    Step(usize),
    /// The world has set it because a sync has ended. The disk has been busy since this step.
    Sync(Option<usize>),
}

impl<'a> Recorder<'a> {
    fn new(record: Record<'a>, world: &World) -> Self {
        let calls_before = world.node(record.client).as_client().map_or(0, ClientNode::waiting);
        let mut recorder = Self {
            record,
            indices: SortedMap::new(),
            parked: SortedMap::new(),
            busy_disks: SortedMap::new(),
            timers: world.node_ids().map(|_| Vec::new()).collect(),
            calls_before,
            calls_after: 0,
            is_client_busy: false,
        };
        for node in world.node_ids() {
            recorder.note_timers(node, TimerOrigin::BeforeCall, world);
            recorder.parked.extend(world.parked(node).map(|id| (id, Origin::default())));
            recorder.note_disk(node, None, world);
        }
        recorder
    }

    /// Notes one event or input. `world` is the one after it.
    fn note(&mut self, trace: &Trace, world: &World) {
        self.record.until = world.now();
        let first_step = self.record.steps.len();
        let mut outcome = None;
        for entry in trace.entries() {
            match &entry.what {
                TraceEvent::Told { message: Message::Called(request), .. } if self.is_own(request.id) => {
                    self.is_client_busy = true;
                    self.note_beginning(request.id);
                }
                TraceEvent::Told { message: Message::Returned(returned), .. } if self.is_own(returned.id) => {
                    self.is_client_busy = false;
                    outcome = Some(returned.outcome.clone());
                }
                TraceEvent::Synced { node } => {
                    let busy_since = self.note_disk(*node, None, world);
                    self.note_timers(*node, TimerOrigin::Sync(busy_since), world);
                }
                event => self.note_event(event, entry.time),
            }
        }
        for index in first_step..self.record.steps.len() {
            let step = &mut self.record.steps[index];
            let node = step.node;
            step.progress = self.record.tracker.after_step(node, step.is_caused_by_request, world);
            self.note_timers(node, TimerOrigin::Step(index), world);
            let timed_by = self.note_disk(node, Some(index), world);
            for id in world.parked(node) {
                self.parked.entry(id).or_insert(Origin { cause: Some(index), timed_by });
            }
        }
        if let Some(outcome) = outcome
            && self.is_call_over(world)
        {
            self.record.end = Some((self.record.steps.len() - 1, outcome));
        }
    }

    /// Notes whether a disk is busy after a step. Returns the step since which it is busy, or has been until now.
    fn note_disk(&mut self, node: NodeId, step: Option<usize>, world: &World) -> Option<usize> {
        if world.is_syncing(node) {
            *self.busy_disks.entry(node).or_insert(step)
        } else {
            self.busy_disks.remove(&node).unwrap_or(step)
        }
    }

    /// Whether a request is one of the client's calls, and not of another client or of open traffic.
    fn is_own(&self, request: RequestId) -> bool {
        request.client.node == self.record.client && request.client.session < ClientId::FIRST_OPEN_SESSION
    }

    /// Notes that the client begins an operation in the latest step.
    fn note_beginning(&mut self, request: RequestId) {
        if self.calls_before > 0 {
            self.calls_before -= 1;
        } else if self.record.root.is_none()
            && let Some(root) = self.record.steps.last_mut()
        {
            root.is_caused_by_request = true;
            self.record.root = Some(self.record.steps.len() - 1);
            self.record.tracker.follow(request);
        }
    }

    fn note_event(&mut self, event: &TraceEvent, time: Time) {
        match event {
            TraceEvent::Sent { id, from, to, message, .. } => {
                let origin = self.origin_of(*id, *from);
                self.note_message(*id, (*from, *to), message, origin, time);
            }
            TraceEvent::Lost { id, from, to, message, why } => {
                // A message that is lost as it leaves its sender is not reported as sent.
                let origin = self.origin_of(*id, *from);
                let index = self.note_message(*id, (*from, *to), message, origin, time);
                self.record.messages[index].arrival = Arrival::Lost(time, *why);
            }
            TraceEvent::Delivered { id, from, to, message } => {
                let index = self.note_message(*id, (*from, *to), message, Origin::default(), self.record.called);
                self.record.messages[index].arrival = Arrival::Handled(self.record.steps.len());
                let Transmission { cause, timed_by, .. } = self.record.messages[index];
                self.add_step(time, *to, Trigger::Message(index), Origin { cause, timed_by });
            }
            TraceEvent::Fired { node, timer } => self.note_timeout(time, *node, timer),
            TraceEvent::Booted { node } => self.add_step(time, *node, Trigger::Boot, Origin::default()),
            TraceEvent::Asked { node, message } => {
                let is_later_call = matches!(message, Message::Invoke(_)) && !self.record.steps.is_empty();
                self.calls_after += usize::from(is_later_call && *node == self.record.client);
                self.add_step(time, *node, Trigger::Input, Origin::default());
            }
            TraceEvent::Marked { node, mark, .. } => {
                if let Some(step) = self.record.steps.last_mut().filter(|step| step.node == *node) {
                    step.marks.push(*mark);
                }
            }
            TraceEvent::Told { .. } | TraceEvent::Crashed { .. } | TraceEvent::Synced { .. } | TraceEvent::Did(_) => {}
        }
    }

    /// Returns the origin of a message that now leaves its sender.
    fn origin_of(&self, id: Sequence, from: NodeId) -> Origin {
        match self.parked.get(&id) {
            Some(origin) => *origin,
            None => Origin::step(self.record.steps.iter().rposition(|step| step.node == from)),
        }
    }

    /// Adds a message unless it is known, and returns its index.
    fn note_message(
        &mut self,
        id: Sequence,
        (from, to): (NodeId, NodeId),
        message: &Message,
        Origin { cause, timed_by }: Origin,
        sent: Time,
    ) -> usize {
        let messages = &mut self.record.messages;
        let index = *self.indices.entry(id).or_insert(messages.len());
        if index == messages.len() {
            let message = message.clone();
            messages.push(Transmission { id, from, to, message, cause, timed_by, sent, arrival: Arrival::Outstanding });
        }
        index
    }

    fn note_timeout(&mut self, time: Time, node: NodeId, timer: &Timer) {
        let timers = &mut self.timers[node.index()];
        let origin = timers.extract_if(.., |set| set.timer == *timer).next().map(|set| set.origin);
        let (trigger, origin) = match origin {
            Some(TimerOrigin::Step(cause)) => (Trigger::Timer(timer.clone()), Origin::step(Some(cause))),
            Some(TimerOrigin::Sync(timed_by)) => {
                // One sync covers the writes of several steps. If the request has caused one, it waits for this sync.
                let cause = self.record.last_caused_step(node, self.record.steps.len());
                (Trigger::Sync, Origin { cause, timed_by })
            }
            Some(TimerOrigin::BeforeCall) | None => (Trigger::Timer(timer.clone()), Origin::default()),
        };
        self.add_step(time, node, trigger, origin);
    }

    fn add_step(&mut self, time: Time, node: NodeId, trigger: Trigger, Origin { cause, timed_by }: Origin) {
        let steps = &mut self.record.steps;
        let is_caused_by_request = cause.is_some_and(|cause| steps[cause].is_caused_by_request);
        let progress = Progress::default();
        steps.push(NodeStep {
            time,
            node,
            trigger,
            cause,
            timed_by,
            is_caused_by_request,
            marks: Vec::new(),
            progress,
        });
    }

    /// Gives this origin to the timers of a node that are new, or have been set to another time.
    fn note_timers(&mut self, node: NodeId, origin: TimerOrigin, world: &World) {
        let known = core::mem::take(&mut self.timers[node.index()]);
        for (timer, due) in world.timers(node) {
            let unchanged = known.iter().find(|set| set.timer == timer && set.due == due);
            let origin = unchanged.map_or(origin, |set| set.origin);
            self.timers[node.index()].push(SetTimer { timer, due, origin });
        }
    }

    /// Whether the outcome that the client has just reported ends the call. A client library may turn one call into
    /// several operations, such as those of a transaction.
    fn is_call_over(&self, world: &World) -> bool {
        let Some(client) = world.node(self.record.client).as_client() else { return false };
        let open_calls = client.waiting() + usize::from(self.is_client_busy);
        self.record.root.is_some() && self.record.end.is_none() && open_calls <= self.calls_after
    }
}
