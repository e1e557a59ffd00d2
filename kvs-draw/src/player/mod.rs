//! Plays, pauses, seeks and branches a run. No Yew, no DOM: tested natively.
//!
//! The player holds a recording and one replay of it, the *present*. The latest instant ever simulated is the
//! *horizon*. Seeking to an earlier instant replays from the nearest keyframe. An input in the past starts a new branch
//! and discards the inputs after it.
//!
//! A run can be long, but a frame must be short. So a command that needs more steps than [`Player::set_step_limit`]
//! allows only starts: [`Player::advance`] continues it in later frames.
//!
//! A player can [follow](Player::set_follows) a request. Then its path sets the pace.

mod claims;
mod follow;
mod keyframes;
mod news;
mod past;
mod stamp;
pub mod statements;
mod story;
mod timeline;

use std::cell::{Ref, RefCell};

pub use claims::Criterion;
pub use follow::Followed;
use follow::Following;
use kvs_process::client::ClientNode;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names, Node, OptionError};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Anomaly, AnomalyKind, CheckedRun};
use kvs_sim::world::{Moment, World};
use kvs_sim::{Input, Operation, RecentHistory, Recording, Refusal, Sim, TraceEntry};
use news::{Activity, Previews};
pub(crate) use news::{LOSS_SHOWN, News, Sent, is_of_crowd};
pub(super) use past::{Held, LoadSample, ServerState, queue_length, term_or_activity};
pub(crate) use stamp::Stamp;
pub use timeline::violations;
use timeline::{Goal, Timeline};

use crate::command::{Command, Speed};

/// Which state a command changed, so that only the affected panels render again.
#[must_use]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// The present moved.
    pub time: bool,
    /// Playing began or stopped, or the speed changed.
    pub playback: bool,
    /// The recording changed, and with it the page's link.
    pub recording: bool,
    /// The run was replaced; the new one may have other nodes.
    pub run: bool,
    /// A guarantee was violated and the run is paused there: see [`Player::broken`].
    pub broken: bool,
}

impl Changes {
    const TIME: Self = Self { time: true, playback: false, recording: false, run: false, broken: false };
    /// Only the playback has changed: playing or paused, or the speed.
    pub const PLAYBACK: Self = Self { time: false, playback: true, recording: false, run: false, broken: false };
    const BRANCH: Self = Self { time: true, playback: false, recording: true, run: false, broken: false };
    const RUN: Self = Self { time: true, playback: true, recording: true, run: true, broken: false };

    /// Combines two changes, one after the other.
    pub fn and(self, next: Self) -> Self {
        Self {
            time: self.time | next.time,
            playback: self.playback | next.playback,
            recording: self.recording | next.recording,
            run: self.run | next.run,
            broken: self.broken | next.broken,
        }
    }

    /// Whether anything changed.
    pub fn any(self) -> bool {
        self != Self::default()
    }
}

/// Why a command was rejected. The player is unchanged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    /// The simulator rejected the input.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The option is invalid.
    #[error(transparent)]
    Option(#[from] OptionError),
    /// The statements of an experiment are invalid.
    #[error("{0}")]
    Statements(String),
}

/// How far beyond the horizon a seek may go.
const SEEK_AHEAD_MAX: Span = Span::from_secs(600);

/// [`Player::before_broken`] returns an instant at most this long before the violation.
const REWOUND_MAX: Span = Span::from_ms(300);

/// The most time that [`Command::Skip`] lets pass.
const SKIP_MAX: Span = Span::from_secs(10);

/// Default for [`Player::set_step_limit`].
const STEP_LIMIT: u64 = 200_000;

/// How many times faster than other messages routine ones fly.
const ROUTINE_SPEEDUP: u64 = 6;

const STEPS_PER_TIME_CHECK: u64 = 64;

/// The most replaced runs that are kept for [`Command::RestoreReplaced`].
const REPLACED_MAX: usize = 50;

