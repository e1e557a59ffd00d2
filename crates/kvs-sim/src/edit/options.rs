//! Repeats a run with different options, as happens when a reader changes a setting.
//!
//! The new options may make the store slower, or change its number of servers. Where possible, the old and the new run
//! are simulated side by side, so that each input can wait for the replies that preceded it in the old run. For long
//! runs and runs with generated traffic, the inputs are simply copied with their original times.

use alloc::vec::Vec;

use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};

use super::renumber::{Renumbering, renumber_step, renumbered};
use super::rerun::Rerun;
use super::step::{OperationRef, OperationSource};
use crate::world::Moment;
use crate::{Input, Recording, Sim};

/// The number of events in either run at which the side-by-side simulation gives up.
const EVENTS_MAX: u64 = 20_000;

/// How long an input waits for the replies that preceded it in the old run.
const REPLY_TIMEOUT: Span = Span::from_secs(2);

/// Returns a recording with the same requests and faults under the `changed` configuration, and the time in that
/// recording that corresponds to `now`.
///
/// Inputs that have become impossible, such as the crash of a server that no longer exists, are left out. If the run is
/// long or has generated traffic, inputs that act on individual messages are left out, too.
pub fn with_options(recording: &Recording, now: Time, changed: &ClusterConfig) -> (Recording, Time) {
    // Node IDs shift when the number of servers changes, so nodes are matched by their standard names, such as `C1`.
    let old_names = Names::new(&recording.config);
    let new_names = Names::new(changed);
    let is_same_size = recording.config.servers == changed.servers;
    let new_id = |node| {
        if is_same_size {
            Some(node)
        } else {
            new_names.node(old_names.standard(node))
        }
    };

    if !has_generated_traffic(recording)
        && let Some(repeated) = repeat_side_by_side(recording, now, changed, &new_id)
    {
        return repeated;
    }
    (copy_inputs(recording, changed, &new_id), now)
}

fn has_generated_traffic(recording: &Recording) -> bool {
    recording
        .inputs()
        .iter()
        .any(|(_, input)| input.makes_requests() && !matches!(input, Input::Call { .. }))
}

/// Simulates the old and the new run together. Each input is applied to the new run once the replies that preceded it
/// in the old run have arrived. Returns `None` if either run reaches [`EVENTS_MAX`].
fn repeat_side_by_side(
    recording: &Recording,
    now: Time,
    changed: &ClusterConfig,
    new_id: Renumbering<'_>,
) -> Option<(Recording, Time)> {
    let mut old_run = Rerun::new(recording.clone(), REPLY_TIMEOUT, EVENTS_MAX);
    let mut new_run = Rerun::new(
        Recording::new(changed.clone(), recording.seed),
        REPLY_TIMEOUT,
        EVENTS_MAX,
    );

    // A run that was rewound has inputs after `now`, which must be repeated, too.
    let end = recording.inputs().last().map_or(now, |(at, _)| at.time.max(now));
    while old_run.runner.has_step_by(end) && !old_run.is_cut_short() && !new_run.is_cut_short() {
        let Some(step) = old_run.transcribe(&mut ()) else {
            continue;
        };
        new_run.advance(step.at, &renumber_operations(&step.after, new_id));
        if let Some(step) = renumber_step(step, new_id) {
            new_run.apply(&step);
        }
    }

    let mut new_now = now;
    if end == now {
        // Also wait for the replies that the old run has received since its last input.
        let ended = renumber_operations(old_run.ended_since_input(), new_id);
        new_run.advance(Moment { time: now, events: 0 }, &ended);
        new_now = new_run.world().now();
    }

    if old_run.is_cut_short() || new_run.is_cut_short() {
        return None;
    }
    Some((new_run.into_recording(), new_now))
}

/// Translates references to operations for the new cluster. Skips the operations of clients that no longer exist.
fn renumber_operations(operations: &[OperationRef], new_id: Renumbering<'_>) -> Vec<OperationRef> {
    operations
        .iter()
        .filter_map(|&OperationRef { source, nth }| {
            let source = OperationSource {
                client: new_id(source.client)?,
                ..source
            };
            Some(OperationRef { source, nth })
        })
        .collect()
}

/// Copies the inputs that are still valid into a new recording, at their original moments.
fn copy_inputs(recording: &Recording, changed: &ClusterConfig, new_id: Renumbering<'_>) -> Recording {
    let mut copy = Recording::new(changed.clone(), recording.seed);
    let mut sim = Sim::new(changed, recording.seed, &mut ());
    for (at, input) in recording.inputs() {
        // Skip inputs that act on a single message, because its ID would refer to an unrelated message in the new run.
        if matches!(input, Input::Message { .. }) {
            continue;
        }
        let Some(input) = renumbered(input, new_id) else {
            continue;
        };
        if sim.dry_run(&input).is_ok() {
            copy.record(*at, input);
        }
    }
    copy
}
