//! Compares stores under the same faults: which guarantees held, and which clients were served. All results come from
//! runs that can be replayed.
//!
//! A [`ScenarioRun`] is one run of a [`ScenarioInputs`], but with random traffic. Clients only read for two seconds after the
//! faults. Then the store settles, and the run is judged.
//!
//! A trial says nothing about cost, because random traffic differs between stores: with transactions, most of its
//! operations are steps that need no message. [`cost`] gives every store the same requests.

use alloc::vec::Vec;

use kvs_check::{Budget, Verdict};
use kvs_process::message::Traffic;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::{Span, Time};

pub use super::{FaultScenario, ServedTime};
use super::{Measurements, ScenarioInputs};
use crate::check::{CheckedRun, Judge, Judgment, settling_time};
use crate::{Input, Recording};

/// When the final reads end.
const READ_UNTIL: Time = Time::from_us(11_000_000);

/// The fault scenarios that stores are compared under.
pub const SURVEYED: [FaultScenario; 6] = [
    FaultScenario::Calm,
    FaultScenario::Lossy,
    FaultScenario::Slow,
    FaultScenario::Cut,
    FaultScenario::OneDown,
    FaultScenario::MostDown,
];

/// Describes in one sentence what happens in a scenario.
pub fn meaning(scenario: FaultScenario) -> &'static str {
    match scenario {
        FaultScenario::Calm => "No faults.",
        FaultScenario::Lossy => "For five seconds, 15% of all messages are lost, and 5% arrive twice.",
        FaultScenario::Slow => {
            "For five seconds, the servers at one of three sites take 100 ms longer per message. That overloads a \
             busy server."
        }
        FaultScenario::Cut => {
            "For five seconds, one of three sites is cut off: a third of the servers, and one client."
        }
        FaultScenario::OneDown => "The servers at one of three sites crash and restart five seconds later.",
        FaultScenario::MostDown => "The servers at two of three sites crash and restart five seconds later.",
        FaultScenario::DataCenterDown => {
            "The servers at one of two sites (at least half of the cluster) crash and restart five seconds later."
        }
        FaultScenario::All => "Sites are cut off, crash or pause, and messages get lost.",
    }
}

/// The consistency level that clients observed. Stronger levels compare as greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConsistencyLevel {
    /// None of the other levels.
    Nothing,
    /// Eventual consistency: replicas became equal, and each acknowledged write was kept or replaced.
    Eventual,
    /// All four session guarantees: each client read its own writes, never went back to older data, and saw writes in
    /// order.
    Sessions,
    /// Causal consistency: a client that saw a write also saw the writes that it depends on.
    Causal,
    /// Sequential consistency: one order explains all replies and keeps each client's own order.
    Sequential,
    /// Linearizability: the store behaved like a single copy.
    Linearizable,
}

impl ConsistencyLevel {
    /// All levels, the strongest first.
    pub const ALL: [Self; 6] =
        [Self::Linearizable, Self::Sequential, Self::Causal, Self::Sessions, Self::Eventual, Self::Nothing];

    /// Returns its name in a table.
    pub fn title(self) -> &'static str {
        match self {
            Self::Nothing => "None of these",
            Self::Eventual => "Eventual",
            Self::Sessions => "Sessions",
            Self::Causal => "Causal",
            Self::Sequential => "Sequential",
            Self::Linearizable => "Linearizable",
        }
    }

    /// The guarantees that must hold for this level.
    fn needs(self) -> &'static [Guarantee] {
        match self {
            Self::Nothing => &[],
            Self::Eventual => &[Guarantee::Convergence],
            Self::Sessions => &[
                Guarantee::ReadYourWrites,
                Guarantee::MonotonicReads,
                Guarantee::MonotonicWrites,
                Guarantee::WritesFollowReads,
            ],
            Self::Causal => &[Guarantee::CausalConsistency],
            Self::Sequential => &[Guarantee::SequentialConsistency],
            Self::Linearizable => &[Guarantee::Linearizability],
        }
    }
}

/// A run under a fault scenario, with its results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioRun {
    /// The run.
    pub recording: Recording,
    /// The strongest level that held.
    pub level: ConsistencyLevel,
    /// Whether no stronger level is undecided.
    pub is_sure: bool,
    /// The time in which clients were served: one entry for all clients; for a partition, first the minority side, then
    /// the rest.
    pub served: Vec<ServedTime>,
    /// Whether every acknowledged write was kept; None if unknown.
    pub durable: Option<bool>,
}

