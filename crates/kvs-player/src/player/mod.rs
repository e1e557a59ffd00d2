//! The [`Player`].
//!
//! This file dispatches commands and answers queries. The submodules do the work:
//!
//! - `timeline` owns the replay, along with its keyframes, trace and statistics.
//! - `playback` sets the pace, which depends on whether the messages in flight are `routine`.
//! - `follow` plays the latest request or fault, one round at a time.
//! - `narration` has the words for the current moment.
//! - `by_hand` stops time while the reader is the network.
//! - `anomalies` pauses the run when it violates a guarantee.
//! - `editing` applies inputs and replaces runs, with undo and redo.
//! - [`statements`] turns text into commands.

mod anomalies;
mod by_hand;
mod changes;
mod cohorts;
mod editing;
mod fingerprint;
mod follow;
mod keyframes;
mod narration;
mod playback;
mod recent_writes;
mod recoveries;
mod replay_state;
mod routed_message;
mod routine;
mod server_states;
mod stamp;
pub mod statements;
mod stats;
mod stored_value;
mod timeline;
mod window;

use std::cell::{Ref, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names, Node, OptionError};
use kvs_process::time::{Span, Time};
use kvs_sim::check::CheckedRun;
use kvs_sim::world::{Moment, World};
use kvs_sim::{Input, Operation, RecentHistory, Recording, Refusal, Sim, TraceEntry};

use self::anomalies::{ClaimCheck, DismissedViolation};
pub use self::anomalies::{Criterion, ViolationStop, violations};
pub use self::by_hand::Position;
pub use self::changes::Changes;
pub use self::cohorts::{COHORTS_MAX, Cohort};
use self::editing::{RecordingTail, ReplacedRun, UndoStacks};
pub use self::fingerprint::Fingerprint;
use self::follow::{Arrival, Follower};
pub use self::follow::{FlightPhase, Followed, Following, ShownFlight, VANISHING_MS};
pub use self::recent_writes::{ClientWrite, RecentWrites, is_open_traffic};
use self::recoveries::Recoveries;
pub use self::routed_message::{LOSS_SHOWN, LostMessage, RoutedMessage, recent_losses};
use self::routine::DeliveryPreviews;
pub use self::routine::MessageClassifier;
pub use self::server_states::{RecordedState, term_or_activity};
pub use self::stamp::Stamp;
pub use self::stats::{LoadSample, NewLeader, RequestCounts, SAMPLE_INTERVAL_US, ServerLoad, queue_length};
pub use self::stored_value::{StoredValue, writes_at};
use self::timeline::{SeekTarget, Timeline};
use crate::command::{Command, Speed};

/// How far a seek may go beyond the latest time simulated so far.
const SEEK_AHEAD_MAX: Span = Span::from_secs(600);
/// The default for [`Player::set_work_limit`].
const DEFAULT_WORK_LIMIT: u64 = 1_000_000;

/// A run and the current position in it.
pub struct Player {
    timeline: Timeline,
    names: Names,
    settings: PlayerSettings,
    is_playing: bool,
    /// The undo and redo history of this run. Each item holds the recorded inputs that an edit has replaced.
    branches: UndoStacks<RecordingTail>,
    /// The runs before and after this one, for undo and redo.
    replaced_runs: UndoStacks<ReplacedRun>,
    /// The violation at which the run is paused, if any.
    violation_stop: Option<ViolationStop>,
    /// The violations after which the reader has resumed the run. They don't pause it again.
    dismissed: Vec<DismissedViolation>,
    /// Caches whether the latest anomaly breaks one of the store's guarantees, because drawing needs the answer in
    /// every frame.
    last_claim_check: RefCell<Option<ClaimCheck>>,
    follower: Follower,
    /// The position after the latest move by hand. It is outdated once the player has moved on.
    position: Option<Position>,
    /// Caches, for each message in flight, whether delivering it would change its receiver. Playback speeds up for
    /// periodic messages that would change nothing.
    previews: RefCell<DeliveryPreviews>,
    recoveries: RefCell<Recoveries>,
}

