//! The run that the components of a page share: the player, the scene that it belongs to, and the explanation of what
//! broke.

use std::rc::Rc;

use kvs_core::catalog::parts::Composition;
use kvs_draw::command::Command;
use kvs_draw::player::{Changes, CommandError, Criterion, Player, statements};
use kvs_draw::stage::StageOptions;
use kvs_lesson::playthrough::{PassageState, Playthrough, SceneStep};
use kvs_lesson::share::{self, Presentation};
use kvs_lesson::work::{FoundRun, JobReport};
use kvs_process::store::{Catalog, ClusterConfig, Figure};
use kvs_process::time::{Span, Time};
use kvs_sim::path::PathEnd;
use kvs_sim::schedule::{Line, Schedule, Statement};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording};

use super::anomaly::Explained;
use super::embed::Start;
use super::zoo::guarantees::Example;
use super::zoo::opening::{Experiment, Opening};
use super::zoo::retell::retold;
use super::zoo::swap::Before;
use super::zoo::{agreement, moved_keys};
use crate::model::work::WorkerReport;

/// How long a new run goes on before its first write, and after it. That suffices for an election, and for gossip.
const WARM_UP: Span = Span::from_secs(3);

/// An action of the user that is no command to the player, or what a worker has found out.
pub enum GuideStep {
    /// An action in the frame of the scene.
    Scene(SceneStep),
    /// The worker that searches for the scene has made progress.
    Searched(JobReport),
    /// Sets whether runs stop when a guarantee breaks.
    Stop(bool),
    /// The worker has explained the anomaly, or refuses to.
    Explained(WorkerReport),
    /// Goes back to the latest anomaly, and explains it.
    Why,
    /// Plays a run that breaks a guarantee, in place of the reader's.
    Show(FoundRun),
    /// Sets whether each new request is followed.
    Follow(bool),
    /// Plays an experiment of the store's opening.
    Try(Experiment),
    /// Opens the store of this name with its story.
    Open(&'static str),
}

/// A player with its scene, if it has one. Commands to the player go through here, because a scene reacts to them.
pub struct GuidedPlayer {
    /// The stores that the reader can change to.
    catalog: Catalog,
    /// The player.
    pub player: Player,
    /// The scene that guides the user through the run.
    pub reading: Option<Playthrough>,
    /// Whether the run stands below the type bar, on the zoo's page or in a chapter.
    pub is_zoo: bool,
    /// The opening of a store's page, if the run tells its story.
    opening: Option<Opening>,
    /// The last run that "Show me" has played.
    example: Option<Example>,
    /// The same story in the store that was shown before.
    pub before: Option<Before>,
    /// Whether the user prefers reduced motion. Then a scene jumps to a moment instead of playing up to it.
    pub is_still: bool,
    /// Whether the user wants to follow each request.
    wants_to_follow: bool,
    /// Whether the user wants runs to stop when a guarantee breaks.
    pub stops: bool,
    /// The anomaly at which the run has stopped.
    pub explained: Option<Rc<Explained>>,
    /// Whether an address led to the moment of this anomaly, so that the user hasn't done anything yet.
    pub is_explained_on_arrival: bool,
    /// The figure that the user or the author of a chapter has chosen.
    pub figure: Option<Figure>,
    /// The nodes and kinds of messages that the author leaves out.
    hidden: Vec<String>,
    /// Whether the author of a chapter wants the code below the picture.
    pub shows_code: bool,
    /// Whether the run of an address has not reached its moment yet.
    is_arriving: bool,
}

impl GuidedPlayer {
    /// Wraps a player, without a scene.
    pub fn new(player: Player, catalog: &Catalog) -> Self {
        Self {
            catalog: catalog.clone(),
            player,
            reading: None,
            is_zoo: false,
            opening: None,
            example: None,
            before: None,
            is_still: false,
            wants_to_follow: true,
            stops: false,
            explained: None,
            is_explained_on_arrival: false,
            figure: None,
            hidden: Vec::new(),
            shows_code: false,
            is_arriving: false,
        }
    }

    /// Returns the run of a start at its instant. Its scene begins with [`arrive`](Self::arrive).
    pub fn of(start: &Start, catalog: &Catalog) -> Self {
        let mut run = Self::new(Player::at(start.recording.clone(), start.at), catalog);
        run.direct(start);
        run
    }

