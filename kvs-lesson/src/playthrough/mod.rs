//! A reader's progress through a scene.
//!
//! A [`Scene`] has one or two *parts*, each of which is a run by the author. A part is divided into passages that each
//! begin with a caption, a question or a task. A [`Playthrough`] tracks which passage the reader has reached, and
//! drives a [`Player`](kvs_player::Player) to match. While the author's statements play, the stage is locked. At
//! a task, or at the end of a part, the reader takes control of the run.
//!
//! A scene may show a puzzle in place of the stage, or begin with [*ordering games*](OrderGame), in which the reader
//! puts the clients' operations in order.
//!
//! This file has the state and the basic queries. The submodules do the rest:
//!
//! - `actions` and `controls` handle the reader's input, and `playback` advances the run on each animation frame. They
//!   use `passages` to move through the scene.
//! - `goals` checks the task, `miss` explains why it isn't done yet, and `solved` judges the scene as a whole.
//! - `texts`, `cues`, `panes`, `path` and `guidance` decide what the playground shows.
//! - `diagram` presents a puzzle or a failing run, and `experiment` lets the reader switch off a store's safety rules.

mod actions;
mod controls;
mod cues;
mod diagram;
mod experiment;
mod goals;
mod guidance;
mod miss;
mod panes;
mod passages;
mod path;
mod playback;
mod solved;
mod texts;

use std::rc::Rc;

pub use actions::SceneAction;
pub use controls::slider_clock_offset;
pub use diagram::RunDiagram;
pub use experiment::{ExperimentAction, RuleExperiment, SearchState};
use goals::RunPhase;
use kvs_player::order::OrderGame;
use kvs_search::moves::Move;
use kvs_sim::Input;
pub use panes::Pane;
pub(crate) use texts::foreseeable_texts;
pub use texts::{TextAbove, TextBelow};

use crate::puzzle::Attempt;
use crate::scene::{Passage, PassageText, Scene, ScenePart};
use crate::task::{Advice, GoalChecker, Solution};

/// A reader's progress through a scene.
pub struct Playthrough {
    scene: Rc<Scene>,
    /// Which of the scene's runs is current, as an index into `Scene::parts`.
    part: usize,
    /// The index of the current passage in its part. Never 0, because passage 0 only sets the run up, and isn't shown.
    passage: usize,
    state: PassageState,
    /// Whether the scene has started to play. Until then, it shows the end of the author's first run.
    has_begun: bool,
    /// The index of the reader's answer to the question of this passage.
    chosen_answer: Option<usize>,
    /// Who has completed the task, or `None` if it is still open.
    success: Option<Success>,
    /// The words for the run that has completed the task.
    result: Option<String>,
    /// Whether the question after the task may not fit that run, because it differs from the author's.
    has_won_another_way: bool,
    /// The answer to the reader's actions, as long as they haven't completed the task.
    feedback: Option<Feedback>,
    /// Whether the reader has asked for a hint, and has done nothing since.
    wants_hint: bool,
    /// Whether the task had been completed before the reader changed a setting.
    was_won: bool,
    /// Whether the reader has changed the run of this passage.
    has_acted: bool,
    /// Whether the reader has changed the run since a success or an answer was explained.
    has_played_on: bool,
    /// The positions to which the reader has moved sliders, indexed like the header's controls.
    slider_positions: Vec<Option<usize>>,
    /// The reader's actions during the current seek, which take effect at its destination.
    early_actions: Vec<Vec<Input>>,
    goal_checker: GoalChecker,
    /// What the reader should do next, with the state of the run for which that was found.
    advice: Option<(RunPhase, Advice)>,
    /// Whether the run has been replaced, for example after a setting changed, so that a success may no longer hold.
    must_recheck_goals: bool,
    experiment: Option<RuleExperiment>,
    /// The moves with which the reader last won the puzzle.
    attack: Vec<Move>,
    active_game: Option<ActiveGame>,
    /// The puzzle that is shown in place of the stage, if any. A puzzle has its own run, so the `Player` just stays
    /// paused at the end of the author's run.
    puzzle: Option<RunDiagram>,
}

/// The state of a scene's current passage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PassageState {
    /// The author's statements are playing, to illustrate a caption, settle a question or solve a task.
    Playing,
    /// A question waits for its answer.
    Asking,
    /// The passage has played, and the reader must press "Next" to continue.
    Waiting,
    /// The reader controls the run, and has a task.
    ReadersTurn,
    /// The author's run has ended, and there is no task. The reader is free to experiment with the cluster.
    End,
}

/// The way in which a task was completed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Success {
    /// The reader found a solution.
    Reader,
    /// The author's solution was shown, for example because the reader pressed "Show me".
    Author,
}

/// The answer to actions that haven't completed a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Feedback {
    /// They are right so far. This is the instruction for the last step, in lower case.
    NextStep(String),
    /// This sentence says what is missing.
    Miss(String),
    /// These sentences say what is missing, and that the author's solution no longer works from here.
    DeadEnd(String),
}

