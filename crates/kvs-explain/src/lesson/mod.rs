//! The facts about how a request or a fault turns out. There is no prose here: `narrator/lesson` words them.
//!
//! An [`Ending`] has what clients see. It comes from the same look ahead as the rounds, which an `EndingWatch`
//! observes. A [`Lesson`] adds what they can't see, from the world at the moment at which it is told.

mod blind_spot;
mod choice;
mod consequence;
mod fault;
mod owners;
mod request;
mod stakes;

use alloc::boxed::Box;
use alloc::vec::Vec;

use kvs_process::time::Time;
use kvs_sim::{Input, Recording, WorkMeter};

pub use self::blind_spot::BlindSpot;
pub(crate) use self::choice::is_safe;
pub use self::choice::{Choice, Proposal};
pub use self::consequence::{ConfirmedWrite, Conflict, Consequence, ReplicaGroup, Staleness};
use self::fault::FaultWatch;
pub use self::fault::{Access, Coping, FaultEnding};
use self::request::RequestWatch;
pub use self::request::{
    Basis, Blocker, Circumstance, Cost, Delay, Principle, Reply, RequestEnd, RequestEnding, Spread,
};
use self::stakes::Stakes;
use crate::events::Recorder;

/// How the user's latest action has turned out. Its facts stand side by side, so that none hides another.
#[derive(Clone, Debug)]
pub struct Lesson<'a> {
    /// The outcome that the clients can see.
    pub ending: &'a Ending,
    /// The facts that are hidden from them, the gravest first.
    pub consequences: Vec<Consequence>,
    /// A fact about the log that not even the servers can see.
    pub choice: Option<&'a Choice>,
}

/// How an episode ends for the clients, if the run gets no further input.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Ending {
    /// With the result of the latest request.
    Request(RequestEnding),
    /// With what clients can do after the latest fault.
    Fault(Box<FaultEnding>),
    /// Without a conclusion, as after a new shard map.
    #[default]
    Open,
}

impl Ending {
    /// Whether the latest request gets no reply, unless something changes.
    pub fn is_stuck(&self) -> bool {
        matches!(self, Self::Request(request) if request.reply().is_none())
    }
}

/// Observes a look ahead, and finds the ending of its last action.
pub(crate) struct EndingWatch<'a> {
    recording: &'a Recording,
    /// The time of the last action.
    time: Time,
    /// The index of the episode's first input.
    first: usize,
    /// The index of the latest call among the inputs, if the episode has one.
    call: Option<usize>,
    /// If the episode ends with some faults of one instant, the index of the first.
    fault: Option<usize>,
    request_watch: Option<RequestWatch<'a>>,
    fault_watch: Option<FaultWatch>,
    stakes: Stakes,
}

impl<'a> EndingWatch<'a> {
    /// Watches the episode of the inputs with the indices `first` to `last`, which is its last action.
    pub(crate) fn new(recording: &'a Recording, first: usize, last: usize) -> Self {
        let inputs = recording.inputs();
        let time = inputs[last].0.time;
        let is_last_fault = |index: &usize| inputs[*index].0.time == time && FaultEnding::follows(&inputs[*index].1);
        Self {
            recording,
            time,
            first,
            call: (first..=last).rfind(|index| matches!(inputs[*index].1, Input::Call { .. })),
            fault: (first..=last).rev().take_while(is_last_fault).last(),
            request_watch: None,
            fault_watch: None,
            stakes: Stakes::default(),
        }
    }

    /// Begins to watch the call or the fault if it is the recorder's next step.
    pub(crate) fn before_step(&mut self, recorder: &mut Recorder<'_>) {
        let Some((_, input)) = recorder.replay.next_input(self.recording) else {
            return;
        };
        if let Input::Crash(server) | Input::Wipe(server) = input
            && recorder.replay.inputs_done() >= self.first
        {
            self.stakes.note_crash(*server, recorder.world());
        }

        let index = Some(recorder.replay.inputs_done());
        if index == self.call {
            self.request_watch = RequestWatch::new(recorder, self.recording);
        } else if index == self.fault {
            self.fault_watch = Some(FaultWatch::new(recorder));
        }
    }

    /// Notes the step with this index, which the recorder has just added.
    pub(crate) fn after_step(&mut self, index: usize, recorder: &Recorder<'_>, makes_progress: bool) {
        if recorder.log.steps[index].is_intervention() && recorder.replay.inputs_done() > self.first {
            self.stakes.note_conflicts(&self.recording.config, recorder.world());
        }
        if let Some(watch) = &mut self.request_watch {
            watch.note_step(index, recorder);
        }
        if let Some(watch) = &mut self.fault_watch {
            watch.note_step(index, recorder, makes_progress);
        }
    }

    /// Returns the ending of the latest request, unless that is over by the time of a later action. `settled` is the
    /// time up to which nothing more happens, or `None` if the look ahead was cut short. `work` is what
    /// the look ahead has spent, and leaves less for trial requests.
    pub(crate) fn finish(self, recorder: &Recorder<'_>, settled: Option<Time>, work: WorkMeter) -> Ending {
        if let Some(watch) = self.request_watch
            && !watch.is_over_by_later_action(self.time)
        {
            let request = watch.finish(recorder, settled, self.stakes);
            return request.map_or(Ending::Open, Ending::Request);
        }
        let fault = self
            .fault_watch
            .map(|watch| watch.finish(recorder, self.recording, work, self.stakes));
        fault.map(Box::new).map_or(Ending::Open, Ending::Fault)
    }
}
