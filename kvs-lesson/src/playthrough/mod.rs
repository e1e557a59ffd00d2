//! Scenes: a schedule that a reader watches, answers and acts in. The language is in [`kvs_sim::schedule`].
//!
//! A [`Scene`] has the author's runs. A [`Playthrough`] is the reader's place in it, and moves the player.

mod goals;
mod miss;
mod panes;
mod path;
mod sheet;
mod solved;
mod texts;
mod trial;

use std::rc::Rc;

pub use goals::GoalChecker;
use kvs_draw::command::{Command, Speed};
use kvs_draw::order::{OrderGame, OrderMove};
use kvs_draw::player::statements::{Highlight, command};
use kvs_draw::player::{Changes, CommandError, Player};
use kvs_draw::stage::StageOptions;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::schedule::{Control, Slider, Statement};
use kvs_sim::{Input, Links, Recording, moves};
pub use panes::Pane;
pub use sheet::RunDiagram;
pub use texts::{TextAbove, TextBelow, feet, heads};
pub use trial::{ExperimentStep, RuleExperiment, SearchState};

use crate::puzzle::{Attempt, Turn};
use crate::scene::{Cue, CueEffect, Passage, PassageText, Scene, ScenePart};
use crate::work::JobReport;

/// With reduced motion, a jump waits this long for something to happen.
const JUMP_WAIT: Span = Span::from_secs(1);
/// The most instants of a jump. Under load, a run is never quiet.
const JUMP_INSTANTS_MAX: u32 = 2_000;

/// The state of a scene's current passage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PassageState {
    /// The author's statements play: those of a caption, the outcome of a question, or the solution of a task.
    Playing,
    /// A question waits for its answer.
    Asking,
    /// A passage has played, and the next one waits for Next.
    Waiting,
    /// The reader controls the run, and has a task.
    Turn,
    /// A part without a task is over. The run is the reader's.
    End,
}

/// Who has done a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Success {
    /// The reader.
    Reader,
    /// The author, after Show me.
    Author,
}

/// An action in the frame of a scene.
#[derive(Clone, Debug, PartialEq)]
pub enum SceneStep {
    /// Goes to the end of the passage that plays, or else to the next passage or part.
    Next,
    /// Goes back to the first part.
    Back,
    /// Restarts the part. A task keeps the reader's settings, and a listing keeps its switches.
    Again,
    /// Plays the author's solution of the task.
    ShowMe,
    /// Chooses an answer, by its index.
    Answer(usize),
    /// Presses a button, by its index among those of the header.
    Press(usize),
    /// Acts at the listing.
    Trial(ExperimentStep),
    /// Acts in the puzzle.
    Turn(Turn),
    /// Acts in the game of orders.
    Order(OrderMove),
    /// Leaves the stage for the first game.
    Games,
    /// Moves a setting or a dial.
    Move {
        /// Its index among the controls of the header.
        control: usize,
        /// The index of its new value.
        position: usize,
    },
}

/// A reader's place in a scene.
pub struct Playthrough {
    scene: Rc<Scene>,
    part: usize,
    passage: usize,
    phase: PassageState,
    has_begun: bool,
    /// The reader's answer to the question of this passage.
    chosen: Option<usize>,
    success: Option<Success>,
    /// Why the task is not done, once the reader has acted.
    miss: Option<String>,
    /// Whether the task was done before a setting repeated the run.
    was_won: bool,
    /// Whether the reader has changed the run of this passage.
    has_acted: bool,
    /// The positions to which the reader has turned dials, by control.
    dials: Vec<Option<usize>>,
    referee: GoalChecker,
    /// Whether the goals have to be judged anew, because a setting has repeated the run.
    is_repeated: bool,
    /// The switches and the search, if the scene has a listing without a hole.
    trial: Option<RuleExperiment>,
    /// The moves with which the reader has last won the puzzle.
    attack: Vec<moves::Move>,
    /// The game that is shown in place of the stage, with its index.
    game: Option<(usize, OrderGame)>,
    /// The puzzle that is shown in place of the stage. The player then stays at the end of the author's run.
    puzzle: Option<RunDiagram>,
}

