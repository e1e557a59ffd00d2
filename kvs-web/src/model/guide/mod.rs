//! The state that all panels share: the player, the scene that it plays, and the explanation of what went wrong.
//!
//! A [`GuidedPlayer`] works in one of two modes. In a scene, it passes commands and frames on to the [`Playthrough`],
//! which follows the author's script. Otherwise the reader plays freely, and the guided player adds conveniences: it
//! starts the clock after each action, steps along the path of a request, and stops to explain anomalies.
//!
//! This file loads runs and executes commands. `view` derives captions, stage options and links from the state, and
//! `zoo` switches stores and plays their examples.

mod view;
mod zoo;

use std::rc::Rc;

use kvs_draw::command::Command;
use kvs_draw::player::{Changes, CommandError, Criterion, Player};
use kvs_draw::stage::StageOptions;
use kvs_lesson::playthrough::{PassageState, Playthrough, SceneStep};
use kvs_lesson::work::{FoundRun, JobReport};
use kvs_process::store::{Catalog, Figure};
use kvs_process::time::{Span, Time};
use kvs_sim::path::PathEnd;

use super::anomaly::AnomalyExplanation;
use super::start::Start;
use super::work::WorkerReport;
use super::zoo::guarantees::Example;
use super::zoo::opening::{ExperimentButton, Opening, preset_start};
use super::zoo::swap::PreviousStore;

/// How long a new run is simulated before and after its first write: long enough for an election, and for gossip.
const WARM_UP: Span = Span::from_secs(3);

/// A user's action or a worker's report that the [`GuidedPlayer`] handles itself, unlike a [`Command`] for the player.
pub enum GuideStep {
    /// The reader has used one of the scene's controls.
    Scene(SceneStep),
    /// The scene's search for a counterexample has made progress.
    Searched(JobReport),
    /// Sets whether runs stop when a guarantee breaks.
    StopAtAnomalies(bool),
    /// The worker has explained the anomaly, or has failed to.
    Explained(WorkerReport),
    /// Goes back to the latest anomaly, and explains it.
    ReturnToAnomaly,
    /// Plays a run that breaks a guarantee, in place of the reader's.
    ShowExample(FoundRun),
    /// Sets whether each new request is shown message by message.
    FollowRequests(bool),
    /// Plays an experiment of the store's opening.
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
    /// The prepared opening that this run began with, which provides its caption and buttons.
    opening: Option<Opening>,
    /// The last run that the "Show me" button played. It stays here even after the reader has changed the run.
    example: Option<Example>,
    /// The same requests and faults in the store that the reader has switched away from, for comparison.
    pub previous_store: Option<PreviousStore>,
    /// Whether the user prefers reduced motion. Then a scene jumps to a moment instead of playing up to it.
    pub reduces_motion: bool,
    /// Whether the user wants to see each request message by message. Scenes ignore this setting.
    wants_to_follow: bool,
    /// Whether the user wants runs to stop when a guarantee breaks.
    pub stops_at_anomalies: bool,
    /// The explanation of the anomaly at which the run has stopped.
    pub explanation: Option<Rc<AnomalyExplanation>>,
    /// Whether the user got to this anomaly by opening a link, rather than by playing.
    pub is_explained_on_arrival: bool,
    /// The figure that the user or the author of a chapter has chosen.
    pub figure: Option<Figure>,
    /// The nodes and kinds of messages that the author leaves out.
    hidden: Vec<String>,
    /// Whether the author of a chapter wants the code below the picture.
    pub shows_code: bool,
    /// Whether a newly opened run is still seeking to the moment at which it starts.
    is_arriving: bool,
}

impl GuidedPlayer {
    /// Wraps a player, without a scene.
    pub fn new(player: Player, catalog: &Catalog) -> Self {
        Self {
            catalog: catalog.clone(),
            player,
            playthrough: None,
            is_zoo: false,
            opening: None,
            example: None,
            previous_store: None,
            reduces_motion: false,
            wants_to_follow: true,
            stops_at_anomalies: false,
            explanation: None,
            is_explained_on_arrival: false,
            figure: None,
            hidden: Vec::new(),
            shows_code: false,
            is_arriving: false,
        }
    }

