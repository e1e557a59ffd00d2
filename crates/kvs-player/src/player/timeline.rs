//! A recording, the current position in it, and seeking.
//!
//! Positions are counted in steps, each of which is an event of the simulation or a recorded input. However long a run
//! is, only a [`TraceWindow`] and some [`Keyframes`] are kept, and a seek replays the run from the nearest keyframe.
//! That can take long, so it is done in pieces: [`Timeline::start_seek`] sets the target, and each call of
//! [`Timeline::seek_step`] executes one step.

use std::cell::{Ref, RefCell};

use kvs_process::time::{Span, Time};
use kvs_sim::check::Anomaly;
use kvs_sim::world::{Moment, World};
use kvs_sim::{Input, RecentHistory, Recording, Refusal, Replay, Sim, TraceEntry, TraceEvent};

use super::fingerprint::Fingerprint;
use super::keyframes::Keyframes;
use super::replay_state::{ReplayState, Totals};
use super::server_states::{RecordedState, StateRecorder};
use super::stats::RunStats;
use super::window::TraceWindow;

/// When a seek leaves the part of the trace that is in memory, the trace is recorded again, starting at least this many
/// steps before the target. That gives figures some history to show.
const WINDOW_LEAD_STEPS: u64 = 3_000;
/// [`Timeline::end_of_instant`] stops counting at this number.
const STEPS_PER_INSTANT_MAX: u32 = 1_000;
/// The most work that is done to look at another moment without seeking to it.
const PEEK_WORK_MAX: u64 = 20_000;

/// A replay that can move backward as well as forward.
pub(super) struct Timeline {
    recording: Recording,
    current: ReplayState,
    keyframes: Keyframes,
    window: TraceWindow,
    stats: RunStats,
    /// Records the servers' states for figures. It is in a `RefCell` because it is updated lazily, when a figure asks
    /// for the states through `&self`.
    state_recorder: RefCell<StateRecorder>,
    /// The latest time that has been simulated.
    horizon: Time,
    seek: Option<Seek>,
    /// The anomaly, such as a stale read, that the last executed step caused, if any. Always `None` right after a jump
    /// to a keyframe.
    last_step_anomaly: Option<Anomaly>,
    /// The first instant that a seek has reached, with the run's fingerprint at its end.
    first_arrival: Option<(Time, Fingerprint)>,
}

/// The moment after all steps that are due at the current simulated time.
pub(super) struct EndOfInstant {
    /// How many of those steps are still to come.
    pub(super) steps: u32,
    /// The run's fingerprint then. `None` if counting the steps has stopped at a limit.
    pub(super) fingerprint: Option<Fingerprint>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SeekTarget {
    /// The moment after all steps that are due by this time.
    Time(Time),
    /// The moment after this many steps.
    Step(u64),
}

/// A seek in progress.
#[derive(Clone, Copy)]
struct Seek {
    target: SeekTarget,
    /// How many steps to go back once the target is reached.
    steps_back: u32,
}

impl Seek {
    fn to(target: SeekTarget) -> Self {
        Self { target, steps_back: 0 }
    }
}

impl Timeline {
    pub(super) fn new(recording: Recording) -> Self {
        let mut window = TraceWindow::new();
        let current = ReplayState::new(&recording, &mut window);
        Self {
            recording,
            keyframes: Keyframes::new(current.clone()),
            current,
            window,
            stats: RunStats::default(),
            state_recorder: RefCell::default(),
            horizon: Time::ZERO,
            seek: None,
            last_step_anomaly: None,
            first_arrival: None,
        }
    }

    pub(super) fn recording(&self) -> &Recording {
        &self.recording
    }

    pub(super) fn sim(&self) -> &Sim {
        self.current.replay.sim()
    }

    pub(super) fn first_world(&self) -> &World {
        self.keyframes.at_or_before(0).replay.sim().world()
    }

    fn now(&self) -> Time {
        self.current.moment().time
    }

    pub(super) fn stats(&self) -> &RunStats {
        &self.stats
    }

    pub(super) fn totals(&self) -> &Totals {
        &self.current.totals
    }

