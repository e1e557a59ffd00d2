//! The methods of [`Player`] that follow one request through the cluster, and play it step by step.
//!
//! A request's *path* is the chain of messages that leads from its call to its reply. Each *step* of the path is one
//! message with a caption, and a conclusion follows the last step. The path is found by simulating ahead, so it must be
//! recomputed whenever the recording changes. Which step is shown depends only on the current time, so it stays correct
//! after any seek.

use kvs_process::client::ClientNode;
use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::Input;
use kvs_sim::fault::FaultStory;
use kvs_sim::path::{PathEnd, PathStep, RequestPath, RequestSummary};

use super::timeline::SeekTarget;
use super::{Changes, LOSS_SHOWN, Player, ReadingTime};
use crate::command::Speed;

// Each message of a followed request is played in three phases: the sender waits, its disk syncs, and the message
// flies. At the default speed, each phase takes a fixed real time, however much simulated time it covers.

/// The real time until the sender creates the message.
const WAIT_MS: f64 = 900.0;
/// The real time for which the message waits for the sender's disk.
const DISK_MS: f64 = 400.0;
/// The real time for which the message is in flight.
const FLIGHT_MS: f64 = 1_000.0;
/// The real time for which playback waits after a message has arrived, so that its caption can be read.
const READING_MS: f64 = 1_500.0;
/// The smallest unit of simulated time. It separates the end of one step from the beginning of the next.
const TICK: Span = Span::from_us(1);
/// The most servers for which the story of a restart looks up what they had before their crash. Each takes a replay.
const REMEMBERED_CRASHES_MAX: usize = 9;

/// The request that the player follows, and the state of its playback.
pub(super) struct FollowState {
    /// The index of the request's call among the recording's inputs.
    input: usize,
    path: RequestPath,
    /// The index of the step that the reader has chosen to play on its own, if any. The run pauses at the end of that
    /// step.
    chosen_step: Option<usize>,
    /// How long playback has been waiting at the end of a step for its caption to be read.
    reading: ReadingTime,
}

/// The request that the player follows, as of the current moment.
#[derive(Clone, Copy)]
pub struct FollowedRequest<'a> {
    /// The whole chain of messages from the request's call to its reply, including those that are still to come.
    pub path: &'a RequestPath,
    /// The index of the current step in `path.steps`. After the last step, it equals `path.steps.len()`, and the path's
    /// conclusion is shown.
    pub step_index: usize,
    now: Time,
}

