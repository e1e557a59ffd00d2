//! Explains an [`Anomaly`] in a run, such as a stale read or a lost write.
//!
//! An [`Explanation`] gives the evidence that the store has misbehaved, and suggests an option or another store that
//! would prevent it. For a step-by-step account of the run, see [`story`](crate::story) instead.
//!
//! The submodules divide the work as follows:
//!
//! - `original` replays the run up to its anomaly, and notes which server answered each request.
//! - `contradiction` finds what contradicts the wrong reply, with the help of `stale_read` and `operations`.
//! - `path` finds the few messages that show the anomaly in a picture of the cluster.
//! - `fix` looks for changes to the store's `options`, or for another store, that prevent the anomaly. Each candidate
//!   has to pass `experiments`, which replay the run with it, and a search through random runs.
//! - `words` turns the results into sentences. No decision depends on that text.
//!
//! None of these modules knows a specific protocol. They rely on the status and the values of servers, and on the
//! claims of the store.
//!
//! Only a run that [`is_small`] is explained in full, so shrink a longer run first.

mod contradiction;
mod experiments;
mod fix;
mod operations;
mod options;
mod original;
mod path;
mod stale_read;
mod words;

use alloc::vec::Vec;
use core::fmt;

use kvs_check::Budget;
use kvs_process::data::SortedSet;
use kvs_process::model::Outcome;
use kvs_process::options::{OptionSpec, OptionValue};
use kvs_process::store::{ClusterConfig, Fault, Guarantee, Names, StoreInfo};
use kvs_process::time::Time;
use kvs_sim::check::{Anomaly, CheckedRun, Judge, implied_durability};
use kvs_sim::{Fate, Input, Operation, Recording};

pub use self::contradiction::{Contradiction, ReplicaValues};
use self::experiments::Experimenter;
pub(crate) use self::options::{disjoint_quorums, follows_rules};
pub use self::options::{harmless_resets, safety_resets, with_changes};
use self::original::{OriginalRun, RequestRoutes};
pub use self::path::{Hop, HopRole};
pub use self::stale_read::{MissedWrite, WriteEvidence};

/// An explanation of an anomaly in a run: the evidence for it, and a way to prevent it.
#[derive(Clone, Debug)]
pub struct Explanation {
    /// The anomaly that is being explained.
    pub anomaly: Anomaly,
    /// The simplest fact that shows the anomaly, such as a confirmed write that a read has missed.
    pub contradiction: Contradiction,
    /// The messages between the client that wrote a value and the client that got the wrong answer.
    pub path: Vec<Hop>,
    /// The option or store that prevents the anomaly, if one was found.
    pub fix: Option<Fix>,
    /// Whether the run is [small enough](is_small) to be described step by step.
    pub is_small: bool,
    /// The faults in this run that void the store's claim to the broken guarantee. `None` if the store never claims
    /// that guarantee.
    claim_ended_by: Option<SortedSet<Fault>>,
    /// Whether the anomaly is a lost write that no fault excuses, because the write came after all faults.
    is_after_faults: bool,
    recording: Recording,
    names: Names,
    /// The operations of the run up to the anomaly.
    operations: Vec<Operation>,
    routes: RequestRoutes,
}

/// Searches the random runs of a changed store, given the original run. Returns the number of runs if they all pass.
pub type FixSearch = fn(&ClusterConfig, &Recording) -> Option<u32>;

/// A change that prevents an anomaly, or at least avoids it in this run.
#[derive(Clone, Debug)]
pub struct Fix {
    /// The option or the store to switch to.
    pub change: FixKind,
    /// A replay of the same requests and faults with the change applied.
    pub experiment: Experiment,
    /// The number of random runs that the changed store has passed. `None` if the change only avoids the anomaly in
    /// this run.
    pub runs_passed: Option<u32>,
    /// The faults in this run that void the changed store's claim to the broken guarantee. `None` if the changed store
    /// doesn't claim that guarantee.
    claim_ended_by: Option<SortedSet<Fault>>,
}

/// What a [`Fix`] changes.
#[derive(Clone, Debug)]
pub enum FixKind {
    /// Change options. The changes of both lists were tested together.
    Options {
        /// The changes without which a test has failed.
        needed: Vec<OptionChange>,
        /// The changes that restore a default, such as a safety rule, although no test has failed without them.
        precautions: Vec<OptionChange>,
    },
    /// Use another store, which has the guarantee that was broken.
    Store {
        /// The store.
        store: StoreInfo,
        /// The number of faults that the replay omits because they don't apply to this store, such as the loss of a
        /// message that it never sends.
        left_out: usize,
    },
}

/// A new value for an option.
#[derive(Clone, Copy, Debug)]
pub struct OptionChange {
    /// The option.
    pub option: &'static OptionSpec,
    /// Its new value.
    pub value: OptionValue,
}

impl fmt::Display for OptionChange {
    /// Writes the change as a schedule has it, such as `journal=on`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.option.name, self.value)
    }
}

impl PartialEq for OptionChange {
    fn eq(&self, other: &Self) -> bool {
        self.option.name == other.option.name && self.value == other.value
    }
}

/// A replay of a run's requests and faults with a different option or store.
#[derive(Clone, Debug)]
pub struct Experiment {
    /// The recording of the replay, with the changed store.
    pub recording: Recording,
    /// The time in the replay that corresponds to the anomaly in the original run.
    pub at: Time,
    /// How the replay compares with the original run.
    pub result: ExperimentResult,
}

