//! Reads the operations, messages, marks and timers of a space-time diagram from a run's trace.
//!
//! The trace has separate entries for a message's sending and its delivery, and for an operation's call and its
//! return. [`Events::collect`] joins each such pair into one item, which the diagram can draw as an arrow or a bar.

use std::ops::Range;

use kvs_explain::rounds::pill_of;
use kvs_player::{RecentWrites, Stamp};
use kvs_process::client::{REDIRECTED, RETRIED};
use kvs_process::message::{Message, Routine, Tone};
use kvs_process::model::RequestId;
use kvs_process::process::{Mark, NodeId};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::Time;
use kvs_sim::{Fate, Input, Operation, TraceEntry, TraceEvent};

use crate::colors::Hue;
use crate::figure::RunView;
use crate::hidden::hides_message;

/// How many of the latest messages are checked one by one if a binary search by ID fails. The binary search can miss a
/// message because a few IDs are out of order.
const LINEAR_SEARCH_MAX: usize = 300;

/// The events in a part of a run. Each list is in the order of the trace.
#[derive(Default)]
pub(super) struct Events<'a> {
    /// Everything before this moment is left out.
    pub(super) since: Stamp,
    pub(super) bars: Vec<OperationBar<'a>>,
    pub(super) flights: Vec<TracedFlight<'a>>,
    pub(super) marks: Vec<MarkEvent>,
    /// The timers that have fired. Always empty for a real-time diagram, which doesn't show timers.
    pub(super) timers: Vec<TimerEvent>,
}

impl<'a> Events<'a> {
    /// Collects the events in `range`, which indexes the player's `whole_trace`. The range must not start after the
    /// current moment.
    pub(super) fn collect(run: RunView<'a>, range: Range<usize>) -> Self {
        let trace = run.player.whole_trace();

        // Work out how many inputs were applied before the range. Trace entries don't record that, so take the current
        // count and subtract the inputs since the start of the range.
        let until_now = &trace[range.start..run.player.trace().len()];
        let later_inputs = until_now
            .iter()
            .filter(|entry| matches!(entry.event, TraceEvent::Input(_)))
            .count();
        let inputs = run.player.inputs_done().saturating_sub(later_inputs);

        let mut events = Self::default();
        let skips_entries = range.start + run.player.dropped_entries() > 0;
        if skips_entries && let Some(entry) = trace.get(range.start) {
            events.since = Stamp {
                time: entry.time,
                inputs,
            };
        }

        let now = Stamp {
            time: Time::ZERO,
            inputs,
        };
        let mut collector = EventCollector {
            run,
            events,
            now,
            trigger: StepTrigger::Other,
        };
        for entry in &trace[range] {
            collector.read(entry);
        }
        collector.finish()
    }

    pub(super) fn bar(&self, id: RequestId) -> Option<&OperationBar<'a>> {
        self.bars.iter().find(|bar| bar.operation.id == id)
    }

    fn flight_mut(&mut self, id: Sequence) -> Option<&mut TracedFlight<'a>> {
        // The messages are sorted by ID, except for those that were held back and released later.
        match self.flights.binary_search_by_key(&id, |flight| flight.id) {
            Ok(index) => self.flights.get_mut(index),
            Err(_) => self
                .flights
                .iter_mut()
                .rev()
                .take(LINEAR_SEARCH_MAX)
                .find(|flight| flight.id == id),
        }
    }
}

/// A client's operation, from its call to its return.
pub(super) struct OperationBar<'a> {
    /// The operation's number in the run's history.
    pub(super) number: usize,
    pub(super) operation: &'a Operation,
    pub(super) called: Stamp,
    pub(super) ended: Option<Stamp>,
}

/// A message's trip through the network.
pub(super) struct TracedFlight<'a> {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: &'a Message,
    pub(super) sent: Stamp,
    /// When the message was originally scheduled to arrive.
    pub(super) due: Time,
    /// When the message was delivered or lost.
    pub(super) ended: Option<Stamp>,
    pub(super) loss: Option<LossReason>,
    /// Whether the network created this message as a copy of another.
    pub(super) is_duplicate: bool,
    /// Whether the message changes its receiver's values or role, leads to a mark, or causes the step that the debugger
    /// circles. Only the diagram in real time sets this.
    pub(super) has_effect: bool,
    /// Whether this is a periodic message, such as a heartbeat, or the usual reply to one.
    pub(super) is_routine: bool,
    /// The number of inputs applied and operations called before this message was sent. So two messages have the same
    /// `round` if no input and no new operation came between them.
    pub(super) round: usize,
}