    /// Takes the scene and the direction of the pictures from a start.
    pub fn direct(&mut self, start: &Start) {
        self.reading = start.scene.clone().map(Playthrough::new);
        self.opening = if self.reading.is_none() { Opening::told_by(&start.recording, &self.catalog) } else { None };
        self.is_zoo = false;
        // In a scene, the author decides what the reader looks at.
        self.player.set_follows(self.wants_to_follow && self.reading.is_none());
        self.hidden.clone_from(&start.hidden);
        (self.figure, self.shows_code) = (start.figure, start.shows_code);
    }

    /// Opens a start on a page of its own. Without a scene, the store is judged by its own guarantees there.
    pub fn visit(&mut self, start: &Start) -> Result<Changes, CommandError> {
        let Start { recording, at, steps_back, speed, autoplay, .. } = start;
        let old = self.player.config().clone();
        self.direct(start);
        self.is_zoo = self.reading.is_none();
        self.player.set_standard(if self.reading.is_some() { Criterion::SingleCopy } else { Criterion::OwnGuarantees });
        let load = Command::Load(Box::new(recording.clone()), *at);
        let commands = [load, Command::StepsBack(*steps_back), Command::SetSpeed(*speed)];
        let play = (*autoplay && !self.is_still).then_some(Command::Play);
        let changes = self.arrive(commands.into_iter().chain(play))?;
        self.compare_with(&old);
        let is_pending = |ending| !matches!(ending, PathEnd::Reply(end) | PathEnd::Timeout(end) if end <= *at);
        if !self.player.follow_last_call(*at).is_some_and(|path| is_pending(path.ending)) {
            self.player.stop_following();
        }
        let is_new = *at == Time::ZERO && self.player.recording().inputs().is_empty() && self.reading.is_none();
        Ok(if is_new { changes.and(self.warm_up()?) } else { changes })
    }

    /// Returns the caption of an example or of a store's opening, until the reader changes the run.
    pub fn caption(&self) -> Option<String> {
        match self.example() {
            Some(example) => Some(example.caption(self.player.now())),
            None => self.opening.as_ref()?.caption(self.player.recording()).map(String::from),
        }
    }

    /// Returns the line above the stage: what the picture shows, or else what the reader can do in it.
    pub fn headline(&mut self) -> String {
        if let Some(news) = self.news() {
            return news;
        }
        let lost = self.before.as_mut().and_then(|before| before.lost_write(&self.player));
        let state = lost.or_else(|| moved_keys(&self.player)).or_else(|| agreement(&self.player));
        if self.player.world().cuts().next().is_some() {
            return state.unwrap_or_default() + " Click a cut link, or the ✕ on a wall, to heal it.";
        }
        state.unwrap_or_else(|| "Draw a partition. Click a server to crash it, or a message to hold it.".into())
    }

    /// Tells what the reader has asked for last: a step of a request, a story, or another store.
    fn news(&mut self) -> Option<String> {
        let followed = self.player.followed();
        if let Some(followed) = followed.filter(|followed| followed.step().is_some()) {
            return Some(followed.caption());
        }
        if let Some(caption) = self.caption() {
            return Some(caption);
        }
        let swap = self.before.as_mut().filter(|before| before.is_fresh(&self.player));
        swap.and_then(|before| before.summary(&self.player)).or_else(|| Some(followed?.caption()))
    }

    /// Returns the experiments of the store's opening.
    pub fn experiments(&self) -> Vec<Experiment> {
        self.opening.iter().flat_map(|opening| opening.experiments(self.player.recording())).collect()
    }

    /// Whether the run is the opening of its store, without a change.
    pub fn is_opening(&self) -> bool {
        self.opening.as_ref().is_some_and(|opening| opening.is_unchanged(self.player.recording()))
    }

    /// Returns the real time in milliseconds for which nothing will move while the run plays. None if something moves
    /// now, or if a scene is being told.
    pub fn rest_ms(&mut self) -> Option<f64> {
        let is_told = self
            .reading
            .as_ref()
            .is_some_and(|reading| !matches!(reading.phase(), PassageState::Turn | PassageState::End));
        if is_told { None } else { self.player.rest_ms() }
    }

    /// Whether nothing at all will happen until the reader begins a task, so that the run needs no frames.
    pub fn is_dormant(&mut self) -> bool {
        let is_untouched = self.reading.as_ref().is_some_and(|reading| reading.needs_action_first(&self.player));
        // With reduced motion, the next frame pauses the run.
        is_untouched && !self.is_still && self.player.rest_ms().is_some_and(f64::is_infinite)
    }

