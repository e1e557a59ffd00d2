//! Says what is wrong with a run, and what prevents it. How it came about is told by its [story](crate::story).
//!
//! - `contradiction` finds what contradicts the reply, from what clients saw.
//! - `path` finds the few messages that show it on the stage.
//! - `remedy` looks for an option or a store that guarantees what broke, and `experiments` replays the run there.
//! - `words` makes the sentences. Nothing else does, and no decision depends on them.
//!
//! No part knows a protocol. It reads the status and the values of servers, and the claims of the store.
//!
//! Only a run that [`is_small`] gets steps: shrink a longer one first.

mod contradiction;
mod experiments;
mod path;
mod record;
mod remedy;
mod words;

use alloc::vec::Vec;

pub use contradiction::{Contradiction, KnownBy};
use kvs_check::Budget;
use kvs_process::data::SortedSet;
use kvs_process::model::Outcome;
use kvs_process::options::{OptionSpec, OptionValue};
use kvs_process::store::{ClusterConfig, Fault, Guarantee, Names, StoreInfo};
use kvs_process::time::Time;
pub use path::{Hop, HopRole};

use self::experiments::Lab;
use self::record::{Record, Sightings};
use super::{Anomaly, CheckedRun, Judge};
use crate::{Fate, Input, Operation, Recording};

/// What is wrong with a run, and what prevents it.
#[derive(Clone, Debug)]
pub struct Explanation {
    /// The anomaly.
    pub anomaly: Anomaly,
    /// What contradicts the reply.
    pub contradiction: Contradiction,
    /// The way from the client that wrote to the client that got the wrong answer.
    pub path: Vec<Hop>,
    /// The option or store that prevents the anomaly, if one was found.
    pub remedy: Option<Fix>,
    /// Whether the run [is small](is_small).
    pub is_small: bool,
    /// If the store claims the guarantee: the faults of the run that end the claim.
    claim: Option<SortedSet<Fault>>,
    /// Whether these faults don't excuse a lost write, because it came after them.
    is_after_faults: bool,
    recording: Recording,
    names: Names,
    /// The operations of the run up to the anomaly.
    operations: Vec<Operation>,
    seen: Sightings,
}

/// A change that prevents an anomaly, with the replay that shows it.
#[derive(Clone, Debug)]
pub struct Fix {
    /// The change.
    pub change: FixKind,
    /// The same requests and faults after the change.
    pub experiment: Experiment,
    /// If the changed store claims the guarantee: the faults of the run that end the claim.
    claim: Option<SortedSet<Fault>>,
}

/// The change of a [`Fix`].
#[derive(Clone, Debug)]
pub enum FixKind {
    /// An option gets this value.
    Option(&'static OptionSpec, OptionValue),
    /// Another store guarantees what broke.
    Store {
        /// The store.
        store: StoreInfo,
        /// The number of faults that it can't have, such as the loss of a message that it doesn't send.
        left_out: usize,
    },
}

/// A replay of the same requests with a change.
#[derive(Clone, Debug)]
pub struct Experiment {
    /// The run.
    pub recording: Recording,
    /// The instant that corresponds to the anomaly.
    pub at: Time,
    /// How it ends.
    pub ending: ExperimentResult,
}

/// How an experiment ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExperimentResult {
    /// With the same anomaly.
    Recurs,
    /// These operations of the explained run have other outcomes. None: the client still waits.
    Replies(Vec<(usize, Option<Outcome>)>),
    /// The client of this operation never sends it, because it waits for an earlier reply.
    Unsent(usize),
    /// The replies are the same, but they are in an order that the guarantee allows.
    Allowed,
    /// Without the anomaly. The replies can't be compared, because the requests differ, or end early.
    Gone,
    /// The write is not lost.
    Kept,
    /// The replicas are equal.
    Converged,
}

impl ExperimentResult {
    /// Whether a client is left without an answer.
    fn is_silent(&self) -> bool {
        match self {
            Self::Replies(replies) => replies.iter().any(|(_, outcome)| !matches!(outcome, Some(Outcome::Ok(_)))),
            ending => matches!(ending, Self::Unsent(_)),
        }
    }
}

/// The most inputs of a small run.
const SMALL_INPUTS_MAX: usize = 40;

/// Whether a run is small enough to be told step by step: up to an instant, it has few inputs and no random traffic.
pub fn is_small(recording: &Recording, until: Time) -> bool {
    let inputs = recording.inputs().iter().take_while(|(at, _)| at.time <= until);
    // In a run of moves, each message that arrives is an input.
    let counted = inputs.filter(|(_, input)| !matches!(input, Input::Message { fate: Fate::Deliver, .. }));
    counted.count() <= SMALL_INPUTS_MAX && !recording.has_traffic(until)
}

impl Explanation {
    /// Explains an anomaly of a recording. Returns None if the recording has no such operation.
    pub fn new(recording: &Recording, anomaly: &Anomaly) -> Option<Self> {
        let record = Record::new(recording, anomaly);
        let outline = Self::observe(recording, &record, anomaly)?;
        let remedy = remedy::find(&mut Lab::new(&record, &outline));
        Some(Self { remedy, seen: record.seen, ..outline })
    }

    /// Finds only what is wrong, without a remedy. Takes at most two replays.
    pub fn outline(recording: &Recording, anomaly: &Anomaly) -> Option<Self> {
        let record = Record::new(recording, anomaly);
        let outline = Self::observe(recording, &record, anomaly)?;
        Some(Self { seen: record.seen, ..outline })
    }

    fn observe(recording: &Recording, record: &Record, anomaly: &Anomaly) -> Option<Self> {
        let (config, run) = (&recording.config, record.run.run());
        run.operations().get(anomaly.subject)?;
        // The check that found the anomaly may have looked at one key only.
        let same = Judge::new(config).anomaly(&run, Budget::LIVE);
        let same = same.filter(|found| (found.subject, found.kind) == (anomaly.subject, anomaly.kind));
        let anomaly = Anomaly { at: anomaly.at, ..same.unwrap_or_else(|| anomaly.clone()) };
        let contradiction = Contradiction::of(&run, &anomaly);
        let is_small = is_small(recording, anomaly.at);
        let is_after_faults = anomaly.guarantee == Guarantee::Durability
            && Judge::new(config)
                .judge_only(anomaly.guarantee, &run, Budget::LIVE)
                .is_some_and(|found| found.is_breach());
        Some(Self {
            is_after_faults,
            path: path::find(record, &anomaly, &contradiction, is_small),
            remedy: None,
            is_small,
            claim: claim(&run, config, anomaly.guarantee),
            recording: recording.clone(),
            names: Names::new(config),
            operations: run.operations().to_vec(),
            seen: Sightings::default(),
            anomaly,
            contradiction,
        })
    }

    fn config(&self) -> &ClusterConfig {
        &self.recording.config
    }
}

/// Returns the faults of a run that end a store's claim about a guarantee. None if the store doesn't claim it.
fn claim(run: &CheckedRun<'_>, config: &ClusterConfig, guarantee: Guarantee) -> Option<SortedSet<Fault>> {
    let (claim, mut ended_by) = Judge::new(config).claim(run, guarantee)?;
    // A server that loses its disk also crashes, and that may be enough.
    if ended_by.contains(&Fault::Wipe) && claim.ended_by.contains(&Fault::Crash) {
        ended_by.insert(Fault::Crash);
    }
    Some(ended_by)
}
