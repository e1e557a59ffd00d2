//! The methods of [`Player`] that follow one request through the cluster, and play it step by step.
//!
//! A request's *path* is the chain of messages that leads from its call to its reply. Each *step* of the path is one
//! message with a caption, and a conclusion follows the last step. The path is found by simulating ahead, so it must be
//! recomputed whenever the recording changes. Which step is shown depends only on the current time, so it stays correct
//! after any seek.

use kvs_process::time::{Span, Time};
use kvs_sim::Input;
use kvs_sim::path::{PathEnd, PathStep, RequestPath};

use super::timeline::SeekTarget;
use super::{Changes, LOSS_SHOWN, Player};
use crate::command::Speed;

// A step has three phases: the sender waits, its disk syncs, and the message flies. At the default speed, each phase
// takes a fixed real time, however much simulated time it covers.

/// The real time until the sender creates the message.
const WAIT_MS: f64 = 900.0;
/// The real time for which the message waits for the sender's disk.
const DISK_MS: f64 = 400.0;
/// The real time for which the message is in flight.
const FLIGHT_MS: f64 = 1_000.0;
/// The real time for which a step stays after its message has arrived, so that its caption can be read.
const READING_MS: f64 = 1_500.0;
/// The smallest unit of simulated time. It separates the end of one step from the beginning of the next.
const TICK: Span = Span::from_us(1);

/// The request that the player follows, and the state of its playback.
pub(super) struct FollowState {
    /// The index of the request's call among the recording's inputs.
    input: usize,
    path: RequestPath,
    /// The step that the reader has asked for. The run pauses at its end.
    chosen_step: Option<usize>,
    /// The real time for which the run has stood at the end of a step, in milliseconds.
    reading_ms: f64,
}

impl FollowState {
    /// Adds `elapsed_ms` to the time that the reader has had for a caption, and returns how far the run should advance:
    /// not at all until [`READING_MS`] have passed, and then just enough to enter the next step.
    fn wait_for_reader(&mut self, elapsed_ms: f64) -> Span {
        self.reading_ms += elapsed_ms;
        if self.reading_ms < READING_MS {
            return Span::ZERO;
        }
        self.reading_ms = 0.0;
        TICK
    }
}

/// The request that the player follows, as of the current moment.
#[derive(Clone, Copy)]
pub struct FollowedRequest<'a> {
    /// The whole path, including the steps that are still to come.
    pub path: &'a RequestPath,
    /// The index of the step that is shown, or the number of steps if the conclusion is shown.
    pub step_index: usize,
}

impl<'a> FollowedRequest<'a> {
    /// Returns the step that is shown. None after the last one.
    pub fn step(self) -> Option<&'a PathStep> {
        self.path.steps.get(self.step_index)
    }

    /// Returns the caption of the current step as Markdown, or the conclusion after the last step.
    pub fn caption(self) -> String {
        match self.step() {
            Some(step) => format!(
                "**Step {} of {}.** {}",
                self.step_index + 1,
                self.path.steps.len(),
                step.sentence
            ),
            None => self.path.conclusion.clone(),
        }
    }
}

/// Returns the last instant at which a step is shown.
fn end_of(path: &RequestPath, index: usize) -> Time {
    let step = &path.steps[index];
    if step.end > step.sent {
        return step.end;
    }

    // A message that is lost or held as it leaves its sender has no flight time, so its step would be over before
    // anyone saw it. Show the step a little longer, but only until the next step's message is created.
    let extended = step.end + LOSS_SHOWN;
    path.steps
        .get(index + 1)
        .map_or(extended, |next| extended.min(next.ready))
}

/// Returns the first instant at which a step is shown. The position after the last step stands for the conclusion.
fn beginning_of(path: &RequestPath, position: usize) -> Time {
    position
        .checked_sub(1)
        .map_or(path.called, |previous| end_of(path, previous) + TICK)
}

impl Player {
    /// Sets whether the player follows each new request that it gets as an input. By default, it doesn't.
    pub fn set_follows_requests(&mut self, follows: bool) {
        self.settings.follows_requests = follows;
        if !follows {
            self.following = None;
        }
    }

    /// Whether the player follows each new request.
    pub fn follows_requests(&self) -> bool {
        self.settings.follows_requests
    }