impl TracedFlight<'_> {
    pub(super) fn is_hidden(&self, run: RunView<'_>) -> bool {
        // The reader of a puzzle may have to deliver a no-op, so there only whole kinds are hidden.
        let has_hidden_kind = if run.shows_moves() {
            run.options.hidden.iter().any(|kind| *kind == self.message.kind())
        } else {
            hides_message(run.options.hidden, self.message)
        };
        let is_local = self.from == self.to && !run.shows_moves();
        is_local || !self.message.is_between_nodes() || run.hides(self.from) || run.hides(self.to) || has_hidden_kind
    }

    /// Returns when the message is delivered, unless it is lost or still waits.
    pub(super) fn arrival(&self) -> Option<Stamp> {
        if self.loss.is_some() { None } else { self.ended }
    }

    /// Says whether the message is a yes or a no.
    pub(super) fn tone(&self) -> Tone {
        pill_of(self.message).tone
    }

    /// Returns the color of the client that sends or receives the message, or None for a message between servers.
    pub(super) fn hue_of_client(&self, run: RunView<'_>) -> Option<Hue> {
        let mut hues = [self.from, self.to].into_iter().map(|node| run.hue_of(node));
        hues.find(|hue| *hue != Hue::None)
    }

    /// Returns the color of the client whose message this is, or whose write it carries.
    pub(super) fn hue_of_owner(&self, run: RunView<'_>, writes: &RecentWrites<'_>) -> Option<Hue> {
        let writer = || Some(run.hue_of(writes.write_in(self.message)?.client));
        self.hue_of_client(run).or_else(writer)
    }

    /// Whether this is a message between servers that has no visible effect, and is neither lost nor a duplicate.
    pub(super) fn is_minor(&self, run: RunView<'_>) -> bool {
        let is_between_servers = run.config.is_server(self.from) && run.config.is_server(self.to);
        is_between_servers && !self.has_effect && !self.is_duplicate && self.loss.is_none()
    }
}

/// A mark: a short note that a node leaves in the trace to explain a step.
#[derive(Clone, Copy)]
pub(super) struct MarkEvent {
    pub(super) at: Stamp,
    pub(super) node: NodeId,
    pub(super) mark: Mark,
}

/// Whether a mark only repeats what the messages in a figure already show.
pub fn is_redundant_mark(config: &ClusterConfig, mark: Mark) -> bool {
    [RETRIED, REDIRECTED].contains(&mark) || config.protocol.vocabulary().redundant_marks.contains(&mark)
}

/// A timer that has fired.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct TimerEvent {
    pub(super) at: Stamp,
    pub(super) node: NodeId,
    pub(super) is_heartbeat: bool,
}

/// Builds [`Events`] from one trace entry after another.
struct EventCollector<'a> {
    run: RunView<'a>,
    events: Events<'a>,
    /// The moment of the entry that is being read.
    now: Stamp,
    /// What caused the step that produced the current trace entry.
    trigger: StepTrigger,
}

#[derive(Clone, Copy, PartialEq)]
enum StepTrigger {
    /// An input that duplicates a message.
    Duplication,
    OtherInput,
    PeriodicMessage,
    Other,
}

impl<'a> EventCollector<'a> {
    fn read(&mut self, entry: &'a TraceEntry) {
        self.now.time = entry.time;
        match &entry.event {
            TraceEvent::Input(input) => {
                self.now.inputs += 1;
                self.trigger = match input {
                    Input::Message {
                        fate: Fate::Duplicate, ..
                    } => StepTrigger::Duplication,
                    _ => StepTrigger::OtherInput,
                };
            }
            TraceEvent::Fired { node, timer } => {
                self.trigger = StepTrigger::Other;
                if self.run.shows_moves() {
                    let is_heartbeat = timer.label().is_idle;
                    self.events.timers.push(TimerEvent {
                        at: self.now,
                        node: *node,
                        is_heartbeat,
                    });
                }
            }
            TraceEvent::Delivered { id, message, .. } => self.on_delivered(*id, message),
            TraceEvent::Sent {
                id,
                from,
                to,
                message,
                due,
                ..
            } => self.on_sent(*id, *from, *to, message, *due),
            TraceEvent::Lost {
                id,
                from,
                to,
                message,
                why,
                ..
            } => self.on_lost(*id, *from, *to, message, *why),
            TraceEvent::ToOutside {
                message: Message::Called(request),
                ..
            } => self.begin_bar(request.id),
            TraceEvent::ToOutside {
                message: Message::Returned(returned),
                ..
            } => self.end_bar(returned.id),
            TraceEvent::Marked { node, mark, .. } => self.add_mark(*node, *mark),
            _ => {}
        }
    }