/// A run and the current position in it.
pub struct Player {
    timeline: Timeline,
    names: Names,
    playing: bool,
    speed: Speed,
    undone: Vec<Branch>,
    done: Vec<Branch>,
    /// The runs that this one has replaced, oldest first.
    replaced: Vec<OtherRun>,
    /// The runs that replaced this one before they were undone, newest first.
    replaced_by: Vec<OtherRun>,
    step_limit: u64,
    /// Whether the run pauses when a guarantee is violated.
    stops: bool,
    standard: Criterion,
    /// The last anomaly that was compared with the claims, and whether it breaks one. Pictures ask in each frame.
    compared: RefCell<Option<(Anomaly, bool)>>,
    broken: Option<ViolationStop>,
    /// Violations that the user has played past: the kind, and the number of inputs up to then.
    passed: Vec<(AnomalyKind, usize)>,
    /// Whether it follows the request of each new call.
    follows: bool,
    following: Option<Following>,
    previews: RefCell<Previews>,
}

/// A violation at which the run is paused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViolationStop {
    /// The violation.
    pub anomaly: Anomaly,
    /// The number of events and inputs up to and including the one that caused the violation.
    pub progress: u64,
}

/// A run to which Undo or Redo returns.
struct OtherRun {
    recording: Recording,
    /// The instant at which it was left.
    at: Time,
    done: Vec<Branch>,
    undone: Vec<Branch>,
}

/// An alternative end of the recording: `tail` replaces all inputs from `index` on.
struct Branch {
    index: usize,
    tail: Vec<(Moment, Input)>,
}

impl Player {
    /// Starts a run at time 0.
    pub fn new(recording: Recording) -> Self {
        Self {
            names: Names::new(&recording.config),
            timeline: Timeline::new(recording),
            playing: false,
            speed: Speed::default(),
            undone: Vec::new(),
            done: Vec::new(),
            replaced: Vec::new(),
            replaced_by: Vec::new(),
            step_limit: STEP_LIMIT,
            stops: false,
            standard: Criterion::SingleCopy,
            compared: RefCell::default(),
            broken: None,
            passed: Vec::new(),
            follows: false,
            following: None,
            previews: RefCell::default(),
        }
    }

    /// Opens a run at an instant.
    pub fn at(recording: Recording, time: Time) -> Self {
        let mut player = Self::new(recording);
        player.go(Goal::Time(time));
        player
    }

    /// Sets the most events and inputs that one command processes. [`advance`](Self::advance) processes the rest.
    pub fn set_step_limit(&mut self, steps: u64) {
        self.step_limit = steps;
    }

    /// Sets whether the run pauses when a client gets a wrong answer or an acknowledged write is lost.
    pub fn set_stops(&mut self, stops: bool) {
        self.stops = stops;
    }

    // ---- queries

    /// The simulation at the present: the world, and the user's rules for messages.
    pub fn sim(&self) -> &Sim {
        self.timeline.sim()
    }

    /// The world at the present.
    pub fn world(&self) -> &World {
        self.timeline.sim().world()
    }

    /// The configuration of the simulated store.
    pub fn config(&self) -> &ClusterConfig {
        &self.recording().config
    }

    /// The configuration, seed and inputs that reproduce this run.
    pub fn recording(&self) -> &Recording {
        self.timeline.recording()
    }

    /// The names of the nodes.
    pub fn names(&self) -> &Names {
        &self.names
    }

    /// The simulated time of the present.
    pub fn now(&self) -> Time {
        self.world().now()
    }

    /// The latest instant simulated in this run.
    pub fn horizon(&self) -> Time {
        self.timeline.horizon()
    }

    /// Whether the run is playing.
    pub fn is_playing(&self) -> bool {
        self.playing
    }

    /// The playback speed.
    pub fn speed(&self) -> Speed {
        self.speed
    }

    /// The violation at which the run is paused.
    pub fn broken(&self) -> Option<&ViolationStop> {
        self.broken.as_ref()
    }

