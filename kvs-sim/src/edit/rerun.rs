//! Replays the inputs of a run with a change: without a fault, with another option, or with other delays.
//!
//! An input waits for the replies that came before it. If one takes longer, all later inputs are delayed, so that a
//! slower store isn't mistaken for a safer one.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{ClientId, Outcome};
use kvs_process::process::NodeId;
use kvs_process::routing::view::ShardView;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use serde::{Deserialize, Serialize};

use crate::world::{MessageStatus, Moment, Observer, World};
use crate::{Fate, HistoryEvent, Input, Operation, Pattern, Recording, Runner};

/// An input, with what is needed to repeat it in a run that has diverged.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Step {
    pub(crate) at: Moment,
    pub(crate) input: Input,
    /// The operations that had ended since the previous step. A script that is saved waits for none.
    #[serde(skip)]
    pub(crate) after: Vec<OperationRef>,
    /// The message, if the input is about one. In other runs, it has another ID.
    pub(crate) message: Option<MessageRef>,
}

/// Identifies a message in all runs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct MessageRef {
    /// Its kind and link.
    pub(crate) pattern: Pattern,
    /// Its index among the messages in flight that match the pattern.
    index: u64,
    summary: String,
}

impl MessageRef {
    fn new(id: Sequence, world: &World) -> Option<Self> {
        let (.., envelope) = world.in_flight().into_iter().find(|(each, ..)| *each == id)?;
        let pattern = Pattern::of(envelope);
        let index = pattern.find(world).iter().position(|(each, _)| *each == id)? as u64;
        Some(Self { pattern, index, summary: envelope.message.to_string() })
    }

    /// Returns the message in flight that is most like this one, which had this ID, and whether it is similar at all.
    ///
    /// Similar messages begin with the same word: all messages of a process may have one kind, and that word is
    /// their type. Any other message must have the same ID or index.
    fn find(&self, id: Sequence, fate: Fate, world: &World) -> Option<(Sequence, bool)> {
        let mut alike = world.in_flight();
        alike.retain(|(_, _, it)| self.pattern.matches(it.from, it.to, &it.message));
        let mut best = None;
        for (index, (other, status, envelope)) in (0..).zip(alike) {
            let can_meet_fate = match status {
                MessageStatus::Travelling(_) => fate != Fate::Release,
                MessageStatus::Held => fate != Fate::Hold,
                MessageStatus::Parked => false,
            };
            let summary = envelope.message.to_string();
            let mut matches = summary.split([' ', '(']).zip(self.summary.split([' ', '('])).map(|(a, b)| a == b);
            let is_similar = matches.next() == Some(true);
            if can_meet_fate && (is_similar || other == id || index == self.index) {
                let equal_words = matches.filter(|is_equal| *is_equal).count();
                best = best.max(Some((is_similar, equal_words, other == id, index == self.index, other)));
            }
        }
        best.map(|(is_similar, .., other)| (other, is_similar))
    }
}

/// The source of operations: a client, and whether they are its open traffic.
type Source = (NodeId, bool);

/// Identifies an operation in all runs: its source, and its index among the operations of that source.
pub(crate) type OperationRef = (Source, usize);

pub(crate) fn is_open(operation: &Operation) -> bool {
    operation.id.client.session >= ClientId::FIRST_OPEN_SESSION
}

pub(crate) struct Rerun {
    pub(crate) runner: Runner,
    /// The operations of each source, as indices into the history.
    by_source: SortedMap<Source, Vec<usize>>,
    pub(crate) references: Vec<OperationRef>,
    /// How much later inputs come than in the original run.
    pub(super) delay: Span,
    /// How long an input waits for a reply.
    patience: Span,
    /// The number of events after which the replay stops.
    events_max: u64,
    /// The number of events at one instant, or of waiting messages, at which the replay stops.
    burst_max: u32,
}

impl Rerun {
    pub(crate) fn new(recording: Recording, patience: Span, events_max: u64) -> Self {
        let (runner, by_source) = (Runner::new(recording, &mut ()), SortedMap::new());
        Self { runner, by_source, references: Vec::new(), delay: Span::ZERO, patience, events_max, burst_max: u32::MAX }
    }

    /// Starts a replay that ends even if a user's code keeps sending messages or setting timers.
    pub(super) fn guarded(recording: Recording) -> Self {
        Self { burst_max: 2_000, ..Self::new(recording, Span::ZERO, 1_000_000) }
    }

