//! Shrinks a finding: tells the [shrinker](crate::shrink) which runs break the same guarantee or invariant.

use alloc::sync::Arc;

use kvs_process::time::Span;
use kvs_process::zoo::Architecture;

use super::{Breach, CustomSearch, Finding, Progress, RunCheck, STALL, first_found, stall};
use crate::check::Anomaly;
use crate::check::explain::is_small;
use crate::edit::without_traffic;
use crate::shrink::{Shrinker, event_cost};
use crate::{Recording, Runner};

/// Shrinks a run while it still breaks the same guarantee or invariant. Calls `may_go_on` after every attempt; false
/// stops and returns the smallest run so far.
pub fn shrink(finding: &Finding, may_go_on: &mut dyn FnMut(&Progress) -> bool) -> Finding {
    shrink_with(finding, None, Goal::Shortest, may_go_on)
}

/// Like [`shrink`], with the checks of the custom search that has made the finding.
pub fn shrink_custom(
    finding: &Finding,
    search: &Arc<dyn CustomSearch>,
    may_go_on: &mut dyn FnMut(&Progress) -> bool,
) -> Finding {
    shrink_with(finding, Some(search), Goal::Shortest, may_go_on)
}

/// Returns a [small](is_small) run that is made of a long one's requests and faults, and that breaks the same guarantee
/// as its anomaly. It may do so in another way. None if shrinking doesn't find one.
pub fn shrink_anomaly(recording: &Recording, anomaly: &Anomaly) -> Option<Finding> {
    /// The number of events after which shrinking gives up, counted as if each attempt were as long as the run.
    const EVENTS_MAX: u64 = 20_000_000;
    let events = Runner::until(recording.clone(), anomaly.at).world().events();
    let mut check = RunCheck::for_goal(&recording.architecture, anomaly.guarantee);
    let found = first_found(&mut check, recording, anomaly.at)?;
    let small = shrink_with(&found, None, Goal::FewInputs, &mut |progress| progress.tried * events < EVENTS_MAX);
    (small.anomaly().is_some() && is_small(&small.recording, small.at)).then_some(small)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Goal {
    FewInputs,
    /// Few inputs and few events.
    Shortest,
}

fn shrink_with(
    finding: &Finding,
    custom: Option<&Arc<dyn CustomSearch>>,
    goal: Goal,
    may_go_on: &mut dyn FnMut(&Progress) -> bool,
) -> Finding {
    /// The budget for the steps of all replays of an interpreted store. More would take minutes.
    const STEPS_MAX: u64 = 1_000_000;
    /// The number of seeds with which calls are tried in place of random traffic.
    const SEEDS_FOR_CALLS: u64 = 8;
    if finding.breach.name() == STALL {
        return stall::shrink(finding, custom, may_go_on);
    }
    let store = &finding.recording.architecture;
    let has_budget = store.protocol.source().is_some();
    let start = |recording, at| match goal {
        Goal::Shortest => Shrinker::new(recording, at),
        Goal::FewInputs => Shrinker::new(recording, at).without_tightening(),
    };
    let mut shrinker = start(finding.recording.clone(), finding.at);
    let (mut best, mut steps) = (finding.clone(), 0_u32);
    let mut seeds = 0..SEEDS_FOR_CALLS;
    while !has_budget || u64::from(steps) * event_cost(store) <= STEPS_MAX {
        if shrinker.is_done() {
            let Some(calls) = seeds.next().and_then(|nth| with_calls_for_traffic(&best, nth)) else { break };
            let replays = shrinker.replays;
            shrinker = start(calls, best.at + Span::from_secs(1));
            shrinker.replays = replays;
        }
        let mut latest = None;
        shrinker.attempt(&mut |recording, until| {
            let mut check = match custom {
                Some(search) => RunCheck::custom(&recording.architecture, search),
                None => check_for(&finding.breach, &recording.architecture),
            };
            let found = first_found(&mut check, recording, until);
            steps = steps.saturating_add(check.steps);
            let found = latest.insert(found.filter(|found| found.breach.name() == finding.breach.name())?);
            found.recording.truncate(found.at.into());
            Some(found.at)
        });
        if let Some(found) = latest.filter(|found| found.at == shrinker.at && found.recording == shrinker.best) {
            best = found;
        }
        if !may_go_on(&Progress { tried: shrinker.replays, inputs: best.recording.inputs().len() }) {
            break;
        }
    }
    best.recording.truncate(best.at.into());
    best
}

/// Returns a check that finds breaches of this kind.
pub(crate) fn check_for(breach: &Breach, store: &Architecture) -> RunCheck {
    match breach {
        Breach::Invariant(_) => RunCheck::new(store, true),
        Breach::Claim(..) => RunCheck::new(store, false),
        Breach::Goal(goal, _) => RunCheck::for_goal(store, *goal),
    }
}

/// Returns a run that breaks a guarantee with calls in place of its random traffic, because only such a run can be
/// explained. The seed is its own if `nth_seed` is 0. None if it has no traffic, or too much.
fn with_calls_for_traffic(finding: &Finding, nth_seed: u64) -> Option<Recording> {
    const INPUTS_MAX: usize = 500;
    if matches!(finding.breach, Breach::Invariant(_)) || !finding.recording.has_traffic(finding.at) {
        return None;
    }
    let mut calls = without_traffic(&finding.recording, finding.at);
    calls.seed = calls.seed.wrapping_add(nth_seed);
    (calls.inputs().len() <= INPUTS_MAX).then_some(calls)
}