/// How an experiment ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExperimentResult {
    /// The same anomaly happens again.
    Recurs,
    /// The anomaly is gone because clients get different replies. Holds the one or two replies that best show this.
    Replies(Vec<ReplayedReply>),
    /// The operation with this index is never sent in the replay, because its client still waits for an earlier reply.
    Unsent(usize),
    /// The replies are the same, but they are in an order that the guarantee allows.
    Allowed,
    /// The anomaly is gone, but the replies can't be compared, because the requests differ or end early.
    Gone,
    /// The write that the original run has lost survives in the replay.
    Kept,
    /// The replicas, which differ in the original run, end up equal in the replay.
    Converged,
}

/// What an operation of the original run returns in a replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplayedReply {
    /// The index of the operation in the history of the original run.
    pub operation: usize,
    /// Its outcome in the replay, or `None` if its client is still waiting.
    pub outcome: Option<Outcome>,
}

impl ExperimentResult {
    /// Whether a client is left without an answer.
    fn lacks_answer(&self) -> bool {
        match self {
            Self::Replies(replies) => replies
                .iter()
                .any(|reply| !matches!(reply.outcome, Some(Outcome::Ok(_)))),
            Self::Unsent(_) => true,
            _ => false,
        }
    }
}

/// The maximum number of inputs in a small run.
const SMALL_INPUTS_MAX: usize = 40;

/// Whether a run is small enough to be described step by step: up to `until`, it has few inputs and no random traffic.
pub fn is_small(recording: &Recording, until: Time) -> bool {
    let inputs = recording.inputs().iter().take_while(|(at, _)| at.time <= until);
    // Don't count inputs that merely deliver a message, because a run that is driven by hand has one for every message.
    let counted = inputs.filter(|(_, input)| {
        !matches!(
            input,
            Input::Message {
                fate: Fate::Deliver,
                ..
            }
        )
    });
    counted.count() <= SMALL_INPUTS_MAX && !recording.has_traffic(until)
}

impl Explanation {
    /// Finds what is wrong, without looking for a fix. Takes at most two replays. Returns `None` if the anomaly's
    /// subject is not in the recording.
    ///
    /// One wrong answer often breaks several guarantees. The explanation is about the one that a [`Judge`] chooses.
    pub fn outline(recording: &Recording, anomaly: &Anomaly) -> Option<Self> {
        let original = OriginalRun::new(recording, anomaly);
        let judged = judge_again(&original, anomaly).unwrap_or_else(|| anomaly.clone());
        Self::new(recording, original, judged)
    }

    /// Like [`outline`](Self::outline), but keeps the anomaly's guarantee, because a check of it has failed.
    pub fn of_violation(recording: &Recording, anomaly: &Anomaly) -> Option<Self> {
        let original = OriginalRun::new(recording, anomaly);
        let mut anomaly = anomaly.clone();
        // The proof against a weaker guarantee also holds against this one, and is simpler.
        if let Some(judged) = judge_again(&original, &anomaly)
            && (judged.guarantee == anomaly.guarantee || anomaly.guarantee.implied().contains(&judged.guarantee))
        {
            anomaly.operations = judged.operations;
        }
        Self::new(recording, original, anomaly)
    }

    /// Looks for a [`Fix`], which can take a few seconds. The usual `search` is
    /// `search_after_fix` of `kvs-search`.
    #[must_use]
    pub fn with_fix(self, search: FixSearch) -> Self {
        let original = OriginalRun::new(&self.recording, &self.anomaly);
        let fix = fix::find(Experimenter::new(&original, &self), search);
        Self { fix, ..self }
    }

    fn new(recording: &Recording, original: OriginalRun, anomaly: Anomaly) -> Option<Self> {
        let config = &recording.config;
        let run = original.run.checked_run();
        if anomaly.subject >= run.operations().len() {
            return None;
        }

        let contradiction = Contradiction::find(&run, &anomaly);
        let is_small = is_small(recording, anomaly.at);
        let is_after_faults = anomaly.guarantee == Guarantee::Durability
            && Judge::new(config)
                .judge_only(anomaly.guarantee, &run, Budget::LIVE)
                .is_some_and(|judgment| judgment.is_breach());

        Some(Self {
            is_after_faults,
            path: path::find(&original, &anomaly, &contradiction, is_small),
            fix: None,
            is_small,
            claim_ended_by: faults_ending_claim(&run, config, anomaly.guarantee),
            recording: recording.clone(),
            names: Names::new(config),
            operations: run.operations().to_vec(),
            routes: original.routes,
            anomaly,
            contradiction,
        })
    }

    fn config(&self) -> &ClusterConfig {
        &self.recording.config
    }
}

/// Checks the whole history, because the check that found the anomaly may have looked at only one key. Returns the
/// result if it is the same anomaly.
fn judge_again(original: &OriginalRun, anomaly: &Anomaly) -> Option<Anomaly> {
    let judged = Judge::new(original.config()).anomaly(&original.run.checked_run(), Budget::LIVE)?;
    let is_same = judged.subject == anomaly.subject && judged.kind == anomaly.kind;
    is_same.then_some(Anomaly {
        at: anomaly.at,
        ..judged
    })
}

/// Returns the faults in `run` that void the claim that `config` makes to `guarantee`. Returns `None` if `config`
/// doesn't claim that guarantee.
fn faults_ending_claim(run: &CheckedRun<'_>, config: &ClusterConfig, guarantee: Guarantee) -> Option<SortedSet<Fault>> {
    if guarantee == Guarantee::Durability && implied_durability(config).is_some() {
        return faults_ending_claim(run, config, Guarantee::Linearizability);
    }
    let (claim, mut ended_by) = Judge::new(config).claim(run, guarantee)?;
    // A server that loses its disk also crashes. So if a crash alone voids the claim, list the crash, too.
    if ended_by.contains(&Fault::Wipe) && claim.ended_by.contains(&Fault::Crash) {
        ended_by.insert(Fault::Crash);
    }
    Some(ended_by)
}
