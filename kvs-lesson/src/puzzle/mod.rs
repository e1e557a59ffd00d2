//! Puzzles, in which the reader plays the network and tries to break a store.
//!
//! Time stands still. Each move delivers a message, fires a timer, reboots a server or sends a client's request, until
//! the goals are reached. A message that is never delivered counts as lost.
//!
//! A [`Puzzle`] is built from a [schedule](kvs_sim::schedule#puzzles) with the line `puzzle`, or from a failing run
//! that a search has found. An [`Attempt`] holds a reader's progress. It relies on `offers` for the available moves,
//! `hint` for advice, `ending` for the final moves that are made automatically, `result` for the words of a win, and
//! `board` for the picture.

mod attempt;
mod board;
mod ending;
mod from_attack;
mod hint;
mod offers;
mod result;

use kvs_explain::story::Story;
use kvs_process::store::{ClusterConfig, Figure, Names};
use kvs_search::explore::{RunCheck, replay_checked};
use kvs_search::moves::{Move, MoveInput, Play};
use kvs_sim::check::Property;
use kvs_sim::schedule::{
    Interpreter, LineError, LineProblem, RunLimits, RunState, SceneHeader, Schedule, Statement, Task,
};
use kvs_sim::{Input, Runner};

pub use self::attempt::{Attempt, Turn};
pub use self::hint::Hint;
pub use self::result::PuzzleResult;

/// A starting position, a goal, the moves that are allowed, and a solution.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Puzzle {
    /// The store's configuration, as the author has set it.
    pub config: ClusterConfig,
    /// The moves that are allowed, and what the picture shows.
    pub header: SceneHeader,
    /// The instruction and the goals.
    pub task: Task,
    /// The moves that lead to the starting position.
    pub setup: Vec<Move>,
    /// The captions that explain the setup, in order.
    pub captions: Vec<SetupCaption>,
    /// The moves with which the author wins from the starting position.
    pub solution: Vec<Move>,
    seed: u64,
}

/// A caption that explains some of the moves that lead to a puzzle's starting position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetupCaption {
    /// The text of the author's `say` line.
    pub text: String,
    /// How many moves are shown with this caption, counted from the start of the run.
    pub end: usize,
}

impl Puzzle {
    /// Runs a schedule and converts its statements into moves. Returns `None` if the schedule is not a puzzle.
    ///
    /// # Errors
    ///
    /// Returns the first line that fails, or the line of the task if the author's solution doesn't reach the goals.
    pub fn new(schedule: &Schedule) -> Result<Option<Self>, LineError> {
        let Some(task) = schedule.puzzle().cloned() else {
            return Ok(None);
        };
        let mut puzzle = Self {
            config: schedule.config.clone(),
            header: schedule.header.clone(),
            task,
            setup: Vec::new(),
            captions: Vec::new(),
            solution: Vec::new(),
            seed: schedule.seed,
        };

        // The interpreter turns each line into inputs for its own run, but a puzzle needs moves. So repeat those inputs
        // in a second run, `play`, which records them as moves.
        let mut play = puzzle.start(&schedule.config);
        let mut interpreter = Interpreter::new(schedule, &mut ()).with_limits(RunLimits::BROWSER);
        let mut task_line = None;
        while let Some(line) = interpreter.peek_line() {
            let has_executed = interpreter.execute_next_line(&mut ());
            if !has_executed {
                break;
            }

            // The moves above the task are the setup, and the moves below it are the solution.
            let moves = if task_line.is_some() {
                &mut puzzle.solution
            } else {
                &mut puzzle.setup
            };
            while let Some(made) = copy_next_move(interpreter.runner(), &mut play) {
                push_move(moves, made);
            }

            match &line.statement {
                Statement::Say(text) => puzzle.captions.push(SetupCaption {
                    text: text.clone(),
                    end: 0,
                }),
                Statement::Task(_) => task_line = Some(line.number),
                _ => {}
            }
            // A caption covers all moves of the setup up to the next caption, so extend it after every line.
            if let Some(caption) = puzzle.captions.last_mut() {
                caption.end = puzzle.setup.len();
            }
        }

        if let Some(failure) = interpreter.finish().failure {
            return Err(failure);
        }
        if let Some(line) = task_line
            && !puzzle.is_won(&play)
        {
            let problem = LineProblem::Mismatch {
                expected: "moves below it that reach all goals".into(),
                found: "that they don't".into(),
            };
            return Err(LineError { line, problem });
        }
        puzzle.offer_moves_by_default(&play);
        Ok(Some(puzzle))
    }

