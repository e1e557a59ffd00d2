//! A script of requests and faults that still makes sense when elections turn out differently.
//!
//! After any change to a run, a different server may win an election, at a different time. A crash that was aimed at
//! the leader would then hit a follower. So a paced script includes the elections as steps, and times each step
//! relative to the previous one. Playback waits for each election, and substitutes the new winner for the original
//! winner in all later steps. Likewise, a fault that came right after a message was sent waits for that message.
//!
//! `transcribe` turns a run into such steps, and `playback` turns them into a new run. Both use `observe` to notice
//! elections and messages.

mod observe;
mod playback;
mod transcribe;

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use serde::{Deserialize, Serialize};

pub use self::playback::play_paced_steps;
pub use self::transcribe::transcribe_paced_steps;
use super::step::ScriptStep;
use crate::{Fate, Input, Pattern, Recording};

/// The requests and faults of a run, in a form that can be replayed after the store's code has changed. Messages are
/// identified by their link and content. A fault that hit the leader is applied to whichever server leads in the new
/// run.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PacedScript(Vec<PacedStep>);

impl PacedScript {
    /// Transcribes a run up to `until`.
    pub fn new(recording: &Recording, until: Time) -> Self {
        Self(without_waits_for_own_sends(transcribe_paced_steps(recording, until)))
    }

    /// Plays the script up to `until`, with the latencies and timeouts that `seed` produces. Skips the steps that are
    /// impossible in the new run.
    pub fn play(&self, config: &ClusterConfig, seed: u64, until: Time) -> Recording {
        play_paced_steps(&self.0, config, seed, until)
    }
}

/// One entry of a `PacedScript`: either an input to apply, or an election or a message to wait for.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PacedStep {
    /// The time between the previous step and this one. On playback, an input is delayed by this much. Steps that wait
    /// for an election or a message ignore it.
    pub gap: Span,
    /// The input or the event.
    pub cue: PacedCue,
}

/// The action in one step of a paced script: applying an input, or waiting for an event.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum PacedCue {
    /// Applies an input, after waiting for the step's `gap`.
    Input {
        /// The input, with the node IDs and the moment that it had in the original run.
        #[serde(rename = "step")]
        original: ScriptStep,
        /// Whether the input is a request that was refused or got no reply. Shrinking tries to remove such requests.
        is_unanswered: bool,
    },
    /// Waits until a leader is elected for a new term. The field is the server that won in the original run.
    Election(NodeId),
    /// Waits until `count` messages that match `pattern` have been sent since the previous step.
    Sent {
        /// The messages that count.
        pattern: Pattern,
        /// How many of them it takes.
        #[serde(rename = "nth")]
        count: usize,
    },
}

impl PacedCue {
    /// Whether this step duplicates a message, or releases one that was on hold. The simulator reports both as a newly
    /// sent message.
    fn resends_message(&self) -> bool {
        let Self::Input { original, .. } = self else {
            return false;
        };
        let Input::Message { fate, .. } = original.input else {
            return false;
        };
        matches!(fate, Fate::Duplicate | Fate::Release)
    }
}

/// Adjusts the steps so that an input that duplicates or releases a message doesn't wait for the message that it sends
/// itself.
///
/// In the original run, such an input sent a message at the moment it was applied, so the `Sent` step before it counts
/// one message too many. This function lowers that count by one, and removes the step if the count reaches zero.
fn without_waits_for_own_sends(transcribed: Vec<PacedStep>) -> Vec<PacedStep> {
    let mut steps: Vec<PacedStep> = Vec::new();
    for mut step in transcribed {
        if step.cue.resends_message()
            && let Some(wait) = steps.last_mut()
            && let PacedCue::Sent { count, .. } = &mut wait.cue
        {
            *count -= 1;
            if *count == 0 {
                step.gap = wait.gap;
                steps.pop();
            }
        }
        steps.push(step);
    }
    steps
}
