//! Transcribes a whole run into a script of independent steps, and plays such a script.
//!
//! Shrinking uses this to remove inputs from a failing run. The store under test may be broken, so each function stops
//! early if the store produces events without end.

use alloc::vec::Vec;

use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;

use super::rerun::Rerun;
use super::step::ScriptStep;
use crate::{Input, Recording};

/// Converts the inputs of a run, up to `until`, into steps that can be played in another run. No step waits for the
/// reply to an earlier step, so any of them can be removed.
///
/// If a call was queued because its client was busy, its step is timed for when the client actually started the call.
/// That way, removing an earlier call doesn't change its timing.
pub fn transcribe_run(recording: &Recording, until: Time) -> Vec<ScriptStep> {
    let mut run = Rerun::guarded(recording.clone());
    let mut steps = Vec::new();
    let mut queued_calls = Vec::new();

    while run.runner.has_step_by(until) && !run.is_cut_short() {
        let already_begun = run.operations().len();
        if let Some(mut step) = run.transcribe(&mut ()) {
            step.after.clear();
            match step.input {
                Input::Call { .. } => queued_calls.push(step),
                _ => steps.push(step),
            }
        }

        for operation in &run.operations()[already_begun..] {
            if let Some(index) = queued_calls.iter().position(|step| step.is_call_of(operation)) {
                let call = queued_calls.remove(index);
                steps.push(ScriptStep {
                    at: run.world().moment(),
                    ..call
                });
            }
        }
    }

    // Calls that weren't matched to an operation keep their recorded moments. Either they never began, or the client
    // turned them into several other operations, as it does with a transfer.
    for call in queued_calls {
        let index = steps.partition_point(|step| step.at <= call.at);
        steps.insert(index, call);
    }
    steps
}

/// Plays `steps` in a new run, and returns its recording.
///
/// A step that refers to a message waits briefly for the message to be sent. Steps that are impossible in the new run
/// are skipped.
pub fn play_script(steps: &[ScriptStep], config: &ClusterConfig, seed: u64) -> Recording {
    let mut run = Rerun::guarded(Recording::new(config.clone(), seed));
    for step in steps {
        run.advance(step.at, &step.after);
        if run.is_cut_short() {
            break;
        }
        run.apply_when_ready(step);
    }
    run.into_recording()
}

/// Counts the events of a run up to `until`, or up to the point at which the run is stopped for having too many.
pub fn count_events(recording: &Recording, until: Time) -> u64 {
    let mut run = Rerun::guarded(recording.clone());
    while run.execute_next(until.into(), &mut ()) {}
    run.world().events()
}