    /// Returns the states that the servers go through around the current moment, replaying part of the run if they
    /// aren't recorded yet.
    pub(super) fn server_states(&self, is_playing: bool) -> Ref<'_, [RecordedState]> {
        // Borrowing fails if the caller still holds the result of an earlier call. In that case, the timeline can't
        // have moved since that call, so the recorder is already up to date.
        if let Ok(mut recorder) = self.state_recorder.try_borrow_mut() {
            let last_step = self.window.last_step();
            recorder.catch_up(&self.recording, &self.keyframes, &self.current, last_step, is_playing);
        }
        Ref::map(self.state_recorder.borrow(), StateRecorder::states)
    }

    pub(super) fn horizon(&self) -> Time {
        self.horizon
    }

    /// Counts the run as simulated up to `time`, because it was before an edit that has been undone.
    pub(super) fn extend_horizon(&mut self, time: Time) {
        self.horizon = self.horizon.max(time);
    }

    /// Counts the run as simulated only up to now, because it has just taken another course.
    pub(super) fn end_here(&mut self) {
        self.horizon = self.now();
    }

    pub(super) fn history(&self) -> &RecentHistory {
        self.window.history()
    }

    pub(super) fn inputs_done(&self) -> usize {
        self.current.replay.inputs_done()
    }

    pub(super) fn progress(&self) -> u64 {
        self.current.progress()
    }

    pub(super) fn work(&self) -> u64 {
        self.current.work.spent()
    }

    pub(super) fn weight(&self) -> u64 {
        self.current.weight()
    }

    // ---- trace and history

    /// The trace up to the current moment. In a long run, its oldest entries are dropped.
    pub(super) fn trace(&self) -> &[TraceEntry] {
        let entries = self.current.totals.entries.saturating_sub(self.dropped_entries());
        self.window.trace().get(..entries).unwrap_or_default()
    }

    /// All trace entries that are kept, including those after the current moment.
    pub(super) fn whole_trace(&self) -> &[TraceEntry] {
        self.window.trace()
    }

    pub(super) fn dropped_entries(&self) -> usize {
        self.window.dropped_entries()
    }

    /// The number of calls and returns in the history up to the current moment.
    pub(super) fn history_events(&self) -> usize {
        self.window
            .lengths_at(self.progress())
            .map_or(0, |lengths| lengths.events)
    }

    /// The trace entries that the last step added.
    pub(super) fn last_step_entries(&self) -> &[TraceEntry] {
        let lengths_before = self
            .progress()
            .checked_sub(1)
            .and_then(|previous| self.window.lengths_at(previous));
        let start = lengths_before.map_or(0, |lengths| lengths.entries - self.window.dropped_entries());
        self.trace().get(start..).unwrap_or_default()
    }

    pub(super) fn last_step_anomaly(&self) -> Option<&Anomaly> {
        self.last_step_anomaly.as_ref()
    }

    // ---- looking at other moments

    /// Returns the world before the last step, unless that takes more than [`PEEK_WORK_MAX`].
    pub(super) fn before_last_step(&self) -> Option<World> {
        let step = self.progress().checked_sub(1)?;
        let mut state = self.keyframes.at_or_before(step).clone();
        if self.work() > state.work.spent() + PEEK_WORK_MAX {
            return None;
        }
        while state.progress() < step {
            let has_stepped = state.step(&self.recording, None);
            if !has_stepped {
                break;
            }
        }
        Some(state.replay.sim().world().clone())
    }

    /// Returns the world right before an input, unless that takes more than [`PEEK_WORK_MAX`].
    pub(super) fn before_input(&self, index: usize) -> Option<World> {
        let (at, _) = self.recording.inputs().get(index)?;
        let mut sim = self.replay_before_input(index)?.sim().clone();
        sim.advance_to_moment(*at, &mut ());
        Some(sim.world().clone())
    }

    /// Returns a replay whose next step is this input, unless getting there takes more than [`PEEK_WORK_MAX`].
    pub(super) fn replay_before_input(&self, index: usize) -> Option<Replay> {
        let (at, _) = self.recording.inputs().get(index)?;
        let keyframe = self
            .keyframes
            .last_where(|keyframe| keyframe.replay.inputs_done() <= index && keyframe.moment() <= *at);

        let mut replay = keyframe.replay.clone();
        let mut work = keyframe.work.clone();
        let work_limit = work.spent() + PEEK_WORK_MAX;
        while replay.inputs_done() < index || replay.next_input(&self.recording).is_none() {
            let input = replay.next_input(&self.recording).map(|(_, input)| input);
            work.add_step(input, replay.sim().world());
            if work.spent() > work_limit {
                return None;
            }
            let has_stepped = replay.step(&self.recording, &mut ());
            if !has_stepped {
                return None;
            }
        }
        Some(replay)
    }