    /// Executes the next recorded input or event. Returns the input as a step, and adds the operations that end to
    /// `ended`.
    pub(crate) fn transcribe(&mut self, ended: &mut Vec<OperationRef>, seen: &mut dyn Observer) -> Option<Step> {
        let step = self.runner.next_input().map(|(at, input)| {
            let message = if let Input::Message { id, .. } = input { MessageRef::new(id, self.world()) } else { None };
            Step { at, input, after: core::mem::take(ended), message }
        });
        let before = self.runner.history().events().len();
        self.runner.step(seen);
        self.index_operations();
        for event in &self.runner.history().events()[before..] {
            if let HistoryEvent::Returned(index) = event {
                ended.push(self.references[*index]);
            }
        }
        step
    }

    /// Applies the input of a step now, unless it is impossible in this run.
    pub(crate) fn apply(&mut self, step: &Step) {
        let input = match (&step.input, &step.message) {
            (Input::Message { id, fate }, Some(message)) => {
                let Some((id, _)) = message.find(*id, *fate, self.world()) else { return };
                Input::Message { id, fate: *fate }
            }
            // The message was not in flight in the original run either.
            (Input::Message { .. }, None) => return,
            // It follows the newest view, even if this run is without an earlier one.
            (Input::View { view, to }, _) => {
                let epoch = self.runner.sim().newest_view().map_or(view.epoch, |newest| newest.epoch + 1);
                Input::View { view: ShardView { epoch, ..view.clone() }, to: to.clone() }
            }
            (input, _) => input.clone(),
        };
        // For example, a server that has not crashed in this run can't restart.
        let _refused = self.runner.act(input, &mut ());
        self.index_operations();
    }

    /// Continues to what corresponds to a moment of the original run, and then until these operations have ended.
    pub(crate) fn advance(&mut self, to: Moment, after: &[OperationRef]) {
        let due = Moment { time: to.time + self.delay, ..to };
        while self.step(due) {}
        if !self.is_cut_short() {
            self.runner.advance_to(due, &mut ());
        }
        self.wait(after, due.time + self.patience);
        self.delay += self.world().now().since(due.time);
    }

    /// Continues until these operations have ended, but not beyond an instant.
    pub(crate) fn wait(&mut self, operations: &[OperationRef], until: Time) {
        for operation in operations {
            while self.outcome(*operation).is_none() && self.step(until.into()) {}
        }
    }

    /// Continues for a while until the message of a step is in flight, and delays all later steps by that time. Returns
    /// false if the step is about a message, and no similar one is sent.
    pub(super) fn wait_for_message(&mut self, step: &Step) -> bool {
        const PATIENCE: Span = Span::from_ms(300);
        let (Input::Message { id, fate }, Some(message)) = (&step.input, &step.message) else { return true };
        let is_there = |world: &World| message.find(*id, *fate, world).is_some_and(|(_, is_similar)| is_similar);
        let start = self.world().now();
        while !is_there(self.world()) && self.step((start + PATIENCE).into()) {}
        self.delay += self.world().now().since(start);
        is_there(self.world())
    }

    pub(super) fn step(&mut self, until: Moment) -> bool {
        let has_stepped = !self.is_cut_short() && self.runner.has_step_by(until) && self.runner.step(&mut ());
        self.index_operations();
        has_stepped
    }

    fn index_operations(&mut self) {
        while let Some(operation) = self.runner.history().operations().get(self.references.len()) {
            let source = (operation.client(), is_open(operation));
            let own = self.by_source.entry(source).or_default();
            own.push(self.references.len());
            self.references.push((source, own.len() - 1));
        }
    }

    pub(crate) fn is_cut_short(&self) -> bool {
        let world = self.world();
        world.events() >= self.events_max
            || world.moment().events > self.burst_max
            || world.waiting() > self.burst_max as usize
    }

    pub(crate) fn world(&self) -> &World {
        self.runner.world()
    }

    pub(crate) fn operations(&self) -> &[Operation] {
        self.runner.history().operations()
    }

    /// Returns the index of an operation in the history of this run. None if it has not begun.
    pub(crate) fn index(&self, (source, nth): OperationRef) -> Option<usize> {
        self.by_source.get(&source)?.get(nth).copied()
    }

    pub(crate) fn outcome(&self, operation: OperationRef) -> Option<&Outcome> {
        self.operations()[self.index(operation)?].ended.as_ref().map(|ended| &ended.outcome)
    }
}
