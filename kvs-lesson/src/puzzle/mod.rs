//! Puzzles: the reader is the network. Time stands still, and each move delivers a message, fires a timer, reboots a
//! server or lets a person ask, until a goal is reached. A message that is never delivered is lost.
//!
//! A [`Puzzle`] is a [schedule](kvs_sim::schedule#puzzles) with the line `puzzle`, or a failure that the search has
//! found. An [`Attempt`] is a reader's place in it.

mod attempt;
mod board;
mod ending;
mod hint;
mod offers;

pub use attempt::{Attempt, Turn};
pub use hint::Hint;
use kvs_process::model::{KVSOperation, Key};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};
use kvs_sim::Input;
use kvs_sim::explore::{RunCheck, first_found};
use kvs_sim::moves::{Move, MoveInput, Play};
use kvs_sim::schedule::{
    AllowedMove, Interpreter, LineError, Problem, RunLimits, RunState, SceneButton, SceneHeader, Schedule, Statement,
    Task,
};

/// A set-up, a goal, the moves that are allowed, and a solution.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Puzzle {
    /// The store, as the author has set it.
    pub config: ClusterConfig,
    /// The moves that are allowed, and what the picture shows.
    pub front: SceneHeader,
    /// The instruction and the goals.
    pub task: Task,
    /// The moves before the reader's first.
    pub set_up: Vec<Move>,
    /// The captions of the set-up, each with the number of moves up to its end.
    pub captions: Vec<(String, usize)>,
    /// The author's moves.
    pub solution: Vec<Move>,
    seed: u64,
}

impl Puzzle {
    /// Makes the puzzle of a schedule; None if it has none. Returns the first line that fails, if any.
    pub fn new(schedule: &Schedule) -> Result<Option<Self>, LineError> {
        let Some(task) = schedule.puzzle().cloned() else { return Ok(None) };
        let (config, front, seed) = (schedule.config.clone(), schedule.header.clone(), schedule.seed);
        let mut play = Play::new(&config, seed, front.network.clone());
        let mut puzzle =
            Self { config, front, task, set_up: Vec::new(), captions: Vec::new(), solution: Vec::new(), seed };
        let mut interpreter = Interpreter::new(schedule, &mut ()).within(RunLimits::PAGE);
        let mut task_line = None;
        while let Some(line) = interpreter.line()
            && interpreter.next_line(&mut ())
        {
            // The first input of an instant is a move, and the others follow from it.
            while let Some((_, input)) =
                interpreter.runner().inputs().iter().find(|(at, _)| at.time == play.runner().now())
                && play.action_of(input).is_some_and(|action| play.act(action))
            {
                let moves = if task_line.is_some() { &mut puzzle.solution } else { &mut puzzle.set_up };
                play.moves().last().into_iter().for_each(|made| add(moves, made));
            }
            match &line.statement {
                Statement::Say(text) => puzzle.captions.push((text.clone(), 0)),
                Statement::Task(_) => task_line = Some(line.number),
                _ => {}
            }
            if let Some((_, end)) = puzzle.captions.last_mut() {
                *end = puzzle.set_up.len();
            }
        }
        match (interpreter.finish().failure, task_line) {
            (Some(failure), _) => Err(failure),
            (None, Some(line)) if !puzzle.is_won(&play) => {
                let (expected, found) = ("moves below it that reach all goals".into(), "that they don't".into());
                Err(LineError { line, problem: Problem::Expected { expected, found } })
            }
            (None, _) => Ok(Some(puzzle)),
        }
    }

