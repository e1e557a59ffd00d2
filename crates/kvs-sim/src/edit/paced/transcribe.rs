//! Turns a recorded run into the steps of a [paced script](super), which waits for elections and messages.
//!
//! A recording contains only inputs, so the run is replayed to find out when leaders were elected and messages were
//! sent. Elections and inputs are then merged into one timeline, and each is timed relative to the one before it.

use alloc::vec::Vec;

use kvs_process::time::{Span, Time};

use super::observe::{execute_and_collect_messages, newer_leader};
use super::{PacedCue, PacedStep};
use crate::edit::{Rerun, ScriptStep, transcribe_run};
use crate::world::Moment;
use crate::{Input, Operation, Pattern, Recording};

/// Transcribes the inputs and elections of a run up to `until`.
pub fn transcribe_paced_steps(recording: &Recording, until: Time) -> Vec<PacedStep> {
    let mut run = Rerun::guarded(recording.clone());
    let mut timeline = Vec::new();
    let mut sent = Vec::new();
    let mut term = None;
    while let Some(patterns) = execute_and_collect_messages(&mut run, until) {
        let at = run.world().moment();
        sent.extend(patterns.into_iter().map(|pattern| OriginalMessage { at, pattern }));
        if let Some((new_term, leader)) = newer_leader(run.world(), &recording.config, term) {
            timeline.push((at, PacedCue::Election(leader)));
            term = Some(new_term);
        }
    }

    timeline.extend(input_cues(transcribe_run(recording, until), run.operations()));
    timeline.sort_by_key(|(at, _)| *at);
    to_relative_steps(timeline, &sent)
}

/// Wraps each input in a `PacedCue`, and returns it with its moment. To find out whether a call was answered, looks up
/// the earliest matching operation that hasn't already been paired with another call.
fn input_cues(inputs: Vec<ScriptStep>, operations: &[Operation]) -> impl Iterator<Item = (Moment, PacedCue)> {
    let mut unpaired: Vec<&Operation> = operations.iter().collect();
    inputs.into_iter().map(move |original| {
        let mut is_unanswered = false;
        if matches!(original.input, Input::Call { .. }) {
            let index = unpaired.iter().position(|operation| original.is_call_of(operation));
            let operation = index.map(|index| unpaired.remove(index));
            is_unanswered = !operation.is_some_and(Operation::is_answered);
        }
        (
            original.at,
            PacedCue::Input {
                original,
                is_unanswered,
            },
        )
    })
}

/// A message that one server has sent to another in the original run.
struct OriginalMessage {
    at: Moment,
    pattern: Pattern,
}

/// Converts a timeline with absolute moments into steps that are each timed relative to the previous one. An input that
/// came right after a message was sent becomes two steps: a wait for that message, and then the input with no delay.
fn to_relative_steps(timeline: Vec<(Moment, PacedCue)>, sent: &[OriginalMessage]) -> Vec<PacedStep> {
    let mut steps = Vec::new();
    let mut previous = Moment::default();
    for (at, cue) in timeline {
        let mut gap = at.time.since(previous.time);
        if let PacedCue::Input { original, .. } = &cue
            && let Some(trigger) = message_trigger(original, previous, sent)
        {
            steps.push(PacedStep { gap, cue: trigger });
            gap = Span::ZERO;
        }
        steps.push(PacedStep { gap, cue });
        previous = at;
    }
    steps
}

/// If a message was sent at the very moment of `input`, returns a `PacedCue::Sent` that waits for that message. Only
/// messages after `previous`, the moment of the previous step, are considered.
fn message_trigger(input: &ScriptStep, previous: Moment, sent: &[OriginalMessage]) -> Option<PacedCue> {
    let start = sent.partition_point(|message| message.at <= previous);
    let end = sent.partition_point(|message| message.at <= input.at);
    let recent = &sent[start..end];

    // If the input acts on a message, for example by dropping it, only wait for a message of the same kind on the same
    // link.
    let can_trigger = |pattern: &Pattern| input.message.as_ref().is_none_or(|target| target.pattern == *pattern);
    let trigger = recent
        .iter()
        .find(|message| message.at == input.at && can_trigger(&message.pattern))?;
    let count = recent
        .iter()
        .filter(|message| message.pattern == trigger.pattern)
        .count();
    Some(PacedCue::Sent {
        pattern: trigger.pattern.clone(),
        count,
    })
}
