//! The methods of [`Player`] that follow the reader's latest request or fault, and play it round by round.
//!
//! The [`Episode`] of an action is found by simulating ahead, so it is found again whenever the run gets an input. Its
//! [`film`] sets the pace. Which round is shown depends on the current time, so it stays correct after any seek.

mod film;
mod followed;
mod shown_flight;

use std::ops::Range;

use kvs_explain::When;
use kvs_explain::lesson::{Choice, Ending};
use kvs_explain::rounds::{Episode, Round, RoundTrigger};
use kvs_process::client::ClientNode;
use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Replay};

use self::film::Film;
pub use self::followed::{Followed, VANISHING_MS};
pub use self::shown_flight::{FlightPhase, ShownFlight};
use super::timeline::SeekTarget;
use super::{Changes, Player, is_open_traffic};
use crate::command::{Command, Speed};

/// The most servers for which a restart looks up what they had before their crash. Each takes a replay.
const REMEMBERED_CRASHES_MAX: usize = 9;
/// An action continues the episode that is playing, unless that has already had this many rounds.
const CONTINUED_ROUNDS_MAX: usize = 25;
/// How many of the latest operations are searched for requests that are still open.
const OPERATIONS_MAX: usize = 20;

/// How closely the player follows requests and faults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Following {
    /// The run plays in simulated time.
    #[default]
    Nothing,
    /// The run plays in simulated time, but full tallies stay, and changes are highlighted.
    Cards,
    /// The run plays round by round, with captions.
    Rounds,
}

/// The episode that the player follows, and what it needs to keep that current.
#[derive(Default)]
pub(super) struct Follower {
    current: Option<FollowState>,
    /// The number of inputs and of steps at the last update. `None` if the recording has changed since.
    updated_at: Option<(usize, u64)>,
    /// How many of the run's first inputs aren't followed.
    ignored: usize,
}

struct FollowState {
    /// The indices of the inputs that the episode covers.
    inputs: Range<usize>,
    /// The step of the first of those inputs.
    start: When,
    /// The time of the next action, if the recording already has one.
    next_action: Option<Time>,
    episode: Episode,
    /// Two entries that are chosen for one position by the end of the episode.
    conflict: Option<Choice>,
    film: Film,
    /// The position in the film that playback has reached. Simulated time is too coarse to tell.
    position: f64,
    /// The round that the reader has chosen to play on its own, if any. The run pauses at its end.
    chosen_round: Option<usize>,
}

/// How the player has come to its current moment.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Arrival {
    /// By playing, or by an input. Nothing on the stage may jump.
    Smoothly,
    BySeeking,
}

impl Follower {
    /// Notes that the recording has changed from the input with this index on.
    pub(super) fn invalidate_from(&mut self, first_changed: usize) {
        self.ignored = self.ignored.min(first_changed);
        self.updated_at = None;
    }

    /// Cancels the pause at the end of the round that the reader has chosen, so that the run keeps playing.
    pub(super) fn forget_chosen_round(&mut self) {
        if let Some(state) = &mut self.current {
            state.chosen_round = None;
        }
    }
}

impl FollowState {
    fn at(&self, now: Time) -> Followed<'_> {
        let position = self.film.position_near(self.position, now);
        Followed {
            episode: &self.episode,
            ending: &self.episode.ending,
            round_index: self.film.round_at(position),
            film: &self.film,
            position,
        }
    }

    /// Plans the film from the beginning of the episode, if it begins later.
    fn rewind_film(&mut self) {
        if self.film.from != self.start {
            self.plan_film(self.start, &[]);
        }
    }

    /// Returns the step of the first action from `step` on, or else `step` itself.
    fn first_action_from(&self, step: u64) -> u64 {
        let action = self.episode.rounds.iter().find_map(|round| match round.trigger {
            RoundTrigger::Action(when) if when.progress >= step => Some(when.progress),
            _ => None,
        });
        action.unwrap_or(step)
    }

    fn plan_film(&mut self, from: When, shown: &[ShownFlight<'_>]) {
        self.film = Film::plan(&self.episode, from, shown, self.next_action);
    }
}

impl Player {
    /// Sets how closely the player follows requests and faults. By default, it doesn't.
    pub fn set_following(&mut self, following: Following) {
        if self.settings.following != following {
            self.settings.following = following;
            self.follower.current = None;
            self.follower.updated_at = None;
            self.update_following(Arrival::BySeeking);
        }
    }

    /// How closely the player follows requests and faults.
    pub fn following(&self) -> Following {
        self.settings.following
    }

