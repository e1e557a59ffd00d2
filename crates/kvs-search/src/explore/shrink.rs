//! Shrinks a counterexample while preserving its violation.
//!
//! The [`Shrinker`] proposes smaller runs, but knows nothing about guarantees or invariants. This module replays each
//! proposal with the right checks, and limits the total work. The limits count simulation steps rather than real time,
//! so the result is the same on every machine.

use kvs_explain::anomaly::is_small;
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Anomaly, Property};
use kvs_sim::edit::without_traffic;
use kvs_sim::{Recording, Runner};

use super::{Counterexample, RunCheck, first_violation_of, replay_checked, stall};
use crate::shrink::{ShrinkProgress, Shrinker};

/// Once all replays together have taken this many steps (a few seconds of work), shrinking is limited to removing
/// inputs.
const SOFT_STEP_LIMIT: u64 = 1_500_000;
/// After this many steps, shrinking stops altogether. Only a run with hundreds of inputs gets this far.
const HARD_STEP_LIMIT: u64 = 6_000_000;

/// The number of seeds that are tried when random traffic is replaced with explicit calls.
const SEEDS_FOR_CALLS: u64 = 8;
/// The extra simulated time that a run gets to reproduce its failure after its random traffic is replaced with explicit
/// calls.
const SLACK_FOR_CALLS: Span = Span::from_secs(1);

/// Returns a smaller run that fails in the same way.
///
/// Calls `may_go_on` after every attempt. If that returns false, the result is the smallest run found so far.
pub fn shrink(counterexample: &Counterexample, may_go_on: &mut dyn FnMut(&ShrinkProgress) -> bool) -> Counterexample {
    shrink_with(counterexample, ShrinkGoal::Shortest, may_go_on)
}

/// Removes the inputs that a run doesn't need in order to fail in the same way, and changes nothing else.
pub(crate) fn without_needless_inputs(counterexample: &Counterexample) -> Counterexample {
    shrink_with(counterexample, ShrinkGoal::NeededInputs, &mut |_| true)
}

/// Shrinks a long run with an anomaly until it is [small enough](is_small) to be explained step by step. The result
/// breaks the same guarantee, but possibly in another way. Returns `None` if no such run is found.
pub fn shrink_anomaly(recording: &Recording, anomaly: &Anomaly) -> Option<Counterexample> {
    /// Shrinking gives up after simulating about this many events. Each attempt is assumed to take as many events as
    /// the original run.
    const EVENTS_MAX: u64 = 20_000_000;

    let events = Runner::until(recording.clone(), anomaly.at).world().events();
    let found = first_violation_of(anomaly.guarantee, recording, anomaly.at)?;
    let small = shrink_with(&found, ShrinkGoal::FewInputs, &mut |progress| {
        progress.tried * events < EVENTS_MAX
    });
    (small.anomaly().is_some() && is_small(&small.recording, small.at)).then_some(small)
}

/// How thoroughly a run is shrunk.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ShrinkGoal {
    /// Only removes inputs.
    NeededInputs,
    /// Removes inputs, and simplifies the remaining inputs and the cluster.
    FewInputs,
    /// Like `FewInputs`, but also searches for a run with fewer events. That search takes most of the shrinking time.
    Shortest,
}

impl ShrinkGoal {
    fn shrinker(self, recording: Recording, at: Time) -> Shrinker {
        let shrinker = Shrinker::new(recording, at);
        match self {
            Self::NeededInputs => shrinker.removing_only(),
            Self::FewInputs => shrinker.without_tightening(),
            Self::Shortest => shrinker,
        }
    }
}