    /// Returns a replay in which all that happens before `time` has happened.
    pub(super) fn replay_before(&self, time: Time) -> Replay {
        let keyframe = self.keyframes.last_where(|keyframe| keyframe.moment().time < time);
        let mut replay = keyframe.replay.clone();
        while replay.next_moment(&self.recording).is_some_and(|next| next.time < time) {
            replay.step(&self.recording, &mut ());
        }
        replay
    }

    /// Returns the time of the next step, if there is one.
    pub(super) fn next_instant(&mut self) -> Option<Time> {
        Some(self.current.replay.next_moment(&self.recording)?.time)
    }

    /// Looks ahead to the end of the current instant.
    pub(super) fn end_of_instant(&self) -> EndOfInstant {
        let mut replay = self.current.replay.clone();
        let mut work = self.current.work.clone();
        let mut fingerprint = self.current.totals.fingerprint;
        let mut steps = 0;
        while replay
            .next_moment(&self.recording)
            .is_some_and(|next| next.time <= self.now())
        {
            let input = replay.next_input(&self.recording).map(|(_, input)| input);
            work.add_step(input, replay.sim().world());
            let is_affordable = steps < STEPS_PER_INSTANT_MAX && work.spent() <= self.work() + PEEK_WORK_MAX;
            if !is_affordable || !replay.step(&self.recording, &mut fingerprint) {
                return EndOfInstant {
                    steps,
                    fingerprint: None,
                };
            }
            steps += 1;
        }
        EndOfInstant {
            steps,
            fingerprint: Some(fingerprint.with_steps(replay.progress())),
        }
    }

    pub(super) fn first_arrival(&self) -> Option<(Time, Fingerprint)> {
        self.first_arrival
    }

    // ---- seeking

    /// Executes the next event or input. Returns false if there is none.
    pub(super) fn step(&mut self) -> bool {
        // After a rewind, the trace already has the next steps, so only record a step that is new.
        let is_new = self.progress() >= self.window.last_step();
        let has_stepped = self.current.step(&self.recording, is_new.then_some(&mut self.window));
        if has_stepped {
            self.finish_step();
        }
        has_stepped
    }

    fn finish_step(&mut self) {
        let step = self.progress();
        self.last_step_anomaly = self.current.totals.check.take();
        self.horizon = self.horizon.max(self.now());

        if let Some(anomaly) = &self.last_step_anomaly {
            self.stats.record_anomaly(step, anomaly);
        }
        self.stats
            .sample_if_due(step, self.current.replay.sim().world(), &self.current.totals.requests);
        if let Some(TraceEntry {
            event: TraceEvent::Delivered { to, .. },
            ..
        }) = self.last_step_entries().first()
        {
            self.stats.record_leader(step, *to, self.current.replay.sim().world());
        }
        self.keyframes.save_if_due(&self.current);
    }

    pub(super) fn seek_target(&self) -> Option<SeekTarget> {
        self.seek.map(|seek| seek.target)
    }

    /// Starts a seek from the last keyframe before the target, or from the current moment if that is nearer.
    pub(super) fn start_seek(&mut self, target: SeekTarget) {
        let keyframe = match target {
            SeekTarget::Time(time) => self.keyframes.last_where(|keyframe| keyframe.moment().time < time),
            SeekTarget::Step(step) => self.keyframes.at_or_before(step),
        };
        let is_backward = match target {
            SeekTarget::Time(time) => time < self.now(),
            SeekTarget::Step(step) => step < self.progress(),
        };
        if is_backward || keyframe.progress() > self.progress() {
            self.restore(keyframe.clone());
        }
        self.seek = Some(Seek::to(target));
    }

    /// Starts a seek forward by `span` that executes every step on the way, instead of jumping to a keyframe.
    pub(super) fn start_advancing(&mut self, span: Span) {
        self.seek = Some(Seek::to(SeekTarget::Time(self.now() + span)));
    }

