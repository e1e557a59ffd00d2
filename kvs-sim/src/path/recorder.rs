//! Simulates a run from a client's call on, and builds its [`CausalGraph`].
//!
//! The simulator's trace says what happens, but not why. So after each event, the [`Recorder`] looks at which timers
//! are new and which messages are waiting for a disk. When such a timer fires or such a message leaves, the recorder
//! then knows which step was the cause.

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::data::SortedMap;
use kvs_process::message::{Message, Timer};
use kvs_process::model::{ClientId, RequestId};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};

use super::graph::{CallEnd, CausalGraph, MessageOutcome, NodeStep, Transmission, Trigger};
use super::progress::{ProgressTracker, StepProgress};
use crate::world::World;
use crate::{Input, Recording, Replay, Trace, TraceEvent};

/// How long the simulation waits for the reply to the traced request. The built-in clients time out sooner than this.
const REPLY_WAIT_MAX: Span = Span::from_secs(30);
/// How long the run is simulated after the reply, if a replica still lacks the write.
pub(super) const SPREAD_WAIT_MAX: Span = Span::from_secs(10);
/// The maximum number of events to simulate. The playground has to get through them between two animation frames.
const EVENTS_MAX: u32 = 10_000;

/// Simulates the run until the request has ended and all replicas have its write.
///
/// Returns `None` unless the next step of the replay is a call.
pub(super) fn record(mut replay: Replay, recording: &Recording) -> Option<CausalGraph<'_>> {
    let (moment, Input::Call { client, call }) = replay.next_input(recording)? else {
        return None;
    };
    let world = replay.sim().world();
    let graph = CausalGraph {
        config: &recording.config,
        client: *client,
        op: call.op.clone(),
        called: moment.time,
        steps: Vec::new(),
        messages: Vec::new(),
        root: None,
        end: None,
        tracker: ProgressTracker::new(&call.op, &recording.config, world),
        until: moment.time,
    };

    let mut recorder = Recorder::new(graph, world);
    for _ in 0..EVENTS_MAX {
        let Some(deadline) = recorder.deadline() else { break };
        if replay.next_moment(recording).is_none_or(|next| next.time > deadline) {
            recorder.graph.until = deadline;
            break;
        }
        let mut trace = Trace::default();
        replay.step(recording, &mut trace);
        recorder.note_trace(&trace, replay.sim().world());
    }
    Some(recorder.graph)
}

/// Builds a graph, one simulator event at a time.
struct Recorder<'a> {
    graph: CausalGraph<'a>,
    /// Maps the ID of a message to its index in the graph.
    message_indices: SortedMap<Sequence, usize>,
    /// For each message that has had to wait for a disk sync, the steps that created it and made the disk busy.
    parked: SortedMap<Sequence, Ancestry>,
    /// For each node whose disk is syncing, the step that made the disk busy, or `None` if that was before the call.
    busy_disks: SortedMap<NodeId, Option<usize>>,
    /// The timers that are set on each node.
    timers: Vec<Vec<PendingTimer>>,
    /// The number of calls that are still queued at the client ahead of the call that we follow.
    calls_before: usize,
    /// The number of calls that the client has received after the call that we follow.
    calls_after: usize,
    /// Whether the client has begun an operation, and has not reported its outcome.
    is_client_busy: bool,
}

/// The indices of the earlier steps that a message or a step depends on. A field is `None` if there is no such step, or
/// if it happened before the call that is being traced.
#[derive(Clone, Copy, Default)]
struct Ancestry {
    /// The step that sent the message or set the timer.
    cause: Option<usize>,
    /// The step that determines when the message leaves or the step happens. This is usually `cause`, but after a wait
    /// for the disk, it is the step that made the disk busy.
    timed_by: Option<usize>,
}

impl Ancestry {
    fn from_step(step: Option<usize>) -> Self {
        Self {
            cause: step,
            timed_by: step,
        }
    }
}

struct PendingTimer {
    timer: Timer,
    due: Time,
    origin: TimerOrigin,
}

/// The point in the run at which a timer was set.
#[derive(Clone, Copy)]
enum TimerOrigin {
    BeforeCall,
    Step(usize),
    /// The simulator has set the timer to notify the node of a finished sync. Holds the step that made the disk busy.
    Sync(Option<usize>),
}

impl<'a> Recorder<'a> {
    fn new(graph: CausalGraph<'a>, world: &World) -> Self {
        let calls_before = world
            .node(graph.client)
            .as_client()
            .map_or(0, ClientNode::waiting_count);
        let mut recorder = Self {
            graph,
            message_indices: SortedMap::new(),
            parked: SortedMap::new(),
            busy_disks: SortedMap::new(),
            timers: world.node_ids().map(|_| Vec::new()).collect(),
            calls_before,
            calls_after: 0,
            is_client_busy: false,
        };
        for node in world.node_ids() {
            recorder.note_timers(node, TimerOrigin::BeforeCall, world);
            recorder
                .parked
                .extend(world.parked(node).map(|id| (id, Ancestry::default())));
            recorder.note_disk(node, None, world);
        }
        recorder
    }