fn shrink_with(
    counterexample: &Counterexample,
    goal: ShrinkGoal,
    may_go_on: &mut dyn FnMut(&ShrinkProgress) -> bool,
) -> Counterexample {
    if counterexample.violation.property == Property::Progress {
        return stall::shrink(counterexample, may_go_on);
    }

    let mut shrinker = goal.shrinker(counterexample.recording.clone(), counterexample.at);
    let mut best = counterexample.clone();
    let mut replayer = Replayer {
        original: counterexample,
        steps: 0,
    };
    let mut seed_offsets = 0..SEEDS_FOR_CALLS;
    let mut only_removes = goal == ShrinkGoal::NeededInputs;
    while replayer.steps <= HARD_STEP_LIMIT {
        if replayer.steps > SOFT_STEP_LIMIT && !only_removes {
            only_removes = true;
            shrinker = shrinker.removing_only();
        }
        if shrinker.is_done() {
            if only_removes {
                break;
            }
            // A run with random traffic can't be explained step by step, so replace the traffic with explicit calls and
            // shrink again. If that makes the failure disappear, the new shrinker soon finishes, and the loop comes
            // back here to try the next seed.
            let Some(seed_offset) = seed_offsets.next() else { break };
            let Some(recording) = with_calls_for_traffic(&best, seed_offset) else {
                break;
            };
            let replays = shrinker.replays;
            shrinker = goal.shrinker(recording, best.at + SLACK_FOR_CALLS);
            shrinker.replays = replays;
        }

        if let Some(smaller) = replayer.attempt(&mut shrinker) {
            best = smaller;
        }
        let progress = ShrinkProgress {
            tried: shrinker.replays,
            steps: replayer.steps,
            inputs: best.recording.inputs().len(),
        };
        if !may_go_on(&progress) {
            break;
        }
    }

    best.recording.truncate(best.at.into());
    best
}

/// Replays the runs that a [`Shrinker`] proposes, and counts the work that this takes.
struct Replayer<'a> {
    original: &'a Counterexample,
    /// The [weighted steps](ShrinkProgress::steps) of all replays so far.
    steps: u64,
}

impl Replayer<'_> {
    /// Lets the shrinker make one attempt. Returns the new counterexample if the attempt has succeeded.
    fn attempt(&mut self, shrinker: &mut Shrinker) -> Option<Counterexample> {
        let mut latest = None;
        shrinker.attempt(&mut |recording, until| {
            let found = self.reproduce(recording, until)?;
            let at = found.at;
            latest = Some(found);
            Some(at)
        });

        // Only return the run if the shrinker has adopted it as its best. The shrinker may reject a run that reproduces
        // the failure, for example for having more events.
        latest.filter(|found| found.at == shrinker.fails_at && found.recording == shrinker.best)
    }

    /// Replays a run up to `until`, and returns it as a counterexample if it fails in the same way as the original.
    fn reproduce(&mut self, recording: &Recording, until: Time) -> Option<Counterexample> {
        let original = self.original;
        if recording.config.servers < servers_min(original) {
            return None;
        }
        let mut check = RunCheck::for_property(original.violation.property, &recording.config);
        let found = replay_checked(&mut check, recording, until);
        self.steps += check.steps * original.recording.config.testability().step_cost;

        let mut found = found.filter(|found| found.violation.is_same_failure(&original.violation))?;
        found.recording.truncate(found.at.into());
        Some(found)
    }
}

/// Returns the number of servers that a shrunk run must keep. A run that breaks a guarantee is not shrunk below two,
/// because a single server wouldn't show why a replicated store lacks the guarantee.
fn servers_min(counterexample: &Counterexample) -> u32 {
    let is_about_guarantee = counterexample.violation.property.guarantee().is_some();
    if is_about_guarantee {
        counterexample.recording.config.servers.min(2)
    } else {
        1
    }
}

/// Replaces the random traffic of a run with explicit calls, and adds `seed_offset` to its seed. Returns `None` if the
/// run has no traffic, or if that would take too many calls.
fn with_calls_for_traffic(counterexample: &Counterexample, seed_offset: u64) -> Option<Recording> {
    const INPUTS_MAX: usize = 500;

    if !counterexample.recording.has_traffic(counterexample.at) {
        return None;
    }
    let mut recording = without_traffic(&counterexample.recording, counterexample.at);
    recording.seed = recording.seed.wrapping_add(seed_offset);
    (recording.inputs().len() <= INPUTS_MAX).then_some(recording)
}