    /// Starts an empty run of this puzzle with the given configuration. To reach the starting position, the caller must
    /// still make the moves in `setup`.
    pub fn start(&self, config: &ClusterConfig) -> Play {
        Play::new(config, self.seed, self.header.network.clone())
    }

    /// Says how to make a move.
    pub fn instruction(&self) -> &'static str {
        if self.figure() == Figure::Time {
            "Tap a message to deliver it, or ⇄ to bring its reply, too."
        } else {
            "Tap one of the buttons."
        }
    }

    /// Whether all goals hold in a run.
    pub fn is_won(&self, play: &Play) -> bool {
        all_hold(&self.task.goals, play)
    }

    /// Returns a caption for each move of `play`, and the step that is to blame if it has won.
    fn story(&self, play: &Play, setup_len: usize, is_won: bool) -> Story {
        let story = play.story(setup_len);

        // `Play::story` only checks the guarantees that the store claims. If the reader has won by breaking some
        // other guarantee, it sees no failure and blames no step. In that case, rebuild the story with an explicit time
        // of failure.
        let broken = self.task.goals.iter().find_map(|goal| match *goal {
            Statement::ExpectVerdict { guarantee, holds, .. } if !holds => Some(Property::Goal(guarantee)),
            _ => None,
        });
        if let Some(property) = broken
            && is_won
            && story.culprit.is_none()
        {
            let failure = (play.runner().now(), property);
            return play.story_with_failure(setup_len, Some(failure));
        }
        story
    }
}

fn all_hold(goals: &[Statement], play: &Play) -> bool {
    let runner = play.runner();
    let config = runner.config();
    let state = RunState {
        config,
        names: &Names::new(config),
        world: runner.world(),
        observed: play.observed(),
        last_operation: &|client| runner.history().last_of(client),
    };
    if goals.iter().any(|goal| state.check(goal).is_err()) {
        return false;
    }

    // Guarantees and invariants take longest to check, so they come last.
    goals.iter().all(|goal| match goal {
        Statement::ExpectVerdict { guarantee, holds } => play.holds(*guarantee) == Some(*holds),
        Statement::ExpectViolation(invariant) => {
            let found = replay_checked(&mut RunCheck::for_invariants(config), runner.recording(), runner.now());
            found.is_some_and(|found| found.violation.name() == invariant)
        }
        _ => true,
    })
}

/// Finds the next move in the author's run, and makes the same move in `play`. Returns `None` if there is no next move,
/// or if it is impossible in `play`.
fn copy_next_move<'a>(author: &Runner, play: &'a mut Play) -> Option<&'a Move> {
    // Both runs make the same automatic deliveries, so the first input that `play` lacks is the author's next move.
    let (_, input) = author.inputs().get(play.runner().inputs().len())?;
    let action = play.to_move_input(input)?;
    let was_made = play.act(action);
    if was_made { play.moves().last() } else { None }
}

/// Appends a move, merging a crash and the restart right after it into a single reboot.
fn push_move(moves: &mut Vec<Move>, next: &Move) {
    if let MoveInput::Input(Input::Restart(node)) = next.action
        && let Some(last) = moves.last_mut()
        && last.action == MoveInput::Input(Input::Crash(node))
    {
        *last = Move {
            id: next.id,
            action: MoveInput::Reboot(node),
        };
    } else {
        moves.push(next.clone());
    }
}