    /// Creates a player at the instant of `start`. A scene doesn't begin until [`arrive`](Self::arrive) is called.
    pub fn from_start(start: &Start, catalog: &Catalog) -> Self {
        let mut run = Self::new(Player::at(start.recording.clone(), start.at), catalog);
        run.configure(start);
        run
    }

    /// Takes over the scene and the display settings of `start`, without loading its recording.
    pub fn configure(&mut self, start: &Start) {
        self.playthrough = start.scene.clone().map(Playthrough::new);
        self.opening = if self.playthrough.is_none() {
            Opening::recognize(&start.recording, &self.catalog)
        } else {
            None
        };
        self.is_zoo = false;
        // In a scene, the author decides what the reader looks at.
        self.player
            .set_follows_requests(self.wants_to_follow && self.playthrough.is_none());
        self.hidden.clone_from(&start.hidden);
        self.figure = start.figure;
        self.shows_code = start.shows_code;
    }

    /// Replaces the current run with `start`. Outside of scenes, only the store's own guarantees count as anomalies.
    pub fn visit(&mut self, start: &Start) -> Result<Changes, CommandError> {
        let Start {
            recording,
            at,
            steps_back,
            speed,
            autoplay,
            ..
        } = start;
        let old_config = self.player.config().clone();
        self.configure(start);
        self.is_zoo = self.playthrough.is_none();
        let criterion = if self.playthrough.is_some() {
            Criterion::SingleCopy
        } else {
            Criterion::OwnGuarantees
        };
        self.player.set_criterion(criterion);

        let load = Command::Load(Box::new(recording.clone()), *at);
        let commands = [load, Command::StepsBack(*steps_back), Command::SetSpeed(*speed)];
        let play = (*autoplay && !self.reduces_motion).then_some(Command::Play);
        let changes = self.arrive(commands.into_iter().chain(play))?;
        self.compare_with(&old_config);

        // Follow the last request only if it is still under way at the opening instant.
        let is_pending = |ending| !matches!(ending, PathEnd::Reply(end) | PathEnd::Timeout(end) if end <= *at);
        let path = self.player.follow_last_call(*at);
        if !path.is_some_and(|path| is_pending(path.ending)) {
            self.player.stop_following();
        }

        let is_new = *at == Time::ZERO && self.player.recording().inputs().is_empty() && self.playthrough.is_none();
        Ok(if is_new { changes.and(self.warm_up()?) } else { changes })
    }

    /// Begins the scene, if there is one. Otherwise executes `commands`, which take the player to its starting moment.
    pub fn arrive(&mut self, commands: impl IntoIterator<Item = Command>) -> Result<Changes, CommandError> {
        if let Some(playthrough) = &mut self.playthrough {
            self.explanation = None;
            self.player.set_pauses_at_violations(false);
            return playthrough.begin(&mut self.player);
        }

        let changes = self.apply_all(commands)?;
        self.is_arriving = true;
        self.update_explanation();
        Ok(changes)
    }

    /// Gives an empty run something to show: lets the servers elect a leader, writes a value, and starts playing.
    pub fn warm_up(&mut self) -> Result<Changes, CommandError> {
        let mut changes = Changes::default();
        let buttons = StageOptions::for_free_play(&self.player).buttons;
        if let Some(first) = buttons.first() {
            changes = self.player.apply(Command::Seek(Time::ZERO + WARM_UP))?;
            self.player.finish_seek();

            // One press makes a write, but a transaction takes all of the first client's buttons.
            let presses = if self.player.config().servers_run_transactions() {
                usize::MAX
            } else {
                1
            };
            for button in buttons
                .iter()
                .filter(|button| button.client == first.client)
                .take(presses)
            {
                let _changes = self.player.apply(Command::Input(button.input(&self.player)))?;
            }
            self.player.stop_following();
            let _changes = self.player.apply(Command::Seek(self.player.now() + WARM_UP))?;
        }
        Ok(if self.reduces_motion {
            changes
        } else {
            changes.and(self.apply(Command::Play)?)
        })
    }

