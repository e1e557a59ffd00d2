//! The methods of [`Player`] that move it through time, by playing, stepping and seeking.
//!
//! In each frame, the playground asks how much simulated time should pass, and then advances the player by that much.
//! The answer depends on what there is to see: the run slows down to the chosen speed for interesting messages, and
//! speeds up in between. A seek that is too long for one frame continues in the following frames.
//!
//! While the player [follows a request or a fault](super::follow), the film of its rounds sets the pace instead.

use kvs_process::client::ClientNode;
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::Recording;

use super::follow::{Arrival, Followed};
use super::recent_writes::RecentWrites;
use super::routine::{MessageClassifier, NetworkActivity};
use super::timeline::SeekTarget;
use super::{Changes, Player};
use crate::command::Speed;

/// The most simulated time that a single skip covers.
const SKIP_MAX: Span = Span::from_secs(10);
/// How many times faster the run plays during [`NetworkActivity::Minor`].
const MINOR_SPEEDUP: u64 = 2;
/// How many times faster the run plays during [`NetworkActivity::Routine`].
const ROUTINE_SPEEDUP: u64 = 6;
/// How much work is done between two checks of whether the frame's time is used up.
const WORK_PER_TIME_CHECK: u64 = 64;
/// The [weight](kvs_sim::WorkMeter::weight) above which a single step or picture may no longer fit into a frame.
const WEIGHT_MAX: u64 = 100;
/// The work that a move by hand may do at once. It is enough for any wait.
const MOVE_WORK_MIN: u64 = 50_000;
const NO_WORK_LIMIT: u64 = u64::MAX;

/// What a seek does when one of its steps causes a violation.
#[derive(Clone, Copy, PartialEq)]
enum OnViolation {
    Pause,
    Continue,
}

impl Player {
    /// Whether the run is playing.
    pub fn is_playing(&self) -> bool {
        self.is_playing
    }

    /// The playback speed.
    pub fn speed(&self) -> Speed {
        self.settings.speed
    }

    /// Whether a seek is still in progress.
    pub fn is_seeking(&self) -> bool {
        self.timeline.seek_target().is_some()
    }

    /// Whether the run has so many messages or values that frames no longer advance it.
    pub fn is_overloaded(&self) -> bool {
        self.timeline.weight() > WEIGHT_MAX
    }

    /// Pauses, and gives up the rest of the current seek.
    pub fn stop(&mut self) -> Changes {
        self.timeline.stop_seek();
        self.update_following(Arrival::BySeeking);
        self.is_playing = false;
        Changes::TIME_AND_PLAYBACK
    }

    /// The time at which the current seek will end. `None` if no seek is in progress, or if its target is a step count
    /// instead of a time.
    pub fn destination(&self) -> Option<Time> {
        match self.timeline.seek_target()? {
            SeekTarget::Time(time) => Some(time),
            SeekTarget::Step(_) => None,
        }
    }

    /// The time at which the player is, or will be once its seek has finished.
    pub fn instant(&self) -> Time {
        self.destination().unwrap_or(self.now())
    }

    /// Whether no client is waiting for a reply, and all messages in flight are routine, such as heartbeats.
    pub fn is_quiet(&self) -> bool {
        let is_idle = |client: NodeId| self.world().node(client).as_client().is_none_or(ClientNode::is_idle);
        self.config().client_ids().all(is_idle) && self.network_activity() <= NetworkActivity::Routine
    }

    /// Returns how far to advance the simulation for a frame that took `elapsed_ms` of real time. Call once per frame.
    ///
    /// This normally follows from [`Self::speed`], but slow motion has two exceptions:
    ///
    /// - Playback speeds up, at most to real time, while there is little to watch: the network is idle, or only carries
    ///   messages such as acknowledgments and heartbeats.
    /// - While the player shows a request or a fault round by round, each round takes about the same real time, no
    ///   matter how much simulated time it covers.
    pub fn simulated_time(&mut self, elapsed_ms: f64) -> Span {
        if let Some(span) = self.advance_film(elapsed_ms) {
            return span;
        }

        let normal = self.speed().simulated_time(elapsed_ms);
        let real_time = Speed::REAL_TIME.simulated_time(elapsed_ms);
        if normal >= real_time || self.is_seeking() {
            return normal;
        }
        let faster = match self.network_activity() {
            NetworkActivity::Busy => return normal,
            NetworkActivity::Minor => normal.saturating_mul(MINOR_SPEEDUP).min(real_time),
            NetworkActivity::Routine => normal.saturating_mul(ROUTINE_SPEEDUP).min(real_time),
            NetworkActivity::Idle => real_time,
        };

        // Don't hurry past the next event, because it may send an interesting message.
        let until_next_event = self.next_instant().map_or(faster, |next| next.since(self.now()));
        faster.min(until_next_event).max(normal)
    }