    /// Returns the run of "Show me", while it is shown.
    pub fn example(&self) -> Option<&Example> {
        self.example.as_ref().filter(|example| example.recording == *self.player.recording())
    }

    /// The figure that is shown: the chosen one, or else the store's own.
    pub fn shown_figure(&self) -> Figure {
        self.figure.unwrap_or_else(|| Figure::of(self.player.config()))
    }

    /// The nodes and kinds of messages that the pictures leave out.
    pub fn hidden(&self) -> &[String] {
        &self.hidden
    }

    /// Returns the address fragment of the run at its present, without `#`. In a scene, it lacks the inputs that the
    /// author has yet to play.
    pub fn link(&self) -> String {
        let (player, hidden) = (&self.player, self.hidden.clone());
        if self.reading.is_some() {
            let presentation = Presentation { steps_back: 0, figure: self.figure, hidden };
            return share::encode_presented(&self.past(), player.now(), &presentation);
        }
        let presentation = Presentation { steps_back: player.steps_to_end_of_instant(), figure: self.figure, hidden };
        share::encode_presented(player.recording(), player.now(), &presentation)
    }

    /// Returns the schedule that ends at the present, with a second figure, and without what is hidden.
    pub fn schedule(&self, figure: Option<Figure>) -> Schedule {
        let mut schedule = Schedule::from_recording(&self.past());
        (schedule.header.figure, schedule.header.hidden) = (figure, self.hidden.clone());
        let Moment { time, events } = self.player.world().moment();
        let events = (self.player.steps_to_end_of_instant() > 0).then_some(events);
        let number = schedule.lines.last().map_or(1, |line| line.number + 1);
        schedule.lines.push(Line { number, statement: Statement::At { time, events } });
        schedule
    }

    /// Returns the run without the inputs after the present.
    fn past(&self) -> Recording {
        let mut recording = self.player.recording().clone();
        recording.swap_tail(self.player.inputs_done(), Vec::new());
        recording
    }

    /// Returns the direction of the stage.
    pub fn direction(&self) -> StageOptions {
        if let Some(reading) = &self.reading {
            return reading.direction(&self.player);
        }
        let inputs = self.player.recording().inputs();
        // A search has keys and values of its own, which the buttons of the story don't fit.
        let is_continued =
            |example: &Example| example.is_from_search() && inputs.starts_with(example.recording.inputs());
        let direction = match &self.opening {
            Some(opening) if !self.example.as_ref().is_some_and(is_continued) => opening.direction(&self.player),
            _ => StageOptions::for_play(&self.player),
        };
        let shows_latency = self.is_zoo || self.player.followed().is_some();
        StageOptions { hidden: self.hidden.clone(), shows_sites: true, shows_latency, shows_rumors: true, ..direction }
    }

    /// Opens the run of an address, and begins its scene. `commands` take the player to its moment.
    pub fn arrive(&mut self, commands: impl IntoIterator<Item = Command>) -> Result<Changes, CommandError> {
        if let Some(reading) = &mut self.reading {
            self.explained = None;
            self.player.set_stops(false);
            return reading.begin(&mut self.player);
        }
        let changes = self.apply_all(commands)?;
        self.is_arriving = true;
        self.explain();
        Ok(changes)
    }

    /// Brings a new run to life: servers have elected their leader and hold a value, and time runs.
    pub fn warm_up(&mut self) -> Result<Changes, CommandError> {
        let mut changes = Changes::default();
        let buttons = StageOptions::for_play(&self.player).buttons;
        if let Some(first) = buttons.first() {
            changes = self.player.apply(Command::Seek(Time::ZERO + WARM_UP))?;
            self.player.finish_seek();
            // The first button writes, unless it takes all buttons of a person to make a transaction.
            let presses = if self.player.config().servers_run_transactions() { usize::MAX } else { 1 };
            for button in buttons.iter().filter(|button| button.client == first.client).take(presses) {
                let _after_the_press = self.player.apply(Command::Input(button.input(&self.player)))?;
            }
            self.player.stop_following();
            let _a_little_later = self.player.apply(Command::Seek(self.player.now() + WARM_UP))?;
        }
        Ok(if self.is_still { changes } else { changes.and(self.apply(Command::Play)?) })
    }

