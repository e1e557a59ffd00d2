//! The author's plan for a scene, from which its stage knows how much room to keep.

use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::{Input, Recording};

/// The runs that an author has written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Story {
    /// The first run, and maybe a second with a fix or another ending.
    pub runs: Vec<StoryRun>,
    /// Each set of notes that is shown at some time.
    pub notes: Vec<Vec<(NodeId, String)>>,
    /// The solutions to all tasks.
    pub solutions: Vec<Input>,
}

/// One run of a [`Story`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoryRun {
    pub(super) stops: Vec<(Time, Recording)>,
    /// The clients that make a request after the setup.
    pub(super) later_clients: Vec<NodeId>,
}

impl StoryRun {
    /// Describes a run by its stops: a time, and the recording up to there. The first is the end of the setup.
    pub fn new(stops: Vec<(Time, Recording)>) -> Self {
        let start = stops.first().map_or(Time::ZERO, |(time, _)| *time);
        let inputs = stops.last().map_or(&[][..], |(_, recording)| recording.inputs());
        let later_calls = inputs.iter().filter_map(|(at, input)| match input {
            Input::Call { client, .. } if at.time >= start => Some(*client),
            _ => None,
        });
        Self {
            later_clients: later_calls.collect(),
            stops,
        }
    }

    /// Returns when the setup ends.
    pub(super) fn start(&self) -> Time {
        self.stops.first().map_or(Time::ZERO, |(time, _)| *time)
    }

    /// Returns the recording of the whole run.
    pub(super) fn recording(&self) -> Option<&Recording> {
        self.stops.last().map(|(_, recording)| recording)
    }
}