/// The ordering game that is shown in place of the stage.
struct ActiveGame {
    /// An index into [`Scene::games`].
    index: usize,
    game: OrderGame,
}

impl ActiveGame {
    /// Starts one of the scene's games. Returns `None` if `index` is past the last game.
    fn start(scene: &Scene, index: usize) -> Option<Self> {
        let game = scene.games.get(index)?.clone();
        Some(Self { index, game })
    }
}

impl Playthrough {
    /// Creates a playthrough. Until [`begin`](Self::begin) is called, it shows the end of [`Scene::first_run`], like a
    /// printed figure.
    pub fn new(scene: Rc<Scene>) -> Self {
        let has_task = scene.parts[0].task().is_some();
        let puzzle = scene
            .puzzle
            .clone()
            .map(|puzzle| RunDiagram::Moves(Attempt::new(puzzle).into()));
        let shows_solution = has_task && puzzle.is_none();
        Self {
            part: 0,
            passage: scene.parts[0].last_index(),
            state: if has_task {
                PassageState::ReadersTurn
            } else {
                PassageState::End
            },
            has_begun: false,
            chosen_answer: None,
            success: shows_solution.then_some(Success::Author),
            result: None,
            has_won_another_way: false,
            feedback: None,
            wants_hint: false,
            was_won: false,
            has_acted: false,
            has_played_on: false,
            slider_positions: vec![None; scene.header.controls.len()],
            early_actions: Vec::new(),
            goal_checker: GoalChecker::default(),
            advice: None,
            must_recheck_goals: false,
            experiment: RuleExperiment::new(&scene),
            attack: Vec::new(),
            active_game: ActiveGame::start(&scene, 0),
            puzzle,
            scene,
        }
    }

    /// The scene that is being played.
    pub fn scene(&self) -> &Rc<Scene> {
        &self.scene
    }

    /// The state of the current passage. While the reader looks back at a puzzle's setup, she has to
    /// press "Next", so the state is [`Waiting`](PassageState::Waiting).
    pub fn state(&self) -> PassageState {
        let is_in_puzzle_setup = self.attempt().is_some_and(|attempt| attempt.caption().is_some());
        if is_in_puzzle_setup {
            PassageState::Waiting
        } else {
            self.state
        }
    }

    /// Who has completed the task, or `None` if it is still open.
    pub fn success(&self) -> Option<Success> {
        self.success
    }

    /// Whether the stage ignores the reader's input, because the author controls the run or a puzzle is shown.
    pub fn is_locked(&self) -> bool {
        !matches!(self.state, PassageState::ReadersTurn | PassageState::End) || self.puzzle.is_some()
    }

    /// The reader's experiment with the store's safety rules. Only a scene with a read-only listing has one.
    pub fn experiment(&self) -> Option<&RuleExperiment> {
        self.experiment.as_ref()
    }

    /// The moves with which the reader last won the puzzle, from its starting position on.
    pub fn attack(&self) -> &[Move] {
        &self.attack
    }

    /// The ordering game that is shown in place of the stage, if any.
    pub fn game(&self) -> Option<&OrderGame> {
        self.active_game.as_ref().map(|active| &active.game)
    }

    /// Whether the last of the scene's ordering games is shown.
    pub fn is_last_game(&self) -> bool {
        self.active_game
            .as_ref()
            .is_some_and(|active| active.index + 1 == self.scene.games.len())
    }

    /// The puzzle that is shown in place of the stage, if any.
    pub fn puzzle_diagram(&self) -> Option<&RunDiagram> {
        self.puzzle.as_ref()
    }

    /// Whether the current run of the scene ends with a task for the reader.
    pub fn has_task(&self) -> bool {
        self.current_part().task().is_some()
    }

    /// Whether [`SceneAction::Next`] leads anywhere.
    pub fn has_next(&self) -> bool {
        match self.state {
            PassageState::Playing | PassageState::Waiting => true,
            PassageState::Asking => false,
            PassageState::ReadersTurn | PassageState::End => self.part + 1 < self.scene.parts.len(),
        }
    }

    /// Whether the reader has reached the end of the scene, with no task left open.
    pub fn is_finished(&self) -> bool {
        !self.has_next() && (self.state == PassageState::End || self.success.is_some())
    }

    fn is_at_task(&self) -> bool {
        matches!(self.current_passage().text, PassageText::Task(_))
    }

    fn solution(&self) -> Option<&Solution> {
        self.current_part().solution.as_ref()
    }

    fn attempt(&self) -> Option<&Attempt> {
        self.puzzle.as_ref()?.attempt()
    }

    fn current_part(&self) -> &ScenePart {
        &self.scene.parts[self.part]
    }

    fn current_passage(&self) -> &Passage {
        &self.current_part().passages[self.passage]
    }
}