impl<'a> FollowedRequest<'a> {
    /// Returns the step that is shown. None after the last one.
    pub fn step(self) -> Option<&'a PathStep> {
        self.path.steps.get(self.step_index)
    }

    /// Returns the caption of the current step as Markdown, or the conclusion after the last step.
    pub fn caption(self) -> String {
        let Some(step) = self.step() else {
            return self.path.conclusion.clone();
        };
        let sentence = if self.now < step.end {
            &step.departure
        } else {
            &step.sentence
        };
        format!("**Step {}.** {sentence}", self.step_index + 1)
    }

    /// Returns the step that Next plays. That is the rest of the current step after a pause, but not while it plays.
    pub fn next_step(self, is_playing: bool) -> usize {
        if is_playing {
            self.step_index + 1
        } else {
            self.steps_done()
        }
    }

    /// Iterates over the instants at which each step is complete, followed by the one at which the conclusion begins.
    pub fn stops(self) -> impl Iterator<Item = Time> {
        let steps = self.path.steps.len();
        let ends = (0..steps).map(move |index| end_of(self.path, index));
        ends.chain([beginning_of(self.path, steps)])
    }

    /// Returns the number of steps that have been played to their end.
    pub fn steps_done(self) -> usize {
        let is_over = self.step().is_some() && end_of(self.path, self.step_index) <= self.now;
        self.step_index + usize::from(is_over)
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

/// Returns the first instant at which the step with index `position` is shown. If `position` equals the number of
/// steps, returns the instant right after the last step.
fn beginning_of(path: &RequestPath, position: usize) -> Time {
    position
        .checked_sub(1)
        .map_or(path.called, |previous| end_of(path, previous) + TICK)
}

impl Player {
    /// Sets whether the player follows each new request, which means playing it one message at a time. By default, it
    /// doesn't.
    pub fn set_follows_requests(&mut self, follows: bool) {
        self.settings.follows_requests = follows;
        if !follows {
            self.following = None;
            self.queued_calls.clear();
        }
    }

    /// Sets whether slow motion pauses after the last message of a followed request that gets no reply. By default, it
    /// does.
    pub fn set_pauses_when_stuck(&mut self, pauses: bool) {
        self.settings.pauses_when_stuck = pauses;
    }

    /// Whether the player plays each new request one message at a time.
    pub fn follows_requests(&self) -> bool {
        self.settings.follows_requests
    }

    /// Returns the request that is being played one message at a time. Returns `None` if there is none, if it hasn't
    /// been called yet, or if its client has given up.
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
            now,
        })
    }

    /// Starts following the last request that was called at or before `until`, and returns its chain of messages.
    /// Returns `None` if there is no such request, or if `follows_requests` is off.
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

    /// Finds out how the call that is the input with this index ends. Returns `None` if that input is no call.
    pub fn request_summary(&self, input: usize) -> Option<RequestSummary> {
        RequestSummary::find(self.timeline.replay_before_input(input)?, self.recording())
    }

    /// Finds out what follows the fault that is the input with this index. Returns `None` if that input is no fault.
    pub fn fault_story(&self, input: usize) -> Option<FaultStory> {
        let replay = self.timeline.replay_before_input(input)?;
        let (earlier, later) = self.recording().inputs().split_at(input);

        let mut crashed = Vec::new();
        for (_, input) in later.iter().take_while(|(at, _)| at.time == later[0].0.time) {
            if let Input::Restart(server) = *input
                && let Some(crash) = earlier
                    .iter()
                    .rposition(|(_, input)| matches!(*input, Input::Crash(node) | Input::Wipe(node) if node == server))
                && !replay.sim().world().is_up(server)
                && crashed.len() < REMEMBERED_CRASHES_MAX
            {
                crashed.push((server, self.timeline.replay_before_input(crash)?));
            }
        }
        FaultStory::find(replay, &crashed, self.recording())
    }

    /// Returns the sender, the receiver and the content of a message that is in flight, or is the current step.
    pub fn message(&self, id: Sequence) -> Option<(NodeId, NodeId, &Message)> {
        if let Some(step) = self
            .followed()
            .and_then(FollowedRequest::step)
            .filter(|step| step.id == id)
        {
            return Some((step.from, step.to, &step.message));
        }
        let (_, _, envelope) = self.world().in_flight().into_iter().find(|(other, ..)| *other == id)?;
        Some((envelope.from, envelope.to, &envelope.message))
    }

    /// If the message of the current step has this ID, and has arrived or not left yet, returns a time at which it is
    /// on its way. The reader can then still decide its fate.
    pub(super) fn time_in_flight(&self, id: Sequence) -> Option<Time> {
        let step = self
            .followed()?
            .step()
            .filter(|step| step.id == id && step.sent < step.end)?;
        let halfway = step.sent + Span::from_us(step.end.since(step.sent).as_us() / 2);
        (!(step.sent..step.end).contains(&self.now())).then_some(halfway)
    }

    /// Stops following the current request.
    pub fn stop_following(&mut self) {
        self.following = None;
    }

    /// Follows the input that has just been applied, if it is a call. A call that has to wait for an earlier one of its
    /// client doesn't take over yet, because that would skip whatever the client is waiting for.
    pub(super) fn follow_new_input(&mut self, input: usize) {
        self.update_followed_path(input);
        if !self.settings.follows_requests {
            return;
        }
        let Some(client) = self.caller(input) else {
            return;
        };
        if self.waiting_calls(client) > 0 {
            self.queued_calls.push(input);
        } else {
            self.queued_calls.clear();
            self.follow(input);
        }
    }

    /// Whether the input with this index is a call that will be followed once its client begins it.
    pub fn is_queued(&self, input: usize) -> bool {
        self.queued_calls.contains(&input)
    }

    /// Follows the oldest queued call, if its client has begun it. Call this before moving on, so that the reader has
    /// seen the reply to the previous call.
    pub fn follow_queued_call(&mut self) {
        let plays_one_step = self
            .following
            .as_ref()
            .is_some_and(|following| following.chosen_step.is_some());
        if plays_one_step && self.is_playing {
            return;
        }
        let Some(&oldest) = self.queued_calls.first().filter(|input| **input < self.inputs_done()) else {
            return;
        };
        let Some(client) = self.caller(oldest) else { return };

        let is_of_client = |input: &&usize| **input < self.inputs_done() && self.caller(**input) == Some(client);
        let queued = self.queued_calls.iter().filter(is_of_client).count();
        if self.waiting_calls(client) < queued {
            self.queued_calls.remove(0);
            self.follow(oldest);
        }
    }

    fn caller(&self, input: usize) -> Option<NodeId> {
        match self.recording().inputs().get(input)? {
            (_, Input::Call { client, .. }) => Some(*client),
            _ => None,
        }
    }

    /// Returns how many calls of a client wait for its current one to end.
    pub fn waiting_calls(&self, client: NodeId) -> usize {
        self.world()
            .node(client)
            .as_client()
            .map_or(0, ClientNode::waiting_count)
    }

    /// Starts following the request whose call is the input with this index.
    fn follow(&mut self, input: usize) {
        let replay = self.timeline.replay_before_input(input);
        let path = replay.and_then(|replay| RequestPath::find(replay, self.recording()));
        self.following = path.map(|path| FollowState {
            input,
            path,
            chosen_step: None,
            reading: ReadingTime::default(),
        });
    }

    /// Recomputes the followed request's chain of messages after the recording has changed. `first_changed` is the
    /// index of the first input that differs.
    pub(super) fn update_followed_path(&mut self, first_changed: usize) {
        self.queued_calls.retain(|input| *input < first_changed);
        let Some(FollowState { input, .. }) = self.following.take() else {
            return;
        };
        if input >= first_changed {
            // The input that made the request was replaced, so there is nothing left to follow.
            return;
        }
        self.follow(input);

        // Stop following a request that is already answered and fully played, because the reader has moved on to
        // something else.
        let now = self.instant();
        if let Some(FollowState { path, .. }) = &self.following
            && is_answered(path)
            && beginning_of(path, path.steps.len()) <= now
        {
            self.following = None;
        }
    }

    /// Plays the step of the followed request that has the index `position`, and pauses at its end. If `position` is
    /// past the last step, shows the request's closing caption instead.
    pub(super) fn show_step(&mut self, position: usize) -> Changes {
        let is_halfway = self.followed().is_some_and(|followed| {
            followed.step().is_some() && followed.step_index == position && followed.steps_done() == position
        });
        let Some(following) = &mut self.following else {
            return Changes::default();
        };
        let position = position.min(following.path.steps.len());
        following.chosen_step = (position < following.path.steps.len()).then_some(position);
        following.reading = ReadingTime::default();
        self.is_playing = following.chosen_step.is_some();

        let beginning = beginning_of(&following.path, position);
        if !is_halfway {
            self.seek(SeekTarget::Time(beginning));
        }
        Changes::TIME_AND_PLAYBACK
    }

    /// Cancels the pause at the end of the step that the reader has chosen, so that the run keeps playing.
    pub(super) fn forget_chosen_step(&mut self) {
        if let Some(following) = &mut self.following {
            following.chosen_step = None;
        }
    }

    /// Returns when playback of the followed request ends: after the step that the reader has chosen, or else after the
    /// last step. Returns `None` if no step is being shown.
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
        // If the followed request never gets a reply, pause after its last message, so that the reader can intervene,
        // for example by healing a link.
        let gets_stuck = self.settings.pauses_when_stuck && !is_answered(&following.path);
        following.chosen_step.is_some() || (gets_stuck && self.speed() < Speed::REAL_TIME)
    }

    /// Returns the simulated time that should pass in `elapsed_ms` of real time while a request is played step by step.
    /// Returns `None` if no step is being shown, or if the run is paused or plays at real time or faster.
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
        let now = self.now();
        if let Some(span) = advance_within_step(step, end, now, scaled_ms) {
            return Some(span);
        }
        // Rest while the caption is read, and then go just far enough to enter the next step.
        let is_read = self.following.as_mut()?.reading.add(now, scaled_ms) >= READING_MS;
        Some(if is_read { TICK } else { Span::ZERO })
    }
}

/// Returns how far the run should advance in `elapsed_ms` of real time, without going past the end of the step's
/// current phase (waiting, syncing the disk, or flying). The flight lasts until `end`, and from then on this returns
/// `None`.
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