    /// Executes a command. On an error, nothing changes.
    pub fn apply(&mut self, command: Command) -> Result<Changes, CommandError> {
        self.choose_stops();
        if let Some(reading) = &mut self.reading {
            return reading.apply(command, &mut self.player);
        }
        let command = self.along_path(command);
        let is_action = command.is_action();
        let is_step = matches!(command, Command::ShowStep(_));
        let was_following = self.player.followed().is_some();
        let (old, was_example) = (self.player.config().clone(), self.example().is_some());
        let is_composed = matches!(command, Command::Compose(_));
        let mut changes = match command {
            Command::Compose(store) => self.compose(*store)?,
            command => self.player.apply(command)?,
        };
        if old != *self.player.config() && (is_composed || !was_example) {
            self.compare_with(&old);
            if was_following {
                changes = changes.and(self.show_last_path()?);
            }
        }
        if is_step && self.is_still && self.player.is_playing() {
            changes = changes.and(self.player.apply(Command::Skip)?);
        }
        // Every action of the reader starts the clock, unless it has broken a guarantee by itself.
        if is_action && !changes.broken {
            changes = changes.and(self.player.apply(if self.is_still { Command::Skip } else { Command::Play })?);
        }
        self.explain();
        Ok(changes)
    }

    /// While a request is followed, a step is one of its path, and not a single event.
    fn along_path(&self, command: Command) -> Command {
        let Some(followed) = self.player.followed() else { return command };
        match command {
            Command::StepForward if followed.step().is_some() => Command::ShowStep(followed.position + 1),
            Command::StepBack => Command::ShowStep(followed.position.saturating_sub(1)),
            command => command,
        }
    }

    /// Shows the whole path of the last request, if it gets a reply.
    fn show_last_path(&mut self) -> Result<Changes, CommandError> {
        self.player.finish_seek();
        let answered = self.player.follow_last_call(self.player.now()).is_some_and(|path| path.latency().is_some());
        if !answered {
            self.player.stop_following();
        }
        match self.player.followed().filter(|followed| followed.step().is_some()) {
            Some(followed) => self.player.apply(Command::ShowStep(followed.path.steps.len())),
            None => Ok(Changes::default()),
        }
    }

    /// Plays statements from the present on. If they end with a request, follows it.
    fn experiment(&mut self, text: &str) -> Result<Changes, CommandError> {
        let Command::Continue(recording, end) =
            statements::command(&self.player, text).map_err(CommandError::Statements)?
        else {
            return Ok(Changes::default());
        };
        let ends_with_call = matches!(recording.inputs().last(), Some((_, Input::Call { .. })));
        let changes = self.apply(Command::Continue(recording, end))?;
        self.player.stop_following();
        if ends_with_call {
            self.player.follow_last_call(end);
        }
        Ok(changes.and(self.apply(if self.is_still { Command::Skip } else { Command::Play })?))
    }

    /// Goes on with the same story in another store.
    fn compose(&mut self, mut config: ClusterConfig) -> Result<Changes, CommandError> {
        let old = self.player.config();
        if (old.name(), old.servers, old.workload()) == (config.name(), config.servers, config.workload()) {
            // With the same nodes and requests, the player can repeat the run message by message.
            return self.player.apply(Command::Compose(Box::new(config)));
        }
        config.validate()?;
        config.name_by_site();
        if old.name() != config.name() || old.workload() != config.workload() {
            self.figure = self.figure.map(|_| Figure::of(&config));
        }
        let run = retold(self.player.recording(), &config);
        self.opening = Opening::told_by(&run, &self.catalog).or(self.opening.take());
        self.player.apply(Command::Open(Box::new(run), self.player.now()))
    }

    /// Repeats the story in the store that was shown before, if that takes the same kinds of requests.
    fn compare_with(&mut self, old: &ClusterConfig) {
        let new = self.player.config();
        // The story needs all its clients, and other names make no other store.
        let old = ClusterConfig { clients: new.clients, names: new.names.clone(), ..old.clone() };
        let is_related = old.name() == new.name() || Composition::of(&old).and(Composition::of(new)).is_some();
        self.before = (is_related && old != *new).then(|| Before::new(self.player.recording(), &old, &self.catalog));
    }

    /// Plays an example from its first input on. [`Command::RestoreReplaced`] returns to the reader's run.
    fn show(&mut self, found: FoundRun) -> Result<Changes, CommandError> {
        let example =
            Example::new(found, &self.catalog).map_err(|error| CommandError::Statements(error.to_string()))?;
        let (at, playback) =
            if self.is_still { (example.end, Command::Pause) } else { (example.start(), Command::Play) };
        let leave = self.example().map(|_| Command::RestoreReplaced);
        let open = Command::Open(Box::new(example.recording.clone()), at);
        let changes = self.apply_all(leave.into_iter().chain([open, playback]))?;
        (self.example, self.before) = (Some(example), None);
        Ok(changes)
    }

