//! Compares stores under the same faults: which guarantees held, and which clients were served. All results come from
//! runs that can be replayed.
//!
//! [`run_scenario`] combines the faults of a scenario with random traffic. When the faults end, clients stop writing,
//! and keep reading for two more seconds. Then the store gets time to settle, and the history is checked.
//!
//! Such a run can't be used to compare costs, because random traffic differs between stores. With transactions, for
//! example, most operations need no message. So [`measure_cost`] makes a separate run, with the same requests for every
//! store.

use alloc::vec::Vec;
use core::iter;

use kvs_check::{Budget, Verdict};
use kvs_process::message::Traffic;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::{Span, Time};

pub use super::{FaultScenario, ServedTime};
use super::{Measurements, ScenarioInputs, served};
use crate::check::{CheckedRun, Judge, Judgment, settling_time};
use crate::{Input, Recording, Runner};

/// When clients stop reading. Between the end of the faults and this time, they send only reads.
const READ_UNTIL: Time = Time::from_us(11_000_000);
/// How long the last requests get to be answered or to time out.
const DRAIN_TIME: Span = Span::from_secs(20);
/// The work that the consistency checks may spend on a run.
const CHECK_BUDGET: Budget = Budget {
    steps: 2_000_000,
    ..Budget::LIVE
};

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
    pub const ALL: [Self; 6] = [
        Self::Linearizable,
        Self::Sequential,
        Self::Causal,
        Self::Sessions,
        Self::Eventual,
        Self::Nothing,
    ];

    /// Returns the name of the level, as tables show it.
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
    fn required_guarantees(self) -> &'static [Guarantee] {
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

    /// Whether a run with these judgments has reached this level. Returns `None` if a check was undecided.
    fn is_reached(self, judgments: &[Judgment]) -> Option<bool> {
        let required = self.required_guarantees();
        let mut verdicts = Vec::new();
        for judgment in judgments {
            // Strictly serializable transactions behave like a single copy, too.
            let is_equivalent = self == Self::Linearizable && judgment.guarantee == Guarantee::StrictSerializability;
            if is_equivalent || required.contains(&judgment.guarantee) {
                verdicts.push(&judgment.verdict);
            }
        }

        // A guarantee that doesn't apply to the store has no verdict, which rules out the levels that require it.
        if verdicts.len() < required.len() || verdicts.iter().any(|verdict| verdict.is_broken()) {
            Some(false)
        } else if verdicts.iter().all(|verdict| **verdict == Verdict::Holds) {
            Some(true)
        } else {
            None
        }
    }
}

/// A run under a fault scenario, with its results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioRun {
    /// The recording from which the run can be replayed.
    pub recording: Recording,
    /// The strongest level that held.
    pub level: ConsistencyLevel,
    /// Whether all levels stronger than `level` were ruled out. If a check was undecided, this is false, and `level`
    /// may be too low.
    pub is_sure: bool,
    /// The time during which clients were served. There is one entry for all clients, except that a partition has two:
    /// first the minority side, then the majority.
    pub served: Vec<ServedTime>,
    /// Whether every acknowledged write was kept; `None` if unknown.
    pub durable: Option<bool>,
}

impl ScenarioRun {
    /// Combines two runs as [`worst_run`] describes.
    fn combine(self, other: Self) -> Self {
        let served = iter::zip(&self.served, &other.served)
            .map(|(one, other)| ServedTime {
                total: one.total + other.total,
                served: one.served + other.served,
            })
            .collect();
        let durable = match (self.durable, other.durable) {
            (Some(false), _) | (_, Some(false)) => Some(false),
            (None, _) | (_, None) => None,
            (Some(true), Some(true)) => Some(true),
        };
        let weaker = if other.level < self.level { other } else { self };
        Self {
            served,
            durable,
            ..weaker
        }
    }
}