    /// Returns the request that the player follows. Returns None before its call, and after its client has given up.
    pub fn followed(&self) -> Option<FollowedRequest<'_>> {
        let FollowState { input, path, .. } = self.following.as_ref()?;
        let now = self.now();
        let is_called = self.inputs_done() > *input;
        let has_timed_out = matches!(path.ending, PathEnd::Timeout(at) if at <= now);
        if !is_called || has_timed_out {
            return None;
        }
        let position = (0..path.steps.len())
            .take_while(|index| end_of(path, *index) < now)
            .count();
        Some(FollowedRequest {
            path,
            step_index: position,
        })
    }

    /// Follows the last request that was called by `until`, and returns its path. Returns None if following is off.
    pub fn follow_last_call(&mut self, until: Time) -> Option<&RequestPath> {
        let last_call = self
            .recording()
            .inputs()
            .iter()
            .rposition(|(at, input)| at.time <= until && matches!(input, Input::Call { .. }));
        self.following = None;
        if self.settings.follows_requests {
            self.follow(last_call?);
        }
        self.following.as_ref().map(|following| &following.path)
    }

    /// Stops following the current request.
    pub fn stop_following(&mut self) {
        self.following = None;
    }

    /// Starts following the request whose call is the input with this index.
    pub(super) fn follow(&mut self, input: usize) {
        let replay = self.timeline.replay_before_input(input);
        let path = replay.and_then(|replay| RequestPath::find(replay, self.recording()));
        self.following = path.map(|path| FollowState {
            input,
            path,
            chosen_step: None,
            reading_ms: 0.0,
        });
    }

    /// Recomputes the path after the inputs from the index `first_changed` on have changed.
    pub(super) fn update_followed_path(&mut self, first_changed: usize) {
        let Some(FollowState { input, .. }) = self.following.take() else {
            return;
        };
        if input >= first_changed {
            // The call itself was replaced.
            return;
        }
        self.follow(input);

        // If the request is already answered and fully played, the reader has moved on to something else.
        let now = self.destination().unwrap_or(self.now());
        if let Some(FollowState { path, .. }) = &self.following
            && is_answered(path)
            && beginning_of(path, path.steps.len()) <= now
        {
            self.following = None;
        }
    }

    /// Plays one step from its beginning, and pauses at its end. A position past the last step shows the conclusion.
    pub(super) fn show_step(&mut self, position: usize) -> Changes {
        let Some(following) = &mut self.following else {
            return Changes::default();
        };
        let position = position.min(following.path.steps.len());
        following.chosen_step = (position < following.path.steps.len()).then_some(position);
        following.reading_ms = 0.0;
        self.is_playing = following.chosen_step.is_some();

        let beginning = beginning_of(&following.path, position);
        self.seek(SeekTarget::Time(beginning));
        Changes::TIME_AND_PLAYBACK
    }

    /// Lets the run play on after the step that the reader has asked for.
    pub(super) fn forget_chosen_step(&mut self) {
        if let Some(following) = &mut self.following {
            following.chosen_step = None;
        }
    }

    /// Returns when the chosen step ends or, if none is chosen, the whole path. Returns None if no step is being shown.
    pub(super) fn end_of_path_playback(&self) -> Option<Time> {
        self.followed()?.step()?;
        let FollowState { path, chosen_step, .. } = self.following.as_ref()?;
        Some(match *chosen_step {
            Some(index) => end_of(path, index),
            None => beginning_of(path, path.steps.len()),
        })
    }

    /// Whether the run should pause at [`end_of_path_playback`](Self::end_of_path_playback).
    pub(super) fn pauses_on_path(&self) -> bool {
        let Some(following) = &self.following else { return false };
        // If the request never gets a reply, pause at the end of its path, so that the reader can step in, for example
        // by healing a link.
        let gets_stuck = !is_answered(&following.path);
        following.chosen_step.is_some() || (gets_stuck && self.speed() < Speed::REAL_TIME)
    }

    /// Returns the simulated time that should pass in `elapsed_ms` of real time, if the path sets the pace. That is the
    /// case while one of its steps is shown, and the run plays slower than real time.
    ///
    /// Call this once per frame, because it also counts how long the current caption has been shown.
    pub(super) fn simulated_time_on_path(&mut self, elapsed_ms: f64) -> Option<Span> {
        let followed = self.followed()?;
        let step = followed.step()?;
        if self.speed() >= Speed::REAL_TIME || !self.is_playing {
            return None;
        }

        // The durations of a step's phases are meant for the default speed, so convert the elapsed time to that speed.
        let simulated_ms = self.speed().simulated_time(elapsed_ms).as_us() as f64 / 1_000.0;
        let scaled_ms = simulated_ms / Speed::default().factor();

        let end = end_of(followed.path, followed.step_index);
        match advance_within_step(step, end, self.now(), scaled_ms) {
            Some(span) => Some(span),
            None => Some(self.following.as_mut()?.wait_for_reader(scaled_ms)),
        }
    }
}

/// Returns how far the run should advance in `elapsed_ms` of real time, without leaving the current phase of a step.
/// Returns None once all phases are over. The last one lasts until `end`.
fn advance_within_step(step: &PathStep, end: Time, now: Time, elapsed_ms: f64) -> Option<Span> {
    let phases = [
        (step.start..step.ready, WAIT_MS),
        (step.ready..step.sent, DISK_MS),
        (step.sent..end, FLIGHT_MS),
    ];
    let (phase, duration_ms) = phases.into_iter().find(|(phase, _)| now < phase.end)?;
    let advance_us = phase.end.since(phase.start).as_us() as f64 * elapsed_ms / duration_ms;
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a few minutes at most"
    )]
    let advance = Span::from_us(advance_us.ceil() as u64);
    Some(advance.min(phase.end.since(now)))
}

fn is_answered(path: &RequestPath) -> bool {
    path.latency().is_some()
}
