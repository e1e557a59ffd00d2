//! The state that all panels share: the player, the scene that it plays, and the explanation of what went wrong.
//!
//! A [`GuidedPlayer`] works in one of two modes. In a scene, it passes commands and frames on to the [`Playthrough`],
//! which follows the author's script. In *free play*, it adds conveniences to the plain [`Player`]: it starts the clock
//! after each action, stops to explain anomalies, and *follows* requests. Following a request means showing its *path*,
//! the messages that it causes, one step at a time. A [`FollowedFault`] does the same for a crash or a partition.
//!
//! This file executes commands and advances the clock. The submodules add more methods: `load` opens a run, `anomalies`
//! keeps the explanation current, `view` derives captions, stage options and links, and `zoo` switches stores and plays
//! their examples.

mod anomalies;
mod fault;
mod load;
mod view;
mod zoo;

use std::rc::Rc;

use kvs_lesson::playthrough::{PassageState, Playthrough, SceneAction};
use kvs_lesson::work::{FoundRun, JobReport};
use kvs_player::{Changes, Command, CommandError, Player};
use kvs_process::store::{Catalog, Figure};
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Recording};

pub use self::fault::FollowedFault;
use super::anomaly::AnomalyExplanation;
use super::work::WorkerReport;
use super::zoo::guarantees::Example;
use super::zoo::opening::{ExperimentButton, Opening, preset_start};
use super::zoo::swap::PreviousStore;

/// The hint that is shown while a link is cut.
pub const HOW_TO_HEAL: &str = "Click the ✕ on a wall, or a cut link, to heal it.";

/// The work that a page does at once when it opens a run. Most runs need less, so their first picture is the right one.
pub const OPENING_WORK: u64 = 10_000;

/// A user's action or a worker's report that the [`GuidedPlayer`] handles itself, unlike a [`Command`] for the player.
pub enum GuideEvent {
    /// The reader has used one of the scene's controls.
    Scene(SceneAction),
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
    /// Sets whether each new request is shown message by message.
    FollowRequests(bool),
    /// Plays an experiment: a few schedule statements that the store's opening offers as a button.
    RunExperiment(ExperimentButton),
    /// Opens the store with this name, and plays its opening.
    OpenStore(&'static str),
}

/// A player with its scene, if it has one. Commands to the player go through here, because a scene reacts to them.
pub struct GuidedPlayer {
    /// The stores that the reader can change to.
    catalog: Catalog,
    /// Plays and records the run.
    pub player: Player,
    /// The reader's progress through the scene. `None` during free play.
    pub playthrough: Option<Playthrough>,
    /// Whether the run is shown with the menus for choosing and composing a store.
    pub is_zoo: bool,
    /// Whether the run is one side of a comparison, where it must not pause by itself.
    is_compared: bool,
    /// The prepared opening that this run began with, which provides its caption and buttons.
    opening: Option<Rc<Opening>>,
    /// The last example of a violation that the "Show me" button played. It stays here even after the reader changes or
    /// leaves that run, so use [`Self::example()`] to get it only while it is current.
    example: Option<Example>,
    /// The store that the reader has switched away from. It runs the same requests and faults as the current store, so
    /// that the two can be compared.
    pub previous_store: Option<PreviousStore>,
    /// Whether the user prefers reduced motion. Then a scene jumps to a moment instead of playing up to it.
    pub reduces_motion: bool,
    /// Whether the user wants to see each request message by message. Scenes ignore this setting.
    wants_to_follow_requests: bool,
    /// The latest fault of the run, unless a request has followed it. Only the zoo follows faults.
    pub fault: Option<FollowedFault>,
    /// Whether the user wants runs to stop when a guarantee breaks.
    pub stops_at_anomalies: bool,
    /// The explanation of the anomaly at which the run has stopped.
    pub explanation: Option<Rc<AnomalyExplanation>>,
    /// Whether the user got to the current anomaly by opening a link, rather than by playing the run.
    pub opened_at_anomaly: bool,
    /// The figure that the user or the author of a chapter has chosen.
    pub figure: Option<Figure>,
    /// The names of the nodes and kinds of messages that the author has hidden from the pictures.
    hidden: Vec<String>,
    /// Whether the author of a chapter wants the code below the picture.
    pub shows_code: bool,
    /// Whether a newly opened run is still seeking to the moment at which it starts.
    is_seeking_start: bool,
    /// Whether the reader has paused the run herself. Unlike an automatic pause, hers outlasts her actions.
    is_paused_by_reader: bool,
    /// Whether the reader's last command was about a single event, which the headline then tells.
    is_stepping: bool,
}

impl GuidedPlayer {
    /// Wraps a player, without a scene.
    pub fn new(player: Player, catalog: &Catalog) -> Self {
        Self {
            catalog: catalog.clone(),
            player,
            playthrough: None,
            is_zoo: false,
            is_compared: false,
            opening: None,
            example: None,
            previous_store: None,
            reduces_motion: false,
            wants_to_follow_requests: true,
            fault: None,
            stops_at_anomalies: false,
            explanation: None,
            opened_at_anomaly: false,
            figure: None,
            hidden: Vec::new(),
            shows_code: false,
            is_seeking_start: false,
            is_paused_by_reader: false,
            is_stepping: false,
        }
    }