/// Runs a scenario with several seeds, because a single run may be lucky. Returns `None` if there are no seeds.
///
/// The result is the run with the weakest consistency level. But its served time is the sum over all runs, and it is
/// only durable if all runs are.
pub fn worst_run(
    config: &ClusterConfig,
    scenario: FaultScenario,
    seeds: impl IntoIterator<Item = u64>,
) -> Option<ScenarioRun> {
    seeds
        .into_iter()
        .map(|seed| run_scenario(config, scenario, seed))
        .reduce(ScenarioRun::combine)
}

/// Runs a store under a fault scenario, and checks which guarantees it has kept.
pub fn run_scenario(config: &ClusterConfig, scenario: FaultScenario, seed: u64) -> ScenarioRun {
    let recording = ScenarioInputs::new(scenario, seed).recording_with(config, traffic());
    let mut runner = Runner::new(recording.clone(), &mut ());
    runner.advance_to(ScenarioInputs::FAULTS_UNTIL, &mut ());
    let served = served(&recording, runner.history(), ScenarioInputs::FAULTS_UNTIL);
    runner.advance_to(READ_UNTIL + DRAIN_TIME + settling_time(config), &mut ());
    let judgments = Judge::new(runner.config()).judge(&CheckedRun::so_far(&runner), CHECK_BUDGET);

    let level = ConsistencyLevel::ALL
        .into_iter()
        .find(|level| level.is_reached(&judgments) == Some(true))
        .unwrap_or(ConsistencyLevel::Nothing);
    let mut stronger_levels = ConsistencyLevel::ALL.into_iter().filter(|other| *other > level);
    let is_sure = stronger_levels.all(|stronger| stronger.is_reached(&judgments) == Some(false));
    ScenarioRun {
        recording,
        level,
        is_sure,
        served,
        durable: is_durable(&judgments),
    }
}

/// Measures a store with the fixed requests of [`ScenarioInputs`].
pub fn measure_cost(config: &ClusterConfig, scenario: FaultScenario, seed: u64) -> Measurements {
    let recording = ScenarioInputs::new(scenario, seed).recording(config);
    Measurements::from_recording(&recording, Time::ZERO + ScenarioInputs::LENGTH)
}

/// Returns the clients' workload: random reads and writes until the faults end, then only reads until [`READ_UNTIL`].
///
/// A run can be shared as a URL, which encodes all of its inputs. To keep that URL short, the workload consists of
/// three [`Input::Traffic`] settings from which the requests are generated, instead of one input per request.
fn traffic() -> impl Iterator<Item = (Time, Input)> {
    let mixed = Traffic {
        every: Span::from_ms(100),
        keys: 12,
        reads_percent: 50,
    };
    let only_reads = Traffic {
        reads_percent: 100,
        ..mixed
    };
    let inputs = [
        (Time::ZERO, Input::Traffic(Some(mixed))),
        (ScenarioInputs::FAULTS_UNTIL, Input::Traffic(Some(only_reads))),
        (READ_UNTIL, Input::Traffic(None)),
    ];
    inputs.into_iter()
}

fn is_durable(judgments: &[Judgment]) -> Option<bool> {
    let durability = judgments
        .iter()
        .find(|judgment| judgment.guarantee == Guarantee::Durability)?;
    match durability.verdict {
        Verdict::Holds => Some(true),
        Verdict::Broken(_) => Some(false),
        Verdict::Undecided(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(level: ConsistencyLevel, durable: Option<bool>) -> ScenarioRun {
        ScenarioRun {
            recording: Recording::new(kvs_core::stores::local::store().config(), 0),
            level,
            is_sure: true,
            served: Vec::new(),
            durable,
        }
    }

    #[test]
    fn a_less_consistent_run_does_not_hide_a_lost_write() {
        for durable in [Some(false), None] {
            let weak = run(ConsistencyLevel::Eventual, Some(true));
            let strong = run(ConsistencyLevel::Causal, durable);
            let expected = run(ConsistencyLevel::Eventual, durable);
            assert_eq!(weak.clone().combine(strong.clone()), expected);
            assert_eq!(strong.combine(weak), expected);
        }
    }
}