/// The settings that carry over when the run is replaced.
#[derive(Clone, Copy)]
struct PlayerSettings {
    speed: Speed,
    work_limit: u64,
    pauses_at_violations: bool,
    criterion: Criterion,
    following: Following,
    pauses_when_stuck: bool,
    stops_by_hand: bool,
}

impl Player {
    /// Opens a run, paused at time 0.
    pub fn new(recording: Recording) -> Self {
        Self {
            names: Names::new(&recording.config),
            timeline: Timeline::new(recording),
            settings: PlayerSettings {
                speed: Speed::default(),
                work_limit: DEFAULT_WORK_LIMIT,
                pauses_at_violations: false,
                criterion: Criterion::SingleCopy,
                following: Following::Nothing,
                pauses_when_stuck: true,
                stops_by_hand: false,
            },
            is_playing: false,
            branches: UndoStacks::default(),
            replaced_runs: UndoStacks::default(),
            violation_stop: None,
            dismissed: Vec::new(),
            last_claim_check: RefCell::default(),
            follower: Follower::default(),
            position: None,
            previews: RefCell::default(),
            recoveries: RefCell::default(),
        }
    }

    /// Opens a run, and seeks to `time`.
    pub fn at(recording: Recording, time: Time) -> Self {
        let mut player = Self::new(recording);
        player.seek(SeekTarget::Time(time));
        player
    }

    /// Opens another run at this player's instant, with this player's settings. It plays if this one does.
    #[must_use]
    pub fn beside(&self, recording: Recording) -> Self {
        let mut player = Self {
            settings: self.settings,
            is_playing: self.is_playing,
            ..Self::new(recording)
        };
        player.seek(SeekTarget::Time(self.instant()));
        player.update_following(Arrival::BySeeking);
        player
    }

    /// Limits the [work](kvs_sim::WorkMeter) that one command does. [`advance`](Self::advance) does the rest.
    pub fn set_work_limit(&mut self, work: u64) {
        self.settings.work_limit = work;
    }

    /// Executes a command. On an error, nothing changes.
    pub fn apply(&mut self, command: Command) -> Result<Changes, CommandError> {
        if matches!(command, Command::Play | Command::TogglePlay) {
            self.dismiss_violation();
            self.follower.forget_chosen_round();
        }

        // If the run is paused at a violation, most commands should clear `violation_stop`. Pausing and setting the
        // speed leave it as it is. Inputs, skips and forward steps update it themselves, because they can run into a
        // new violation.
        let clears_violation_stop = !matches!(
            command,
            Command::Pause
                | Command::SetSpeed(_)
                | Command::Inputs(_)
                | Command::Wait
                | Command::Skip
                | Command::StepForward
        );
        let changes = if self.is_by_hand() {
            self.dispatch_by_hand(command)?
        } else {
            self.dispatch(command)?
        };
        if clears_violation_stop {
            self.violation_stop = None;
        }
        self.update_following(Arrival::BySeeking);
        Ok(changes)
    }

