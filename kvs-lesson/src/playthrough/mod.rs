//! A reader's progress through a scene.
//!
//! A [`Scene`] holds the author's runs, divided into passages that each begin with a caption, a question or a task. A
//! [`Playthrough`] tracks which passage the reader has reached, and drives a [`Player`] to match. While the author's
//! statements play, the stage is locked. At a task, or at the end of a part, the reader takes control of the run.
//!
//! This file has the state and the basic queries. The submodules do the rest:
//!
//! - `actions` and `controls` handle the reader's input, and `playback` advances the run on each animation frame. They
//!   use `passages` to move through the scene.
//! - `goals` checks the task, `miss` explains why it isn't done yet, and `solved` judges the scene as a whole.
//! - `texts`, `cues`, `panes` and `path` decide what the playground shows.
//! - `diagram` presents a puzzle or a failing run, and `experiment` lets the reader switch off a store's safety rules.

mod actions;
mod controls;
mod cues;
mod diagram;
mod experiment;
mod goals;
mod miss;
mod panes;
mod passages;
mod path;
mod playback;
mod solved;
mod texts;

use std::rc::Rc;

pub use actions::SceneStep;
pub use controls::slider_clock_offset;
pub use diagram::RunDiagram;
pub use experiment::{ExperimentStep, RuleExperiment, SearchState};
pub use goals::GoalChecker;
use kvs_draw::order::OrderGame;
use kvs_draw::player::Player;
use kvs_sim::moves::Move;
use kvs_sim::{Input, Links};
pub use panes::Pane;
pub use texts::{TextAbove, TextBelow, reserved_texts_above, reserved_texts_below};

use crate::puzzle::Attempt;
use crate::scene::{Passage, PassageText, Scene, ScenePart};

/// A reader's progress through a scene.
pub struct Playthrough {
    scene: Rc<Scene>,
    /// The index of the current part in the scene.
    part: usize,
    /// The index of the current passage in its part. Never 0, which is the setup.
    passage: usize,
    state: PassageState,
    has_begun: bool,
    /// The index of the reader's answer to the question of this passage.
    chosen_answer: Option<usize>,
    success: Option<Success>,
    /// A sentence that explains why the reader's actions haven't completed the task.
    miss: Option<String>,
    /// Whether the task had been completed before the reader changed a setting.
    was_won: bool,
    /// Whether the reader has changed the run of this passage.
    has_acted: bool,
    /// The positions to which the reader has moved sliders, indexed like the header's controls.
    slider_positions: Vec<Option<usize>>,
    goal_checker: GoalChecker,
    /// Whether the run has been replaced, for example after a setting changed, so that a success may no longer hold.
    must_recheck_goals: bool,
    experiment: Option<RuleExperiment>,
    /// The moves with which the reader last won the puzzle.
    attack: Vec<Move>,
    active_game: Option<ActiveGame>,
    /// The puzzle that is shown in place of the stage. The player then stays at the end of the author's run.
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
    /// A part without a task is over, and the reader is free to play with the run.
    End,
}

/// Who has completed a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Success {
    /// The reader found a solution.
    Reader,
    /// The author's solution was shown, for example because the reader pressed "Show me".
    Author,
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
            miss: None,
            was_won: false,
            has_acted: false,
            slider_positions: vec![None; scene.header.controls.len()],
            goal_checker: GoalChecker::default(),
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

    /// The state of the current passage. A puzzle counts as waiting while it shows a caption of its setup.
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

    /// The moves with which the reader last won the puzzle, not including the setup.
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

    /// Whether the current part has a task.
    pub fn has_task(&self) -> bool {
        self.current_part().task().is_some()
    }

    /// Whether [`SceneStep::Next`] leads anywhere.
    pub fn has_next(&self) -> bool {
        match self.state {
            PassageState::Playing | PassageState::Waiting => true,
            PassageState::Asking => false,
            PassageState::ReadersTurn | PassageState::End => self.part + 1 < self.scene.parts.len(),
        }
    }

    /// Whether the reader has reached the end of the last part, with no task left open.
    pub fn is_finished(&self) -> bool {
        !self.has_next() && (self.state == PassageState::End || self.success.is_some())
    }

    /// Whether the run is paused at the start of a task, waiting for the reader's first action.
    pub fn waits_for_action(&self, player: &Player) -> bool {
        let is_at_start = player.now() == self.current_passage().from;
        self.is_task_open() && !self.has_acted && is_at_start && !player.is_playing()
    }

    /// Whether the reader hasn't acted on the task yet, although the author's solution has acted by this time.
    pub fn needs_action_first(&self, player: &Player) -> bool {
        if !self.is_task_open() || self.has_acted {
            return false;
        }
        let first_input = self.current_passage().recording.inputs().get(player.inputs_done());
        first_input.is_some_and(|(moment, _)| moment.time <= player.now())
    }

    /// Whether this part still has an unanswered question. If so, explaining an anomaly could give the answer away.
    pub fn has_unanswered_question(&self) -> bool {
        let part = self.current_part();
        let has_answered = self.chosen_answer.is_some();

        let first_unanswered = if has_answered { self.passage + 1 } else { self.passage };
        if part.passages[first_unanswered..]
            .iter()
            .any(|passage| matches!(passage.text, PassageText::Ask(_)))
        {
            return true;
        }

        let has_answered_last_question = has_answered && self.is_at_task();
        part.last_question.is_some() && !has_answered_last_question
    }

    /// Whether the book's caption for this scene can be shown. That caption describes how the author's first run ends,
    /// so it would give away an open task or question, and could contradict any other run.
    pub fn may_show_book_caption(&self) -> bool {
        let shows_author_run = match self.attempt() {
            Some(attempt) => attempt.is_won(),
            None => self.part == 0 && !self.has_acted,
        };
        let is_solved = !self.has_task() || self.success == Some(Success::Author);
        shows_author_run && is_solved && self.active_game.is_none() && !self.has_unanswered_question()
    }

    /// Whether the reader has yet to draw a partition: the author's solution splits the cluster, but no link is cut.
    pub fn awaits_partition(&self, player: &Player) -> bool {
        if !self.is_task_open() || player.world().cuts().next().is_some() {
            return false;
        }

        let Passage { recording, from, .. } = self.current_passage();
        let splits_cluster = |input: &Input| {
            let Input::Cut(Links::Between(sides)) = input else {
                return false;
            };
            let nodes = sides.concat();
            recording.config.server_ids().all(|server| nodes.contains(&server))
        };
        recording
            .inputs()
            .iter()
            .any(|(moment, input)| moment.time >= *from && splits_cluster(input))
    }

    fn is_task_open(&self) -> bool {
        self.state == PassageState::ReadersTurn && self.success.is_none()
    }

    fn is_at_task(&self) -> bool {
        matches!(self.current_passage().text, PassageText::Task(_))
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