    /// The latest anomaly up to the present, if the [`Criterion`] counts it as wrong.
    pub fn anomaly(&self) -> Option<&Anomaly> {
        self.latest_anomaly().filter(|anomaly| self.is_wrong(anomaly))
    }

    /// The latest anomaly up to the present, also if the store allows it.
    pub fn latest_anomaly(&self) -> Option<&Anomaly> {
        self.timeline.past().anomaly(self.progress()).map(|(_, anomaly)| anomaly)
    }

    /// The load on the store twice a second up to the present, oldest first.
    pub(super) fn load_samples(&self) -> &[LoadSample] {
        self.timeline.past().load_samples(self.progress())
    }

    /// The states that servers have had in the last steps, and those just after the present if the run is rewound.
    pub(super) fn server_states(&self) -> Ref<'_, [ServerState]> {
        self.timeline.server_states(self.playing)
    }

    /// The instant just before a guarantee broke: before the client sent the request that got a wrong answer, or before
    /// the write was lost.
    pub fn before_broken(&self) -> Option<Time> {
        let Anomaly { kind, subject, at, .. } = self.broken()?.anomaly;
        let since = match self.history().operation(subject) {
            Some(operation) if kind == AnomalyKind::WrongAnswer => operation.called,
            _ => at,
        };
        let earliest = at.as_us().saturating_sub(REWOUND_MAX.as_us());
        Some(Time::from_us(since.as_us().max(earliest).saturating_sub(1)))
    }

    /// Whether a seek is still in progress.
    pub fn is_seeking(&self) -> bool {
        self.timeline.goal().is_some()
    }

    /// The target of the current seek, if it is an instant.
    pub fn destination(&self) -> Option<Time> {
        match self.timeline.goal() {
            Some(Goal::Time(time)) => Some(time),
            Some(Goal::Step(_)) | None => None,
        }
    }

    /// Whether there is something to undo.
    pub fn can_undo(&self) -> bool {
        !self.done.is_empty() || self.can_restore_replaced()
    }

    /// Whether there is something to redo.
    pub fn can_redo(&self) -> bool {
        !self.undone.is_empty() || !self.replaced_by.is_empty()
    }

    /// Whether there is a replaced run to return to.
    pub fn can_restore_replaced(&self) -> bool {
        !self.replaced.is_empty()
    }

    /// The number of events and inputs up to the present.
    pub fn progress(&self) -> u64 {
        self.timeline.progress()
    }

    /// The number of events and inputs that are still to come at the present instant.
    pub fn steps_to_end_of_instant(&self) -> u32 {
        self.timeline.steps_to_end_of_instant()
    }

    /// Whether there is an event or input before the present.
    pub fn can_step_back(&self) -> bool {
        self.timeline.progress() > 0
    }

    /// The trace up to the present. In a long run, its oldest entries are dropped.
    pub fn trace(&self) -> &[TraceEntry] {
        self.timeline.trace()
    }

    /// All trace entries that are kept, including those after the present.
    pub fn whole_trace(&self) -> &[TraceEntry] {
        self.timeline.whole_trace()
    }

    /// The number of the first trace entry that is kept: 0 unless the run is very long.
    pub fn first_entry(&self) -> usize {
        self.timeline.first_entry()
    }

    /// The number of trace entries up to the present, including those no longer kept.
    pub fn entries(&self) -> usize {
        self.first_entry() + self.trace().len()
    }

    /// Returns the kept trace entries from this number up to the present.
    pub fn entries_from(&self, number: usize) -> &[TraceEntry] {
        self.trace().get(number.saturating_sub(self.first_entry())..).unwrap_or_default()
    }

    /// The trace entries of the last event or input.
    pub fn last_step(&self) -> &[TraceEntry] {
        self.timeline.last_step()
    }

    /// The client operations that are kept; some may be after the present.
    pub fn history(&self) -> &RecentHistory {
        self.timeline.history()
    }

    /// Returns the last operation that a client has called up to the present, if it is kept.
    pub fn last_operation_of(&self, client: NodeId) -> Option<&Operation> {
        self.history().latest(self.now()).find(|operation| operation.client() == client)
    }

    /// The number of recorded inputs up to the present.
    pub fn inputs_done(&self) -> usize {
        self.timeline.inputs_done()
    }

    /// The run up to the present, for the consistency checkers. None if the run is so long that its beginning is no
    /// longer kept.
    pub fn run(&self) -> Option<CheckedRun<'_>> {
        let inputs = &self.recording().inputs()[..self.timeline.inputs_done()];
        let history = self.history().whole()?;
        Some(CheckedRun::new(self.config(), self.world(), history, self.timeline.history_events(), inputs))
    }

    /// Returns a node's state before the last event or input.
    pub fn node_before_last_step(&self, node: NodeId) -> Option<std::sync::Arc<Node>> {
        self.timeline.before_last_step().map(|world| world.node(node).clone())
    }

    /// Returns the world right before a node's last crash.
    pub(crate) fn before_last_crash(&self, node: NodeId) -> Option<World> {
        let done = &self.recording().inputs()[..self.inputs_done()];
        let is_crash = |input: &Input| matches!(input, Input::Crash(crashed) if *crashed == node);
        let index = done.iter().rposition(|(_, input)| is_crash(input))?;
        self.timeline.before_input(index)
    }

    /// The time of the next event or input; None if there is none.
    pub fn next_instant(&mut self) -> Option<Time> {
        self.timeline.next_instant()
    }

    // ---- commands

    /// Executes a command. On an error, nothing changes.
    pub fn apply(&mut self, command: Command) -> Result<Changes, CommandError> {
        if matches!(command, Command::Play | Command::TogglePlay) {
            self.play_past_violation();
            self.forget_chosen_step();
        }
        let leaves = !matches!(command, Command::Pause | Command::SetSpeed(_));
        let changes = match command {
            Command::Input(input) => return self.input(input),
            Command::Play => self.set_playing(true),
            Command::Pause => self.set_playing(false),
            Command::TogglePlay => self.set_playing(!self.playing),
            Command::Skip => return Ok(self.skip()),
            Command::StepForward => return Ok(self.step_forward()),
            Command::StepBack => {
                self.playing = false;
                if let Some(before) = self.progress().checked_sub(1) {
                    self.go(Goal::Step(before));
                }
                Changes { playback: true, ..Changes::TIME }
            }
            Command::ShowStep(position) => self.show_step(position),
            Command::StepsBack(steps) => {
                self.timeline.go_back(steps);
                self.continue_seek();
                Changes::TIME
            }
            Command::Seek(time) => {
                self.go(Goal::Time(time.min(self.horizon() + SEEK_AHEAD_MAX)));
                Changes::TIME
            }
            Command::SetSpeed(speed) => {
                self.speed = speed;
                Changes::PLAYBACK
            }
            Command::Undo if self.done.is_empty() => self.restore_replaced(),
            Command::Undo => self.swap_recording(true),
            Command::Redo if self.undone.is_empty() => self.return_to_replacing(),
            Command::Redo => self.swap_recording(false),
            Command::Restart => {
                let Recording { config, seed, .. } = self.recording().clone();
                self.replace(Recording::new(config, seed))
            }
            Command::Reseed(seed) => self.replace(Recording::new(self.config().clone(), seed)),
            Command::Compose(config) => {
                config.validate()?;
                self.compose(*config)
            }
            Command::SetOption { name, value } => {
                let mut config = self.config().clone();
                config.set(name, &value)?;
                config.validate()?;
                self.compose(config)
            }
            Command::RestoreReplaced => self.restore_replaced(),
            Command::Continue(recording, time) => self.change_recording(*recording, time),
            Command::Open(recording, time) => {
                let changes = self.replace(*recording);
                self.go(Goal::Time(time));
                changes
            }
            Command::Load(recording, time) => {
                (self.replaced, self.replaced_by) = Default::default();
                self.begin_at(*recording, time)
            }
        };
        if leaves {
            self.broken = None;
        }
        Ok(changes)
    }

    /// Whether no client waits for a reply, and all messages on their way are routine, such as heartbeats.
    pub fn is_quiet(&self) -> bool {
        let is_idle = |client: NodeId| self.world().node(client).as_client().is_none_or(ClientNode::is_idle);
        self.config().client_ids().all(is_idle) && News::new(self).activity() <= Activity::Routine
    }

    /// The simulated time that passes in `elapsed_ms` of real time. The speed is that of messages which a reader should
    /// follow. Acknowledgments and routine ones fly faster, and without any, the run plays in real time. But it doesn't
    /// hurry past the next event: that may send a message.
    ///
    /// The steps of a request that is followed all take about the same real time.
    pub fn passes(&mut self, elapsed_ms: f64) -> Span {
        if let Some(span) = self.passes_on_path(elapsed_ms) {
            return span;
        }
        let (span, real) = (self.speed.passes(elapsed_ms), Speed::REAL.passes(elapsed_ms));
        if span >= real || self.is_seeking() {
            return span;
        }
        let hurried = match News::new(self).activity() {
            Activity::Busy => return span,
            Activity::Minor => span.saturating_mul(2).min(real),
            Activity::Routine => span.saturating_mul(ROUTINE_SPEEDUP).min(real),
            Activity::Idle => real,
        };
        let ahead = self.next_instant().map_or(hurried, |next| next.since(self.now()));
        hurried.min(ahead).max(span)
    }

    /// Returns the real time in milliseconds for which nothing will move on the stage while the run plays. None if
    /// something moves now.
    pub fn rest_ms(&mut self) -> Option<f64> {
        let has_ring = |server| self.world().node(server).status().timer.is_some();
        if self.is_seeking() || self.end_of_playback().is_some() || self.config().server_ids().any(has_ring) {
            return None;
        }
        if News::new(self).activity() != Activity::Idle {
            return None;
        }
        let ahead = self.next_instant().map(|next| next.since(self.now()));
        // Without messages, a run plays in real time or faster.
        Some(ahead.map_or(f64::INFINITY, |ahead| ahead.as_us() as f64 / 1_000.0 / self.speed.factor().max(1.0)))
    }

    /// Continues the current seek. Without one, advances the run if it is playing. `elapsed_ms` is the real time since
    /// the last frame.
    pub fn advance(&mut self, elapsed_ms: f64) -> Changes {
        self.pass_while(self.speed.passes(elapsed_ms), || true)
    }

    /// Continues the current seek. Without one, advances the run by `span` of simulated time if it is playing. Stops
    /// early when `has_time` returns false.
    pub fn pass_while(&mut self, span: Span, has_time: impl FnMut() -> bool) -> Changes {
        if self.is_seeking() {
            self.travel(u64::MAX, false, has_time);
            return Changes::TIME;
        }
        if !self.playing || span == Span::ZERO {
            return Changes::default();
        }
        let pause = if self.pauses_on_path() { self.end_of_playback() } else { None };
        self.timeline.pass(pause.map_or(span, |pause| span.min(pause.since(self.now()))));
        let has_broken = self.travel(u64::MAX, true, has_time);
        self.timeline.stop_seek();
        if pause == Some(self.now()) {
            self.playing = false;
        }
        Changes { playback: !self.playing, broken: has_broken, ..Changes::TIME }
    }

    /// Starts a seek, and processes as many steps as [`set_step_limit`](Self::set_step_limit) allows.
    fn go(&mut self, goal: Goal) {
        self.timeline.go(goal);
        self.continue_seek();
    }

    /// Continues a seek by as many steps as [`set_step_limit`](Self::set_step_limit) allows.
    fn continue_seek(&mut self) {
        self.travel(self.step_limit, false, || true);
    }

    /// Frees memory: halves the maximum numbers of trace entries and keyframes, and drops those beyond. Returns false
    /// if the number of keyframes was already at its minimum.
    pub fn free_memory(&mut self) -> bool {
        self.timeline.free_memory()
    }

    /// Finishes the current seek, however long it takes.
    pub fn finish_seek(&mut self) {
        self.travel(u64::MAX, false, || true);
    }

    /// Continues a seek by at most `steps` steps. Returns true if it paused at a violation.
    fn travel(&mut self, steps: u64, stops: bool, mut has_time: impl FnMut() -> bool) -> bool {
        for step in 1..=steps {
            if !self.timeline.travel() {
                return false;
            }
            if stops && self.pause_at_violation() {
                return true;
            }
            if step % STEPS_PER_TIME_CHECK == 0 && !has_time() {
                return false;
            }
        }
        false
    }

    /// Pauses if the last step violated a guarantee, unless the user has already played past this violation.
    pub fn pause_at_violation(&mut self) -> bool {
        let is_new = |anomaly: &Anomaly| !self.passed.contains(&(anomaly.kind, self.inputs_done()));
        self.stops
            && self.timeline.broken().is_some_and(|it| is_new(it) && self.is_wrong(it))
            && self.pause_at_anomaly()
    }

    /// Goes back to the [latest anomaly](Self::latest_anomaly), and pauses at it.
    pub fn return_to_anomaly(&mut self) -> Changes {
        let Some(&(step, _)) = self.timeline.past().anomaly(self.progress()) else { return Changes::default() };
        // A seek may end at a keyframe, which doesn't know what its last step has caused.
        self.go(Goal::Step(step - 1));
        self.finish_seek();
        self.timeline.step();
        Changes { playback: true, broken: self.pause_at_anomaly(), ..Changes::TIME }
    }

    /// Pauses if the last step has caused an anomaly, also one that the store allows.
    pub fn pause_at_anomaly(&mut self) -> bool {
        let Some(anomaly) = self.timeline.broken() else { return false };
        self.broken = Some(ViolationStop { anomaly: anomaly.clone(), progress: self.progress() });
        self.playing = false;
        self.timeline.stop_seek();
        true
    }

    /// Plays past the current violation: until the next input, the run doesn't pause for this kind again.
    fn play_past_violation(&mut self) {
        if let Some(ViolationStop { anomaly, .. }) = self.broken.take() {
            self.passed.push((anomaly.kind, self.inputs_done()));
        }
    }

    /// Goes on until the run [is quiet](Self::is_quiet) or a guarantee breaks, but at most by [`SKIP_MAX`]. On the
    /// path of a request, goes as far as that would play.
    fn skip(&mut self) -> Changes {
        self.play_past_violation();
        self.playing = false;
        if let Some(end) = self.end_of_playback() {
            self.timeline.go(Goal::Time(end));
            let has_broken = self.travel(u64::MAX, true, || true);
            return Changes { playback: true, broken: has_broken, ..Changes::TIME };
        }
        let until = self.now() + SKIP_MAX;
        for _ in 0..self.step_limit {
            if self.is_quiet() || self.next_instant().is_none_or(|next| next > until) || !self.timeline.step() {
                break;
            }
            if self.pause_at_violation() {
                return Changes { playback: true, broken: true, ..Changes::TIME };
            }
        }
        Changes { playback: true, ..Changes::TIME }
    }

    fn step_forward(&mut self) -> Changes {
        self.play_past_violation();
        self.playing = false;
        let has_happened = self.timeline.step();
        Changes { playback: true, broken: has_happened && self.pause_at_violation(), ..Changes::TIME }
    }

    fn input(&mut self, input: Input) -> Result<Changes, CommandError> {
        let index = self.timeline.inputs_done();
        let tail = self.recording().inputs()[index..].to_vec();
        let is_call = matches!(input, Input::Call { .. });
        self.timeline.act(input)?;
        self.add_branch(index, tail);
        if is_call && self.follows {
            self.follow(index);
        } else {
            self.follow_anew(index);
        }
        self.broken = None;
        self.passed.retain(|(_, inputs)| *inputs <= index);
        let has_broken = self.pause_at_violation();
        Ok(Changes { playback: has_broken, broken: has_broken, ..Changes::BRANCH })
    }

    /// Replaces the recording by one that may also differ before the present.
    fn change_recording(&mut self, recording: Recording, time: Time) -> Changes {
        let both = self.recording().inputs().iter().zip(recording.inputs());
        let index = both.take_while(|(mine, other)| mine == other).count();
        let tail = self.recording().inputs()[index..].to_vec();
        self.timeline.rewrite(recording);
        self.go(Goal::Time(time));
        self.add_branch(index, tail);
        self.follow_anew(index);
        Changes::BRANCH
    }

    fn add_branch(&mut self, index: usize, tail: Vec<(Moment, Input)>) {
        self.done.push(Branch { index, tail });
        self.undone.clear();
        self.replaced_by.clear();
    }

    fn set_playing(&mut self, playing: bool) -> Changes {
        self.playing = playing;
        Changes::PLAYBACK
    }

    fn swap_recording(&mut self, is_undo: bool) -> Changes {
        let (from, to) = if is_undo { (&mut self.done, &mut self.undone) } else { (&mut self.undone, &mut self.done) };
        let Some(Branch { index, tail }) = from.pop() else { return Changes::default() };
        let mut recording = self.timeline.recording().clone();
        let tail = recording.swap_tail(index, tail);
        to.push(Branch { index, tail });
        self.timeline.rewrite(recording);
        self.continue_seek();
        self.follow_anew(index);
        Changes::BRANCH
    }

    fn begin(&mut self, recording: Recording) -> Changes {
        let (replaced, replaced_by) = (core::mem::take(&mut self.replaced), core::mem::take(&mut self.replaced_by));
        let Self { speed, step_limit, stops, standard, follows, .. } = *self;
        *self = Self { speed, replaced, replaced_by, step_limit, stops, standard, follows, ..Self::new(recording) };
        Changes::RUN
    }

    fn begin_at(&mut self, recording: Recording, time: Time) -> Changes {
        let changes = self.begin(recording);
        self.go(Goal::Time(time));
        changes
    }

    /// Repeats the run in the same store with other options. Another store starts a new run with the same seed.
    fn compose(&mut self, config: ClusterConfig) -> Changes {
        if config.name() != self.config().name() {
            return self.replace(Recording::new(config, self.recording().seed));
        }
        let mut renamed = self.recording().clone();
        renamed.config.names.clone_from(&config.names);
        let (recording, at) = if renamed.config == config {
            (renamed, self.now())
        } else {
            kvs_sim::edit::with_options(self.recording(), self.now(), &config)
        };
        let changes = self.replace(recording);
        self.go(Goal::Time(at));
        changes
    }

    /// Replaces the run. [`restore_replaced`](Self::restore_replaced) restores the old one.
    fn replace(&mut self, recording: Recording) -> Changes {
        let replaced = self.leave();
        self.replaced.push(replaced);
        self.replaced_by.clear();
        if self.replaced.len() > REPLACED_MAX {
            self.replaced.remove(0);
        }
        self.begin(recording)
    }

    fn restore_replaced(&mut self) -> Changes {
        let Some(replaced) = self.replaced.pop() else { return Changes::default() };
        let left = self.leave();
        self.replaced_by.push(left);
        self.return_to(replaced)
    }

    fn return_to_replacing(&mut self) -> Changes {
        let Some(replacing) = self.replaced_by.pop() else { return Changes::default() };
        let left = self.leave();
        self.replaced.push(left);
        self.return_to(replacing)
    }

    /// Describes the present run, so that the player can return to it.
    fn leave(&mut self) -> OtherRun {
        let (done, undone) = (core::mem::take(&mut self.done), core::mem::take(&mut self.undone));
        OtherRun { recording: self.recording().clone(), at: self.now(), done, undone }
    }

    fn return_to(&mut self, OtherRun { recording, at, done, undone }: OtherRun) -> Changes {
        let changes = self.begin_at(recording, at);
        (self.done, self.undone) = (done, undone);
        changes
    }
}