impl Playthrough {
    /// Returns a scene that has not begun. It stands at the end of [`Scene::first_run`], as on paper.
    pub fn new(scene: Rc<Scene>) -> Self {
        let has_task = scene.parts[0].task().is_some();
        let puzzle = scene.puzzle.clone().map(|puzzle| RunDiagram::Moves(Attempt::new(puzzle).into()));
        Self {
            part: 0,
            passage: scene.parts[0].passages.len() - 1,
            phase: if has_task { PassageState::Turn } else { PassageState::End },
            has_begun: false,
            chosen: None,
            success: (has_task && puzzle.is_none()).then_some(Success::Author),
            miss: None,
            was_won: false,
            has_acted: false,
            dials: vec![None; scene.header.controls.len()],
            referee: GoalChecker::default(),
            is_repeated: false,
            trial: RuleExperiment::new(&scene),
            attack: Vec::new(),
            puzzle,
            game: scene.games.first().cloned().map(|game| (0, game)),
            scene,
        }
    }

    // ---- queries

    /// The scene.
    pub fn scene(&self) -> &Rc<Scene> {
        &self.scene
    }

    /// The state of the current passage.
    pub fn phase(&self) -> PassageState {
        let reads_set_up = self.puzzle.as_ref().and_then(RunDiagram::attempt).is_some_and(|it| it.caption().is_some());
        if reads_set_up { PassageState::Waiting } else { self.phase }
    }

    /// Who has done the task; None until it is done.
    pub fn success(&self) -> Option<Success> {
        self.success
    }

    /// Whether the run is the author's, so that the stage and the controls take no actions.
    pub fn is_locked(&self) -> bool {
        !matches!(self.phase, PassageState::Turn | PassageState::End) || self.sheet().is_some()
    }

    /// The switches and the search, if the scene has a listing without a hole.
    pub fn trial(&self) -> Option<&RuleExperiment> {
        self.trial.as_ref()
    }

    /// The moves with which the reader has last won the puzzle, after those of the set-up.
    pub fn attack(&self) -> &[moves::Move] {
        &self.attack
    }

    /// Returns the game that is shown in place of the stage, and whether it is the last one.
    pub fn game(&self) -> Option<(&OrderGame, bool)> {
        self.game.as_ref().map(|(index, game)| (game, index + 1 == self.scene.games.len()))
    }

    /// Returns the puzzle, which is shown in place of the stage.
    pub fn sheet(&self) -> Option<&RunDiagram> {
        self.puzzle.as_ref()
    }

    /// Whether the current part has a task.
    pub fn has_task(&self) -> bool {
        self.current_part().task().is_some()
    }

    /// Whether [`SceneStep::Next`] leads anywhere.
    pub fn has_next(&self) -> bool {
        match self.phase {
            PassageState::Playing | PassageState::Waiting => true,
            PassageState::Asking => false,
            PassageState::Turn | PassageState::End => self.part + 1 < self.scene.parts.len(),
        }
    }

    /// Whether the reader has come to the very end.
    pub fn is_finished(&self) -> bool {
        !self.has_next() && (self.phase == PassageState::End || self.success.is_some())
    }

    /// Whether the clock waits for the reader's first action in a task.
    pub fn waits_for_action(&self, player: &Player) -> bool {
        let is_at_start = !self.has_acted && self.success.is_none() && player.now() == self.current().from;
        self.phase == PassageState::Turn && is_at_start && !player.is_playing()
    }

    /// Whether a task is untouched, and its solution doesn't begin with a wait.
    pub fn needs_action_first(&self, player: &Player) -> bool {
        if self.phase != PassageState::Turn || self.has_acted || self.success.is_some() {
            return false;
        }
        let first_move = self.current().recording.inputs().get(player.inputs_done());
        first_move.is_some_and(|(moment, _)| moment.time <= player.now())
    }

    /// Whether a question is still to be answered, so that nothing may name the cause of an anomaly.
    pub fn asks_later(&self) -> bool {
        let part = self.current_part();
        let first = self.passage + usize::from(self.chosen.is_some());
        let asks = |passage: &Passage| matches!(passage.text, PassageText::Ask(_));
        let is_last_answered = self.chosen.is_some() && matches!(self.current().text, PassageText::Task(_));
        part.passages[first..].iter().any(asks) || (part.last_question.is_some() && !is_last_answered)
    }

    /// Whether the chapter's caption can be shown. It tells how the author's first run ends, so it would give away a
    /// task or a question, and could contradict any other run.
    pub fn fits_caption(&self) -> bool {
        let is_of_author = match self.sheet().and_then(RunDiagram::attempt) {
            Some(attempt) => attempt.is_won(),
            None => self.part == 0 && !self.has_acted,
        };
        let is_solved = !self.has_task() || self.success == Some(Success::Author);
        is_of_author && is_solved && self.game.is_none() && !self.asks_later()
    }