    fn on_sent(&mut self, id: Sequence, from: NodeId, to: NodeId, message: &'a Message, due: Time) {
        // When an input releases a message that was held back, the trace gets a second `Sent` entry for the message.
        // Don't add a second arrow for that entry.
        let follows_input = matches!(self.trigger, StepTrigger::Duplication | StepTrigger::OtherInput);
        let is_released = follows_input && self.events.flight_mut(id).is_some();
        if !is_released {
            self.events.flights.push(self.new_flight(id, from, to, message, due));
        }
    }

    fn on_delivered(&mut self, id: Sequence, message: &Message) {
        self.trigger = if message.is_periodic() {
            StepTrigger::PeriodicMessage
        } else {
            StepTrigger::Other
        };
        if let Some(flight) = self.events.flight_mut(id) {
            flight.ended = Some(self.now);
            flight.loss = None;
        }
    }

    fn on_lost(&mut self, id: Sequence, from: NodeId, to: NodeId, message: &'a Message, why: LossReason) {
        if let Some(flight) = self.events.flight_mut(id) {
            flight.ended = Some(self.now);
            flight.loss = Some(why);
        } else {
            // A message on a cut link is lost at once, without a `Sent` entry.
            let flight = self.new_flight(id, from, to, message, self.now.time);
            self.events.flights.push(TracedFlight {
                ended: Some(self.now),
                loss: Some(LossReason::Cut),
                ..flight
            });
        }
    }

    fn new_flight(&self, id: Sequence, from: NodeId, to: NodeId, message: &'a Message, due: Time) -> TracedFlight<'a> {
        let is_duplicate = self.trigger == StepTrigger::Duplication;
        let is_routine_reply =
            self.trigger == StepTrigger::PeriodicMessage && message.label().look().routine == Routine::AsReply;

        // In a diagram of moves, the arrow of a duplicate begins where the original was sent.
        let original = if is_duplicate && self.run.shows_moves() {
            self.events
                .flights
                .iter()
                .rfind(|other| other.from == from && other.to == to && other.message == message)
        } else {
            None
        };

        TracedFlight {
            id,
            from,
            to,
            message,
            sent: original.map_or(self.now, |original| original.sent),
            due,
            ended: None,
            loss: None,
            is_duplicate,
            has_effect: false,
            is_routine: message.is_periodic() || is_routine_reply,
            round: self.now.inputs + self.events.bars.len(),
        }
    }

    fn begin_bar(&mut self, id: RequestId) {
        let mut newest_first = self.run.player.history().numbered().rev();
        if let Some((number, operation)) = newest_first.find(|(_, operation)| operation.id == id) {
            self.events.bars.push(OperationBar {
                number,
                operation,
                called: self.now,
                ended: None,
            });
        }
    }

    fn end_bar(&mut self, id: RequestId) {
        if let Some(bar) = self.events.bars.iter_mut().find(|bar| bar.operation.id == id) {
            bar.ended = Some(self.now);
        }
    }

    fn add_mark(&mut self, node: NodeId, mark: Mark) {
        if is_redundant_mark(self.run.config, mark) || self.run.hides(node) {
            return;
        }

        // If a node leaves the same mark several times, a real-time diagram shows only the first one.
        let keeps_repeats = self.run.shows_moves();
        let is_same = |earlier: &MarkEvent| earlier.node == node && earlier.mark == mark;
        if keeps_repeats || !self.events.marks.iter().any(is_same) {
            self.events.marks.push(MarkEvent {
                at: self.now,
                node,
                mark,
            });
        }
    }

    fn finish(self) -> Events<'a> {
        let Self { run, mut events, .. } = self;
        events.bars.retain(|bar| !run.hides(bar.operation.client()));

        // Drop the responses to operations that aren't shown. Skip this if clients run transactions, because their
        // responses can't be matched to operations by ID.
        if !run.config.clients_run_transactions() {
            let has_bar = |id| events.bars.iter().any(|bar| bar.operation.id == id);
            events
                .flights
                .retain(|flight| flight.message.as_response().is_none_or(|response| has_bar(response.id)));
        }
        events
    }
}
