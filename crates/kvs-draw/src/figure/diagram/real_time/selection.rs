//! Chooses which events a diagram in real time shows.
//!
//! A run can have thousands of messages, but a diagram has room for about a hundred. A [`Selection`] reads only the
//! part of the trace around the current moment, and then thins out its messages in several passes, starting with the
//! least informative ones.

use std::ops::Range;

use kvs_explain::rounds::pill_of;
use kvs_player::{RecordedState, Stamp};
use kvs_process::message::{Message, Routine};
use kvs_process::model::{KVSOperation, RequestId};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;
use kvs_sim::TraceEvent;

use crate::figure::RunView;
use crate::figure::diagram::contents::Contents;
use crate::figure::diagram::events::{Events, MarkEvent, TracedFlight};
use crate::figure::faults::{FaultSpan, FaultTarget, recent_faults};
use crate::floor_to_usize;

/// The most trace entries that are read on either side of the current moment.
const ENTRIES_MAX: usize = 6_000;
/// The share of the diagram's requests and messages that may come after the current moment if the run has been rewound.
/// 4 means a quarter.
const FUTURE_ONE_IN: usize = 4;

const PIXELS_PER_REQUEST: f64 = 70.0;

/// If the diagram has fewer pixels per message than this, it drops minor messages that repeat an earlier one, with [no
/// input or new operation in between](RepeatScope::Round).
const PIXELS_TO_KEEP_ALL_REPEATS: f64 = 24.0;
/// If the diagram has fewer pixels per message than this even after dropping nearby repeats, it drops every minor
/// message that repeats an earlier one.
const PIXELS_TO_KEEP_ANY_REPEATS: f64 = 11.0;
const PIXELS_PER_MESSAGE_MIN: f64 = 10.0;

/// The diagram is crowded if it has fewer pixels per message than this.
const CROWDED_PIXELS_PER_MESSAGE: f64 = 20.0;
/// The maximum number of lines in the diagram. If there are more nodes, only the most recently active ones get a line.
const LINES_MAX: usize = 14;
/// In a cluster of up to this many servers, even idle servers get a line.
const SMALL_CLUSTER_MAX: u32 = 5;
/// A narrower diagram has as many events as one of this width, because it lets time run down, or leaves out labels.
const LENGTH_MIN: f64 = 700.0;

pub(super) struct Selection<'a> {
    pub(super) contents: Contents<'a>,
    pub(super) faults: Vec<FaultSpan<'a>>,
    /// Whether there are so many messages that minor ones are drawn faintly, and each kind is labeled only once.
    pub(super) is_crowded: bool,
}

impl<'a> Selection<'a> {
    pub(super) fn new(run: RunView<'a>, states: &'a [RecordedState], width: f64) -> Self {
        let length = width.max(LENGTH_MIN);
        let events = select_events(run, length, &visible_changes(states));
        let mut faults = recent_faults(run);
        faults.retain(|fault| fault.until >= events.since);

        let nodes = nodes_with_lines(run, &events, &faults);
        Self {
            is_crowded: events.flights.len() as f64 > length / CROWDED_PIXELS_PER_MESSAGE,
            contents: Contents::new(run, events, &nodes, states),
            faults,
        }
    }
}

/// Returns each server's first state, and the later states in which its values or its role have changed.
fn visible_changes(states: &[RecordedState]) -> Vec<&RecordedState> {
    let mut changes: Vec<&RecordedState> = Vec::new();
    for state in states {
        let previous = changes.iter().rfind(|previous| previous.node == state.node);
        if previous.is_none_or(|previous| !previous.has_same_values(state) || !previous.has_same_role(state)) {
            changes.push(state);
        }
    }
    changes
}

fn nodes_with_lines(run: RunView<'_>, events: &Events<'_>, faults: &[FaultSpan<'_>]) -> Vec<NodeId> {
    // List the candidates in order of priority.
    let mut candidates = Vec::new();
    if run.config.servers <= SMALL_CLUSTER_MAX {
        candidates.extend(run.config.server_ids());
    }
    candidates.extend(run.options.expected_clients);
    candidates.extend(events.bars.iter().rev().map(|bar| bar.operation.client()));
    candidates.extend(events.flights.iter().rev().flat_map(|flight| [flight.from, flight.to]));
    for fault in faults {
        if let FaultTarget::Node(node) = fault.target {
            candidates.push(node);
        }
    }
    if events.bars.is_empty() && run.options.expected_clients.is_empty() {
        // Without any requests, show at least the first server and the first client, whose ID follows the servers'.
        candidates.extend([NodeId(0), NodeId(run.config.servers)]);
    }

    let mut chosen = Vec::new();
    for node in candidates {
        if chosen.len() < LINES_MAX && !chosen.contains(&node) && !run.hides(node) {
            chosen.push(node);
        }
    }
    chosen
}

/// Selects as many events as fit on an axis of this length. `changes` are the [`visible_changes`].
fn select_events<'a>(run: RunView<'a>, length: f64, changes: &[&RecordedState]) -> Events<'a> {
    let request_limit = floor_to_usize(length / PIXELS_PER_REQUEST);
    let mut events = Events::collect(run, trace_window(run, request_limit));

    let flights = &mut events.flights;
    for flight in flights.iter_mut() {
        flight.has_effect = has_effect(run, flight, changes);
    }
    keep_causes_of_marks(flights, &events.marks);
    drop_routine(flights);
    flights.retain(|flight| !flight.is_hidden(run));

    // The next passes take quadratic time, so first apply a generous limit of one message per pixel.
    keep_around(flights, run.world.now(), floor_to_usize(length));
    drop_resent(flights);
    if run.config.servers > 1 {
        drop_middle_attempts(flights);
    }
    if flights.len() > floor_to_usize(length / PIXELS_TO_KEEP_ALL_REPEATS) {
        drop_repeats(run, flights, RepeatScope::Round);
    }
    if flights.len() > floor_to_usize(length / PIXELS_TO_KEEP_ANY_REPEATS) {
        drop_repeats(run, flights, RepeatScope::Diagram);
    }
    keep_around(
        flights,
        run.world.now(),
        floor_to_usize(length / PIXELS_PER_MESSAGE_MIN),
    );
    events
}