    /// Returns for how many real milliseconds the picture of a playing run will stand still, so that the caller can
    /// skip frames. Returns None if something is moving now.
    pub fn idle_ms(&mut self) -> Option<f64> {
        let shows_countdown = |server| self.world().node(server).status().timer.is_some();
        let is_moving = self.is_seeking()
            || self.followed().is_some_and(Followed::is_moving)
            || self.config().server_ids().any(shows_countdown)
            || self.network_activity() != NetworkActivity::Idle;
        if is_moving {
            return None;
        }

        let Some(next) = self.next_instant() else {
            return Some(f64::INFINITY);
        };
        let simulated_ms = next.since(self.now()).as_us() as f64 / 1_000.0;
        // An idle network never plays slower than real time.
        Some(simulated_ms / self.speed().factor().max(1.0))
    }

    fn network_activity(&self) -> NetworkActivity {
        MessageClassifier::new(self, &RecentWrites::new(self)).network_activity()
    }

    /// Finishes the seek that is in progress, if any. Otherwise, advances a playing run at exactly the chosen speed.
    /// `elapsed_ms` is the real time since the last frame.
    pub fn advance(&mut self, elapsed_ms: f64) -> Changes {
        self.advance_by(self.speed().simulated_time(elapsed_ms), no_deadline)
    }

    /// Continues the seek that is in progress, if any. Otherwise, advances a playing run by `span` of simulated time.
    /// Stops early when `has_time` returns false.
    pub fn advance_by(&mut self, span: Span, has_time: impl FnMut() -> bool) -> Changes {
        if self.is_overloaded() && (self.is_seeking() || self.is_playing) {
            return self.stop();
        }
        if self.is_seeking() {
            self.run_seek(NO_WORK_LIMIT, OnViolation::Continue, has_time);
            self.update_following(Arrival::BySeeking);
            return Changes::TIME;
        }
        // A round also moves on the screen while no simulated time passes.
        if !self.is_playing || (span == Span::ZERO && self.end_of_rounds().is_none()) {
            return Changes::default();
        }

        let round_before = self.followed().map(|followed| followed.round_index);
        let pause = self.pause_in_rounds();
        let span = pause.map_or(span, |(_, time)| span.min(time.since(self.now())));
        self.timeline.start_advancing(span);
        let hit_violation = self.run_seek(NO_WORK_LIMIT, OnViolation::Pause, has_time);
        // If the frame ran out of time, drop the rest of the span instead of catching up later.
        self.timeline.stop_seek();

        if let Some(pause) = pause {
            self.pause_if_reached(pause);
        }
        if self.is_by_hand() {
            self.stop_at_move(self.now());
        }
        self.update_following(Arrival::Smoothly);
        let has_new_caption = self.followed().map(|followed| followed.round_index) != round_before;
        Changes {
            playback: !self.is_playing || has_new_caption,
            violation: hit_violation,
            ..Changes::TIME
        }
    }

    pub(super) fn set_playing(&mut self, is_playing: bool) -> Changes {
        self.is_playing = is_playing;
        Changes::PLAYBACK
    }

    pub(super) fn step_forward(&mut self) -> Changes {
        self.dismiss_violation();
        self.is_playing = false;
        let has_stepped = self.timeline.step();
        let hit_violation = has_stepped && self.pause_at_violation();
        Changes {
            violation: hit_violation,
            ..Changes::TIME_AND_PLAYBACK
        }
    }

