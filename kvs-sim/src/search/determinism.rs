//! Checks that a store does the same in each replay. Otherwise a report would mix several runs.

use alloc::string::String;

use kvs_process::process::NodeId;
use kvs_process::store::{Guarantee, Names};
use kvs_process::time::Time;

use crate::check::{PANIC, Property};
use crate::explore::{Counterexample, RandomRun, RandomRuns, RunCheck, first_found};
use crate::{Divergence, Recording, Runner, Trace, TraceEvent, first_difference};

/// Two replays can agree by luck, as with a `HashMap` of two entries.
const REPLAYS: u64 = 12;
/// The most steps of all replays. A run that has failed because it never ends must not hang here.
const STEPS_MAX: u64 = 30_000;

/// Replays a recording up to an instant, several times.
///
/// # Errors
///
/// If two replays differ, says where they part, and names the usual causes.
pub fn check_determinism(recording: &Recording, until: Time) -> Result<(), String> {
    let (first, steps) = replay(recording, until);
    let cost = steps.max(1) * recording.config.testability().step_cost;
    for _ in 0..(STEPS_MAX / cost).clamp(1, REPLAYS) {
        let (other, _) = replay(recording, until);
        if let Some(difference) = first_difference(first.entries(), other.entries()) {
            return Err(with_causes(&describe(&difference, &Names::new(&recording.config))));
        }
    }
    Ok(())
}

/// Like [`check_determinism`], and checks that a replay has the same violation.
///
/// # Errors
///
/// Says how the replays differ, and names the usual causes.
pub fn check_repeatable(found: &Counterexample) -> Result<(), String> {
    check_determinism(&found.recording, found.at)?;
    let property = found.violation.property;
    // The run of a stall ends long before its verdict, and a condition can panic outside of any step.
    // The servers' data is judged at the end of a phase, which a replay knows nothing of.
    if matches!(property, Property::Progress | Property::Invariant(PANIC))
        || matches!(property.guarantee(), Some(Guarantee::Convergence | Guarantee::Durability))
    {
        return Ok(());
    }
    let mut check = RunCheck::for_property(property, &found.recording.config);
    match first_found(&mut check, &found.recording, found.at) {
        Some(_) => Ok(()),
        None => Err(with_causes("the run passes when it is repeated")),
    }
}

/// Checks the run of a seed that has passed.
pub(super) fn check_seed(hunt: &RandomRuns, seed: u64) -> Result<(), String> {
    let (hunt, mut observer) = (hunt.with_options_of(seed), ());
    let mut run = RandomRun::new(&hunt, seed, &mut observer);
    match run.faults().and_then(|()| run.recover()) {
        Ok(()) => check_determinism(run.runner().recording(), run.runner().now()),
        Err(violation) => Err(with_causes(&format!("a run passed, but fails when it is repeated: {violation}"))),
    }
}

fn replay(recording: &Recording, until: Time) -> (Trace, u64) {
    let (mut trace, mut steps) = (Trace::default(), 0);
    let mut runner = Runner::new(recording.clone(), &mut trace);
    while steps < STEPS_MAX && runner.has_step_by(until) {
        runner.step(&mut trace);
        steps += 1;
    }
    (trace, steps)
}

fn with_causes(what: &str) -> String {
    format!(
        "your code isn't deterministic ({what}): take random numbers and the time only from the simulator, share no \
         state between runs, and don't iterate over a `HashMap` or `HashSet`. In async code, tokio's `select!` and \
         `watch` repeat only with `RUSTFLAGS=\"--cfg tokio_unstable\"`"
    )
}

fn describe(difference: &Divergence<'_>, names: &Names) -> String {
    let Some(entry) = difference.one.or(difference.other) else { return "two replays of a run differ".into() };
    let (node, what): (&NodeId, _) = match &entry.what {
        TraceEvent::Sent { from, message, .. } | TraceEvent::Lost { from, message, .. } => {
            (from, format!("sends {}", message.kind()))
        }
        TraceEvent::Fired { node, .. } => (node, "times out".into()),
        _ => return format!("two replays of a run differ at {}", difference.time),
    };
    format!("{} {what} differently in two replays of a run, at {}", names.name(*node), difference.time)
}
