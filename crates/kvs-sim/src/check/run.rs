//! A run as the checks see it: the world, the history of clients, and the inputs so far.

use alloc::vec::Vec;

use kvs_process::model::{KVSResponse, Key, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;

use crate::edit::Rerun;
use crate::world::{MessageStatus, Moment, World};
use crate::{History, HistoryEvent, Input, Operation, OperationEnd, Runner};

/// A run up to its current moment.
#[derive(Clone, Copy)]
pub struct CheckedRun<'a> {
    /// The store and its options.
    pub config: &'a ClusterConfig,
    /// The world as it is now.
    pub world: &'a World,
    /// The clients' calls and returns. Only the first [`events`](Self::events) of them have happened by now.
    pub history: &'a History,
    /// The number of history events that have happened.
    pub events: usize,
    /// The inputs so far (faults, calls, settings), with their times.
    pub inputs: &'a [(Moment, Input)],
    /// The time of the last input or client event.
    pub quiet_since: Time,
}

impl<'a> CheckedRun<'a> {
    /// Creates a view of a run in which the first `events` events of `history` have happened.
    pub fn new(
        config: &'a ClusterConfig,
        world: &'a World,
        history: &'a History,
        events: usize,
        inputs: &'a [(Moment, Input)],
    ) -> Self {
        let last_event = events.checked_sub(1).and_then(|last| history.events().get(last));
        let last_event_time = last_event.map(|event| event_time(history, *event));
        let last_input_time = inputs.last().map(|(moment, _)| moment.time);
        let quiet_since = last_event_time.max(last_input_time).unwrap_or(Time::ZERO);
        Self {
            config,
            world,
            history,
            events,
            inputs,
            quiet_since,
        }
    }

    /// Creates a view of everything that `runner` has executed so far.
    pub fn so_far(runner: &'a Runner) -> Self {
        let history = runner.history();
        Self::new(
            runner.config(),
            runner.world(),
            history,
            history.events().len(),
            runner.inputs(),
        )
    }

    /// Returns the calls and returns that have happened.
    pub fn events_so_far(&self) -> &'a [HistoryEvent] {
        let events = self.history.events();
        &events[..self.events.min(events.len())]
    }

    /// Returns the operations that have begun.
    pub fn operations(&self) -> &'a [Operation] {
        if self.events >= self.history.events().len() {
            return self.history.operations();
        }
        let begun = self
            .events_so_far()
            .iter()
            .filter(|event| matches!(event, HistoryEvent::Called(_)))
            .count();
        &self.history.operations()[..begun]
    }

    /// Returns how an operation ended, if it has ended by now.
    pub fn ended(&self, index: usize) -> Option<&'a OperationEnd> {
        // Because we compare times and not event indices, an operation that returns later within the current instant
        // already counts as ended. That makes no difference to the callers.
        let ended = self.history.operations().get(index)?.ended.as_ref()?;
        (ended.at <= self.world.now()).then_some(ended)
    }

    /// Returns the operations that write a key, as indices into the history.
    pub(super) fn writes_of(&self, key: &Key) -> Vec<usize> {
        let operations = self.operations().iter().enumerate();
        operations
            .filter(|(_, operation)| operation.op().writes(key))
            .map(|(index, _)| index)
            .collect()
    }
}

impl Rerun {
    /// Returns the run so far, as input for the checkers.
    pub fn checked_run(&self) -> CheckedRun<'_> {
        CheckedRun::so_far(&self.runner)
    }
}

fn event_time(history: &History, event: HistoryEvent) -> Time {
    match event {
        HistoryEvent::Called(index) => history.operations()[index].called,
        HistoryEvent::Returned(index) => {
            let operation = &history.operations()[index];
            operation.ended.as_ref().map_or(operation.called, |ended| ended.at)
        }
    }
}

/// Returns the time and the content of an operation's reply, unless the operation got no reply or was refused.
pub fn successful_reply(operation: &Operation) -> Option<(Time, &KVSResponse)> {
    let ended = operation.ended.as_ref()?;
    match &ended.outcome {
        Outcome::Ok(response) if response.refusal().is_none() => Some((ended.at, response)),
        _ => None,
    }
}

/// Whether a server has refused the operation.
pub fn is_refused(operation: &Operation) -> bool {
    operation.ended.as_ref().is_some_and(|ended| ended.outcome.is_refused())
}

/// Whether a node is neither down nor paused.
pub(super) fn is_running(world: &World, node: NodeId) -> bool {
    world.is_up(node) && !world.is_paused(node)
}

/// Whether any message is on hold in the network, waiting to be released.
pub(super) fn has_held_messages(world: &World) -> bool {
    world
        .in_flight()
        .iter()
        .any(|(_, status, _)| *status == MessageStatus::Held)
}