    /// Whether the reader has yet to draw a partition: the solution of the task has one, and no link is cut.
    pub fn awaits_stroke(&self, player: &Player) -> bool {
        if self.phase != PassageState::Turn || self.success.is_some() || player.world().cuts().next().is_some() {
            return false;
        }
        let Passage { recording, from, .. } = self.current();
        let has_all_servers = |nodes: Vec<NodeId>| recording.config.server_ids().all(|id| nodes.contains(&id));
        recording.inputs().iter().any(|(at, input)| {
            at.time >= *from && matches!(input, Input::Cut(Links::Between(sides)) if has_all_servers(sides.concat()))
        })
    }

    /// Returns the index of the value that a control shows. None if a setting doesn't offer the store's value.
    pub fn position(&self, index: usize, player: &Player) -> Option<usize> {
        let dial = match self.scene.header.controls.get(index)? {
            Control::Setting(setting) => {
                let attempt = self.sheet().and_then(RunDiagram::attempt);
                let store = attempt.map_or(player.config(), |attempt| attempt.play().runner().config());
                let value = store.option(setting.option)?.to_string();
                return setting.values.iter().position(|each| *each == value);
            }
            Control::Dial(dial) => dial,
        };
        if let Some(reading) = clock_reading(dial, player) {
            let distance = |position: &usize| (f64::from(dial.positions[*position].0) - reading).abs();
            return (0..dial.positions.len()).min_by(|one, other| distance(one).total_cmp(&distance(other)));
        }
        let earlier = self.current_part().passages[..self.passage].iter().flat_map(|passage| &passage.cues);
        let mut shown = dial.start;
        for cue in earlier.chain(self.past_cues(player.now())) {
            if let CueEffect::Dial { control, position } = cue.effect
                && control == index
            {
                shown = position;
            }
        }
        Some(self.dials[index].unwrap_or(shown))
    }

    /// Returns the direction of the stage. It has the buttons that send one request.
    pub fn direction(&self, player: &Player) -> StageOptions {
        let mut cues = self.past_cues(player.now()).filter(|_| !self.has_acted);
        StageOptions { is_locked: self.is_locked(), ..self.scene.direction(player, &mut cues) }
    }

    /// Returns the part of the picture that the author highlights.
    pub fn highlight(&self, now: Time) -> Option<&Highlight> {
        let mut last = None;
        for cue in self.past_cues(now).filter(|_| !self.has_acted) {
            if let CueEffect::Highlight(lit) = &cue.effect {
                last = Some(lit);
            }
        }
        last
    }

    /// Returns the cues of this passage that have come true in the run that is shown.
    fn past_cues(&self, now: Time) -> impl Iterator<Item = &Cue> {
        let is_of_author = match self.phase {
            PassageState::Asking => false,
            PassageState::Turn => self.success == Some(Success::Author),
            PassageState::Playing | PassageState::Waiting | PassageState::End => true,
        };
        self.current().cues.iter().filter(move |cue| cue.is_opening || (is_of_author && cue.at <= now))
    }

    fn current_part(&self) -> &ScenePart {
        &self.scene.parts[self.part]
    }

    fn current(&self) -> &Passage {
        &self.current_part().passages[self.passage]
    }

    // ---- the reader's actions

    /// Goes to the beginning, unless the scene has begun already.
    pub fn begin(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        if std::mem::replace(&mut self.has_begun, true) {
            return Ok(Changes::default());
        }
        player.set_follows(self.scene.header.shows_path);
        let (recording, end) = self.scene.first_run();
        if self.puzzle.is_some() { show(recording, end, player) } else { self.restart(0, 1, player) }
    }

