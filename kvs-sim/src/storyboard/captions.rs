//! Suggests the caption of a step. It has no times or counts of messages, which an author's edits would make wrong.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::model::DisplayValues;
use kvs_process::process::NodeId;
use kvs_process::store::Names;

use super::{changed_requests, requested_keys};
use crate::fault::FaultStory;
use crate::narrator::{inputs, messages};
use crate::path::{PathEnd, RequestSummary};
use crate::words::{capitalize, list};
use crate::{Input, Replay, Runner};

/// A sentence is left out if it would make the caption longer than this many bytes.
const CAPTION_LEN_MAX: usize = 260;

/// Describes how a run gets to `after`. `earlier` has the run before each step up to this one, and isn't empty.
pub(super) fn describe(earlier: &[Runner], after: &Runner) -> String {
    let before = &earlier[earlier.len() - 1];
    let step = Step {
        earlier,
        after,
        names: Names::new(after.config()),
    };

    let mut sentences = Vec::new();
    let mut has_told_fault = false;
    let mut replay = before.replay().clone();
    while let Some((_, input)) = replay.next_input(after.recording()) {
        match input {
            Input::Call { client, call } => sentences.extend(step.request(*client, call, &replay)),
            // The story of a fault includes the other faults of its instant.
            _ if FaultStory::begins_with(input) && has_told_fault => {}
            _ if FaultStory::begins_with(input) => {
                sentences.extend(step.fault(&replay));
                has_told_fault = true;
            }
            _ => sentences.extend(step.other_input(input)),
        }
        replay.step(after.recording(), &mut ());
    }
    let has_own_story = |(_, input): &(_, Input)| matches!(input, Input::Call { .. }) || FaultStory::begins_with(input);
    let inputs = &after.inputs()[before.inputs().len()..];
    if inputs.is_empty() {
        sentences.push("Time passes.".into());
    }
    if !inputs.iter().any(has_own_story) {
        sentences.extend(new_data(before, after));
    }
    let late_replies = step.late_replies(before, &sentences);

    let mut caption = String::new();
    for sentence in sentences.into_iter().chain(late_replies) {
        if !sentence.is_empty() && caption.len() + sentence.len() < CAPTION_LEN_MAX {
            caption += &sentence;
            caption.push(' ');
        }
    }
    caption.trim_end().into()
}

/// Returns a sentence for each server that has got other values since `before`, such as "Oslo now has `x = 1`."
pub(super) fn new_data(before: &Runner, after: &Runner) -> Vec<String> {
    let names = Names::new(after.config());
    let keys = requested_keys(after);
    let mut sentences = Vec::new();
    for server in after.config().server_ids() {
        let read = |run: &Runner, key| Some(run.world().node(server).as_server()?.read(key).values()?.to_vec());
        let mut entries = Vec::new();
        for &key in &keys {
            let values = read(after, key).unwrap_or_default();
            if !values.is_empty() && read(before, key).as_ref() != Some(&values) {
                entries.push(format!("`{key} = {}`", DisplayValues(&values)));
            }
        }
        if !entries.is_empty() {
            sentences.push(format!("{} now has {}.", names.name(server), list(entries)));
        }
    }
    sentences
}

struct Step<'a> {
    earlier: &'a [Runner],
    /// The run at the end of the step. It has no later inputs.
    after: &'a Runner,
    names: Names,
}

impl Step<'_> {
    /// Tells the request that is the next input of `replay`.
    fn request(&self, client: NodeId, call: &Call, replay: &Replay) -> Vec<String> {
        let sends = format!("{} sends `{}`", self.names.name(client), call.op);
        let Some(summary) = RequestSummary::find(replay.clone(), self.after.recording()) else {
            return vec![format!("{sends}.")];
        };
        match (summary.ending, &summary.outcome) {
            (PathEnd::Reply(at) | PathEnd::Timeout(at), Some(outcome)) if at <= self.after.now() => {
                vec![format!("{sends}, and {}.", messages::outcome(outcome)), summary.cause]
            }
            (PathEnd::Reply(_), _) => vec![format!("{sends}.")],
            (PathEnd::Timeout(_) | PathEnd::Pending, _) => vec![format!("{sends}, and waits."), summary.cause],
        }
    }

    /// Tells the fault that is the next input of `replay`, and its result if the store settles within this step.
    fn fault(&self, replay: &Replay) -> Vec<String> {
        let mut crashed = Vec::new();
        for server in self.after.config().server_ids() {
            let last_up = self.earlier.iter().rfind(|run| run.world().is_up(server));
            if let Some(last_up) = last_up.filter(|_| !replay.sim().world().is_up(server)) {
                crashed.push((server, last_up.replay().clone()));
            }
        }
        let Some(mut story) = FaultStory::find(replay.clone(), &crashed, self.after.recording()) else {
            return Vec::new();
        };

        let has_settled = story.steps.iter().all(|step| step.at <= self.after.now());
        let mut sentences = vec![story.steps.remove(0).sentence];
        if has_settled {
            sentences.extend(story.steps.pop().map(|last| last.sentence));
            sentences.push(story.conclusion);
        }
        sentences
    }

    fn other_input(&self, input: &Input) -> Option<String> {
        Some(capitalize(inputs::describe(input, None, &self.names)?) + ".")
    }

    /// Tells how the requests of earlier steps end in this one, unless the sentences that are already `told` do.
    fn late_replies(&self, before: &Runner, told: &[String]) -> Vec<String> {
        let mut sentences = Vec::new();
        for request in changed_requests(before, self.after) {
            let was_pending = before.history().last_of(request.client()).map(|earlier| earlier.id) == Some(request.id);
            let Some(ended) = request.ended.as_ref().filter(|_| was_pending) else {
                continue;
            };
            let client = self.names.name(request.client());
            let outcome = messages::outcome(&ended.outcome);
            if !told
                .iter()
                .any(|sentence| sentence.contains(&format!("{client} {outcome}")))
            {
                sentences.push(format!("{client}, who has sent `{}`, {outcome}.", request.op()));
            }
        }
        sentences
    }
}
