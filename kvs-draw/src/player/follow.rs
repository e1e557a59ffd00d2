//! Follows one request: keeps its path up to date, and plays it step by step.
//!
//! The path is computed ahead, for a run without further inputs. So each change of the recording computes it anew. The
//! step that is shown follows from the present time alone, which keeps it right after any seek.

use kvs_process::time::{Span, Time};
use kvs_sim::Input;
use kvs_sim::path::{PathEnd, PathStep, RequestPath};

use super::timeline::Goal;
use super::{Changes, LOSS_SHOWN, Player};
use crate::command::Speed;

/// How long the parts of a step play at the usual speed, in real milliseconds, whatever their simulated time is.
const WAIT_MS: f64 = 900.0;
const DISK_MS: f64 = 400.0;
const FLIGHT_MS: f64 = 1_000.0;
/// How long a step stays after its message has arrived, so that its sentence can be read.
const READING_MS: f64 = 1_500.0;
/// The shortest time that can pass. It takes the run from the end of a step into the next one.
const INSTANT: Span = Span::from_us(1);

pub(super) struct Following {
    /// The index of the call among the inputs.
    input: usize,
    path: RequestPath,
    /// The step that the reader has asked for. The run pauses at its end.
    chosen: Option<usize>,
    /// The real time for which the run has stood at the end of a step, in milliseconds.
    reading_ms: f64,
}

/// A request that is followed, at the present of its run.
#[derive(Clone, Copy)]
pub struct Followed<'a> {
    /// Its whole path, also the steps that are still to come.
    pub path: &'a RequestPath,
    /// The index of the step that is shown. After the last step, it is the number of steps.
    pub position: usize,
}

impl<'a> Followed<'a> {
    /// Returns the step that is shown. None after the last one.
    pub fn step(self) -> Option<&'a PathStep> {
        self.path.steps.get(self.position)
    }

    /// Returns the sentence of the step with its number, or else the conclusion.
    pub fn caption(self) -> String {
        match self.step() {
            Some(step) => format!("**Step {} of {}.** {}", self.position + 1, self.path.steps.len(), step.sentence),
            None => self.path.conclusion.clone(),
        }
    }

    /// Returns the last instant at which a step is shown.
    pub(crate) fn end_of(self, index: usize) -> Time {
        end_of(self.path, index)
    }
}

/// Returns the last instant at which a step is shown. A message that is lost or held as it leaves its sender takes no
/// time, so its step borrows some from the wait that follows.
fn end_of(path: &RequestPath, index: usize) -> Time {
    let step = &path.steps[index];
    if step.end > step.sent {
        return step.end;
    }
    let borrowed = step.end + LOSS_SHOWN;
    path.steps.get(index + 1).map_or(borrowed, |next| borrowed.min(next.ready))
}

/// Returns the first instant at which a step, or else the conclusion, is shown.
fn beginning_of(path: &RequestPath, position: usize) -> Time {
    position.checked_sub(1).map_or(path.called, |previous| end_of(path, previous) + INSTANT)
}

impl Player {
    /// Sets whether the player follows the request of each call that it gets as an input. At first, it doesn't.
    pub fn set_follows(&mut self, follows: bool) {
        self.follows = follows;
        if !follows {
            self.following = None;
        }
    }

    /// Whether the player [follows](Self::set_follows) each new request.
    pub fn follows(&self) -> bool {
        self.follows
    }