    /// Returns the time up to which the run should be simulated, or `None` if there is nothing left to wait for.
    fn deadline(&self) -> Option<Time> {
        let graph = &self.graph;
        match &graph.end {
            None => Some(graph.called + REPLY_WAIT_MAX),
            Some(end) if graph.tracker.is_spreading() => Some(graph.steps[end.step].time + SPREAD_WAIT_MAX),
            Some(_) => None,
        }
    }

    /// Records the trace of one event or input. `world` is the state afterward.
    fn note_trace(&mut self, trace: &Trace, world: &World) {
        self.graph.until = world.now();
        let first_step = self.graph.steps.len();
        let mut outcome = None;
        for entry in trace.entries() {
            match &entry.event {
                TraceEvent::ToOutside {
                    message: Message::Called(request),
                    ..
                } if self.is_own(request.id) => {
                    self.is_client_busy = true;
                    self.note_operation_start(request.id);
                }
                TraceEvent::ToOutside {
                    message: Message::Returned(returned),
                    ..
                } if self.is_own(returned.id) => {
                    self.is_client_busy = false;
                    outcome = Some(returned.outcome.clone());
                }
                TraceEvent::Synced { node } => {
                    let made_busy_by = self.note_disk(*node, None, world);
                    self.note_timers(*node, TimerOrigin::Sync(made_busy_by), world);
                }
                event => self.note_event(event, entry.time),
            }
        }

        for index in first_step..self.graph.steps.len() {
            self.note_step_effects(index, world);
        }

        if let Some(outcome) = outcome
            && self.is_call_over(world)
        {
            self.graph.end = Some(CallEnd {
                step: self.graph.steps.len() - 1,
                outcome,
            });
        }
    }

    /// Records how far the request has come in the step at `index`, and attributes the node's new timers, disk sync and
    /// waiting messages to that step.
    fn note_step_effects(&mut self, index: usize, world: &World) {
        let step = &mut self.graph.steps[index];
        let node = step.node;
        step.progress = self.graph.tracker.after_step(node, step.is_caused_by_request, world);
        self.note_timers(node, TimerOrigin::Step(index), world);
        let timed_by = self.note_disk(node, Some(index), world);
        for id in world.parked(node) {
            self.parked.entry(id).or_insert(Ancestry {
                cause: Some(index),
                timed_by,
            });
        }
    }

    /// Updates `busy_disks` for `node` after `step`, and returns the step that started the disk's current or just
    /// finished sync. If the disk was idle before, returns `step` itself.
    fn note_disk(&mut self, node: NodeId, step: Option<usize>, world: &World) -> Option<usize> {
        if world.is_syncing(node) {
            *self.busy_disks.entry(node).or_insert(step)
        } else {
            self.busy_disks.remove(&node).unwrap_or(step)
        }
    }

    /// Whether `request` comes from a call of the client that is being traced, rather than from another client or from
    /// open-loop traffic.
    fn is_own(&self, request: RequestId) -> bool {
        request.client.node == self.graph.client && request.client.session < ClientId::FIRST_OPEN_SESSION
    }

    /// Records that the client has begun an operation in the latest step. If it is the traced call, and not one that
    /// was queued ahead of it, that step becomes `graph.root`.
    fn note_operation_start(&mut self, request: RequestId) {
        if self.calls_before > 0 {
            self.calls_before -= 1;
        } else if self.graph.root.is_none()
            && let Some(root) = self.graph.steps.last_mut()
        {
            root.is_caused_by_request = true;
            self.graph.root = Some(self.graph.steps.len() - 1);
            self.graph.tracker.follow(request);
        }
    }