    pub(super) fn step_back(&mut self) -> Changes {
        self.is_playing = false;
        if let Some(previous) = self.progress().checked_sub(1) {
            self.seek(SeekTarget::Step(previous));
        }
        Changes::TIME_AND_PLAYBACK
    }

    /// Jumps ahead until the run [is quiet](Self::is_quiet) or violates a guarantee, but at most by [`SKIP_MAX`]. If
    /// the player shows a round, jumps to where the playback of the rounds would end.
    pub(super) fn skip(&mut self) -> Changes {
        self.dismiss_violation();
        self.is_playing = false;

        let hit_violation = match self.end_of_rounds() {
            Some(end) => {
                self.go_to_position(end);
                self.run_seek(NO_WORK_LIMIT, OnViolation::Pause, no_deadline)
            }
            None => self.run_until_quiet(),
        };
        Changes {
            violation: hit_violation,
            ..Changes::TIME_AND_PLAYBACK
        }
    }

    /// Executes steps until the run is quiet, but at most for [`SKIP_MAX`]. Returns true if it paused at a violation.
    fn run_until_quiet(&mut self) -> bool {
        let end = self.now() + SKIP_MAX;
        let start = self.work();
        while self.work() - start < self.settings.work_limit {
            if self.is_quiet() || self.next_instant().is_none_or(|next| next > end) {
                break;
            }
            let has_stepped = self.timeline.step();
            if !has_stepped {
                break;
            }
            let has_paused = self.pause_at_violation();
            if has_paused {
                return true;
            }
        }
        false
    }

    /// Executes all steps up to the end of an instant. Returns true if it paused at a violation on the way.
    pub(super) fn run_to(&mut self, instant: Time) -> bool {
        self.timeline.start_advancing(instant.since(self.now()));
        self.run_seek(
            self.settings.work_limit.max(MOVE_WORK_MIN),
            OnViolation::Pause,
            no_deadline,
        )
    }

    /// Starts a seek, and executes as many steps as [the work limit](Self::set_work_limit) allows.
    pub(super) fn seek(&mut self, target: SeekTarget) {
        self.timeline.start_seek(target);
        self.continue_seek();
    }

    /// Continues the current seek by as many steps as [the work limit](Self::set_work_limit) allows.
    pub(super) fn continue_seek(&mut self) {
        self.run_seek(self.settings.work_limit, OnViolation::Continue, no_deadline);
    }

    /// Continues the current seek until it has ended, or has done this much [work](Self::work).
    pub fn continue_seek_within(&mut self, work: u64) {
        self.run_seek(work, OnViolation::Continue, no_deadline);
        self.update_following(Arrival::BySeeking);
    }

    /// Finishes the current seek, however long it takes.
    pub fn finish_seek(&mut self) {
        self.continue_seek_within(NO_WORK_LIMIT);
    }

    /// Switches to a recording with further inputs, and goes on to `time` in it, however long that takes. Unlike a new
    /// player, this doesn't repeat what both recordings have in common.
    pub fn continue_to(&mut self, recording: Recording, time: Time) {
        let _no_screen_to_update = self.change_recording(recording, time);
        self.finish_seek();
    }

    /// Continues the current seek by about `work_max` at most. Returns true if it paused at a violation.
    fn run_seek(&mut self, work_max: u64, on_violation: OnViolation, mut has_time: impl FnMut() -> bool) -> bool {
        let mut work = 0;
        let mut next_time_check = WORK_PER_TIME_CHECK;
        while work < work_max {
            let before = self.work();
            let is_seeking = self.timeline.seek_step();
            if !is_seeking {
                return false;
            }
            let has_paused = match on_violation {
                OnViolation::Pause => self.pause_at_violation(),
                OnViolation::Continue => false,
            };
            if has_paused {
                return true;
            }
            // A seek that ends with steps back returns to a keyframe, which has less work behind it.
            work += self.work().saturating_sub(before);
            if work >= next_time_check {
                if !has_time() {
                    return false;
                }
                next_time_check = work + WORK_PER_TIME_CHECK;
            }
        }
        false
    }
}

/// The `has_time` callback for a seek that doesn't have to fit into a frame.
fn no_deadline() -> bool {
    true
}
