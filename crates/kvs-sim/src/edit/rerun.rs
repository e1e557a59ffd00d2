//! Repeats the inputs of a run under changed conditions: without a fault, with another option, or with other delays.
//!
//! This takes two [`Rerun`]s. The first follows the original recording, and [transcribes](Rerun::transcribe) each input
//! into a [`ScriptStep`]. The second starts without inputs. For each step, it [advances](Rerun::advance) to the right
//! moment, and then [applies](Rerun::apply) the step.
//!
//! Each step waits for the replies that preceded it in the original run. If a reply takes longer, all later steps are
//! delayed as well. Otherwise, a read could overtake the write that it used to follow, and a store that is merely
//! slower would look safer.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::Outcome;
use kvs_process::routing::view::ShardView;
use kvs_process::time::{Span, Time};

use super::step::{MessageRef, OperationRef, OperationSource, ScriptStep, is_open_traffic};
use crate::world::{Moment, Observer, World};
use crate::{HistoryEvent, Input, Operation, Recording, Runner};

/// If a step acts on a message that hasn't been sent yet, this is how long the step waits for it.
const MESSAGE_TIMEOUT: Span = Span::from_ms(300);

/// The total number of events at which a [guarded](Rerun::guarded) run stops.
const GUARDED_EVENTS_MAX: u64 = 1_000_000;

/// The number of simultaneous or queued events above which a [guarded](Rerun::guarded) run stops.
const GUARDED_BURST_MAX: u32 = 2_000;

/// A run that is used to repeat inputs under changed conditions. It is either the original run, whose inputs are being
/// converted into `ScriptStep`s, or the new run, to which those steps are applied.
pub struct Rerun {
    /// The new run.
    pub runner: Runner,
    /// The operations of each client, as indices into the history. A client's open-loop traffic has a separate entry.
    by_source: SortedMap<OperationSource, Vec<usize>>,
    /// For each operation in the history, the reference that identifies it in other runs.
    pub operation_refs: Vec<OperationRef>,
    /// While transcribing, the operations that have ended since the last input. The next step will wait for them.
    ended_since_input: Vec<OperationRef>,
    /// How far this run lags behind the original, because of the time it has spent waiting.
    delay: Span,
    /// How long a step waits for the replies that preceded it.
    reply_timeout: Span,
    /// The total number of events at which the run stops.
    events_max: u64,
    /// The run also stops if more than this many events happen at one instant, or are queued.
    burst_max: u32,
}

impl Rerun {
    /// Starts a run. A step waits up to `reply_timeout` for earlier replies, and the run stops after `events_max`
    /// events.
    pub fn new(recording: Recording, reply_timeout: Span, events_max: u64) -> Self {
        Self {
            runner: Runner::new(recording, &mut ()),
            by_source: SortedMap::new(),
            operation_refs: Vec::new(),
            ended_since_input: Vec::new(),
            delay: Span::ZERO,
            reply_timeout,
            events_max,
            burst_max: u32::MAX,
        }
    }

    /// Starts a run with limits that make it end even if a user's code keeps sending messages or setting timers.
    pub(super) fn guarded(recording: Recording) -> Self {
        Self {
            burst_max: GUARDED_BURST_MAX,
            ..Self::new(recording, Span::ZERO, GUARDED_EVENTS_MAX)
        }
    }

    /// Executes the next recorded input or event. If it was an input, returns it as a `ScriptStep` that can be applied
    /// to another run.
    pub fn transcribe(&mut self, observer: &mut dyn Observer) -> Option<ScriptStep> {
        let step = self.runner.next_input().map(|(at, input)| {
            let message = if let Input::Message { id, .. } = input {
                MessageRef::new(id, self.world())
            } else {
                None
            };
            ScriptStep {
                at,
                input,
                after: core::mem::take(&mut self.ended_since_input),
                message,
            }
        });

        let known_events = self.runner.history().events().len();
        self.runner.step(observer);
        self.index_operations();
        for event in &self.runner.history().events()[known_events..] {
            if let HistoryEvent::Returned(index) = event {
                self.ended_since_input.push(self.operation_refs[*index]);
            }
        }
        step
    }

    /// Returns the operations that have ended since the last input that was transcribed.
    pub(super) fn ended_since_input(&self) -> &[OperationRef] {
        &self.ended_since_input
    }