/// Returns the range of the trace that holds up to `request_limit` requests around the current moment. In the debugger,
/// the range instead covers all steps that can be selected.
fn trace_window(run: RunView<'_>, request_limit: usize) -> Range<usize> {
    let trace = run.player.whole_trace();
    let current = run.player.trace().len();
    if let Some(first_stop) = run.options.mode.cursor().and_then(|cursor| cursor.stops.first()) {
        // Start one maximum latency before the debugger's first step, to include the sending of the message that this
        // step receives.
        let latency = run.config.links.latency_max;
        let start = trace[..current].partition_point(|entry| entry.time + latency < first_stop.at);
        return start..current;
    }

    let mut window = current.saturating_sub(ENTRIES_MAX)..trace.len().min(current + ENTRIES_MAX);
    let calls: Vec<usize> = window
        .clone()
        .filter(|&index| {
            matches!(
                trace[index].event,
                TraceEvent::ToOutside {
                    message: Message::Called(_),
                    ..
                }
            )
        })
        .collect();

    // Narrow the window to `request_limit` consecutive calls. One in `FUTURE_ONE_IN` of them may come after the current
    // moment, or more if there aren't enough calls before it.
    let past_calls = calls.partition_point(|&call| call < current);
    let calls_end = (past_calls + request_limit / FUTURE_ONE_IN)
        .max(request_limit)
        .min(calls.len());
    if calls_end > request_limit {
        window.start = calls[calls_end - request_limit];
    }
    if let Some(&call) = calls.get(calls_end) {
        window.end = call;
    }

    // If the first requests come from hidden clients, they only set up the scene, so skip them.
    let is_hidden = |call: usize| matches!(trace[call].event, TraceEvent::ToOutside { node, .. } if run.hides(node));
    if let Some(&first_visible) = calls[..past_calls].iter().find(|&&call| !is_hidden(call))
        && is_hidden(calls[0])
    {
        window.start = window.start.max(first_visible);
    }
    window
}

/// Whether a message's arrival changes the receiver's values or role, or is the step that the debugger circles.
fn has_effect(run: RunView<'_>, flight: &TracedFlight<'_>, changes: &[&RecordedState]) -> bool {
    let Some(ended) = flight.ended else { return false };
    let first = changes.partition_point(|state| state.stamp() < ended);
    let changes_receiver = changes[first..]
        .iter()
        .take_while(|state| state.stamp() == ended)
        .any(|state| state.node == flight.to);

    let circled = run.options.mode.cursor().and_then(|cursor| cursor.circled);
    changes_receiver || circled.is_some_and(|stop| stop.stamp() == ended && stop.marked == Some(flight.to))
}

/// Keeps a routine reply that leads to a mark, and the message that it answers. The mark would have no visible cause
/// without them.
fn keep_causes_of_marks(flights: &mut [TracedFlight<'_>], marks: &[MarkEvent]) {
    for &MarkEvent { node, at, .. } in marks {
        let Some(reply) = received_in(flights, NodeStep { node, at }).filter(|reply| reply.is_routine) else {
            continue;
        };
        reply.has_effect = true;

        let replying = NodeStep::sending(reply);
        if let Some(answered) = received_in(flights, replying) {
            answered.has_effect = true;
        }
    }
}

fn received_in<'a, 'b>(flights: &'a mut [TracedFlight<'b>], step: NodeStep) -> Option<&'a mut TracedFlight<'b>> {
    flights
        .iter_mut()
        .find(|flight| flight.loss.is_none() && NodeStep::receiving(flight) == Some(step))
}