    /// The stores that the reader can change to.
    pub(crate) fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    /// Makes the run one side of a comparison, or lets it go on alone.
    pub(crate) fn set_compared(&mut self, is_compared: bool) {
        self.is_compared = is_compared;
        self.previous_store = None;
        self.example = None;
        self.explanation = None;
        self.player.set_pauses_when_stuck(!is_compared);
        self.sync_stop_setting();
    }

    /// Opens the other side of a comparison: another run at the same instant, with the same buttons and settings.
    pub(crate) fn beside(&self, recording: Recording) -> Self {
        let mut other = Self {
            is_zoo: self.is_zoo,
            is_compared: true,
            opening: self.opening.clone(),
            hidden: self.hidden.clone(),
            reduces_motion: self.reduces_motion,
            wants_to_follow_requests: self.wants_to_follow_requests,
            stops_at_anomalies: self.stops_at_anomalies,
            is_paused_by_reader: self.is_paused_by_reader,
            ..Self::new(self.player.beside(recording), &self.catalog)
        };
        other.follow_pending_request(self.player.instant());
        other
    }

    /// Replaces the run by one of another store, and goes on from the same instant. Can be undone.
    pub(crate) fn replace_run(&mut self, recording: Recording) -> Result<Changes, CommandError> {
        let now = self.player.instant();
        let changes = self.player.apply(Command::Open(Box::new(recording), now))?;
        self.follow_pending_request(now);
        self.update_fault();
        Ok(changes.and(self.player.apply(self.resume_command())?))
    }

    /// Returns how long the picture will stay still while the run plays, in milliseconds of real time. `None` if
    /// something is moving now, or if a scene is in the middle of a passage.
    pub fn idle_ms(&mut self) -> Option<f64> {
        if let Some(playthrough) = &self.playthrough
            && !matches!(playthrough.state(), PassageState::ReadersTurn | PassageState::End)
        {
            return None;
        }
        if self.fault_caption().is_some() {
            return None;
        }
        self.player.idle_ms()
    }

    /// Whether nothing will happen until the reader begins a task, so that no animation frames are needed.
    pub fn is_dormant(&mut self) -> bool {
        let is_untouched = self
            .playthrough
            .as_ref()
            .is_some_and(|playthrough| playthrough.needs_action_first(&self.player));
        // With reduced motion, one more frame is needed to pause the run.
        is_untouched && !self.reduces_motion && self.player.idle_ms().is_some_and(f64::is_infinite)
    }

    /// Executes a command. On an error, nothing changes.
    pub fn apply(&mut self, command: Command) -> Result<Changes, CommandError> {
        self.sync_stop_setting();
        self.is_paused_by_reader = match command {
            Command::Play => false,
            Command::TogglePlay => self.player.is_playing(),
            Command::Pause => true,
            Command::StepForward | Command::StepBack | Command::ShowPathStep(_) => self.playthrough.is_none(),
            _ => self.is_paused_by_reader,
        };
        if let Some(playthrough) = &mut self.playthrough {
            let changes = playthrough.apply(command, &mut self.player)?;
            return self.keep_pause(changes);
        }
        self.apply_in_free_play(command)
    }

