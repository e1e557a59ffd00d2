//! Shrinks a counterexample: tells the [shrinker](crate::shrink) which runs break the same guarantee or invariant.

use kvs_process::time::Span;

use super::{Counterexample, RunCheck, first_found, first_violation_of, stall};
use crate::check::explain::is_small;
use crate::check::{Anomaly, Property};
use crate::edit::without_traffic;
use crate::shrink::Shrinker;
use crate::{Recording, Runner};

/// The progress of shrinking.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Shrinking {
    /// The number of runs that were tried.
    pub tried: u64,
    /// The number of their steps, times the [cost](kvs_process::store::Testability::step_cost) of one.
    pub steps: u64,
    /// The number of inputs of the smallest run so far.
    pub inputs: usize,
}

/// Shrinks a run while it still fails [in the same way](crate::check::Violation::is_like), until it needs each of its
/// inputs. Calls `may_go_on` after every attempt; false stops and returns the smallest run so far.
pub fn shrink(counterexample: &Counterexample, may_go_on: &mut dyn FnMut(&Shrinking) -> bool) -> Counterexample {
    shrink_with(counterexample, Goal::Shortest, may_go_on)
}

/// Removes inputs of a run, until it needs each one to fail in the same way.
pub(crate) fn without_needless_inputs(counterexample: &Counterexample) -> Counterexample {
    shrink_with(counterexample, Goal::NeededInputs, &mut |_| true)
}

/// Returns a [small](is_small) run that is made of a long one's requests and faults, and that breaks the same guarantee
/// as its anomaly. It may do so in another way. None if shrinking doesn't find one.
pub fn shrink_anomaly(recording: &Recording, anomaly: &Anomaly) -> Option<Counterexample> {
    /// The number of events after which shrinking gives up, counted as if each attempt were as long as the run.
    const EVENTS_MAX: u64 = 20_000_000;
    let events = Runner::until(recording.clone(), anomaly.at).world().events();
    let found = first_violation_of(anomaly.guarantee, recording, anomaly.at)?;
    let small = shrink_with(&found, Goal::FewInputs, &mut |progress| progress.tried * events < EVENTS_MAX);
    (small.anomaly().is_some() && is_small(&small.recording, small.at)).then_some(small)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Goal {
    /// No input can be removed.
    NeededInputs,
    FewInputs,
    /// Few inputs and few events.
    Shortest,
}

fn shrink_with(
    counterexample: &Counterexample,
    goal: Goal,
    may_go_on: &mut dyn FnMut(&Shrinking) -> bool,
) -> Counterexample {
    /// The budget for the steps of all replays. They take a few seconds. After them, only inputs are removed.
    const STEPS_MAX: u64 = 1_500_000;
    /// The most steps with that removal. Only a run with hundreds of inputs needs them.
    const STEPS_LIMIT: u64 = 6_000_000;
    /// The number of seeds with which calls are tried in place of random traffic.
    const SEEDS_FOR_CALLS: u64 = 8;
    if counterexample.violation.property == Property::Progress {
        return stall::shrink(counterexample, may_go_on);
    }
    let step_cost = counterexample.recording.config.testability().step_cost;
    let start = |recording, at| match goal {
        Goal::NeededInputs => Shrinker::new(recording, at).removing_only(),
        Goal::Shortest => Shrinker::new(recording, at),
        Goal::FewInputs => Shrinker::new(recording, at).without_tightening(),
    };
    let servers_min = servers_min(counterexample);
    let mut shrinker = start(counterexample.recording.clone(), counterexample.at);
    let (mut best, mut steps) = (counterexample.clone(), 0);
    let mut seeds = 0..SEEDS_FOR_CALLS;
    let mut is_finishing = goal == Goal::NeededInputs;
    while steps <= STEPS_LIMIT {
        if steps > STEPS_MAX && !is_finishing {
            is_finishing = true;
            shrinker = shrinker.removing_only();
        }
        if shrinker.is_done() {
            let Some(calls) = seeds.next().filter(|_| !is_finishing).and_then(|nth| with_calls_for_traffic(&best, nth))
            else {
                break;
            };
            let replays = shrinker.replays;
            shrinker = start(calls, best.at + Span::from_secs(1));
            shrinker.replays = replays;
        }
        let mut latest = None;
        shrinker.attempt(&mut |recording, until| {
            if recording.config.servers < servers_min {
                return None;
            }
            let mut check = RunCheck::for_property(counterexample.violation.property, &recording.config);
            let found = first_found(&mut check, recording, until);
            steps += check.steps * step_cost;
            let found = latest.insert(found.filter(|found| found.violation.is_like(&counterexample.violation))?);
            found.recording.truncate(found.at.into());
            Some(found.at)
        });
        if let Some(found) = latest.filter(|found| found.at == shrinker.at && found.recording == shrinker.best) {
            best = found;
        }
        if !may_go_on(&Shrinking { tried: shrinker.replays, steps, inputs: best.recording.inputs().len() }) {
            break;
        }
    }
    best.recording.truncate(best.at.into());
    best
}

/// Returns the number of servers that a shrunk run must keep. If a store with replicas lacks a guarantee, a run with a
/// single server wouldn't show why.
fn servers_min(counterexample: &Counterexample) -> u32 {
    let is_about_guarantee = counterexample.violation.property.guarantee().is_some();
    if is_about_guarantee { counterexample.recording.config.servers.min(2) } else { 1 }
}

/// Returns a run with calls in place of its random traffic, because only such a run can be told and
/// explained. The seed is its own if `nth_seed` is 0. None if it has no traffic, or too much.
fn with_calls_for_traffic(counterexample: &Counterexample, nth_seed: u64) -> Option<Recording> {
    const INPUTS_MAX: usize = 500;
    if !counterexample.recording.has_traffic(counterexample.at) {
        return None;
    }
    let mut calls = without_traffic(&counterexample.recording, counterexample.at);
    calls.seed = calls.seed.wrapping_add(nth_seed);
    (calls.inputs().len() <= INPUTS_MAX).then_some(calls)
}