    /// Applies the input of a step now, unless it is impossible in this run.
    pub fn apply(&mut self, step: &ScriptStep) {
        let input = match (&step.input, &step.message) {
            (Input::Message { id, fate }, Some(message)) => {
                let Some(found) = message.best_match(*id, *fate, self.world()) else {
                    return;
                };
                Input::Message {
                    id: found.id,
                    fate: *fate,
                }
            }
            // The input names a message that wasn't in flight even in the original run, so there is nothing to repeat.
            (Input::Message { .. }, None) => return,
            // Epochs must be consecutive, and this run may have skipped an earlier view, so assign a new epoch.
            (Input::View { view, to }, _) => {
                let epoch = self
                    .runner
                    .sim()
                    .newest_view()
                    .map_or(view.epoch, |newest| newest.epoch + 1);
                Input::View {
                    view: ShardView { epoch, ..view.clone() },
                    to: to.clone(),
                }
            }
            (input, _) => input.clone(),
        };

        // The simulator may refuse the input, which is fine. For example, a server that has not crashed in this run
        // can't restart.
        let _refused = self.runner.act(input, &mut ());
        self.index_operations();
    }

    /// Runs up to the moment `to` of the original run, plus `self.delay`, and then waits for the operations in `after`
    /// to end. The time spent waiting is added to `self.delay`, so later steps are postponed, too.
    pub fn advance(&mut self, to: Moment, after: &[OperationRef]) {
        let due = Moment {
            time: to.time + self.delay,
            ..to
        };
        self.run_to(due);
        self.wait(after, due.time + self.reply_timeout);
        self.delay += self.world().now().since(due.time);
    }

    /// Runs up to the moment `due` of this run, unless it reaches a limit first.
    pub(super) fn run_to(&mut self, due: Moment) {
        while self.execute_next(due, &mut ()) {}
        if !self.is_cut_short() {
            self.runner.advance_to(due, &mut ());
        }
    }

    /// Runs until all `operations` have ended, but not beyond `until`.
    pub fn wait(&mut self, operations: &[OperationRef], until: Time) {
        for operation in operations {
            while self.outcome(*operation).is_none() && self.execute_next(until.into(), &mut ()) {}
        }
    }

    /// Applies a step. If the step acts on a message, first waits for a matching message to be in flight, and skips the
    /// step if none is sent within [`MESSAGE_TIMEOUT`]. The time spent waiting is added to `self.delay`.
    pub(super) fn apply_when_ready(&mut self, step: &ScriptStep) {
        if let Input::Message { id, fate } = step.input
            && let Some(message) = &step.message
        {
            let is_in_flight = |world: &World| {
                message
                    .best_match(id, fate, world)
                    .is_some_and(|found| found.is_same_type)
            };
            let start = self.world().now();
            let deadline = Moment::from(start + MESSAGE_TIMEOUT);
            while !is_in_flight(self.world()) && self.execute_next(deadline, &mut ()) {}

            self.delay += self.world().now().since(start);
            if !is_in_flight(self.world()) {
                return;
            }
        }
        self.apply(step);
    }

    /// Executes the next input or event. Returns `false` if none is due by `until`, or if the run has reached a limit.
    pub(super) fn execute_next(&mut self, until: Moment, observer: &mut dyn Observer) -> bool {
        let is_due = !self.is_cut_short() && self.runner.has_step_by(until);
        if is_due {
            self.runner.step(observer);
        }
        self.index_operations();
        is_due
    }

    /// Assigns references to the operations that have begun since this method last ran.
    fn index_operations(&mut self) {
        while let Some(operation) = self.runner.history().operations().get(self.operation_refs.len()) {
            let source = OperationSource {
                client: operation.client(),
                is_open_traffic: is_open_traffic(operation),
            };
            let indices = self.by_source.entry(source).or_default();
            let reference = OperationRef {
                source,
                nth: indices.len(),
            };
            indices.push(self.operation_refs.len());
            self.operation_refs.push(reference);
        }
    }

    /// Whether the run has reached one of its limits on events, and therefore executes no more of them.
    pub fn is_cut_short(&self) -> bool {
        let world = self.world();
        world.events() >= self.events_max
            || world.moment().events > self.burst_max
            || world.pending_event_count() > self.burst_max as usize
    }

    pub(super) fn has_applied_inputs(&self) -> bool {
        !self.runner.inputs().is_empty()
    }

    /// Returns the world of the new run.
    pub fn world(&self) -> &World {
        self.runner.world()
    }

    /// Returns the operations of the new run so far.
    pub fn operations(&self) -> &[Operation] {
        self.runner.history().operations()
    }

    /// Returns the index of an operation in this run's history, or `None` if the operation has not begun.
    pub fn history_index(&self, operation: OperationRef) -> Option<usize> {
        self.by_source.get(&operation.source)?.get(operation.nth).copied()
    }

    /// Returns the outcome of an operation in this run, or `None` if the operation has not ended.
    pub fn outcome(&self, operation: OperationRef) -> Option<&Outcome> {
        self.operations()[self.history_index(operation)?]
            .ended
            .as_ref()
            .map(|ended| &ended.outcome)
    }

    pub(super) fn into_recording(self) -> Recording {
        let (recording, _history) = self.runner.finish();
        recording
    }
}