/// Returns the worst run of a scenario over several seeds, with the served time of all runs added up. A single run may
/// be lucky.
pub fn worst(
    config: &ClusterConfig,
    scenario: FaultScenario,
    seeds: impl IntoIterator<Item = u64>,
) -> Option<ScenarioRun> {
    let mut worst: Option<ScenarioRun> = None;
    for seed in seeds {
        let trial = trial(config, scenario, seed);
        worst = Some(match worst {
            None => trial,
            Some(known) => {
                let is_worse =
                    (trial.level, trial.durable != Some(false)) < (known.level, known.durable != Some(false));
                let both = known.served.iter().zip(&trial.served);
                let served =
                    both.map(|(one, other)| ServedTime { of: one.of + other.of, served: one.served + other.served });
                ScenarioRun { served: served.collect(), ..if is_worse { trial.clone() } else { known.clone() } }
            }
        });
    }
    worst
}

/// Runs a store under a fault scenario and judges it.
pub fn trial(config: &ClusterConfig, scenario: FaultScenario, seed: u64) -> ScenarioRun {
    let recording = ScenarioInputs::new(scenario, seed).recording_with(config, traffic());
    let (Measurements { served, .. }, mut runner) =
        Measurements::with_runner(recording.clone(), ScenarioInputs::FAULTS_UNTIL, ScenarioInputs::LENGTH);
    // Open requests are answered or time out; then replicas get time to settle.
    runner.advance_to(READ_UNTIL + Span::from_secs(20) + settling_time(config), &mut ());
    let budget = Budget { steps: 2_000_000, ..Budget::LIVE };
    let judgements = Judge::new(runner.config()).judge(&CheckedRun::so_far(&runner), budget);
    let (level, is_sure) = level(&judgements);
    let durable = judgements.iter().find(|judgement| judgement.guarantee == Guarantee::Durability);
    let durable = durable.and_then(|judgement| match judgement.verdict {
        Verdict::Holds => Some(true),
        Verdict::Broken(_) => Some(false),
        Verdict::Undecided(_) => None,
    });
    ScenarioRun { level, is_sure, served, durable, recording }
}

/// Measures a store with the requests of a [`ScenarioInputs`], as the page's comparison does.
pub fn cost(config: &ClusterConfig, scenario: FaultScenario, seed: u64) -> Measurements {
    let recording = ScenarioInputs::new(scenario, seed).recording(config);
    Measurements::of(&recording, Time::ZERO + ScenarioInputs::LENGTH, ScenarioInputs::LENGTH)
}

/// Returns the requests of all clients: random ones until the faults end, then reads. A link to them is short.
fn traffic() -> impl Iterator<Item = (Time, Input)> {
    let random = |reads_percent| Some(Traffic { every: Span::from_ms(100), keys: 12, reads_percent });
    let changes = [(Time::ZERO, random(50)), (ScenarioInputs::FAULTS_UNTIL, random(100)), (READ_UNTIL, None)];
    changes.into_iter().map(|(at, traffic)| (at, Input::Traffic(traffic)))
}

/// Returns the strongest level that holds, and whether no stronger one is undecided.
fn level(judgements: &[Judgment]) -> (ConsistencyLevel, bool) {
    let mut is_sure = true;
    for level in ConsistencyLevel::ALL {
        // Strictly serializable transactions behave like a single copy, too.
        let is_strict =
            |guarantee| level == ConsistencyLevel::Linearizable && guarantee == Guarantee::StrictSerializability;
        let is_needed = |guarantee| level.needs().contains(&guarantee) || is_strict(guarantee);
        let of_level = || judgements.iter().filter(|judgement| is_needed(judgement.guarantee));
        // Guarantees that don't apply to a store are not judged, and the store doesn't reach a level that needs them.
        if of_level().count() < level.needs().len() || of_level().any(|judgement| judgement.verdict.is_broken()) {
            continue;
        }
        if of_level().all(|judgement| judgement.verdict == Verdict::Holds) {
            return (level, is_sure);
        }
        is_sure = false;
    }
    (ConsistencyLevel::Nothing, is_sure)
}