    fn note_event(&mut self, event: &TraceEvent, time: Time) {
        match event {
            TraceEvent::Sent {
                id, from, to, message, ..
            } => {
                let ancestry = self.ancestry_of(*id, *from);
                self.note_message(*id, *from, *to, message, ancestry, time);
            }
            TraceEvent::Lost {
                id,
                from,
                to,
                message,
                why,
            } => {
                // A message that is lost as it leaves its sender has no `Sent` event, so it may have to be added to the
                // graph here.
                let ancestry = self.ancestry_of(*id, *from);
                let index = self.note_message(*id, *from, *to, message, ancestry, time);
                self.graph.messages[index].outcome = MessageOutcome::Lost(time, *why);
            }
            TraceEvent::Delivered { id, from, to, message } => {
                // If we haven't seen this message being sent, it was already in flight at the time of the call.
                let index = self.note_message(*id, *from, *to, message, Ancestry::default(), self.graph.called);
                self.graph.messages[index].outcome = MessageOutcome::Handled(self.graph.steps.len());
                let Transmission { cause, timed_by, .. } = self.graph.messages[index];
                self.add_step(time, *to, Trigger::Message(index), Ancestry { cause, timed_by });
            }
            TraceEvent::Fired { node, timer } => self.note_timeout(time, *node, timer),
            TraceEvent::Booted { node } => self.add_step(time, *node, Trigger::Boot, Ancestry::default()),
            TraceEvent::FromOutside { node, message } => {
                // The traced call is the very first step of the graph, so any call after that step is a later one.
                let is_later_call = matches!(message, Message::Invoke(_)) && !self.graph.steps.is_empty();
                if is_later_call && *node == self.graph.client {
                    self.calls_after += 1;
                }
                self.add_step(time, *node, Trigger::Input, Ancestry::default());
            }
            TraceEvent::Marked { node, mark, .. } => {
                if let Some(step) = self.graph.steps.last_mut().filter(|step| step.node == *node) {
                    step.marks.push(*mark);
                }
            }
            TraceEvent::ToOutside { .. }
            | TraceEvent::Crashed { .. }
            | TraceEvent::Synced { .. }
            | TraceEvent::Input(_) => {}
        }
    }

    /// Returns the earlier steps that the message `id` depends on. The message must be leaving `from` right now.
    fn ancestry_of(&self, id: Sequence, from: NodeId) -> Ancestry {
        match self.parked.get(&id) {
            Some(ancestry) => *ancestry,
            None => Ancestry::from_step(self.graph.steps.iter().rposition(|step| step.node == from)),
        }
    }

    /// Adds a message to the graph unless it is already there, and returns its index.
    fn note_message(
        &mut self,
        id: Sequence,
        from: NodeId,
        to: NodeId,
        message: &Message,
        Ancestry { cause, timed_by }: Ancestry,
        sent: Time,
    ) -> usize {
        let messages = &mut self.graph.messages;
        let index = *self.message_indices.entry(id).or_insert(messages.len());
        if index == messages.len() {
            let message = message.clone();
            messages.push(Transmission {
                id,
                from,
                to,
                message,
                cause,
                timed_by,
                sent,
                outcome: MessageOutcome::Outstanding,
            });
        }
        index
    }

    fn note_timeout(&mut self, time: Time, node: NodeId, timer: &Timer) {
        let timers = &mut self.timers[node.index()];
        let origin = timers
            .extract_if(.., |set| set.timer == *timer)
            .next()
            .map(|set| set.origin);
        let (trigger, ancestry) = match origin {
            Some(TimerOrigin::Step(cause)) => (Trigger::Timer(timer.clone()), Ancestry::from_step(Some(cause))),
            Some(TimerOrigin::Sync(timed_by)) => {
                // One sync covers the writes of several steps, so it has no single cause. Use the latest step that the
                // traced request has caused at this node.
                let cause = self.graph.last_caused_step(node, self.graph.steps.len());
                (Trigger::Sync, Ancestry { cause, timed_by })
            }
            Some(TimerOrigin::BeforeCall) | None => (Trigger::Timer(timer.clone()), Ancestry::default()),
        };
        self.add_step(time, node, trigger, ancestry);
    }

    fn add_step(&mut self, time: Time, node: NodeId, trigger: Trigger, Ancestry { cause, timed_by }: Ancestry) {
        let steps = &mut self.graph.steps;
        let is_caused_by_request = cause.is_some_and(|cause| steps[cause].is_caused_by_request);
        steps.push(NodeStep {
            time,
            node,
            trigger,
            cause,
            timed_by,
            is_caused_by_request,
            marks: Vec::new(),
            progress: StepProgress::default(),
        });
    }

    /// Updates the list of a node's timers, attributing every new or rescheduled timer to `origin`.
    fn note_timers(&mut self, node: NodeId, origin: TimerOrigin, world: &World) {
        let known = core::mem::take(&mut self.timers[node.index()]);
        for (timer, due) in world.timers(node) {
            let unchanged = known.iter().find(|set| set.timer == timer && set.due == due);
            let origin = unchanged.map_or(origin, |set| set.origin);
            self.timers[node.index()].push(PendingTimer { timer, due, origin });
        }
    }

    /// Whether the outcome that the client has just reported ends the traced call. It may not, because a client library
    /// can turn one call into several operations, such as those of a transaction.
    fn is_call_over(&self, world: &World) -> bool {
        let Some(client) = world.node(self.graph.client).as_client() else {
            return false;
        };
        let mut open_calls = client.waiting_count();
        if self.is_client_busy {
            open_calls += 1;
        }
        // Calls run in order, so ours is over once only later calls remain.
        self.graph.root.is_some() && self.graph.end.is_none() && open_calls <= self.calls_after
    }
}
