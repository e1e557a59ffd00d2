//! Changes a run so that it keeps its meaning.
//!
//! A recording names a message by its number, and fixes the moment of each input. Both mean something else after any
//! earlier change. So a run is first transcribed into steps, which name a message by its link and content, and know
//! which replies they have waited for. A rerun then plays the changed steps. Shrinking, the experiments of an
//! explanation and [`with_options`] work that way.

mod paced;
mod renumber;
mod rerun;
mod traffic;

use alloc::vec::Vec;

use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};

pub use self::paced::PacedScript;
pub(crate) use self::paced::{Cue, PacedStep, paced_script, play_paced};
pub use self::renumber::renumbered;
use self::renumber::{Renumbering, renumber_pattern};
pub(crate) use self::rerun::{OperationRef, Rerun, Step, is_open};
pub(crate) use self::traffic::without_traffic;
use crate::world::Moment;
use crate::{Input, Recording, Sim};

/// Returns the steps of a run up to an instant, with each call at the moment at which its client begins it. The steps
/// wait for no replies, so any of them can be left out.
pub(crate) fn script(recording: &Recording, until: Time) -> Vec<Step> {
    let mut run = Rerun::guarded(recording.clone());
    let (mut steps, mut queued) = (Vec::new(), Vec::new());
    while run.runner.has_step_by(until) && !run.is_cut_short() {
        let begun = run.operations().len();
        match run.transcribe(&mut Vec::new(), &mut ()) {
            Some(step) if matches!(step.input, Input::Call { .. }) => queued.push(step),
            step => steps.extend(step),
        }
        for operation in &run.operations()[begun..] {
            let is_its_call = |step: &Step| match &step.input {
                Input::Call { client, call } => *client == operation.client() && call.op == *operation.op(),
                _ => false,
            };
            if let Some(index) = queued.iter().position(is_its_call) {
                steps.push(Step { at: run.world().moment(), ..queued.remove(index) });
            }
        }
    }
    // The other calls keep their moments. They have not begun, or stand for several operations, as a transfer does.
    for call in queued {
        steps.insert(steps.partition_point(|step| step.at <= call.at), call);
    }
    steps
}

/// Counts the events of a run up to an instant, or up to a limit if it never gets there.
pub(crate) fn events(recording: &Recording, until: Time) -> u64 {
    let mut run = Rerun::guarded(recording.clone());
    while run.step(until.into()) {}
    run.world().events()
}

/// Plays steps in a new run. A step about a message waits a while for that message. Leaves out impossible steps.
pub(crate) fn play(steps: &[Step], config: &ClusterConfig, seed: u64) -> Recording {
    let mut run = Rerun::guarded(Recording::new(config.clone(), seed));
    for step in steps {
        run.advance(step.at, &step.after);
        if run.is_cut_short() {
            break;
        }
        if run.wait_for_message(step) {
            run.apply(step);
        }
    }
    run.runner.finish().0
}

/// Returns the same requests and faults in the same store with other options, and the instant that corresponds to
/// `now`. Leaves out inputs that are impossible there, such as the crash of a server that no longer exists.
///
/// An input waits for the replies that came before it. In a long run, or one with random traffic, inputs keep their
/// times instead, and those about single messages are left out.
pub fn with_options(recording: &Recording, now: Time, changed: &ClusterConfig) -> (Recording, Time) {
    let (before, after) = (Names::new(&recording.config), Names::new(changed));
    let is_same_size = recording.config.servers == changed.servers;
    let same = |node| if is_same_size { Some(node) } else { after.node(before.standard(node)) };
    let has_traffic =
        recording.inputs().iter().any(|(_, input)| input.makes_requests() && !matches!(input, Input::Call { .. }));
    if !has_traffic && let Some(repeated) = step_by_step(recording, now, changed, &same) {
        return repeated;
    }
    let mut timed = Recording::new(changed.clone(), recording.seed);
    let mut sim = Sim::new(changed, recording.seed, &mut ());
    for (at, input) in recording.inputs().iter().filter(|(_, input)| !matches!(input, Input::Message { .. })) {
        if let Some(input) = renumbered(input, &same).filter(|input| sim.foresee(input).is_ok()) {
            timed.record(*at, input);
        }
    }
    (timed, now)
}

/// Repeats each input after the replies that came before it. None if that takes too long.
fn step_by_step(
    recording: &Recording,
    now: Time,
    changed: &ClusterConfig,
    same: Renumbering<'_>,
) -> Option<(Recording, Time)> {
    const EVENTS_MAX: u64 = 20_000;
    let start = |recording| Rerun::new(recording, Span::from_secs(2), EVENTS_MAX);
    let (mut old, mut new) = (start(recording.clone()), start(Recording::new(changed.clone(), recording.seed)));
    let there = |ended: &[OperationRef]| -> Vec<OperationRef> {
        ended.iter().filter_map(|((client, is_open), nth)| Some(((same(*client)?, *is_open), *nth))).collect()
    };
    let end = recording.inputs().last().map_or(now, |(at, _)| at.time.max(now));
    let mut ended = Vec::new();
    while old.runner.has_step_by(end) && !old.is_cut_short() && !new.is_cut_short() {
        let Some(mut step) = old.transcribe(&mut ended, &mut ()) else { continue };
        new.advance(step.at, &there(&step.after));
        let has_link = step.message.as_mut().is_none_or(|it| renumber_pattern(&mut it.pattern, same).is_some());
        if has_link && let Some(input) = renumbered(&step.input, same) {
            new.apply(&Step { input, ..step });
        }
    }
    if end == now {
        new.advance(Moment { time: now, events: 0 }, &there(&ended));
    }
    let at = if end == now { new.world().now() } else { now };
    (!old.is_cut_short() && !new.is_cut_short()).then(|| (new.runner.finish().0, at))
}