    /// Starts a seek back by this many steps. If another seek is in progress, that one finishes first.
    pub(super) fn seek_back(&mut self, steps: u32) {
        if let Some(seek) = &mut self.seek {
            seek.steps_back = steps;
        } else {
            self.start_seek(SeekTarget::Step(self.progress().saturating_sub(steps.into())));
        }
    }

    /// Jumps to a keyframe. If the trace in memory doesn't cover that keyframe, jumps to an earlier one instead, and
    /// starts recording a new trace from there.
    fn restore(&mut self, keyframe: ReplayState) {
        let step = keyframe.progress();
        if (self.window.first_step()..=self.window.last_step()).contains(&step) {
            self.current = keyframe;
        } else {
            self.current = self
                .keyframes
                .at_or_before(step.saturating_sub(WINDOW_LEAD_STEPS))
                .clone();
            let totals = &self.current.totals;
            self.window
                .restart_after(self.progress(), totals.entries, totals.operations);
            // Record the keyframe's own step as the first one in the window.
            self.window.finish_step();
        }
        self.last_step_anomaly = None;
    }

    /// Executes one step of the current seek. Returns false when the seek has ended.
    pub(super) fn seek_step(&mut self) -> bool {
        let Some(seek) = self.seek else { return false };
        let has_stepped = match seek.target {
            SeekTarget::Step(step) if self.progress() >= step => false,
            SeekTarget::Step(_) => self.step(),
            SeekTarget::Time(time) => self.step_toward(time),
        };
        if !has_stepped {
            self.seek = None;
            if seek.steps_back > 0 {
                self.seek_back(seek.steps_back);
            }
        }
        self.seek.is_some()
    }

    /// Executes the next step if it is due by `time`, and otherwise moves the clock to `time`. Returns whether it
    /// executed a step.
    fn step_toward(&mut self, time: Time) -> bool {
        let end_of_instant = Moment { time, events: u32::MAX };
        let next = self.current.replay.next_moment(&self.recording);
        if next.is_some_and(|next| next <= end_of_instant) {
            return self.step();
        }
        self.current
            .replay
            .advance_to_moment(end_of_instant, &self.recording, &mut ());
        self.horizon = self.horizon.max(time);
        let fingerprint = self.current.totals.fingerprint.with_steps(self.progress());
        self.first_arrival.get_or_insert((time, fingerprint));
        false
    }

    pub(super) fn stop_seek(&mut self) {
        self.seek = None;
    }

    // ---- changing the run

    /// Applies an input now, and discards everything after the current moment, even if the input is refused.
    pub(super) fn apply_input(&mut self, input: Input) -> Result<(), Refusal> {
        self.discard_future();
        self.horizon = self.now();
        self.current.apply_input(&mut self.recording, input, &mut self.window)?;
        self.seek = None;
        self.finish_step();
        Ok(())
    }

    /// Switches to a recording with different inputs. Rewinds to before the first input that differs, and starts a seek
    /// that returns to the current time.
    pub(super) fn replace_recording(&mut self, recording: Recording) {
        let now = self.now();

        let common = common_inputs(&self.recording, &recording);
        let first_difference = [&self.recording, &recording]
            .into_iter()
            .filter_map(|recording| recording.inputs().get(common))
            .map(|(at, _)| *at)
            .min();
        if let Some(moment) = first_difference {
            self.restore(self.keyframes.last_where(|keyframe| keyframe.moment() < moment).clone());
            self.discard_future();
        }

        self.recording = recording;
        self.seek = Some(Seek::to(SeekTarget::Time(now)));
    }

    fn discard_future(&mut self) {
        let step = self.progress();
        self.window.discard_after(step);
        self.stats.discard_after(step);
        self.state_recorder.get_mut().invalidate_after(step);
        self.keyframes.discard_after(step);
    }

    /// Halves the limits on trace entries and keyframes. Returns false if the limit on keyframes was already at its
    /// minimum.
    pub(super) fn free_memory(&mut self) -> bool {
        self.window.halve_capacity();
        self.keyframes.halve_capacity(self.current.progress())
    }
}

/// Returns how many inputs two recordings share before they first differ.
pub(super) fn common_inputs(one: &Recording, other: &Recording) -> usize {
    one.inputs()
        .iter()
        .zip(other.inputs())
        .take_while(|(one, other)| one == other)
        .count()
}
