//! Checks that a store behaves the same in every replay of a run.
//!
//! Shrinking and reporting replay a run many times. If a user's code isn't deterministic, for example because it
//! iterates over a `HashMap`, the report would mix up the events of different runs.

use alloc::boxed::Box;
use alloc::string::String;

use kvs_process::store::{Guarantee, Names};
use kvs_process::time::Time;
use kvs_sim::check::{PANIC, Property, Violation};
use kvs_sim::{Divergence, Recording, Runner, Trace, TraceEvent, first_difference};

use crate::explore::{Counterexample, RandomRun, RandomRuns, RunCheck, replay_checked};

/// The maximum number of replays that are compared with the first. One is not enough, because two replays can agree by
/// luck, as with a `HashMap` of two entries.
const REPLAYS_MAX: u64 = 12;
/// The number of steps that all replays together should take. A single replay also stops after this many, so that an
/// endless run can't hang the check.
const STEPS_MAX: u64 = 30_000;

/// A store has behaved differently in two replays of the same run. The message lists the usual causes.
#[derive(Debug, thiserror::Error)]
#[error(
    "your code isn't deterministic ({0}): take random numbers and the time only from the simulator, share no state \
     between runs, and don't iterate over a `HashMap` or `HashSet`. In async code, tokio's `select!` and `watch` \
     repeat only with `RUSTFLAGS=\"--cfg tokio_unstable\"`"
)]
pub struct Nondeterminism(ReplayMismatch);

#[derive(Debug, thiserror::Error)]
enum ReplayMismatch {
    #[error("{description}")]
    DifferentTraces { description: String },
    #[error("the run passes when it is repeated")]
    FailureVanished,
    #[error("a run passed, but fails when it is repeated: {0}")]
    FailureAppeared(Box<Violation>),
}

/// Replays a recording up to `until` several times, and compares the traces.
///
/// # Errors
///
/// Fails if two replays differ. The error describes the first difference.
pub fn check_determinism(recording: &Recording, until: Time) -> Result<(), Nondeterminism> {
    let (first, steps) = replay(recording, until);
    let cost = steps.max(1) * recording.config.testability().step_cost;
    let replays = (STEPS_MAX / cost).clamp(1, REPLAYS_MAX);

    for _ in 0..replays {
        let (other, _) = replay(recording, until);
        if let Some(divergence) = first_difference(first.entries(), other.entries()) {
            let description = describe(&divergence, &Names::new(&recording.config));
            return Err(Nondeterminism(ReplayMismatch::DifferentTraces { description }));
        }
    }
    Ok(())
}

/// Like [`check_determinism`], but also checks that a replay of the counterexample fails again.
pub(super) fn check_repeatable(found: &Counterexample) -> Result<(), Nondeterminism> {
    check_determinism(&found.recording, found.at)?;
    let property = found.violation.property;
    if !is_detected_by_replay(property) {
        return Ok(());
    }

    let mut check = RunCheck::for_property(property, &found.recording.config);
    match replay_checked(&mut check, &found.recording, found.at) {
        Some(_) => Ok(()),
        None => Err(Nondeterminism(ReplayMismatch::FailureVanished)),
    }
}

/// Whether a plain replay of a counterexample is enough to detect a violation of `property` again.
fn is_detected_by_replay(property: Property) -> bool {
    match property {
        // A stall is only detected after a long wait, and its recording is cut off well before that wait ends.
        Property::Progress => false,
        // A panic may come from a user's progress condition, which a replay doesn't evaluate.
        Property::Invariant(name) => name != PANIC,
        // Convergence and durability are checked by comparing the servers' data at the end of a phase of a random run.
        // A replay doesn't know when those phases end.
        Property::Claim(guarantee) | Property::Goal(guarantee) => {
            !matches!(guarantee, Guarantee::Convergence | Guarantee::Durability)
        }
    }
}

/// Checks that the random run of a seed, which has passed once, passes again and is deterministic.
pub(super) fn check_seed(settings: &RandomRuns, seed: u64) -> Result<(), Nondeterminism> {
    let settings = settings.for_seed(seed);
    let mut observer = ();
    let mut run = RandomRun::new(&settings, seed, &mut observer);
    match run.play_fault_phase().and_then(|()| run.recover()) {
        Ok(()) => check_determinism(run.runner().recording(), run.runner().now()),
        Err(violation) => Err(Nondeterminism(ReplayMismatch::FailureAppeared(Box::new(violation)))),
    }
}

/// Replays a recording, and returns its trace and the number of steps taken.
fn replay(recording: &Recording, until: Time) -> (Trace, u64) {
    let mut trace = Trace::default();
    let mut runner = Runner::new(recording.clone(), &mut trace);
    let mut steps = 0;
    while steps < STEPS_MAX && runner.has_step_by(until) {
        runner.step(&mut trace);
        steps += 1;
    }
    (trace, steps)
}

fn describe(divergence: &Divergence<'_>, names: &Names) -> String {
    let Some(entry) = divergence.one.or(divergence.other) else {
        return "two replays of a run differ".into();
    };
    let event = match &entry.event {
        TraceEvent::Sent { from, message, .. } | TraceEvent::Lost { from, message, .. } => {
            format!("{} sends {}", names.name(*from), message.kind())
        }
        TraceEvent::Fired { node, .. } => format!("{} times out", names.name(*node)),
        _ => return format!("two replays of a run differ at {}", divergence.time),
    };
    format!("{event} differently in two replays of a run, at {}", divergence.time)
}