    /// Returns the request that is followed. None before its call, and after its client has given up.
    pub fn followed(&self) -> Option<Followed<'_>> {
        let Following { input, path, .. } = self.following.as_ref()?;
        let now = self.now();
        if self.inputs_done() <= *input || matches!(path.ending, PathEnd::Timeout(at) if at <= now) {
            return None;
        }
        let position = (0..path.steps.len()).take_while(|index| end_of(path, *index) < now).count();
        Some(Followed { path, position })
    }

    /// Follows the last call up to an instant, if the player [follows](Self::set_follows) requests. Returns its path.
    pub fn follow_last_call(&mut self, until: Time) -> Option<&RequestPath> {
        let mut inputs = self.recording().inputs().iter();
        let last = inputs.rposition(|(at, input)| at.time <= until && matches!(input, Input::Call { .. }));
        self.following = None;
        if self.follows {
            self.follow(last?);
        }
        self.following.as_ref().map(|following| &following.path)
    }

    /// Stops following the present request.
    pub fn stop_following(&mut self) {
        self.following = None;
    }

    pub(super) fn follow(&mut self, input: usize) {
        let replay = self.timeline.replay_before_input(input);
        let path = replay.and_then(|replay| RequestPath::find(replay, self.recording()));
        self.following = path.map(|path| Following { input, path, chosen: None, reading_ms: 0.0 });
    }

    /// Updates the path after the inputs from an index on have changed. Stops following a request that has got its
    /// reply and has no steps left, because the reader has turned to something else.
    pub(super) fn follow_anew(&mut self, first_changed: usize) {
        let Some(Following { input, .. }) = self.following.take() else { return };
        if input >= first_changed {
            return;
        }
        self.follow(input);
        let now = self.destination().unwrap_or(self.now());
        self.following
            .take_if(|Following { path, .. }| path.latency().is_some() && beginning_of(path, path.steps.len()) <= now);
    }

    /// Plays one step from its beginning, and pauses at its end. After the last step comes the conclusion.
    pub(super) fn show_step(&mut self, position: usize) -> Changes {
        let Some(following) = &mut self.following else { return Changes::default() };
        let position = position.min(following.path.steps.len());
        following.chosen = (position < following.path.steps.len()).then_some(position);
        following.reading_ms = 0.0;
        self.playing = following.chosen.is_some();
        let beginning = beginning_of(&following.path, position);
        self.go(Goal::Time(beginning));
        Changes { playback: true, ..Changes::TIME }
    }

    /// Lets the run play on after the step that the reader has asked for.
    pub(super) fn forget_chosen_step(&mut self) {
        if let Some(following) = &mut self.following {
            following.chosen = None;
        }
    }

    /// Returns the instant up to which the path would play. None if the present is not on it.
    pub(super) fn end_of_playback(&self) -> Option<Time> {
        self.followed()?.step()?;
        let Following { path, chosen, .. } = self.following.as_ref()?;
        Some(chosen.map_or_else(|| beginning_of(path, path.steps.len()), |index| end_of(path, index)))
    }

    /// Whether the run pauses at the [end of its playback](Self::end_of_playback). A request that is stuck waits for
    /// the reader's help.
    pub(super) fn pauses_on_path(&self) -> bool {
        self.following.as_ref().is_some_and(|Following { path, chosen, .. }| {
            chosen.is_some() || (path.latency().is_none() && self.speed < Speed::REAL)
        })
    }

    /// Returns the simulated time that passes in `elapsed_ms` of real time. None if the present is not on the path, or
    /// if the reader has chosen real time or more.
    pub(super) fn passes_on_path(&mut self, elapsed_ms: f64) -> Option<Span> {
        let followed = self.followed()?;
        let step = followed.step()?;
        if self.speed >= Speed::REAL || !self.playing {
            return None;
        }
        let now = self.now();
        let usual_ms = self.speed.passes(elapsed_ms).as_us() as f64 / 1_000.0 / Speed::default().factor();
        let parts = [
            (step.start, step.ready, WAIT_MS),
            (step.ready, step.sent, DISK_MS),
            (step.sent, followed.end_of(followed.position), FLIGHT_MS),
        ];
        if let Some((from, to, lasts_ms)) = parts.into_iter().find(|(_, to, _)| now < *to) {
            #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a few minutes at most")]
            let span = Span::from_us((to.since(from).as_us() as f64 * usual_ms / lasts_ms).ceil() as u64);
            return Some(span.min(to.since(now)));
        }
        let following = self.following.as_mut()?;
        following.reading_ms += usual_ms;
        if following.reading_ms < READING_MS {
            return Some(Span::ZERO);
        }
        following.reading_ms = 0.0;
        Some(INSTANT)
    }
}
