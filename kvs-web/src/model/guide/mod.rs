//! The state that all panels share: the player, the scene that it plays, and the explanation of what went wrong.
//!
//! In a scene, a [`GuidedPlayer`] passes commands and frames on to the [`Playthrough`], which follows the author's
//! script. Its other `mode`s are kinds of *free play*, in which it adds conveniences to the plain [`Player`]: it starts
//! the clock after each action, stops to explain anomalies, and *follows* requests and faults, which means playing them
//! round by round.
//!
//! This file executes commands and advances the clock. The submodules add more methods: `load` opens a run, `anomalies`
//! keeps the explanation current, `seek` suspends and finishes long seeks, `view` derives captions, stage options and
//! links, `suggestion` says what to try next, and `zoo` switches stores and plays their examples.

mod anomalies;
mod load;
mod mode;
mod seek;
mod suggestion;
mod swap;
mod view;
mod zoo;

use std::rc::Rc;

use kvs_lesson::playthrough::{PassageState, Playthrough, SceneAction};
use kvs_lesson::work::{FoundRun, JobReport};
use kvs_player::{Changes, Command, CommandError, Fingerprint, Player};
use kvs_process::store::{Catalog, Figure};
use kvs_process::time::{Span, Time};
use kvs_sim::Recording;

use self::mode::{AnomalyState, Mode, Pace, ZooMode};
pub use self::suggestion::Suggestion;
use super::code::ExecutedLine;
use super::start::preset_start;
use super::work::WorkerReport;
use super::zoo::opening::{ExperimentButton, Opening};

/// A user's action or a worker's report that the [`GuidedPlayer`] handles itself, unlike a [`Command`] for the player.
pub enum GuideEvent {
    /// The reader has used one of the scene's controls.
    Scene(SceneAction),
    /// Continues the seek that the reader has suspended.
    ResumeSeek,
    /// The scene's search for a counterexample has made progress.
    Searched(JobReport),
    /// Sets whether runs stop when a guarantee breaks.
    StopAtAnomalies(bool),
    /// The worker has explained the anomaly, or has failed to.
    Explained(WorkerReport),
    /// Goes back to the latest anomaly, and explains it.
    ReturnToAnomaly,
    /// Replaces the reader's run with an example run that breaks a guarantee, and plays the example.
    ShowExample(FoundRun),
    /// Plays an experiment: a few schedule statements that the store's opening offers as a button.
    RunExperiment(ExperimentButton),
    /// Opens the store with this name, and plays its opening.
    OpenStore(&'static str),
}

/// The reader's own settings, which outlast a run.
#[derive(Clone, Copy, Default)]
pub struct Preferences {
    /// Whether the reader prefers reduced motion. Then a scene jumps to a moment instead of playing up to it.
    pub reduces_motion: bool,
    /// Whether runs stop when a guarantee breaks.
    pub stops_at_anomalies: bool,
}

/// The parts of a run that the reader or the author of a chapter wants to see.
#[derive(Default)]
pub struct Display {
    /// The figure that is shown with the stage.
    pub figure: Option<Figure>,
    /// The names of the nodes and kinds of messages that the pictures leave out.
    pub hidden: Vec<String>,
    /// Whether the code is shown below the picture.
    pub shows_code: bool,
    /// The code that a scene shows until the handler that its author has chosen has run.
    pub chosen_code: Option<ExecutedLine>,
}

/// A player with its scene, if it has one. Commands to the player go through here, because a scene reacts to them.
pub struct GuidedPlayer {
    /// The stores that the reader can change to.
    catalog: Catalog,
    /// Plays and records the run.
    pub player: Player,
    mode: Mode,
    pace: Pace,
    /// Whether the reader has stopped a scene on its way to another moment. Her next action resumes the seek.
    is_seek_suspended: bool,
    anomaly: AnomalyState,
    /// The prepared opening that this run began with, which provides its caption, its task and its buttons.
    opening: Option<Rc<Opening>>,
    /// The time of the write with which an empty run has been warmed up.
    warm_up_time: Option<Time>,
    /// The instant at which a link has opened the run, with the fingerprint that the link expects there.
    pub(super) expected: Option<(Time, Fingerprint)>,
    /// The reader's settings.
    pub preferences: Preferences,
    /// The parts of the picture that are shown.
    pub display: Display,
}

impl GuidedPlayer {
    /// Wraps a player, without a scene.
    pub fn new(player: Player, catalog: &Catalog) -> Self {
        Self {
            catalog: catalog.clone(),
            player,
            mode: Mode::Plain,
            pace: Pace::Running,
            is_seek_suspended: false,
            anomaly: AnomalyState::Clear,
            opening: None,
            warm_up_time: None,
            expected: None,
            preferences: Preferences::default(),
            display: Display::default(),
        }
    }