    /// Returns the real time in milliseconds for which nothing will move while the run plays. `None` if something moves
    /// now, or if a scene is in the middle of a passage.
    pub fn rest_ms(&mut self) -> Option<f64> {
        if let Some(playthrough) = &self.playthrough
            && !matches!(playthrough.state(), PassageState::ReadersTurn | PassageState::End)
        {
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
        self.update_stops();
        if let Some(playthrough) = &mut self.playthrough {
            return playthrough.apply(command, &mut self.player);
        }

        let command = self.along_path(command);
        let is_action = command.is_action();
        let is_step = matches!(command, Command::ShowStep(_));
        let was_following = self.player.followed().is_some();
        let was_example = self.example().is_some();
        let is_composed = matches!(command, Command::Compose(_));
        let old_config = self.player.config().clone();

        let mut changes = match command {
            Command::Compose(store) => self.switch_store(*store)?,
            command => self.player.apply(command)?,
        };

        // The configuration may also change on leaving an example, which is not a switch of stores worth comparing.
        if old_config != *self.player.config() && (is_composed || !was_example) {
            self.compare_with(&old_config);
            if was_following {
                changes = changes.and(self.show_last_path()?);
            }
        }
        if is_step && self.reduces_motion && self.player.is_playing() {
            changes = changes.and(self.player.apply(Command::Skip)?);
        }
        // Every action of the reader starts the clock, unless it has broken a guarantee by itself.
        if is_action && !changes.violation {
            changes = changes.and(self.player.apply(self.resume_command())?);
        }
        self.update_explanation();
        Ok(changes)
    }

    /// Returns the command that lets the run go on. With reduced motion, it skips ahead instead of animating.
    fn resume_command(&self) -> Command {
        if self.reduces_motion {
            Command::Skip
        } else {
            Command::Play
        }
    }

    /// While a request is followed, makes the step commands move along its path instead of by single events.
    fn along_path(&self, command: Command) -> Command {
        let Some(followed) = self.player.followed() else {
            return command;
        };
        match command {
            Command::StepForward if followed.step().is_some() => Command::ShowStep(followed.position + 1),
            Command::StepBack => Command::ShowStep(followed.position.saturating_sub(1)),
            command => command,
        }
    }

    /// Shows the whole path of the last request, if it gets a reply.
    fn show_last_path(&mut self) -> Result<Changes, CommandError> {
        self.player.finish_seek();
        let answered = self
            .player
            .follow_last_call(self.player.now())
            .is_some_and(|path| path.latency().is_some());
        if !answered {
            self.player.stop_following();
        }
        match self.player.followed().filter(|followed| followed.step().is_some()) {
            Some(followed) => self.player.apply(Command::ShowStep(followed.path.steps.len())),
            None => Ok(Changes::default()),
        }
    }

    fn apply_all(&mut self, commands: impl IntoIterator<Item = Command>) -> Result<Changes, CommandError> {
        let mut changes = Changes::default();
        for command in commands {
            changes = changes.and(self.apply(command)?);
        }
        Ok(changes)
    }

    /// Updates the explanation after a script has changed the player directly.
    pub fn on_external_change(&mut self, changes: Changes) {
        self.is_arriving |= changes.run;
        self.update_explanation();
    }

    /// Tells the player whether to stop at anomalies. A scene never stops at them.
    fn update_stops(&mut self) {
        self.player
            .set_pauses_at_violations(self.stops_at_anomalies && self.playthrough.is_none());
    }

    /// Explains the anomaly at which the run has stopped, and drops the explanation when the run continues.
    fn update_explanation(&mut self) {
        let has_arrived = self.is_arriving && !self.player.is_seeking();
        if has_arrived {
            self.is_arriving = false;
            self.update_stops();
            // A link that was shared at an anomaly should open paused at that anomaly.
            if self.stops_at_anomalies && self.playthrough.is_none() {
                self.player.pause_at_anomaly();
            }
        }

        let anomaly = self.player.violation_stop().map(|broken| broken.anomaly.clone());
        if self.explanation.as_ref().map(|explanation| &explanation.anomaly) != anomaly.as_ref() {
            self.explanation = anomaly.map(|anomaly| Rc::new(AnomalyExplanation::preliminary(&self.player, &anomaly)));
            self.is_explained_on_arrival = has_arrived;
        }
    }

    /// Advances the run by the time since the last frame, as far as `has_time` allows.
    pub fn advance(&mut self, elapsed_ms: f64, mut has_time: impl FnMut() -> bool) -> Result<Changes, CommandError> {
        if let Some(playthrough) = &mut self.playthrough {
            return playthrough.advance(elapsed_ms, self.reduces_motion, &mut self.player, &mut has_time);
        }

        // An example pauses at the instant at which its guarantee breaks.
        let span = self.player.simulated_time(elapsed_ms);
        let now = self.player.now();
        let end = self.example().map(|example| example.end).filter(|end| now < *end);
        let span = end.map_or(span, |end| span.min(end.since(now)));
        let mut changes = self.player.advance_by(span, has_time);
        if end == Some(self.player.now()) {
            changes = changes.and(self.player.apply(Command::Pause)?);
        }

        if changes.any() && !self.player.is_playing() && !self.player.is_seeking() {
            // A guarantee broke, or the player has reached its destination.
            self.update_explanation();
        }
        Ok(changes)
    }

    /// Handles a user's action or a worker's report.
    pub fn step(&mut self, step: GuideStep) -> Result<Changes, CommandError> {
        match step {
            GuideStep::Scene(step) => {
                if let Some(playthrough) = &mut self.playthrough {
                    return playthrough.step(step, &mut self.player);
                }
            }
            GuideStep::Searched(report) => {
                if let Some(playthrough) = &mut self.playthrough {
                    playthrough.report(report);
                }
            }
            GuideStep::StopAtAnomalies(stops) => {
                self.stops_at_anomalies = stops;
                self.update_stops();
            }
            GuideStep::Explained(report) => self.complete_explanation(report),
            GuideStep::ReturnToAnomaly => {
                let changes = self.player.return_to_anomaly();
                self.update_explanation();
                return Ok(changes);
            }
            GuideStep::ShowExample(found) => return self.show_example(found),
            GuideStep::FollowRequests(follows) => {
                self.wants_to_follow = follows;
                self.player.set_follows_requests(follows);
            }
            GuideStep::RunExperiment(experiment) => return self.run_experiment(&experiment.statements),
            GuideStep::OpenStore(name) => {
                if let Some(store) = self.catalog.find(name) {
                    return self.visit(&preset_start(&store, &self.catalog));
                }
            }
        }
        Ok(Changes::default())
    }

    /// Replaces the preliminary explanation with the worker's. If the worker failed, the preliminary one becomes final.
    fn complete_explanation(&mut self, report: WorkerReport) {
        // The run may have moved on, even to another anomaly, while the worker was busy.
        let Some(partial) = self.explanation.as_deref().filter(|explanation| explanation.is_partial) else {
            return;
        };
        self.explanation = match report {
            WorkerReport::Explained(explanation) if explanation.anomaly != partial.anomaly => return,
            WorkerReport::Explained(explanation) => Some(Rc::new(*explanation)),
            _ => Some(Rc::new(AnomalyExplanation {
                is_partial: false,
                ..partial.clone()
            })),
        };
    }
}