    /// Carries out an action in the frame. Does nothing if it is not offered now.
    pub fn step(&mut self, step: SceneStep, player: &mut Player) -> Result<Changes, CommandError> {
        let scene = self.scene.clone();
        let last = scene.parts[self.part].passages.len() - 1;
        match step {
            SceneStep::Trial(step) => self.try_out(step, player),
            step if self.sheet().is_some() => self.step_on_sheet(step, player),
            SceneStep::Games => self.open_game(0, player),
            SceneStep::Next if let Some((index, _)) = self.game => self.open_game(index + 1, player),
            SceneStep::Order(action) => {
                if let Some((_, game)) = &mut self.game {
                    game.play(action);
                }
                Ok(Changes::default())
            }
            SceneStep::Next if self.phase == PassageState::Playing => self.end_passage(player),
            SceneStep::Next if self.phase == PassageState::Waiting => self.enter(self.passage + 1, player),
            SceneStep::Next if self.has_next() => self.restart(self.part + 1, 1, player),
            SceneStep::Back => self.restart(0, 1, player),
            SceneStep::Again
                if let Some(trial) = &self.trial
                    && trial.config() != scene.config() =>
            {
                let changes = self.repeat_with(trial.config().clone(), player)?;
                let rewound = player.apply(Command::Seek(scene.parts[0].passages[1].from))?;
                Ok(changes.and(rewound).and(player.apply(Command::Play)?))
            }
            SceneStep::Again => {
                let chosen = player.config().clone();
                if self.phase != PassageState::Turn || chosen == scene.parts[self.part].passages[0].recording.config {
                    return self.restart(self.part, 1, player);
                }
                // The captions before the task are about the author's options.
                let changes = self.restart(self.part, last, player)?;
                let repeated = player.apply(Command::Compose(Box::new(chosen)))?;
                player.finish_seek();
                Ok(changes.and(repeated).and(start_if_quiet(player)?))
            }
            SceneStep::ShowMe if self.has_task() => {
                let changes = self.restart(self.part, last, player)?;
                Ok(changes.and(self.play(player)?))
            }
            SceneStep::Answer(choice) => self.answer(choice, player),
            SceneStep::Press(index) if !self.is_locked() => match scene.header.buttons.get(index) {
                Some(button) => self.execute(&button.statements, player),
                None => Ok(Changes::default()),
            },
            SceneStep::Move { control, position } if !self.is_locked() => self.move_control(control, position, player),
            SceneStep::Next | SceneStep::ShowMe | SceneStep::Press(_) | SceneStep::Move { .. } | SceneStep::Turn(_) => {
                Ok(Changes::default())
            }
        }
    }

    /// Carries out an action in a puzzle. A setting replays its moves.
    fn step_on_sheet(&mut self, step: SceneStep, player: &mut Player) -> Result<Changes, CommandError> {
        let scene = self.scene.clone();
        let success = self.success;
        match (step, &mut self.puzzle) {
            (SceneStep::Turn(turn), Some(RunDiagram::Moves(attempt))) => {
                let by = match turn {
                    Turn::ShowMe => Some(Success::Author),
                    Turn::Move(_) | Turn::Exchange(_) | Turn::Restore(_) => Some(Success::Reader),
                    _ => success,
                };
                attempt.take(turn);
                if attempt.is_won() {
                    self.success = by;
                    if by == Some(Success::Reader) {
                        self.attack = attempt.play().moves().skip(attempt.set_up()).cloned().collect();
                    }
                }
            }
            (SceneStep::Move { control, position }, Some(RunDiagram::Moves(attempt)))
                if let Some(Control::Setting(setting)) = scene.header.controls.get(control)
                    && let Some(value) = setting.values.get(position) =>
            {
                let mut config = attempt.play().runner().config().clone();
                config.set(setting.option, value)?;
                config.validate()?;
                attempt.switch(&config);
                // The listing has a switch for the same rule.
                if matches!(value.as_str(), "on" | "off") {
                    return self.try_out(ExperimentStep::Switch(setting.option, value == "on"), player);
                }
            }
            _ => return Ok(Changes::default()),
        }
        Ok(Changes::PLAYBACK)
    }

    /// Shows a game. After the last one, the stage plays the run that has produced their history.
    fn open_game(&mut self, index: usize, player: &mut Player) -> Result<Changes, CommandError> {
        self.game = self.scene.games.get(index).cloned().map(|game| (index, game));
        self.restart(0, 1, player)
    }

    /// Carries out an action at the listing.
    fn try_out(&mut self, step: ExperimentStep, player: &mut Player) -> Result<Changes, CommandError> {
        let Some(trial) = &mut self.trial else { return Ok(Changes::PLAYBACK) };
        let before = trial.config().clone();
        trial.step(step)?;
        let store = trial.config().clone();
        if store == before { Ok(Changes::PLAYBACK) } else { self.repeat_with(store, player) }
    }