    /// The stores that the reader can change to.
    pub(crate) fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    /// Returns the reader's progress through the scene, or `None` during free play.
    pub fn playthrough(&self) -> Option<&Playthrough> {
        match &self.mode {
            Mode::Scene(playthrough) => Some(playthrough),
            _ => None,
        }
    }

    /// Returns the scene with the player that it controls, or `None` during free play.
    pub fn scene_mut(&mut self) -> Option<(&mut Playthrough, &mut Player)> {
        match &mut self.mode {
            Mode::Scene(playthrough) => Some((playthrough, &mut self.player)),
            _ => None,
        }
    }

    /// Whether the run is shown alone, with the controls for choosing and composing a store.
    pub fn is_zoo(&self) -> bool {
        matches!(self.mode, Mode::Zoo(_))
    }

    fn enter(&mut self, mode: Mode) {
        self.player.set_pauses_when_stuck(!matches!(mode, Mode::Compared));
        self.player
            .set_stops_by_hand(matches!(mode, Mode::Plain | Mode::Zoo(_)));
        self.mode = mode;
    }

    /// Makes the run one side of a comparison, or lets it go on alone in the zoo.
    pub(crate) fn set_compared(&mut self, is_compared: bool) {
        if is_compared && self.player.is_by_hand() {
            // Two stores share one clock. Handing a run back to it can't be refused.
            let _changes = self.player.apply(Command::Play);
        }
        self.enter(if is_compared {
            Mode::Compared
        } else {
            Mode::Zoo(ZooMode::Free)
        });
        self.anomaly = AnomalyState::Clear;
        self.sync_stop_setting();
    }

    /// Opens the other side of a comparison: another run at the same instant, with the same buttons and settings.
    pub(crate) fn beside(&self, recording: Recording) -> Self {
        let display = Display {
            hidden: self.display.hidden.clone(),
            ..Display::default()
        };
        let mut other = Self {
            mode: Mode::Compared,
            pace: self.pace,
            opening: self.opening.clone(),
            preferences: self.preferences,
            display,
            ..Self::new(self.player.beside(recording), &self.catalog)
        };
        if self.player.episode().is_none() {
            other.player.ignore_recorded_inputs();
        }
        other
    }

    /// Replaces the run by one of another store, and goes on from the same instant. Can be undone.
    pub(crate) fn replace_run(&mut self, recording: Recording) -> Result<Changes, CommandError> {
        let now = self.player.instant();
        let was_following = self.player.episode().is_some();
        let changes = self.player.apply(Command::Open(Box::new(recording), now))?;
        if !was_following {
            self.player.ignore_recorded_inputs();
        }
        Ok(changes.and(self.player.apply(self.resume_command())?))
    }

    /// Returns how long the picture will stay still while the run plays, in milliseconds of real time. `None` if
    /// something is moving now, or if a scene is in the middle of a passage.
    pub fn idle_ms(&mut self) -> Option<f64> {
        if let Some(playthrough) = self.playthrough()
            && !matches!(playthrough.state(), PassageState::ReadersTurn | PassageState::End)
        {
            return None;
        }
        self.player.idle_ms()
    }

    /// Whether nothing will happen until the reader begins a task, so that no animation frames are needed.
    pub fn is_dormant(&mut self) -> bool {
        let is_untouched = self
            .playthrough()
            .is_some_and(|playthrough| playthrough.needs_action_first(&self.player));
        // With reduced motion, one more frame is needed to pause the run.
        is_untouched && !self.preferences.reduces_motion && self.player.idle_ms().is_some_and(f64::is_infinite)
    }

    /// Executes a command. On an error, nothing changes.
    pub fn apply(&mut self, command: Command) -> Result<Changes, CommandError> {
        self.sync_stop_setting();
        if let Mode::Scene(playthrough) = &mut self.mode {
            self.is_seek_suspended = false;
            self.pace = self.pace.after_in_scene(&command, &self.player);
            let changes = playthrough.apply(command, &mut self.player)?;
            return self.keep_pause(changes);
        }
        self.apply_in_free_play(command)
    }

    /// Restores the reader's pause after an action in a scene, which always resumes the run.
    fn keep_pause(&mut self, changes: Changes) -> Result<Changes, CommandError> {
        if self.pace == Pace::Running {
            return Ok(changes);
        }
        Ok(changes.and(self.player.apply(Command::Pause)?))
    }

