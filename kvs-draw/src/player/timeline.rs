//! A recording, the present in it, and seeking.
//!
//! Only a part of the [`Story`] and some [`Keyframes`] are kept, however long a run is. A seek replays the run from the
//! nearest keyframe. That can take long, so it is done in pieces: [`go`](Timeline::go) sets the goal, and
//! [`travel`](Timeline::travel) executes one step.

use std::cell::Ref;

use kvs_process::time::{Span, Time};
use kvs_sim::check::Anomaly;
use kvs_sim::world::{Moment, World};
use kvs_sim::{Input, RecentHistory, Recording, Refusal, Replay, Sim, TraceEntry};

use super::keyframes::{Keyframes, Present};
use super::past::{Past, ServerState};
use super::story::Story;

/// When the story must be rebuilt for a step, it begins at least this many steps earlier, or at the beginning of the
/// run.
const LEAD: u64 = 3_000;
/// The most events of one instant that a link counts.
const STEPS_AT_ONCE_MAX: u32 = 1_000;
/// The most steps that are replayed to look at another moment.
const LOOK_MAX: u64 = 20_000;

pub(super) struct Timeline {
    recording: Recording,
    present: Present,
    keyframes: Keyframes,
    story: Story,
    past: Past,
    horizon: Time,
    goal: Option<Goal>,
    /// How many steps to go back when the current seek arrives.
    steps_back: u32,
    /// The violation caused by the last event or input.
    broken: Option<Anomaly>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Goal {
    Time(Time),
    /// The moment after this many events and inputs.
    Step(u64),
}

impl Timeline {
    pub(super) fn new(recording: Recording) -> Self {
        let mut story = Story::after(0, 0, 0);
        let present = Present::new(&recording, &mut story);
        Self {
            recording,
            keyframes: Keyframes::new(present.clone()),
            present,
            story,
            past: Past::default(),
            horizon: Time::ZERO,
            goal: None,
            steps_back: 0,
            broken: None,
        }
    }

    pub(super) fn recording(&self) -> &Recording {
        &self.recording
    }

    pub(super) fn sim(&self) -> &Sim {
        self.present.replay.sim()
    }

    pub(super) fn past(&self) -> &Past {
        &self.past
    }

    pub(super) fn server_states(&self, is_playing: bool) -> Ref<'_, [ServerState]> {
        self.past.server_states(&self.recording, &self.keyframes, &self.present, self.story.last_step(), is_playing)
    }

    pub(super) fn horizon(&self) -> Time {
        self.horizon
    }

    pub(super) fn history(&self) -> &RecentHistory {
        self.story.history()
    }

    pub(super) fn inputs_done(&self) -> usize {
        self.present.replay.inputs_done()
    }

    pub(super) fn progress(&self) -> u64 {
        self.present.progress()
    }

    // ---- trace and history

    /// The trace up to the present. In a long run, its oldest entries are dropped.
    pub(super) fn trace(&self) -> &[TraceEntry] {
        let entries = self.present.seen.entries.saturating_sub(self.story.first_entry());
        self.story.trace().get(..entries).unwrap_or_default()
    }

    /// All trace entries that are kept, including those after the present.
    pub(super) fn whole_trace(&self) -> &[TraceEntry] {
        self.story.trace()
    }

    pub(super) fn first_entry(&self) -> usize {
        self.story.first_entry()
    }

    pub(super) fn history_events(&self) -> usize {
        self.story.extent_at(self.progress()).map_or(0, |extent| extent.events)
    }

    pub(super) fn last_step(&self) -> &[TraceEntry] {
        let before = self.progress().checked_sub(1).and_then(|before| self.story.extent_at(before));
        let before = before.map_or(0, |before| before.entries - self.story.first_entry());
        self.trace().get(before..).unwrap_or_default()
    }

    // ---- looking at other moments

    /// Returns the world before the last event or input.
    pub(super) fn before_last_step(&self) -> Option<World> {
        let present = self.at(self.progress().checked_sub(1)?)?;
        Some(present.replay.sim().world().clone())
    }