    fn dispatch(&mut self, command: Command) -> Result<Changes, CommandError> {
        let changes = match command {
            Command::Inputs(inputs) => self.apply_inputs(inputs)?,
            Command::BeTheNetwork => self.be_the_network()?,
            Command::Catch(id, fate) => self.catch(id, fate)?,
            Command::Wait => Changes::default(),
            Command::Skip => self.skip(),
            Command::StepForward => self.step_forward(),
            Command::Play => self.set_playing(true),
            Command::Pause => self.set_playing(false),
            Command::TogglePlay => self.set_playing(!self.is_playing),
            Command::StepBack => self.step_back(),
            Command::ShowRound(index) => self.show_round(index),
            Command::SkipRounds => self.skip_rounds(),
            Command::StepsBack(steps) => {
                self.timeline.seek_back(steps);
                self.continue_seek();
                Changes::TIME
            }
            Command::Seek(time) => {
                self.seek(SeekTarget::Time(time.min(self.seek_limit())));
                Changes::TIME
            }
            Command::SetSpeed(speed) => {
                self.settings.speed = speed;
                Changes::PLAYBACK
            }
            Command::Undo => self.undo(),
            Command::Redo => self.redo(),
            Command::Restart => self.restart(self.recording().seed),
            Command::Reseed(seed) => self.restart(seed),
            Command::Reconfigure(config) => self.reconfigure(*config)?,
            Command::SetOption { name, value } => {
                let mut config = self.config().clone();
                config.set(name, &value)?;
                self.reconfigure(config)?
            }
            Command::RestoreReplaced => self.undo_replacement(),
            Command::Continue(recording, time) => self.change_recording(*recording, time),
            Command::Open(recording, time) => self.open(*recording, time),
            Command::Load(recording, time) => self.load(*recording, time),
        };
        Ok(changes)
    }

    /// Frees memory by halving the limits on trace entries and keyframes. Returns false if the limit on keyframes was
    /// already at its minimum.
    pub fn free_memory(&mut self) -> bool {
        self.timeline.free_memory()
    }

    /// The simulation at the current moment: the world, and the user's rules for which messages to interfere with.
    pub fn sim(&self) -> &Sim {
        self.timeline.sim()
    }

    /// The world at the current moment.
    pub fn world(&self) -> &World {
        self.timeline.sim().world()
    }

    /// The world as it is when the run begins.
    pub fn first_world(&self) -> &World {
        self.timeline.first_world()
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

    /// The current simulated time.
    pub fn now(&self) -> Time {
        self.world().now()
    }

    /// The latest instant simulated in this run.
    pub fn horizon(&self) -> Time {
        self.timeline.horizon()
    }

    /// The latest instant that [`Command::Seek`] goes to.
    pub fn seek_limit(&self) -> Time {
        self.horizon() + SEEK_AHEAD_MAX
    }

    /// The changes of leader up to the furthest step that was simulated, oldest first.
    pub fn new_leaders(&self) -> &[NewLeader] {
        &self.timeline.stats().leaders
    }

    /// Samples of the load on the store so far, two per simulated second, oldest first.
    pub fn load_samples(&self) -> &[LoadSample] {
        self.timeline.stats().load_samples(self.progress())
    }

    /// Returns what has become of the requests that clients made between two of the latest [`COHORTS_MAX`] samples.
    pub fn cohort_between(&self, first: &LoadSample, last: &LoadSample) -> Cohort {
        self.timeline.totals().cohorts.between(first.time..last.time)
    }

    /// The states that the servers have recently gone through, oldest first. If the run was rewound, this includes
    /// some states after the current moment.
    pub fn server_states(&self) -> Ref<'_, [RecordedState]> {
        self.timeline.server_states(self.is_playing)
    }

    /// Returns the world as it would be if a crashed server restarted now. That server then has what its disk holds.
    pub fn world_after_restart(&self, server: NodeId) -> Rc<World> {
        self.recoveries.borrow_mut().after_restart(self.world(), server)
    }