    fn apply_in_free_play(&mut self, command: Command) -> Result<Changes, CommandError> {
        let command = self.player.along_rounds(command);
        self.pace = self.pace.after(&command, &self.player);
        let is_action = command.is_action();
        let shows_round = matches!(command, Command::ShowRound(_));

        let mut changes = match command {
            Command::Reconfigure(store) => self.swap_store(*store)?,
            Command::SetOption { name, value } => {
                let mut store = self.player.config().clone();
                store.set(name, &value)?;
                self.swap_store(store)?
            }
            command => self.player.apply(command)?,
        };

        // `ShowRound` starts an animation. Skip it if the user prefers reduced motion.
        if shows_round && self.preferences.reduces_motion && self.player.is_playing() {
            changes = changes.and(self.player.apply(Command::Skip)?);
        }

        // Resume the run after every action of the reader, unless that action has just broken a guarantee.
        if is_action && !changes.violation {
            changes = changes.and(self.player.apply(self.resume_command())?);
        }
        self.update_explanation();
        Ok(changes)
    }

    /// Returns the command that follows an action. With reduced motion, the run skips ahead instead of playing.
    fn resume_command(&self) -> Command {
        if self.pace != Pace::Running || self.player.is_by_hand() {
            Command::Pause
        } else if self.preferences.reduces_motion {
            Command::Skip
        } else {
            Command::Play
        }
    }

    pub(crate) fn apply_all(&mut self, commands: impl IntoIterator<Item = Command>) -> Result<Changes, CommandError> {
        let mut changes = Changes::default();
        for command in commands {
            changes = changes.and(self.apply(command)?);
        }
        Ok(changes)
    }

    /// Advances the run by one frame. `elapsed_ms` is the real time since the last frame. The simulation stops early
    /// once `has_time` returns false, which keeps the frame from taking too long.
    pub fn advance(&mut self, elapsed_ms: f64, mut has_time: impl FnMut() -> bool) -> Result<Changes, CommandError> {
        if let Mode::Scene(playthrough) = &mut self.mode {
            if self.is_seek_suspended {
                return Ok(Changes::default());
            }
            let was_seeking = self.player.is_seeking();
            let reduces_motion = self.preferences.reduces_motion;
            let changes = playthrough.advance(elapsed_ms, reduces_motion, &mut self.player, &mut has_time)?;
            // The reader's actions during a seek take effect at its end.
            let has_arrived = was_seeking && !self.player.is_seeking();
            return if has_arrived {
                self.keep_pause(changes)
            } else {
                Ok(changes)
            };
        }

        let span = self.player.simulated_time(elapsed_ms);
        self.advance_by(span, has_time)
    }

    /// Advances free play by a span of simulated time, or continues its seek.
    pub(crate) fn advance_by(&mut self, span: Span, has_time: impl FnMut() -> bool) -> Result<Changes, CommandError> {
        // If an example of a violation is playing, pause at the instant at which the guarantee breaks.
        let now = self.player.now();
        let end = self.example().map(|example| example.end).filter(|end| now < *end);
        let span = end.map_or(span, |end| span.min(end.since(now)));
        let mut changes = self.player.advance_by(span, has_time);
        if end == Some(self.player.now()) {
            changes = changes.and(self.player.apply(Command::Pause)?);
        }

        if changes.any() && !self.player.is_playing() && !self.player.is_seeking() {
            // The player has just stopped, either because a guarantee broke or because a seek has finished.
            self.update_explanation();
        }
        Ok(changes)
    }

    /// Handles a user's action or a worker's report.
    pub fn handle_event(&mut self, event: GuideEvent) -> Result<Changes, CommandError> {
        match event {
            GuideEvent::Scene(step) => {
                if let Mode::Scene(playthrough) = &mut self.mode {
                    self.is_seek_suspended = false;
                    // Buttons such as Next and Again ask to see something play.
                    if !matches!(step, SceneAction::Press(_) | SceneAction::SetControl { .. }) {
                        self.pace = Pace::Running;
                    }
                    let changes = playthrough.perform(step, &mut self.player)?;
                    return self.keep_pause(changes);
                }
            }
            GuideEvent::ResumeSeek => {
                self.is_seek_suspended = false;
                return Ok(Changes::PLAYBACK);
            }
            GuideEvent::Searched(report) => {
                if let Mode::Scene(playthrough) = &mut self.mode {
                    playthrough.report(report);
                }
            }
            GuideEvent::StopAtAnomalies(stops) => {
                self.preferences.stops_at_anomalies = stops;
                self.sync_stop_setting();
            }
            GuideEvent::Explained(report) => self.complete_explanation(report),
            GuideEvent::ReturnToAnomaly => {
                let changes = self.player.return_to_anomaly();
                self.update_explanation();
                return Ok(changes);
            }
            GuideEvent::ShowExample(found) => return self.show_example(found),
            GuideEvent::RunExperiment(experiment) => return self.run_experiment(&experiment.statements),
            GuideEvent::OpenStore(name) => {
                if let Some(store) = self.catalog.find(name) {
                    return self.open(&preset_start(&store, &self.catalog));
                }
            }
        }
        Ok(Changes::default())
    }
}