    /// Plays the reader's moves of the puzzle with another store, or else the author's run up to its end.
    fn repeat_with(&mut self, config: ClusterConfig, player: &mut Player) -> Result<Changes, CommandError> {
        if let Some(RunDiagram::Moves(attempt)) = &mut self.puzzle {
            attempt.switch(&config);
            return Ok(Changes::PLAYBACK);
        }
        let changes = self.restart(0, self.scene.parts[0].passages.len() - 1, player)?.and(self.end_passage(player)?);
        // The author's notes are about the store with its original options.
        self.has_acted = config != *player.config();
        let repeated = player.apply(Command::Compose(Box::new(config)))?;
        player.finish_seek();
        Ok(changes.and(repeated))
    }

    /// Takes a report of the worker that searches for the listing.
    pub fn report(&mut self, report: JobReport) {
        if let Some(trial) = &mut self.trial {
            trial.report(report);
        }
    }

    /// Executes a command of the stage or of a key. While the run is the author's, the reader can only pause it.
    pub fn apply(&mut self, command: Command, player: &mut Player) -> Result<Changes, CommandError> {
        let is_playback = matches!(command, Command::Play | Command::Pause | Command::TogglePlay);
        let is_action = matches!(command, Command::Input(_) | Command::Continue(..) | Command::SetOption { .. });
        if is_playback && !matches!(self.phase, PassageState::Asking | PassageState::Waiting) {
            return player.apply(command);
        }
        if matches!(command, Command::ShowStep(_)) && !self.is_locked() {
            // The run pauses at the conclusion, so no later frame would judge the goals.
            let changes = player.apply(command)?;
            return Ok(changes.and(self.judge(player)));
        }
        if !is_action || self.is_locked() {
            return Ok(Changes::default());
        }
        let changes = player.apply(command)?;
        self.note_action(changes);
        Ok(changes.and(player.apply(Command::Play)?))
    }

    /// Jumps to the end of the author's run of this part, unless the run is the reader's.
    pub fn skip_to_end(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        if self.puzzle.is_some() {
            return Ok(Changes::default());
        }
        if !self.is_locked() && (self.has_acted || self.success.is_some() || !self.has_task()) {
            return Ok(Changes::default());
        }
        let changes = self.restart(self.part, self.current_part().passages.len() - 1, player)?;
        Ok(changes.and(self.play(player)?).and(self.end_passage(player)?))
    }

    /// Reacts to a change of the player by a script of the page. Another run than the author's is the reader's.
    pub fn follow(&mut self, changes: Changes, player: &Player) {
        let passages = &self.current_part().passages[self.passage - 1..=self.passage];
        if !changes.recording || passages.iter().any(|passage| passage.recording == *player.recording()) {
            return;
        }
        if self.is_locked() {
            self.phase = if matches!(self.current().text, PassageText::Task(_)) {
                PassageState::Turn
            } else {
                PassageState::End
            };
        }
        self.note_action(changes);
    }

    fn note_action(&mut self, changes: Changes) {
        (self.has_begun, self.has_acted) = (true, true);
        if changes.run {
            (self.referee, self.is_repeated) = (GoalChecker::default(), true);
        }
    }

    fn answer(&mut self, choice: usize, player: &mut Player) -> Result<Changes, CommandError> {
        let is_offered = self.foot().question.is_some_and(|question| choice < question.answers.len());
        if !is_offered || self.chosen.is_some() {
            return Ok(Changes::default());
        }
        self.chosen = Some(choice);
        if self.phase == PassageState::Asking { self.play(player) } else { Ok(Changes::PLAYBACK) }
    }

    fn move_control(&mut self, control: usize, position: usize, player: &mut Player) -> Result<Changes, CommandError> {
        match self.scene.clone().header.controls.get(control) {
            Some(Control::Setting(setting)) if let Some(value) = setting.values.get(position) => {
                self.apply(Command::SetOption { name: setting.option, value: value.clone() }, player)
            }
            Some(Control::Dial(dial)) if let Some((_, statement)) = dial.positions.get(position) => {
                let changes = self.execute(std::slice::from_ref(statement), player)?;
                self.dials[control] = Some(position);
                Ok(changes)
            }
            _ => Ok(Changes::default()),
        }
    }