    /// Restores the reader's pause after an action in a scene, which always resumes the run.
    fn keep_pause(&mut self, changes: Changes) -> Result<Changes, CommandError> {
        if !self.is_paused_by_reader {
            return Ok(changes);
        }
        Ok(changes.and(self.player.apply(Command::Pause)?))
    }

    fn apply_in_free_play(&mut self, command: Command) -> Result<Changes, CommandError> {
        if command == Command::StepForward {
            self.follow_queued_call();
        }
        if let Some(time) = self.along_fault(&command) {
            return self.apply_all([Command::Pause, Command::Seek(time)]);
        }
        let command = self.along_path(command);
        self.is_stepping = match &command {
            Command::Inputs(inputs) => {
                matches!(inputs[..], [Input::Message { .. }]) && self.player.followed().is_none()
            }
            command => matches!(command, Command::StepForward | Command::StepBack),
        };
        let is_action = command.is_action();
        let shows_path_step = matches!(command, Command::ShowPathStep(_));
        let was_following = self.player.followed().is_some();
        let was_example = self.example().is_some();
        let switches_store = matches!(command, Command::Reconfigure(_));
        let old_config = self.player.config().clone();

        let mut changes = match command {
            Command::Reconfigure(store) => self.switch_store(*store)?,
            Command::SetOption { name, value } => {
                let mut store = old_config.clone();
                store.set(name, &value)?;
                self.switch_store(store)?
            }
            command => self.player.apply(command)?,
        };

        // If the reader has changed the store or its options, show what difference that makes. Returning from an
        // example to the reader's own run can change the options, too, but that doesn't count.
        if old_config != *self.player.config() && (switches_store || !was_example) && !self.is_compared {
            self.compare_with(&old_config);
            if was_following {
                changes = changes.and(self.show_last_path()?);
            }
        }
        // `ShowPathStep` starts an animation. Skip it if the user prefers reduced motion.
        if shows_path_step && self.reduces_motion && self.player.is_playing() {
            changes = changes.and(self.player.apply(Command::Skip)?);
        }
        self.update_fault();

        // Resume the run after every action of the reader, unless that action has just broken a guarantee.
        if is_action && !changes.violation {
            changes = changes.and(self.player.apply(self.resume_command())?);
        }
        self.update_explanation();
        Ok(changes)
    }

    /// Goes on to the story of a request that has waited for an earlier one, if it has begun.
    pub(crate) fn follow_queued_call(&mut self) {
        self.player.follow_queued_call();
        self.update_fault();
    }

    /// Returns the instants at which the steps of the current story are complete.
    pub(crate) fn stops(&self) -> Vec<Time> {
        match (&self.fault, self.player.followed()) {
            (Some(fault), _) => (0..=fault.story.steps.len()).map(|step| fault.time_of(step)).collect(),
            (None, Some(followed)) => followed.stops().collect(),
            (None, None) => Vec::new(),
        }
    }

    fn update_fault(&mut self) {
        let previous = self.fault.take();
        let tells_faults = self.is_zoo || self.is_compared;
        if !tells_faults || self.is_opening() || self.example().is_some() || self.player.is_seeking() {
            return;
        }
        self.fault = FollowedFault::current(&self.player, previous);

        // The story of the fault also tells what becomes of an open request.
        if self.fault.is_some() && self.player.followed().is_some() {
            self.player.stop_following();
        }
    }

    /// Returns the caption of the fault's current step, or `None` after the last one.
    pub fn fault_caption(&self) -> Option<&str> {
        self.fault.as_ref()?.caption(self.player.now())
    }

