//! Plays the story of the reader's latest fault, one step at a time.
//!
//! Which fault and which step are shown depends only on the recording and the current moment, so they stay correct
//! after a seek, an undo, or a switch to another store.

use kvs_player::{Player, ReadingTime, Speed};
use kvs_process::time::{Span, Time};
use kvs_sim::fault::FaultStory;
use kvs_sim::{Input, Recording};

/// How long playback waits at a step for each word of its caption, in real milliseconds at the default speed.
const READING_MS_PER_WORD: f64 = 200.0;
/// A shorter caption gets the time of this many words, because the reader first has to look up from the stage.
const WORDS_MIN: usize = 6;
/// The smallest unit of simulated time. It separates the last step from the conclusion.
const TICK: Span = Span::from_us(1);

/// The fault that the run has most recently met, with its story.
pub struct FollowedFault {
    /// What follows the fault, including the steps that are still to come.
    pub story: FaultStory,
    /// The run for which the story was found.
    recording: Recording,
    /// The index of the fault among the run's inputs.
    input: usize,
    /// How long playback has been waiting at the current step.
    reading: ReadingTime,
}

impl FollowedFault {
    /// Returns the fault to follow now, or `None` if the reader has made a request since the last one. Reuses
    /// `previous` if that is still current.
    pub(super) fn current(player: &Player, previous: Option<Self>) -> Option<Self> {
        let input = latest_fault(player)?;
        if let Some(previous) = previous
            && previous.input == input
            && previous.recording == *player.recording()
        {
            return Some(previous);
        }
        Some(Self {
            story: player.fault_story(input)?,
            recording: player.recording().clone(),
            input,
            reading: ReadingTime::default(),
        })
    }

    /// Returns the index of the step that is shown at this time. For the conclusion, that is the number of steps.
    pub fn position(&self, now: Time) -> usize {
        (1..=self.story.steps.len())
            .take_while(|position| self.time_of(*position) <= now)
            .count()
    }

    /// Returns the first instant at which the step at `position` is shown, or the conclusion if there is no such step.
    pub fn time_of(&self, position: usize) -> Time {
        match self.story.steps.get(position) {
            Some(step) => step.at,
            None => self.story.steps.last().map_or(Time::ZERO, |last| last.at + TICK),
        }
    }

    /// Returns the caption of the current step, or `None` after the last one.
    pub fn caption(&self, now: Time) -> Option<&str> {
        Some(&self.story.steps.get(self.position(now))?.sentence)
    }

    /// Shortens the `span` by which a frame advances the run, so that slow motion rests at each step while its caption
    /// is read.
    pub(super) fn pace(&mut self, span: Span, elapsed_ms: f64, player: &Player) -> Span {
        let now = player.now();
        let position = self.position(now);
        let Some(step) = self.story.steps.get(position) else {
            return span;
        };
        if player.speed() >= Speed::REAL_TIME || !player.is_playing() {
            return span;
        }

        let scaled_ms = elapsed_ms * player.speed().factor() / Speed::default().factor();
        let is_read = self.reading.add(now, scaled_ms)
            >= step.sentence.split(' ').count().max(WORDS_MIN) as f64 * READING_MS_PER_WORD;
        if now == step.at && !is_read {
            return Span::ZERO;
        }
        span.min(self.time_of(position + 1).since(now))
    }
}

/// Returns the index of the latest fault, unless a request or a new shard map has followed it. Of several faults at
/// one instant, returns the first.
fn latest_fault(player: &Player) -> Option<usize> {
    let inputs = &player.recording().inputs()[..player.inputs_done()];
    let is_action = |index: &usize| match &inputs[*index].1 {
        Input::Call { .. } => !player.is_queued(*index),
        Input::View { .. } => true,
        input => FaultStory::begins_with(input),
    };
    let last = (0..inputs.len()).rfind(is_action)?;

    let time = inputs[last].0.time;
    let is_simultaneous_fault =
        |index: &usize| inputs[*index].0.time == time && FaultStory::begins_with(&inputs[*index].1);
    (0..=last).rev().take_while(is_simultaneous_fault).last()
}