/// Drops routine messages, such as heartbeats, that have no effect, and all but the first of repeated losses on a link.
/// Keeps all requests and responses.
fn drop_routine(flights: &mut Vec<TracedFlight<'_>>) {
    let mut shown_losses = Vec::new();
    flights.retain(|flight| {
        let message = flight.message;
        if message.as_request().is_some() || message.as_response().is_some() {
            return true;
        }

        // A message marked `OnceKnown` is only routine if it tells its receiver nothing new. We can't tell that before
        // it is delivered, so until then it is treated like any other message.
        let is_delivered = flight.ended.is_some() && flight.loss.is_none();
        let is_routine = flight.is_routine && (is_delivered || message.label().look().routine != Routine::OnceKnown);
        if flight.loss.is_none() {
            return !is_routine || flight.has_effect;
        }

        // Servers keep resending lost messages. It is enough to show one loss per link after each input.
        let loss = (flight.from, flight.to, flight.sent.inputs);
        if is_routine || shown_losses.contains(&loss) {
            return false;
        }
        shown_losses.push(loss);
        true
    });
}

/// Drops the messages that a server has sent again while the first one is still on its way, as on a slow link.
fn drop_resent(flights: &mut Vec<TracedFlight<'_>>) {
    let mut waiting: Vec<(NodeId, NodeId, String)> = Vec::new();
    flights.retain(|flight| {
        if flight.ended.is_some() || flight.message.as_request().is_some() {
            return true;
        }
        let key = (flight.from, flight.to, pill_of(flight.message).text);
        let is_resent = waiting.contains(&key);
        if !is_resent {
            waiting.push(key);
        }
        !is_resent
    });
}

/// Identifies a request across retries: all attempts to send it have the same key.
#[derive(PartialEq)]
struct AttemptKey<'a> {
    sender: NodeId,
    id: RequestId,
    /// The request's operation. It is part of the key because a request for several shards is split into one request
    /// per shard, all with the same ID.
    op: &'a KVSOperation,
}

/// One attempt to send a request.
struct Attempt<'a> {
    message: Sequence,
    key: AttemptKey<'a>,
}

/// Identifies the step in which a node receives a message and sends its replies.
#[derive(Clone, Copy, PartialEq)]
struct NodeStep {
    node: NodeId,
    at: Stamp,
}

impl NodeStep {
    fn sending(flight: &TracedFlight<'_>) -> Self {
        Self {
            node: flight.from,
            at: flight.sent,
        }
    }

    /// Returns the step in which a message is received, or `None` while the message is in flight.
    fn receiving(flight: &TracedFlight<'_>) -> Option<Self> {
        flight.ended.map(|at| Self { node: flight.to, at })
    }
}

/// Keeps only the first and the last attempt of a client that tries one server after another.
fn drop_middle_attempts(flights: &mut Vec<TracedFlight<'_>>) {
    let mut attempts = Vec::new();
    let mut responding_steps = Vec::new();
    for flight in flights.iter() {
        if let Some(request) = flight.message.as_request()
            && !flight.is_duplicate
        {
            let key = AttemptKey {
                sender: flight.from,
                id: request.id,
                op: &request.op,
            };
            attempts.push(Attempt {
                message: flight.id,
                key,
            });
        }
        if flight.message.as_response().is_some() {
            responding_steps.push(NodeStep::sending(flight));
        }
    }

    let mut dropped_arrivals = Vec::new();
    flights.retain(|flight| {
        let Some(index) = attempts.iter().position(|attempt| attempt.message == flight.id) else {
            // A redirect is dropped along with the attempt that caused it, which comes earlier in the list.
            let is_redirect = matches!(flight.message, Message::Redirect { .. });
            return !is_redirect || !dropped_arrivals.contains(&NodeStep::sending(flight));
        };
        let key = &attempts[index].key;
        let is_middle = attempts[..index].iter().any(|earlier| earlier.key == *key)
            && attempts[index + 1..].iter().any(|later| later.key == *key);

        // Keep an attempt that was answered, or the response would seem to come out of nowhere.
        let arrival = NodeStep::receiving(flight);
        if !is_middle || arrival.as_ref().is_some_and(|step| responding_steps.contains(step)) {
            return true;
        }
        dropped_arrivals.extend(arrival);
        false
    });
}

/// How far apart two messages may be for the second to count as a repeat of the first.
#[derive(Clone, Copy)]
enum RepeatScope {
    /// A message only counts as a repeat if no input and no new operation came between it and the earlier message.
    Round,
    /// A message counts as a repeat wherever in the diagram the earlier message is.
    Diagram,
}

/// Drops each [minor](TracedFlight::is_minor) message that follows a message of the same kind on the same link.
fn drop_repeats(run: RunView<'_>, flights: &mut Vec<TracedFlight<'_>>, scope: RepeatScope) {
    let mut seen = Vec::new();
    flights.retain(|flight| {
        let round = match scope {
            RepeatScope::Round => Some(flight.round),
            RepeatScope::Diagram => None,
        };
        let key = (flight.from, flight.to, round, flight.message.kind());
        if seen.contains(&key) {
            return !flight.is_minor(run);
        }
        seen.push(key);
        true
    });
}

/// Keeps at most `limit` messages, namely those that were sent around `now`.
fn keep_around(flights: &mut Vec<TracedFlight<'_>>, now: Time, limit: usize) {
    let already_sent = flights.partition_point(|flight| flight.sent.time <= now);
    flights.truncate(limit.max(already_sent + limit / FUTURE_ONE_IN));
    flights.drain(..flights.len().saturating_sub(limit));
}
