//! Records runs and plays them back.
//!
//! The simulation is deterministic, so a [`Recording`] needs no events: the configuration, the seed and the timed
//! inputs determine all of them. A [`Replay`] is a position in such a run. It doesn't own the recording, so that many
//! replays can share one.

use alloc::vec::Vec;

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;

use crate::world::{Moment, Observer};
use crate::{Input, Refusal, Sim};

/// All that is needed to repeat a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recording {
    /// The store and its environment.
    pub config: ClusterConfig,
    /// The seed of all random streams.
    pub seed: u64,
    inputs: Vec<(Moment, Input)>,
}

impl Recording {
    /// Creates a recording without inputs.
    pub fn new(config: ClusterConfig, seed: u64) -> Self {
        Self {
            config,
            seed,
            inputs: Vec::new(),
        }
    }

    /// Whether `other` is the same run, at most with further inputs.
    pub fn leads_to(&self, other: &Self) -> bool {
        self.config == other.config && self.seed == other.seed && other.inputs.starts_with(&self.inputs)
    }

    /// Returns the inputs with their moments, in order.
    pub fn inputs(&self) -> &[(Moment, Input)] {
        &self.inputs
    }

    /// Returns the clients that the inputs tell to make a request, in the order of their IDs.
    pub fn requesting_clients(&self) -> Vec<NodeId> {
        let is_call_of = |input: &Input, id: NodeId| matches!(input, Input::Call { client, .. } if *client == id);
        let has_call = |client: &NodeId| self.inputs().iter().any(|(_, input)| is_call_of(input, *client));
        self.config.client_ids().filter(has_call).collect()
    }

    /// Returns the key of all requests, if there are any and they have the same. Generated requests choose their own.
    pub fn only_key(&self) -> Option<&Key> {
        let mut keys = self.inputs().iter().filter_map(|(_, input)| match input {
            Input::Call { call, .. } => Some(call.op.key()),
            _ => input.makes_requests().then_some(None),
        });
        let first = keys.next()??;
        keys.all(|key| key == Some(first)).then_some(first)
    }

    /// Whether an input at or before `until` turns on random traffic.
    pub fn has_traffic(&self, until: Time) -> bool {
        self.inputs
            .iter()
            .take_while(|(at, _)| at.time <= until)
            .any(|(_, input)| matches!(input, Input::Traffic(Some(_)) | Input::OpenTraffic(Some(_))))
    }

    /// Adds `input` at `moment`, and removes all later inputs, because the run takes a different course from there on.
    pub fn record(&mut self, moment: Moment, input: Input) {
        self.truncate(moment);
        self.inputs.push((moment, input));
    }

    /// Replaces all inputs from index `index` on. Returns the old ones.
    pub fn swap_tail(&mut self, index: usize, tail: Vec<(Moment, Input)>) -> Vec<(Moment, Input)> {
        let old = self.inputs.split_off(index.min(self.inputs.len()));
        self.inputs.extend(tail);
        old
    }

    /// Removes all inputs after a moment.
    pub fn truncate(&mut self, moment: Moment) {
        self.inputs
            .truncate(self.inputs.partition_point(|(at, _)| *at <= moment));
    }
}

/// A simulation that follows a recording. Cloning is cheap, so clones can serve as snapshots to go back to.
#[derive(Clone)]
pub struct Replay {
    sim: Sim,
    inputs_done: usize,
}

impl Replay {
    /// Starts the run from its beginning.
    pub fn new(recording: &Recording, observer: &mut dyn Observer) -> Self {
        Self {
            sim: Sim::new(&recording.config, recording.seed, observer),
            inputs_done: 0,
        }
    }

    /// Returns the simulation at the current moment.
    pub fn sim(&self) -> &Sim {
        &self.sim
    }

    pub(crate) fn sim_mut(&mut self) -> &mut Sim {
        &mut self.sim
    }

    /// Returns the current moment.
    pub fn moment(&self) -> Moment {
        self.sim.world().moment()
    }

    /// Applies an input now and records it. Removes all inputs recorded for later. On an error, nothing changes.
    pub fn act(&mut self, recording: &mut Recording, input: Input, observer: &mut dyn Observer) -> Result<(), Refusal> {
        self.sim.apply(&input, observer)?;

        // Truncate by index and not by moment, to also remove inputs at the current moment that were not applied yet.
        recording.inputs.truncate(self.inputs_done);

        // In an edited run, an input may be recorded after, say, the fifth event of an instant that now has only three.
        // Move such inputs back to the current moment, so that the recording stays sorted.
        let now = self.moment();
        let latest_first = recording.inputs.iter_mut().rev();
        for (moment, _) in latest_first.take_while(|(moment, _)| *moment > now) {
            *moment = now;
        }

        recording.inputs.push((now, input));
        self.inputs_done = recording.inputs.len();
        Ok(())
    }

    /// Returns the number of inputs applied so far.
    pub fn inputs_done(&self) -> usize {
        self.inputs_done
    }

    /// Returns the number of events and inputs so far, which identifies a position in the run.
    pub fn progress(&self) -> u64 {
        self.sim.world().events() + self.inputs_done as u64
    }

    /// Returns the moment of the next input or event; None if there is none.
    pub fn next_moment(&mut self, recording: &Recording) -> Option<Moment> {
        match self.next_input(recording) {
            Some((at, _)) => Some(*at),
            None => self.sim.next_moment(),
        }
    }

    /// Returns the next input with its moment, if it comes before the next event.
    pub fn next_input<'a>(&mut self, recording: &'a Recording) -> Option<&'a (Moment, Input)> {
        let input = recording.inputs.get(self.inputs_done)?;
        self.sim
            .next_moment()
            .is_none_or(|event| input.0 < event)
            .then_some(input)
    }

    /// Executes the next input or event, whichever comes first. Returns false if there is none.
    pub fn step(&mut self, recording: &Recording, observer: &mut dyn Observer) -> bool {
        match self.next_input(recording) {
            Some((at, input)) => {
                self.apply_recorded(*at, input, observer);
                true
            }
            None => self.sim.step(observer),
        }
    }

    /// Executes all inputs and events up to and including a moment.
    pub fn advance_to_moment(&mut self, until: Moment, recording: &Recording, observer: &mut dyn Observer) {
        while let Some((at, input)) = recording.inputs.get(self.inputs_done)
            && *at <= until
        {
            self.apply_recorded(*at, input, observer);
        }
        self.sim.advance_to_moment(until, observer);
    }

    /// Executes all inputs and events up to and including `until`.
    pub fn advance_to(&mut self, until: Time, recording: &Recording, observer: &mut dyn Observer) {
        self.advance_to_moment(until.into(), recording, observer);
    }

    fn apply_recorded(&mut self, at: Moment, input: &Input, observer: &mut dyn Observer) {
        self.sim.advance_to_moment(at, observer);
        // Refused inputs are never recorded, so a refusal here means that the recording was edited or comes from
        // another build. Skipping the input stays closest to the original run.
        let _refused = self.sim.apply(input, observer);
        self.inputs_done += 1;
    }
}
