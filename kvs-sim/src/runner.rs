use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};

use crate::world::{Moment, Observer, World};
use crate::{History, Input, Recording, Refusal, Replay, Sim};

/// Plays a run, and keeps its inputs and its history.
///
/// Schedules, random searches, comparisons and stress runs only choose the inputs. So each of their runs is a
/// [`Recording`], which the page can open and which prints as a schedule. An `observer` sees the events, too; `&mut ()`
/// is none.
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
        Self { recording, replay, history }
    }

    /// Plays a recording up to and including an instant.
    pub fn until(recording: Recording, until: Time) -> Self {
        let mut runner = Self::new(recording, &mut ());
        runner.advance_to(until, &mut ());
        runner
    }

    /// Returns the recording, with the inputs that are still to come.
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

    /// Returns the present state, which is cheap to copy.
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

    /// Returns the world, for changes that the recording doesn't repeat.
    pub(crate) fn world_mut(&mut self) -> &mut World {
        self.replay.sim_mut().world_mut()
    }

    /// Returns the simulated time.
    pub fn now(&self) -> Time {
        self.world().now()
    }

    /// Applies an input now and records it. Removes all inputs recorded for later. On an error, nothing changes.
    pub fn act(&mut self, input: Input, observer: &mut dyn Observer) -> Result<(), Refusal> {
        self.replay.act(&mut self.recording, input, &mut (observer, &mut self.history))
    }

    /// Returns the moment of the next input or event; None if there is none.
    pub fn next_moment(&mut self) -> Option<Moment> {
        self.replay.next_moment(&self.recording)
    }

    /// Returns the next input with its moment, if it comes before the next event.
    pub fn next_input(&mut self) -> Option<(Moment, Input)> {
        self.replay.next_input(&self.recording).cloned()
    }

    /// Whether an input or event comes by this moment, or by the end of this instant.
    pub fn has_step_by(&mut self, until: impl Into<Moment>) -> bool {
        self.next_moment().is_some_and(|next| next <= until.into())
    }

    /// Executes the next input or event. Returns false if there is none.
    pub fn step(&mut self, observer: &mut dyn Observer) -> bool {
        self.replay.step(&self.recording, &mut (observer, &mut self.history))
    }

    /// Executes all inputs and events up to and including a moment or an instant.
    pub fn advance_to(&mut self, until: impl Into<Moment>, observer: &mut dyn Observer) {
        self.replay.advance_to_moment(until.into(), &self.recording, &mut (observer, &mut self.history));
    }

    /// Lets an idle client call an operation, and runs until it has ended. None if the store has no such operation, or
    /// after the timeout.
    pub fn call(
        &mut self,
        client: NodeId,
        op: KVSOperation,
        timeout: Span,
        observer: &mut dyn Observer,
    ) -> Option<Outcome> {
        let (index, until) = (self.history.operations().len(), self.now() + timeout);
        self.act(Input::Call { client, call: Call { op, to: None }.into() }, observer).ok()?;
        loop {
            if let Some(ended) = self.history.operations().get(index).and_then(|operation| operation.ended.as_ref()) {
                return Some(ended.outcome.clone());
            }
            if self.now() > until || !self.step(observer) {
                return None;
            }
        }
    }

    /// Continues with another recording, if that has the same store, seed and past. Otherwise changes nothing and
    /// returns false.
    pub fn follow(&mut self, other: &Recording) -> bool {
        let done = self.inputs();
        let has_same_past = (self.config(), self.recording.seed) == (&other.config, other.seed)
            && other.inputs().starts_with(done)
            && other.inputs().get(done.len()).is_none_or(|(at, _)| *at >= self.replay.moment());
        if has_same_past {
            self.recording.clone_from(other);
        }
        has_same_past
    }

    /// Ends the run.
    pub fn finish(self) -> (Recording, History) {
        (self.recording, self.history)
    }
}