    /// Returns the world right before a past input. None if it is more than [`LOOK_MAX`] steps after the nearest
    /// keyframe.
    pub(super) fn before_input(&self, index: usize) -> Option<World> {
        let (at, _) = self.recording.inputs().get(index)?;
        let mut sim = self.replay_before_input(index)?.sim().clone();
        sim.advance_to_moment(*at, &mut ());
        Some(sim.world().clone())
    }

    /// Returns a replay whose next step is this input. None if that is more than [`LOOK_MAX`] steps after the nearest
    /// keyframe.
    pub(super) fn replay_before_input(&self, index: usize) -> Option<Replay> {
        let (at, _) = self.recording.inputs().get(index)?;
        let is_before = |keyframe: &Present| keyframe.replay.inputs_done() <= index && keyframe.moment() <= *at;
        let mut replay = self.keyframes.last_of(is_before).replay.clone();
        let most = replay.progress() + LOOK_MAX;
        while replay.inputs_done() < index || replay.next_input(&self.recording).is_none() {
            if replay.progress() >= most || !replay.step(&self.recording, &mut ()) {
                return None;
            }
        }
        Some(replay)
    }

    /// Returns the run after this many steps. None if that is more than [`LOOK_MAX`] steps after the nearest keyframe.
    fn at(&self, step: u64) -> Option<Present> {
        let mut present = self.keyframes.before(step).clone();
        if step - present.progress() > LOOK_MAX {
            return None;
        }
        while present.progress() < step && present.step(&self.recording, None) {}
        Some(present)
    }

    pub(super) fn next_instant(&mut self) -> Option<Time> {
        Some(self.present.replay.next_moment(&self.recording)?.time)
    }

    /// Returns how many more events and inputs there are at the present instant.
    pub(super) fn steps_to_end_of_instant(&self) -> u32 {
        let now = self.present.moment().time;
        let mut replay = self.present.replay.clone();
        let is_now = |replay: &mut Replay| replay.next_moment(&self.recording).is_some_and(|next| next.time <= now);
        let steps = (0..STEPS_AT_ONCE_MAX).take_while(|_| is_now(&mut replay) && replay.step(&self.recording, &mut ()));
        steps.count().try_into().unwrap_or(STEPS_AT_ONCE_MAX)
    }

    // ---- seeking

    /// Executes the next event or input. Returns false if there is none.
    pub(super) fn step(&mut self) -> bool {
        let is_new = self.progress() >= self.story.last_step();
        let has_happened = self.present.step(&self.recording, is_new.then_some(&mut self.story));
        if has_happened {
            self.note_step();
        }
        has_happened
    }

    fn note_step(&mut self) {
        self.broken = self.present.seen.check.take();
        self.horizon = self.horizon.max(self.present.moment().time);
        self.past.note(&self.present, self.broken.as_ref());
        self.keyframes.note(&self.present);
    }

    pub(super) fn broken(&self) -> Option<&Anomaly> {
        self.broken.as_ref()
    }

    pub(super) fn goal(&self) -> Option<Goal> {
        self.goal
    }

    /// Starts a seek. It begins at the nearest keyframe, or at the present if that is nearer.
    pub(super) fn go(&mut self, goal: Goal) {
        let (is_past, nearest) = match goal {
            // The keyframe is earlier than the goal, so events at exactly this time run after it.
            Goal::Time(time) => {
                (time < self.present.moment().time, self.keyframes.last_of(|keyframe| keyframe.moment().time < time))
            }
            Goal::Step(step) => (step < self.progress(), self.keyframes.before(step)),
        };
        if is_past || nearest.progress() > self.progress() {
            self.begin_at(nearest.clone());
        }
        self.goal = Some(goal);
        self.steps_back = 0;
    }