    /// Executes statements from the present on. If they take time, it passes as usual.
    fn execute(&mut self, statements: &[Statement], player: &mut Player) -> Result<Changes, CommandError> {
        let action = match statements {
            [Statement::Act(input)] => Command::Input(input.clone()),
            [Statement::Call { client, call, .. }] => {
                Command::Input(Input::Call { client: *client, call: call.clone() })
            }
            // These depend on the state of the run, so they need a replay.
            _ => {
                let lines: Vec<String> = statements.iter().map(|statement| statement.text(player.names())).collect();
                match command(player, &lines.join("\n")).map_err(CommandError::Statements)? {
                    Command::Continue(recording, _) => Command::Continue(recording, player.now()),
                    _ => Command::Play,
                }
            }
        };
        self.apply(action, player)
    }

    // ---- passages

    /// Begins a part anew, at one of its passages.
    fn restart(&mut self, part: usize, index: usize, player: &mut Player) -> Result<Changes, CommandError> {
        *self = Self {
            part,
            has_begun: true,
            game: self.game.take(),
            trial: self.trial.take(),
            ..Self::new(self.scene.clone())
        };
        let recording = self.current_part().passages[index - 1].recording.clone();
        let changes = player.apply(Command::Load(Box::new(recording), Time::ZERO))?;
        Ok(changes.and(self.enter(index, player)?))
    }

    fn enter(&mut self, index: usize, player: &mut Player) -> Result<Changes, CommandError> {
        (self.passage, self.chosen, self.success) = (index, None, None);
        self.phase = match self.current().text {
            PassageText::None | PassageText::Say(_) => return self.play(player),
            PassageText::Ask(_) => PassageState::Asking,
            PassageText::Task(_) => PassageState::Turn,
        };
        let changes = show(&self.current_part().passages[index - 1].recording, self.current().from, player)?;
        if self.phase == PassageState::Turn { Ok(changes.and(start_if_quiet(player)?)) } else { Ok(changes) }
    }

    /// Starts the author's statements of the current passage.
    fn play(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        self.phase = PassageState::Playing;
        let Passage { recording, plays_from, to, .. } = self.current();
        if plays_from >= to {
            return self.end_passage(player);
        }
        let changes = show(recording, *plays_from, player)?;
        self.follow_author(player);
        Ok(changes.and(player.apply(Command::Play)?))
    }

    fn end_passage(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        let changes = show(&self.current().recording, self.current().to, player)?;
        self.follow_author(player);
        if self.passage + 1 == self.current_part().passages.len() {
            self.success = self.has_task().then_some(Success::Author);
            self.phase = if self.has_task() { PassageState::Turn } else { PassageState::End };
        } else if self.current_part().waits_after(self.passage) {
            self.phase = PassageState::Waiting;
        } else {
            return Ok(changes.and(self.enter(self.passage + 1, player)?));
        }
        Ok(changes)
    }

    // ---- time

    /// Advances the run by the real time since the last frame, as far as `has_time` allows. With `is_still`, it jumps
    /// to the next stop or quiet moment. Reports a change of the texts as one of the playback.
    pub fn advance(
        &mut self,
        elapsed_ms: f64,
        is_still: bool,
        player: &mut Player,
        has_time: &mut dyn FnMut() -> bool,
    ) -> Result<Changes, CommandError> {
        if self.game.is_some() || self.sheet().is_some() {
            return player.apply(Command::Pause);
        }
        let step_before = path::position(player);
        let changes = match self.phase {
            _ if player.is_seeking() || !player.is_playing() => player.pass_while(Span::ZERO, has_time),
            PassageState::Asking | PassageState::Waiting => player.apply(Command::Pause)?,
            PassageState::Playing => {
                let changes = self.play_frame(elapsed_ms, player, has_time);
                let is_over = is_still || player.now() >= self.current().to;
                if is_over { changes.and(self.end_passage(player)?) } else { changes }
            }
            PassageState::Turn | PassageState::End if is_still && path::is_on_step(player) => {
                player.apply(Command::Skip)?
            }
            PassageState::Turn | PassageState::End if is_still => self.jump(player)?,
            PassageState::Turn | PassageState::End => {
                let fixed = Speed::all().find(|speed| speed.label().strip_suffix('×') == self.scene.header.speed);
                let span = fixed.map_or_else(|| player.passes(elapsed_ms), |speed| speed.passes(elapsed_ms));
                player.pass_while(span, has_time)
            }
        };
        let has_new_step = path::position(player) != step_before;
        let changes = if has_new_step { changes.and(Changes::PLAYBACK) } else { changes };
        Ok(changes.and(self.judge(player)))
    }