    /// Sets whether slow motion pauses after the last round of a request that gets no reply. By default, it does.
    pub fn set_pauses_when_stuck(&mut self, pauses: bool) {
        self.settings.pauses_when_stuck = pauses;
    }

    /// Follows none of the inputs that are recorded so far, because they aren't the reader's.
    pub fn ignore_recorded_inputs(&mut self) {
        self.follower.ignored = self.recording().inputs().len();
        self.follower.current = None;
    }

    /// Returns the episode of the latest action, even if it isn't played round by round.
    pub fn episode(&self) -> Option<&Episode> {
        if let Some(position) = self.position() {
            return Some(&position.episode);
        }
        Some(&self.follower.current.as_ref()?.episode)
    }

    /// Returns the episode that is being played round by round. Returns `None` if there is none, or if it has ended
    /// with a request whose client has given up by now.
    pub fn followed(&self) -> Option<Followed<'_>> {
        if self.settings.following != Following::Rounds || self.is_seeking() {
            return None;
        }
        let followed = self.follower.current.as_ref()?.at(self.now());
        let has_timed_out = matches!(followed.ending, Ending::Request(request) if request.has_timed_out_by(self.now()));
        (followed.round().is_some() || !has_timed_out).then_some(followed)
    }

    /// Returns the round that is being shown. Returns `None` after the last round of the [followed](Self::followed)
    /// episode, and if there is no such episode.
    pub fn round(&self) -> Option<&Round> {
        self.followed()?.round()
    }

    /// Like [`followed`](Self::followed), but only in slow motion. Faster playback keeps to simulated time.
    pub fn retimed(&self) -> Option<Followed<'_>> {
        if self.speed() >= Speed::REAL_TIME {
            return None;
        }
        self.followed()
    }

    /// While rounds are played, translates `StepForward` and `StepBack` so that they move through the rounds instead of
    /// through single events. Other commands are returned unchanged.
    pub fn along_rounds(&self, command: Command) -> Command {
        let Some(followed) = self.followed() else {
            return command;
        };
        match command {
            Command::StepForward if followed.round().is_some() => {
                Command::ShowRound(followed.next_round(self.is_playing()))
            }
            Command::StepBack if !followed.episode.rounds.is_empty() => {
                Command::ShowRound(followed.round_index.saturating_sub(1))
            }
            command => command,
        }
    }

    /// Once all rounds have been played, returns their ending, and the conflict in the log if there is one.
    pub(super) fn finished_episode(&self) -> Option<(&Ending, Option<&Choice>)> {
        if self.settings.following != Following::Rounds || self.is_seeking() || self.round().is_some() {
            return None;
        }
        let FollowState { episode, conflict, .. } = self.follower.current.as_ref()?;
        Some((&episode.ending, conflict.as_ref()))
    }

    /// Returns the sender, the receiver and the content of a message that is in flight, or is part of a round.
    pub fn message(&self, id: Sequence) -> Option<(NodeId, NodeId, &Message)> {
        if let Some(flight) = self.followed().and_then(|followed| followed.flight(id)) {
            return Some((flight.from, flight.to, &flight.message));
        }
        let (_, _, envelope) = self.world().in_flight().into_iter().find(|(other, ..)| *other == id)?;
        Some((envelope.from, envelope.to, &envelope.message))
    }

    /// If the message with this ID is part of a round, but isn't in flight now, returns a time at which it is. The
    /// reader can then still decide its fate.
    pub(super) fn time_in_flight(&self, id: Sequence) -> Option<Time> {
        let flight = self
            .followed()?
            .flight(id)
            .filter(|flight| flight.sent < flight.end.time)?;
        let last_instant = Time::from_us(flight.end.time.as_us() - 1);
        let nearest = self.now().clamp(flight.sent, last_instant);
        (nearest != self.now()).then_some(nearest)
    }

    /// Returns how many calls of a client wait for its current one to end.
    pub fn waiting_calls(&self, client: NodeId) -> usize {
        self.world()
            .node(client)
            .as_client()
            .map_or(0, ClientNode::waiting_count)
    }

    /// Makes the followed episode that of the latest action. Call this whenever the player has moved.
    pub(super) fn update_following(&mut self, arrival: Arrival) {
        if self.settings.following == Following::Nothing || self.is_seeking() {
            return;
        }
        if self.sim().is_by_hand() {
            self.follower.current = None;
            self.follower.updated_at = None;
            if self.is_by_hand() {
                self.update_position();
            }
            return;
        }
        let done = self.inputs_done();
        let progress = self.progress();
        let previous = self.follower.updated_at.replace((done, progress));

        let Some((done_before, progress_before)) = previous else {
            return self.follow_latest_action(arrival, progress);
        };
        match &mut self.follower.current {
            Some(state) if state.inputs.start < done && done <= state.inputs.end => {
                if progress < state.film.from.progress {
                    state.rewind_film();
                }
            }
            None if done == done_before => {}
            _ => self.follow_latest_action(arrival, progress_before + 1),
        }
    }

    /// Follows the inputs that the reader has just applied. `first` is the index of the first, and `step` its step.
    pub(super) fn follow_new_inputs(&mut self, first: usize, step: u64) {
        self.follower.invalidate_from(first);
        if self.settings.following != Following::Nothing {
            self.follower.updated_at = Some((self.inputs_done(), self.progress()));
            self.follow_latest_action(Arrival::Smoothly, step);
        }
    }

    /// Finds the episode again. After a smooth arrival, its film begins with the first action from `first_new_step` on.
    fn follow_latest_action(&mut self, arrival: Arrival, first_new_step: u64) {
        let now = self.now();
        let old = self.follower.current.take();
        let Some(last) = self.latest_action().filter(|last| *last >= self.follower.ignored) else {
            return;
        };

        let mut first = self.first_related_action(last);
        let mut unseen_start = None;
        let mut shown = Vec::new();
        if arrival == Arrival::Smoothly
            && let Some(old) = &old
        {
            let followed = old.at(now);
            if followed.round().is_some() && followed.round_index < CONTINUED_ROUNDS_MAX {
                first = first.min(old.inputs.start);
                if old.film.from.time == now && followed.position == 0.0 {
                    // The reader does several things during a pause, and has yet to see the first.
                    unseen_start = Some(old.film.from);
                }
            }
            shown = followed.flights();
        }

        let Some(mut state) = self.find_episode(first, last) else {
            return;
        };
        if arrival == Arrival::Smoothly {
            // The cards already show the action, so it is too late for the rounds before it.
            let action = When {
                progress: state.first_action_from(first_new_step),
                time: now,
            };
            state.plan_film(unseen_start.unwrap_or(action), &shown);
        }
        self.follower.current = Some(state);
    }

    fn latest_action(&self) -> Option<usize> {
        self.past_inputs()
            .iter()
            .rposition(|(_, input)| Episode::begins_with(input))
    }

    /// Returns the first action of the same instant as the one with this index, or else the oldest request that is
    /// still open at that instant.
    fn first_related_action(&self, action: usize) -> usize {
        let inputs = self.past_inputs();
        let time = inputs[action].0.time;
        let mut since = time;
        for operation in self.history().latest(time).take(OPERATIONS_MAX) {
            let is_open = operation.ended.as_ref().is_none_or(|ended| ended.at > time);
            if is_open && !is_open_traffic(operation.id) && !self.recording().has_traffic(time) {
                since = since.min(operation.called);
            }
        }
        let is_related = |index: &usize| inputs[*index].0.time >= since && Episode::begins_with(&inputs[*index].1);
        (self.follower.ignored..action).find(is_related).unwrap_or(action)
    }

    /// Simulates the episode of the actions with the indices `first` to `last`.
    fn find_episode(&self, first: usize, last: usize) -> Option<FollowState> {
        // A later action that is already recorded is still in the reader's future, so the episode doesn't expect it.
        let mut recording = self.recording().clone();
        let later = &recording.inputs()[last + 1..];
        let end = last
            + 1
            + later
                .iter()
                .take_while(|(_, input)| !Episode::begins_with(input))
                .count();
        let next_action = recording.inputs().get(end).map(|(at, _)| at.time);
        recording.swap_tail(end, Vec::new());

        let replay = self.timeline.replay_before_input(first)?;
        let start = When {
            progress: replay.progress() + 1,
            time: recording.inputs()[first].0.time,
        };
        let crashed = self.replays_before_crashes(first..end, &replay);
        let (episode, conflict) = if self.settings.following == Following::Rounds {
            let episode = Episode::find(replay, &crashed, &recording);
            let conflict = Choice::find_conflict(&recording, episode.last_step);
            (episode, conflict)
        } else {
            (Episode::without_ending(replay, &crashed, &recording), None)
        };
        Some(FollowState {
            inputs: first..end,
            start,
            next_action,
            film: Film::plan(&episode, start, &[], next_action),
            episode,
            conflict,
            position: 0.0,
            chosen_round: None,
        })
    }

    /// Returns a replay from before the crash of each server that is down in `replay`, and that one of these inputs
    /// restarts.
    pub(super) fn replays_before_crashes(&self, inputs: Range<usize>, replay: &Replay) -> Vec<(NodeId, Replay)> {
        let all = self.recording().inputs();
        let mut crashed = Vec::new();
        for (_, input) in &all[inputs.clone()] {
            if let Input::Restart(server) = *input
                && !replay.sim().world().is_up(server)
                && crashed.len() < REMEMBERED_CRASHES_MAX
                && let Some(crash) = all[..inputs.start]
                    .iter()
                    .rposition(|(_, input)| matches!(*input, Input::Crash(node) | Input::Wipe(node) if node == server))
                && let Some(before) = self.timeline.replay_before_input(crash)
            {
                crashed.push((server, before));
            }
        }
        crashed
    }

    /// Plays the round with this index, and pauses at its end. An index past the last round shows the ending.
    pub(super) fn show_round(&mut self, index: usize) -> Changes {
        let Some(followed) = self.followed() else {
            return Changes::default();
        };
        let count = followed.episode.rounds.len();
        let index = index.min(count);
        let is_halfway = index < count && followed.round_index == index && followed.rounds_done() == index;
        let Some(state) = &mut self.follower.current else {
            return Changes::default();
        };

        state.chosen_round = (index < count).then_some(index);
        self.is_playing = index < count;
        if !is_halfway {
            if state.film.start_of(index) < 0.0 {
                state.rewind_film();
            }
            let start = state.film.start_of(index);
            self.go_to_position(start);
            self.continue_seek();
        }
        Changes::TIME_AND_PLAYBACK
    }

    /// Goes to the end of the last round, unless the run is already past it. Playback goes on as after that round.
    pub(super) fn skip_rounds(&mut self) -> Changes {
        let Some(followed) = self.followed().filter(|followed| followed.round().is_some()) else {
            return Changes::default();
        };
        let rounds = followed.episode.rounds.len();
        let pauses = self.settings.pauses_when_stuck && followed.ending.is_stuck();
        let goes_on = self.is_playing && !pauses;
        let changes = self.show_round(rounds);
        self.is_playing = goes_on;
        changes
    }

    /// Starts a seek to a position of the film.
    pub(super) fn go_to_position(&mut self, position: f64) {
        if let Some(state) = &mut self.follower.current {
            state.position = position;
            self.timeline.start_seek(SeekTarget::Time(state.film.time_at(position)));
        }
    }

    /// Returns the position at which the rounds stop playing: after the one that the reader has chosen, or else after
    /// the last one. Returns `None` if no round is being shown.
    pub(super) fn end_of_rounds(&self) -> Option<f64> {
        self.round()?;
        let state = self.follower.current.as_ref()?;
        Some(
            state
                .chosen_round
                .map_or(state.film.length, |round| state.film.end_of(round)),
        )
    }

    /// Returns the position and the time at which the run should pause by itself, if any.
    pub(super) fn pause_in_rounds(&self) -> Option<(f64, Time)> {
        let end = self.end_of_rounds()?;
        let state = self.follower.current.as_ref()?;
        // The reader may want to help a request that gets no reply, for example by healing a link.
        let gets_stuck =
            self.settings.pauses_when_stuck && state.episode.ending.is_stuck() && state.next_action.is_none();
        let pauses = state.chosen_round.is_some() || (gets_stuck && self.speed() < Speed::REAL_TIME);
        pauses.then(|| (end, state.film.time_at(end)))
    }

    /// Pauses if playback has reached `pause`, which comes from [`pause_in_rounds`](Self::pause_in_rounds).
    pub(super) fn pause_if_reached(&mut self, (position, time): (f64, Time)) {
        let keeps_to_film = self.speed() < Speed::REAL_TIME;
        if self.now() == time
            && let Some(state) = &mut self.follower.current
            && (state.position >= position || !keeps_to_film)
        {
            state.position = position;
            self.is_playing = false;
        }
    }

    /// Advances the film by `elapsed_ms` of real time, and returns the simulated time that should pass for it. Returns
    /// `None` if no round is playing in slow motion.
    pub(super) fn advance_film(&mut self, elapsed_ms: f64) -> Option<Span> {
        if !self.is_playing {
            return None;
        }
        let end = self.end_of_rounds()?;
        let position = self.retimed()?.position;
        let now = self.now();

        // Film time is meant for the default speed.
        let simulated_ms = self.speed().simulated_time(elapsed_ms).as_us() as f64 / 1_000.0;
        let state = self.follower.current.as_mut()?;
        state.position = end.min(position + simulated_ms / Speed::default().factor());

        // A recorded action begins a film of its own, and the rest of this frame would skip the beginning of that.
        let wanted = state.film.time_at(state.position);
        let next_action = state.next_action.filter(|action| *action > now);
        Some(next_action.map_or(wanted, |action| action.min(wanted)).since(now))
    }
}
