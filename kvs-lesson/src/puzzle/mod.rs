//! Puzzles, in which the reader plays the network and tries to break a store.
//!
//! Time stands still. Each move delivers a message, fires a timer, reboots a server or sends a client's request, until
//! the goals are reached. A message that is never delivered counts as lost.
//!
//! A [`Puzzle`] is built from a [schedule](kvs_sim::schedule#puzzles) with the line `puzzle`, or from a failing run
//! that a search has found. An [`Attempt`] holds a reader's progress. It relies on `offers` for the available moves,
//! `hint` for advice, `ending` for the final moves that are made automatically, and `board` for the picture.

mod attempt;
mod board;
mod ending;
mod hint;
mod offers;

pub use attempt::{Attempt, Turn};
pub use hint::Hint;
use kvs_process::store::{ClusterConfig, Names};
use kvs_sim::explore::{RunCheck, replay_checked};
use kvs_sim::moves::{Move, MoveInput, Play};
use kvs_sim::schedule::{
    AllowedMove, Interpreter, LineError, LineProblem, RunLimits, RunState, SceneButton, SceneHeader, Schedule,
    Statement, Task, TimerButton,
};
use kvs_sim::{Input, Runner};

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

/// A caption that explains some moves of a puzzle's setup.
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

        let mut play = puzzle.start(&schedule.config);
        let mut interpreter = Interpreter::new(schedule, &mut ()).with_limits(RunLimits::BROWSER);
        let mut task_line = None;
        while let Some(line) = interpreter.peek_line() {
            if !interpreter.execute_next_line(&mut ()) {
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
            let problem = LineProblem::Expected {
                expected: "moves below it that reach all goals".into(),
                found: "that they don't".into(),
            };
            return Err(LineError { line, problem });
        }
        Ok(Some(puzzle))
    }

    /// Creates a puzzle whose solution is `attack`, a run that breaks the store.
    ///
    /// `scene_header` provides the display options and the buttons. If it has no buttons, each of the attack's requests
    /// gets one.
    pub fn from_attack(attack: &Play, goal: Statement, scene_header: &SceneHeader) -> Self {
        let mut header = SceneHeader {
            network: attack.network().clone(),
            hidden: Vec::new(),
            finish: None,
            allowed_moves: allowed_moves(attack, &scene_header.allowed_moves),
            ..scene_header.clone()
        };
        if header.buttons.is_empty() {
            header.buttons = request_buttons(attack);
        }

        Self {
            config: attack.runner().config().clone(),
            header,
            task: Task {
                text: String::new(),
                goals: [goal].into(),
                done: None,
                is_puzzle: true,
            },
            setup: Vec::new(),
            captions: Vec::new(),
            solution: attack.moves().cloned().collect(),
            seed: attack.runner().recording().seed,
        }
    }

    /// Starts a run of this puzzle with the given configuration. The setup has not been played yet.
    pub fn start(&self, config: &ClusterConfig) -> Play {
        Play::new(config, self.seed, self.header.network.clone())
    }

    /// Whether all goals hold in a run.
    pub fn is_won(&self, play: &Play) -> bool {
        let runner = play.runner();
        let config = runner.config();
        let state = RunState {
            config,
            names: &Names::new(config),
            world: runner.world(),
            observed: play.observed(),
            last_operation: &|client| runner.history().last_of(client),
        };
        if self.task.goals.iter().any(|goal| state.check(goal).is_err()) {
            return false;
        }

        // Guarantees and invariants take longest to check, so they come last.
        self.task.goals.iter().all(|goal| match goal {
            Statement::ExpectVerdict { guarantee, holds } => play.holds(*guarantee) == Some(*holds),
            Statement::ExpectViolation(invariant) => {
                let found = replay_checked(&mut RunCheck::for_invariants(config), runner.recording(), runner.now());
                found.is_some_and(|found| found.violation.name() == invariant)
            }
            _ => true,
        })
    }
}

/// Makes the next move of the author's run in `play`. Returns `None` if there is no such move, or if it is impossible.
fn copy_next_move<'a>(author: &Runner, play: &'a mut Play) -> Option<&'a Move> {
    // Each move has its own instant. The first input at that instant is the move, and the others follow from it.
    let (_, input) = author
        .inputs()
        .iter()
        .find(|(moment, _)| moment.time == play.runner().now())?;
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

/// Allows the reader to fire the timers that `attack` fires, and to reboot any server. A timer that also occurs in
/// `scene_moves` keeps the label that it has there.
fn allowed_moves(attack: &Play, scene_moves: &[AllowedMove]) -> Vec<AllowedMove> {
    let mut moves = Vec::new();
    for made in attack.moves() {
        let MoveInput::Input(Input::Fire { node, timer }) = &made.action else {
            continue;
        };
        let label = scene_moves
            .iter()
            .filter_map(|allowed| allowed.timer.as_ref())
            .find(|button| button.name == *timer)
            .map_or_else(|| timer.to_lowercase(), |button| button.label.clone());
        // An empty list stands for all servers.
        let nodes = if attack.runner().config().is_server(*node) {
            Vec::new()
        } else {
            vec![*node]
        };

        let allowed = AllowedMove {
            timer: Some(TimerButton {
                name: timer.clone(),
                label,
            }),
            nodes,
        };
        if !moves.contains(&allowed) {
            moves.push(allowed);
        }
    }

    let reboot_any_server = AllowedMove {
        timer: None,
        nodes: Vec::new(),
    };
    moves.push(reboot_any_server);
    moves
}

/// Returns a button for each distinct request in `attack`.
fn request_buttons(attack: &Play) -> Vec<SceneButton> {
    let mut buttons = Vec::new();
    for made in attack.moves() {
        let MoveInput::Input(Input::Call { client, call }) = &made.action else {
            continue;
        };
        let request = Statement::Call {
            client: *client,
            call: call.clone(),
            expect: None,
        };
        let button = SceneButton {
            label: None,
            statements: vec![request],
        };
        if !buttons.contains(&button) {
            buttons.push(button);
        }
    }
    buttons
}