    fn apply_all(&mut self, commands: impl IntoIterator<Item = Command>) -> Result<Changes, CommandError> {
        commands.into_iter().try_fold(Changes::default(), |changes, command| Ok(changes.and(self.apply(command)?)))
    }

    /// Reacts to a change of the player by a script.
    pub fn changed(&mut self, changes: Changes) {
        self.is_arriving |= changes.run;
        self.explain();
    }

    /// Tells the player whether to stop at anomalies. In a scene, an anomaly is no reason to stop.
    fn choose_stops(&mut self) {
        self.player.set_stops(self.stops && self.reading.is_none());
    }

    /// Explains the anomaly at which the run has stopped, and drops the explanation when the run continues.
    fn explain(&mut self) {
        let has_arrived = self.is_arriving && !self.player.is_seeking();
        if has_arrived {
            self.is_arriving = false;
            self.choose_stops();
            // A link to a run that has stopped at an anomaly leads to that moment.
            if self.stops && self.reading.is_none() {
                self.player.pause_at_anomaly();
            }
        }
        let anomaly = self.player.broken().map(|broken| broken.anomaly.clone());
        if self.explained.as_ref().map(|explained| &explained.anomaly) != anomaly.as_ref() {
            self.explained = anomaly.map(|anomaly| Rc::new(Explained::at_once(&self.player, &anomaly)));
            self.is_explained_on_arrival = has_arrived;
        }
    }

    /// Advances the run by the time since the last frame, as far as `has_time` allows.
    pub fn advance(&mut self, elapsed_ms: f64, mut has_time: impl FnMut() -> bool) -> Result<Changes, CommandError> {
        if let Some(reading) = &mut self.reading {
            return reading.advance(elapsed_ms, self.is_still, &mut self.player, &mut has_time);
        }
        let span = self.player.passes(elapsed_ms);
        let now = self.player.now();
        let end = self.example().map(|example| example.end).filter(|end| now < *end);
        let mut changes = self.player.pass_while(end.map_or(span, |end| span.min(end.since(now))), has_time);
        if end == Some(self.player.now()) {
            changes = changes.and(self.player.apply(Command::Pause)?);
        }
        if changes.any() && !self.player.is_playing() && !self.player.is_seeking() {
            // A guarantee broke, or the player has reached its destination.
            self.explain();
        }
        Ok(changes)
    }

    /// Carries out a step.
    pub fn step(&mut self, step: GuideStep) -> Result<Changes, CommandError> {
        match step {
            GuideStep::Scene(step) => {
                if let Some(reading) = &mut self.reading {
                    return reading.step(step, &mut self.player);
                }
            }
            GuideStep::Searched(report) => {
                if let Some(reading) = &mut self.reading {
                    reading.report(report);
                }
            }
            GuideStep::Stop(stops) => {
                self.stops = stops;
                self.choose_stops();
            }
            GuideStep::Explained(report) => self.complete_explanation(report),
            GuideStep::Why => {
                let changes = self.player.return_to_anomaly();
                self.explain();
                return Ok(changes);
            }
            GuideStep::Show(found) => return self.show(found),
            GuideStep::Follow(follows) => {
                self.wants_to_follow = follows;
                self.player.set_follows(follows);
            }
            GuideStep::Try(experiment) => return self.experiment(&experiment.statements),
            GuideStep::Open(name) => {
                if let Some(store) = self.catalog.find(name) {
                    return self.visit(&Start::of_preset(&store, &self.catalog));
                }
            }
        }
        Ok(Changes::default())
    }

    /// Takes what the worker has found out. If no worker can run here, such as in a file, the first explanation stays.
    fn complete_explanation(&mut self, report: WorkerReport) {
        // Since the worker answered, the run may have gone on.
        let Some(partial) = self.explained.as_deref().filter(|explained| explained.is_partial) else { return };
        self.explained = match report {
            WorkerReport::Explained(explained) if explained.anomaly != partial.anomaly => return,
            WorkerReport::Explained(explained) => Some(Rc::new(*explained)),
            _ => Some(Rc::new(Explained { is_partial: false, ..partial.clone() })),
        };
    }
}