    /// Like [`server_states`](Self::server_states), but ends at the current moment.
    pub fn past_server_states(&self) -> Ref<'_, [RecordedState]> {
        Ref::map(self.server_states(), |states| {
            &states[..states.partition_point(|state| state.step <= self.progress())]
        })
    }

    /// The number of events and inputs executed so far.
    pub fn progress(&self) -> u64 {
        self.timeline.progress()
    }

    /// The [work](kvs_sim::WorkMeter) that it takes to get to the current moment.
    pub fn work(&self) -> u64 {
        self.timeline.work()
    }

    /// The number of events and inputs that are still due at the current simulated time.
    pub fn steps_to_end_of_instant(&self) -> u32 {
        self.timeline.end_of_instant().steps
    }

    /// The fingerprint that the run has at the end of the current instant. `None` if that end is too far away.
    pub fn fingerprint(&self) -> Option<Fingerprint> {
        self.timeline.end_of_instant().fingerprint
    }

    /// The first instant that a seek in this run has reached, with the run's fingerprint at its end.
    pub fn first_arrival(&self) -> Option<(Time, Fingerprint)> {
        self.timeline.first_arrival()
    }

    /// Whether there is an event or input before the current moment.
    pub fn can_step_back(&self) -> bool {
        self.timeline.progress() > 0
    }

    /// The trace up to the current moment. In a long run, its oldest entries are dropped.
    pub fn trace(&self) -> &[TraceEntry] {
        self.timeline.trace()
    }

    /// All trace entries that are kept, including those after the current moment.
    pub fn whole_trace(&self) -> &[TraceEntry] {
        self.timeline.whole_trace()
    }

    /// The number of trace entries that were dropped from the beginning. It is 0 unless the run is very long.
    pub fn dropped_entries(&self) -> usize {
        self.timeline.dropped_entries()
    }

    /// The number of trace entries up to the current moment, including those no longer kept.
    pub fn entry_count(&self) -> usize {
        self.dropped_entries() + self.trace().len()
    }

    /// Returns the trace from entry `number` up to the current moment. Entries are numbered from the beginning of the
    /// run, and any that have been dropped from memory are left out.
    pub fn entries_from(&self, number: usize) -> &[TraceEntry] {
        self.trace()
            .get(number.saturating_sub(self.dropped_entries())..)
            .unwrap_or_default()
    }

    /// The trace entries of the last event or input.
    pub fn last_step_entries(&self) -> &[TraceEntry] {
        self.timeline.last_step_entries()
    }

    /// The clients' recent operations. If the run was rewound, some may lie after the current moment.
    pub fn history(&self) -> &RecentHistory {
        self.timeline.history()
    }

    /// Returns the last operation that a client has called so far, unless it is too old to be remembered.
    pub fn last_operation_of(&self, client: NodeId) -> Option<&Operation> {
        self.history()
            .latest(self.now())
            .find(|operation| operation.client() == client)
    }

    /// Returns the last operation that a client has called apart from [open traffic](is_open_traffic), with its number
    /// in the history.
    pub fn own_operation_of(&self, client: NodeId) -> Option<&(usize, Operation)> {
        let operations = &self.timeline.totals().own_operations;
        operations.iter().find(|(_, operation)| operation.client() == client)
    }

    /// The number of recorded inputs that have been applied so far.
    pub fn inputs_done(&self) -> usize {
        self.timeline.inputs_done()
    }

    /// The recorded inputs that have been applied so far.
    pub fn past_inputs(&self) -> &[(Moment, Input)] {
        &self.recording().inputs()[..self.inputs_done()]
    }

    /// The run so far, as input for the consistency checkers. None if the run is so long that the beginning of its
    /// history was dropped.
    pub fn checked_run(&self) -> Option<CheckedRun<'_>> {
        let history = self.history().whole()?;
        Some(CheckedRun::new(
            self.config(),
            self.world(),
            history,
            self.timeline.history_events(),
            self.past_inputs(),
        ))
    }

    /// Returns a node's state before the last event or input.
    pub fn node_before_last_step(&self, node: NodeId) -> Option<Arc<Node>> {
        self.timeline.before_last_step().map(|world| world.node(node).clone())
    }

    /// Returns the world right before a node's last crash.
    pub fn before_last_crash(&self, node: NodeId) -> Option<World> {
        let index = self
            .past_inputs()
            .iter()
            .rposition(|(_, input)| matches!(input, Input::Crash(crashed) if *crashed == node))?;
        self.timeline.before_input(index)
    }

    /// The time of the next event or input; None if there is none.
    pub fn next_instant(&mut self) -> Option<Time> {
        self.timeline.next_instant()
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
    /// The command was given as text, such as `crash R1; run 1s`, and that text is invalid. Holds the error message.
    #[error("{0}")]
    Statements(String),
}