    /// Advances the author's run by one frame, but not beyond the end of the passage.
    fn play_frame(&self, elapsed_ms: f64, player: &mut Player, has_time: &mut dyn FnMut() -> bool) -> Changes {
        let Passage { plays_from, to, .. } = *self.current();
        let span = if path::is_on_step(player) {
            player.passes(elapsed_ms).min(to.since(player.now()))
        } else {
            self.current_part().pace.passes((plays_from, to), player.now(), elapsed_ms)
        };
        let inputs_before = player.inputs_done();
        let changes = player.pass_while(span, has_time);
        if player.inputs_done() != inputs_before {
            self.follow_author(player);
        }
        changes
    }

    /// Runs until something has happened and the run is quiet again, and pauses.
    fn jump(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        let (until, mut was_busy) = (player.now() + JUMP_WAIT, false);
        let mut changes = player.apply(Command::Pause)?.and(self.judge(player));
        for _ in 0..JUMP_INSTANTS_MAX {
            let is_quiet = player.is_quiet();
            if is_quiet && (was_busy || player.now() >= until) {
                break;
            }
            was_busy |= !is_quiet;
            let next = player.next_instant().unwrap_or(until).max(player.now());
            changes = changes.and(player.apply(Command::Seek(if is_quiet { next.min(until) } else { next }))?);
            player.finish_seek();
            changes = changes.and(self.judge(player));
        }
        Ok(changes)
    }

    /// Judges the goals if the task is open. A success stays until a setting repeats the run.
    fn judge(&mut self, player: &Player) -> Changes {
        if self.phase != PassageState::Turn || player.is_seeking() || (self.success.is_some() && !self.is_repeated) {
            return Changes::default();
        }
        // The text of a success would give away the steps of a request that are still to come.
        if path::is_on_step(player) {
            return Changes::default();
        }
        let PassageText::Task(task) = &self.scene.parts[self.part].passages[self.passage].text else {
            return Changes::default();
        };
        let before = self.success;
        self.was_won |= before.is_some();
        let missed = self.referee.missed(&task.goals, player);
        // Following a request is no challenge, so the reader can't fail at it.
        let explains_misses = self.has_acted && !self.scene.header.shows_path;
        let miss = match missed {
            Some(goal) if explains_misses && !self.referee.is_undecided(goal, player) => {
                miss::why(goal, self.current().from, self.was_won, player)
            }
            _ => None,
        };
        self.success = missed.is_none().then_some(before.unwrap_or(Success::Reader));
        self.is_repeated = false;
        if self.success == before && self.miss == miss {
            return Changes::default();
        }
        self.miss = miss;
        Changes::PLAYBACK
    }
}

/// Returns the offset of the clock that a dial sets, in the dial's unit. The reader can also turn that clock on the
/// stage, to any offset. None for other dials.
pub fn clock_reading(dial: &Slider, player: &Player) -> Option<f64> {
    let (number, statement) = dial.positions.iter().find(|(number, _)| *number != 0)?;
    let Statement::Act(Input::Clock { node, offset_us }) = statement else { return None };
    let tenths = player.world().clock_offset_us(*node).checked_mul(i64::from(*number) * 10)?.checked_div(*offset_us)?;
    Some(tenths as f64 / 10.0)
}

/// Takes the player to a moment of one of the author's runs, and pauses.
fn show(recording: &Recording, at: Time, player: &mut Player) -> Result<Changes, CommandError> {
    let command = if recording == player.recording() {
        Command::Seek(at)
    } else if recording.config == *player.config() {
        Command::Continue(Box::new(recording.clone()), at)
    } else {
        Command::Load(Box::new(recording.clone()), at)
    };
    let mut changes = player.apply(command)?;
    player.finish_seek();
    // One seek goes only some minutes ahead.
    while player.now() < at {
        changes = changes.and(player.apply(Command::Seek(at))?);
        player.finish_seek();
    }
    Ok(changes.and(player.apply(Command::Pause)?))
}

/// Starts the clock of a task, unless something is under way that the reader may want to prevent.
fn start_if_quiet(player: &mut Player) -> Result<Changes, CommandError> {
    player.apply(if player.is_quiet() { Command::Play } else { Command::Pause })
}