    /// Makes a puzzle of an attack, with its moves as the solution. The reader may fire the timers that it fires, and
    /// reboot any server. `front` has the card, the labels and the buttons; if it has none, they send its requests.
    pub fn of_attack(play: &Play, goal: Statement, front: &SceneHeader) -> Self {
        let mut front =
            SceneHeader { network: play.network().clone(), hidden: Vec::new(), finish: None, ..front.clone() };
        let of_author = std::mem::take(&mut front.allowed);
        let has_buttons = !front.buttons.is_empty();
        for made in play.moves() {
            if !has_buttons && let MoveInput::Input(Input::Call { client, call }) = made.action.clone() {
                let button =
                    SceneButton { label: None, statements: [Statement::Call { client, call, expect: None }].into() };
                front.buttons.extend((!front.buttons.contains(&button)).then_some(button));
            }
            let MoveInput::Input(Input::Fire { node, timer }) = &made.action else { continue };
            let mut labeled = of_author.iter().filter_map(|allowed| allowed.timer.clone());
            let timer = labeled.find(|(own, _)| own == timer).unwrap_or((timer.clone(), timer.to_lowercase()));
            let nodes = [*node].into_iter().filter(|node| !play.runner().config().is_server(*node)).collect();
            let allowed = AllowedMove { timer: Some(timer), nodes };
            front.allowed.extend((!front.allowed.contains(&allowed)).then_some(allowed));
        }
        front.allowed.push(AllowedMove { timer: None, nodes: Vec::new() });
        Self {
            config: play.runner().config().clone(),
            front,
            task: Task { text: String::new(), goals: [goal].into(), done: None, is_puzzle: true },
            set_up: Vec::new(),
            captions: Vec::new(),
            solution: play.moves().cloned().collect(),
            seed: play.runner().recording().seed,
        }
    }

    /// Returns the run of a store before the set-up.
    pub fn start(&self, config: &ClusterConfig) -> Play {
        Play::new(config, self.seed, self.front.network.clone())
    }

    /// Whether all goals hold in a run.
    pub fn is_won(&self, play: &Play) -> bool {
        let (runner, config) = (play.runner(), play.runner().config());
        let present = RunState {
            config,
            names: &Names::new(config),
            world: runner.world(),
            observed: play.observed(),
            last_operation: &|client| runner.history().last_of(client),
        };
        let is_broken = |invariant: &str| {
            let found = first_found(&mut RunCheck::for_invariants(config), runner.recording(), runner.now());
            found.is_some_and(|found| found.violation.name() == invariant)
        };
        // Verdicts and invariants take longest, so they come last.
        self.task.goals.iter().all(|goal| present.check(goal).is_ok())
            && self.task.goals.iter().all(|goal| match goal {
                Statement::ExpectVerdict { guarantee, holds } => play.holds(*guarantee) == Some(*holds),
                Statement::ExpectViolation(invariant) => is_broken(invariant),
                _ => true,
            })
    }
}

/// Returns the requests that the people of a scene send, or that its buttons offer, each once.
pub fn requests_of(schedule: &Schedule) -> Vec<(NodeId, KVSOperation)> {
    let of_buttons = schedule.header.buttons.iter().flat_map(|button| &button.statements);
    let mut requests: Vec<(NodeId, KVSOperation)> = Vec::new();
    for statement in of_buttons.chain(schedule.lines.iter().map(|line| &line.statement)) {
        if let Statement::Call { client, call, .. } = statement
            && requests.iter().all(|(_, known)| *known != call.op)
        {
            requests.push((*client, call.op.clone()));
        }
    }
    // A write that the story never reads, such as a filler in a log, would only distract.
    let read: Vec<Key> =
        requests.iter().filter(|(_, op)| !op.is_write()).filter_map(|(_, op)| op.key().cloned()).collect();
    requests.retain(|(_, op)| read.is_empty() || op.key().is_none_or(|key| read.contains(key)));
    requests
}

/// Adds a move of the author. A restart right after its crash makes a reboot of both.
fn add(moves: &mut Vec<Move>, next: &Move) {
    match (moves.last_mut(), &next.action) {
        (Some(last), MoveInput::Input(Input::Restart(node)))
            if last.action == MoveInput::Input(Input::Crash(*node)) =>
        {
            *last = Move { id: next.id, action: MoveInput::Reboot(*node) };
        }
        _ => moves.push(next.clone()),
    }
}