    /// Goes back by this many steps: now, or when the current seek arrives.
    pub(super) fn go_back(&mut self, steps: u32) {
        if self.goal.is_some() {
            self.steps_back = steps;
        } else {
            self.go(Goal::Step(self.progress().saturating_sub(steps.into())));
        }
    }

    /// Makes a keyframe the present. If the story doesn't cover it, rebuilds the story from an earlier keyframe.
    fn begin_at(&mut self, keyframe: Present) {
        let step = keyframe.progress();
        self.present = keyframe;
        if !(self.story.first_step()..=self.story.last_step()).contains(&step) {
            self.present = self.keyframes.before(step.saturating_sub(LEAD)).clone();
            self.story = Story::after(self.progress(), self.present.seen.entries, self.present.seen.operations);
            self.story.note_step();
        }
        self.broken = None;
    }

    /// Executes one step of the current seek. Returns false when the seek has ended.
    pub(super) fn travel(&mut self) -> bool {
        let is_there = match self.goal {
            None => return false,
            Some(Goal::Step(step)) => self.progress() >= step,
            Some(Goal::Time(time)) => {
                let until = Moment { time, events: u32::MAX };
                let is_there = self.present.replay.next_moment(&self.recording).is_none_or(|next| next > until);
                if is_there {
                    self.present.replay.advance_to_moment(until, &self.recording, &mut ());
                    self.horizon = self.horizon.max(time);
                }
                is_there
            }
        };
        if is_there || !self.step() {
            self.goal = None;
            if self.steps_back > 0 {
                self.go_back(self.steps_back);
            }
        }
        self.goal.is_some()
    }

    pub(super) fn pass(&mut self, span: Span) {
        self.goal = Some(Goal::Time(self.present.moment().time + span));
    }

    pub(super) fn stop_seek(&mut self) {
        self.goal = None;
    }

    // ---- changing the run

    /// Applies an input now, and discards everything after the present.
    pub(super) fn act(&mut self, input: Input) -> Result<(), Refusal> {
        // Tried on a copy first, which is cheap: a rejected input must not discard anything.
        self.sim().clone().apply(&input, &mut ())?;
        self.forget_beyond_present();
        self.present.act(&mut self.recording, input, &mut self.story)?;
        self.goal = None;
        self.note_step();
        Ok(())
    }

    /// Replaces the recording, keeps the common beginning, and starts a seek to the present time in the new recording.
    pub(super) fn rewrite(&mut self, recording: Recording) {
        let now = self.present.moment().time;
        let horizon = self.horizon;
        let inputs = self.recording.inputs().iter().zip(recording.inputs());
        let common = inputs.take_while(|(mine, other)| mine == other).count();
        let next = |inputs: &[(Moment, Input)]| inputs.get(common).map(|(at, _)| *at);
        let split = next(self.recording.inputs()).into_iter().chain(next(recording.inputs())).min();
        if let Some(split) = split {
            self.begin_at(self.keyframes.last_of(|keyframe| keyframe.moment() < split).clone());
            self.forget_beyond_present();
        }
        self.recording = recording;
        self.horizon = horizon;
        self.goal = Some(Goal::Time(now));
    }

    fn forget_beyond_present(&mut self) {
        self.story.rewind(self.progress());
        self.past.rewind(self.progress());
        self.keyframes.forget_after(self.progress());
        self.horizon = self.present.moment().time;
    }

    /// Frees memory: halves the maximum numbers of trace entries and keyframes, and drops those beyond. Returns false
    /// if the number of keyframes was already at its minimum.
    pub(super) fn free_memory(&mut self) -> bool {
        self.story.shrink();
        self.keyframes.halve(self.present.progress())
    }
}

/// Returns the violations at which a run pauses up to an instant, in order.
pub fn violations(recording: &Recording, until: Time) -> Vec<Anomaly> {
    let (mut timeline, mut found) = (Timeline::new(recording.clone()), Vec::new());
    while timeline.sim().world().now() <= until && timeline.step() {
        found.extend(timeline.broken().filter(|anomaly| anomaly.at <= until).cloned());
    }
    found
}
