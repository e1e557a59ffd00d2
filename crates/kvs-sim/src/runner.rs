//! The usual way to drive a simulation: a [`Runner`] combines a recording, its replay and the history of its clients.

use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};

use crate::world::{Moment, Observer, World};
use crate::{History, Input, Recording, Refusal, Replay, Sim};

/// Plays a run, and keeps its inputs and its history.
///
/// Schedules, random searches, comparisons and stress runs all use a runner, and differ only in the inputs they choose.
/// Each of their runs is therefore a [`Recording`], which can be opened in the playground or printed as a schedule.
///
/// Methods that execute events report them to an `observer`. Pass `&mut ()` to ignore them.
#[derive(Clone)]
pub struct Runner {
    recording: Recording,
    replay: Replay,
    history: History,
}

impl Runner {
    /// Starts a run at its beginning. The recorded inputs are applied as their time comes.
    pub fn new(recording: Recording, observer: &mut dyn Observer) -> Self {
        let mut history = History::default();
        let replay = Replay::new(&recording, &mut (observer, &mut history));
        Self {
            recording,
            replay,
            history,
        }
    }

    /// Plays a recording up to and including an instant.
    pub fn until(recording: Recording, until: Time) -> Self {
        let mut runner = Self::new(recording, &mut ());
        runner.advance_to(until, &mut ());
        runner
    }

    /// Returns the recording, including the inputs that have not been applied yet.
    pub fn recording(&self) -> &Recording {
        &self.recording
    }

    /// Returns the store and its options.
    pub fn config(&self) -> &ClusterConfig {
        &self.recording.config
    }

    /// Returns the inputs that were applied.
    pub fn inputs(&self) -> &[(Moment, Input)] {
        &self.recording.inputs()[..self.replay.inputs_done()]
    }

    /// Returns the calls and returns so far.
    pub fn history(&self) -> &History {
        &self.history
    }

    /// Returns the current state of the run, which is cheap to clone.
    pub fn replay(&self) -> &Replay {
        &self.replay
    }

    /// Returns the simulation.
    pub fn sim(&self) -> &Sim {
        self.replay.sim()
    }

    /// Returns the nodes, links and disks.
    pub fn world(&self) -> &World {
        self.sim().world()
    }

    /// Returns the world for direct changes. They are not recorded, so a replay won't repeat them.
    pub fn world_mut(&mut self) -> &mut World {
        self.replay.sim_mut().world_mut()
    }

    /// Returns the running server that leads in the latest term.
    pub fn leader(&self) -> Option<NodeId> {
        self.world().leader()
    }

    /// Returns the simulated time.
    pub fn now(&self) -> Time {
        self.world().now()
    }

    /// Applies an input now and records it. Removes all inputs recorded for later. On an error, nothing changes.
    pub fn act(&mut self, input: Input, observer: &mut dyn Observer) -> Result<(), Refusal> {
        self.replay
            .act(&mut self.recording, input, &mut (observer, &mut self.history))
    }

    /// Returns the moment of the next input or event; None if there is none.
    pub fn next_moment(&mut self) -> Option<Moment> {
        self.replay.next_moment(&self.recording)
    }

    /// Returns the next input with its moment, if it comes before the next event.
    pub fn next_input(&mut self) -> Option<(Moment, Input)> {
        self.replay.next_input(&self.recording).cloned()
    }

    /// Whether an input or event is due at or before `until`. A plain [`Time`] includes all events at that time.
    pub fn has_step_by(&mut self, until: impl Into<Moment>) -> bool {
        self.next_moment().is_some_and(|next| next <= until.into())
    }

    /// Executes the next input or event. Returns false if there is none.
    pub fn step(&mut self, observer: &mut dyn Observer) -> bool {
        self.replay.step(&self.recording, &mut (observer, &mut self.history))
    }

    /// Executes all inputs and events up to and including a moment or an instant.
    pub fn advance_to(&mut self, until: impl Into<Moment>, observer: &mut dyn Observer) {
        self.replay
            .advance_to_moment(until.into(), &self.recording, &mut (observer, &mut self.history));
    }

    /// Makes an idle client call an operation, and runs until the operation ends. Returns `None` if the store has no
    /// such operation, or if it has not ended within `timeout`.
    pub fn call(
        &mut self,
        client: NodeId,
        op: KVSOperation,
        timeout: Span,
        observer: &mut dyn Observer,
    ) -> Option<Outcome> {
        let index = self.history.operations().len();
        let deadline = self.now() + timeout;
        let call = Call { op, to: None }.into();
        self.act(Input::Call { client, call }, observer).ok()?;

        loop {
            if let Some(operation) = self.history.operations().get(index)
                && let Some(ended) = &operation.ended
            {
                return Some(ended.outcome.clone());
            }
            if self.now() > deadline || !self.step(observer) {
                return None;
            }
        }
    }

    /// Switches to another recording that has the same store, the same seed and the same inputs up to now. Returns
    /// false and changes nothing if `other` differs in any of these.
    pub fn follow(&mut self, other: &Recording) -> bool {
        let applied = self.inputs();
        let has_same_start = *self.config() == other.config && self.recording.seed == other.seed;
        if !has_same_start || !other.inputs().starts_with(applied) {
            return false;
        }
        let has_missed_input = other
            .inputs()
            .get(applied.len())
            .is_some_and(|(at, _)| *at < self.replay.moment());
        if has_missed_input {
            return false;
        }

        self.recording.clone_from(other);
        true
    }

    /// Ends the run, and returns its recording and its history.
    pub fn finish(self) -> (Recording, History) {
        (self.recording, self.history)
    }
}