    /// While the story of a fault is shown, returns the time of the step to which `StepForward` or `StepBack` leads.
    fn along_fault(&self, command: &Command) -> Option<Time> {
        let fault = self.fault.as_ref().filter(|_| self.wants_to_follow_requests)?;
        let position = fault.position(self.player.now());
        match command {
            Command::StepForward if self.fault_caption().is_some() => Some(fault.time_of(position + 1)),
            Command::StepBack => Some(fault.time_of(position.checked_sub(1)?)),
            _ => None,
        }
    }

    /// Returns the command that follows an action. With reduced motion, the run skips ahead instead of playing.
    fn resume_command(&self) -> Command {
        if self.is_paused_by_reader {
            Command::Pause
        } else if self.reduces_motion {
            Command::Skip
        } else {
            Command::Play
        }
    }

    /// While a request is shown message by message, translates `StepForward` and `StepBack` so that they move through
    /// that request's messages instead of through single events. Other commands are returned unchanged.
    fn along_path(&self, command: Command) -> Command {
        let Some(followed) = self.player.followed() else {
            return command;
        };
        match command {
            Command::StepForward if followed.step().is_some() => {
                Command::ShowPathStep(followed.next_step(self.player.is_playing()))
            }
            Command::StepBack => Command::ShowPathStep(followed.step_index.saturating_sub(1)),
            command => command,
        }
    }

    /// Shows all the messages that the last request causes, provided that the request gets a reply.
    fn show_last_path(&mut self) -> Result<Changes, CommandError> {
        self.player.continue_seek_within(OPENING_WORK);
        if self.player.is_seeking() {
            return Ok(Changes::default());
        }
        let path = self.player.follow_last_call(self.player.now());
        let answered = path.is_some_and(|path| path.latency().is_some());
        if !answered {
            self.player.stop_following();
        }
        match self.player.followed().filter(|followed| followed.step().is_some()) {
            // An index past the last step shows the conclusion.
            Some(followed) => self.player.apply(Command::ShowPathStep(followed.path.steps.len())),
            None => Ok(Changes::default()),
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
        if let Some(playthrough) = &mut self.playthrough {
            return playthrough.advance(elapsed_ms, self.reduces_motion, &mut self.player, &mut has_time);
        }

        let span = self.pace(elapsed_ms);
        self.advance_by(span, has_time)
    }

    /// Returns how much simulated time a frame of `elapsed_ms` should cover in free play. Call this once per frame.
    pub(crate) fn pace(&mut self, elapsed_ms: f64) -> Span {
        let span = self.player.simulated_time(elapsed_ms);
        let shows_fault = self.wants_to_follow_requests && self.fault_caption().is_some();
        match &mut self.fault {
            Some(fault) if shows_fault => fault.pace(span, elapsed_ms, &self.player),
            _ => span,
        }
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
        if changes.any() {
            self.update_fault();
        }
        Ok(changes)
    }

    /// Handles a user's action or a worker's report.
    pub fn handle_event(&mut self, event: GuideEvent) -> Result<Changes, CommandError> {
        match event {
            GuideEvent::Scene(step) => {
                if let Some(playthrough) = &mut self.playthrough {
                    // Buttons such as Next and Again ask to see something play.
                    self.is_paused_by_reader &= matches!(step, SceneAction::Press(_) | SceneAction::SetControl { .. });
                    let changes = playthrough.perform(step, &mut self.player)?;
                    return self.keep_pause(changes);
                }
            }
            GuideEvent::Searched(report) => {
                if let Some(playthrough) = &mut self.playthrough {
                    playthrough.report(report);
                }
            }
            GuideEvent::StopAtAnomalies(stops) => {
                self.stops_at_anomalies = stops;
                self.sync_stop_setting();
            }
            GuideEvent::Explained(report) => self.complete_explanation(report),
            GuideEvent::ReturnToAnomaly => {
                let changes = self.player.return_to_anomaly();
                self.update_explanation();
                return Ok(changes);
            }
            GuideEvent::ShowExample(found) => return self.show_example(found),
            GuideEvent::FollowRequests(follows) => {
                self.wants_to_follow_requests = follows;
                self.player.set_follows_requests(follows);
            }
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
