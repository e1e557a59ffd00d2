//! Runs a reader's program as a puzzle: time stands still, and the reader delivers messages and fires timers.
//!
//! The book's puzzles have a fixed goal and fixed buttons. Here, any violation wins, and the buttons depend on the
//! timers that the program sets. So a new [`Puzzle`] is built after every move, with the moves so far as its solution.

use kvs_draw::board::Board;
use kvs_interpreter::LineValues;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::store::Names;
use kvs_search::explore::{Counterexample, first_violation};
use kvs_search::moves::{Move, Play};
use kvs_sim::ManualNetwork;
use kvs_sim::schedule::{AllowedMove, SceneButton, SceneHeader, Statement, TimerButton};

use super::{ClientControls, FrameRequest, LiveAction, LiveFrame, LiveStatus, SEED, lattice_updates};
use crate::puzzle::{Attempt, Puzzle, Turn};
use crate::words::describe_outcome;
use crate::workbench::Tester;
use crate::workbench::failure::FailingRun;
use crate::workbench::steps::record_steps;

/// How many different timers can have a button.
const TIMER_BUTTONS_MAX: usize = 4;

/// A run in which the reader makes every move.
pub(super) struct LivePuzzle {
    attempt: Attempt,
    /// The diagram of the attempt.
    board: Board,
    /// The first violation that the moves have caused.
    pub(super) failure: Option<FailingRun>,
}

impl LivePuzzle {
    /// Starts a run, and replays those of `moves` that are possible with the current code.
    pub(super) fn new(tester: &Tester, moves: &[Move]) -> Self {
        let config = if tester.scene.is_some() {
            tester.config.clone()
        } else {
            tester.default_search().settings.config
        };
        let play = Play::new(&tester.with_reader_code(&config), SEED, ManualNetwork::default());
        Self::from_play(play.after(moves), tester)
    }

    /// Checks the run so far, and builds the puzzle that continues it.
    fn from_play(play: Play, tester: &Tester) -> Self {
        let checks_invariants = true;
        let counterexample = first_violation(play.runner().recording(), play.runner().now(), checks_invariants);
        let header = match &tester.scene {
            Some(scene) => scene.header.clone(),
            None => SceneHeader {
                buttons: request_buttons(&play).unwrap_or_default(),
                ..SceneHeader::default()
            },
        };
        let mut puzzle = Puzzle::from_attack(&play, goal_for(counterexample.as_ref()), &header);
        puzzle.header.allowed_moves = allowed_moves(&play);

        let attempt = Attempt::solved(puzzle.into());
        let failure = counterexample.map(|counterexample| FailingRun::from_moves(play, counterexample));
        Self {
            board: attempt.board(),
            attempt,
            failure,
        }
    }

    pub(super) fn moves(&self) -> Vec<Move> {
        self.attempt.play().moves().cloned().collect()
    }

    /// Applies the reader's actions, and draws the diagram.
    pub(super) fn next_frame(&mut self, request: &FrameRequest, tester: &Tester) -> LiveFrame {
        let (width, height) = request.size;
        for action in &request.actions {
            if let Some(turn) = self.turn_for(action) {
                self.take_turn(turn, tester);
            }
        }
        let picture = self.board.draw(width.into(), height.into()).root;
        LiveFrame {
            picture,
            status: self.status(tester),
            verdict: None,
        }
    }

    /// Converts the reader's action into a turn in the puzzle.
    ///
    /// Returns `None` if the action doesn't affect the run. Paging through a node's inbox is such an action, and is
    /// applied directly to the board.
    fn turn_for(&mut self, action: &LiveAction) -> Option<Turn> {
        match action {
            LiveAction::Restart => Some(Turn::Reset),
            LiveAction::Board(attribute, index) => Turn::press(&mut self.board, attribute, *index),
            LiveAction::Move(input) => Some(Turn::Move(input.clone())),
            LiveAction::Undo => Some(Turn::Undo(1)),
            LiveAction::Step(offset) => Some(Turn::Step(*offset)),
            _ => None,
        }
    }

    fn take_turn(&mut self, turn: Turn, tester: &Tester) {
        let keeps_moves = matches!(turn, Turn::Step(_));
        self.attempt.take(turn);
        if keeps_moves {
            self.board = self.attempt.board();
        } else {
            *self = Self::from_play(self.attempt.play().clone(), tester);
        }
    }

    fn status(&self, tester: &Tester) -> LiveStatus {
        let play = self.attempt.shown();
        let offers = self.attempt.offers();
        let config = play.runner().config();
        let names = Names::new(config);

        let mut status = LiveStatus::default();
        for client in config.client_ids() {
            let buttons = offers
                .iter()
                .filter(|offer| offer.node == Some(client))
                .map(|offer| (offer.label.clone(), offer.action.clone()))
                .collect();
            let outcome = play.runner().history().last_of(client).map(describe_outcome);
            status.clients.push(ClientControls {
                name: names.name(client).into(),
                buttons,
                outcome,
            });
        }

        let shown = play.moves().len();
        if let Some(step) = shown
            .checked_sub(1)
            .and_then(|last| self.attempt.story().steps.get(last))
        {
            status.caption = format!("**Move {shown}:** {}", step.text);
            status.values = last_values(play, &names, tester);
        }
        status
    }
}

/// Finds the last step that ran the reader's code. Returns the name of its server, and the values to show beside the
/// code.
fn last_values(play: &Play, names: &Names, tester: &Tester) -> Option<(String, Vec<LineValues>)> {
    let step = record_steps(play.runner().recording(), play.runner().now(), tester).pop()?;
    Some((names.name(step.server).into(), step.record.line_values(names)))
}

/// Returns the goal for the puzzle: the violation in `counterexample`, so that the puzzle counts as won. Without a
/// counterexample, returns a goal that can't be reached.
fn goal_for(counterexample: Option<&Counterexample>) -> Statement {
    let Some(Counterexample { violation, .. }) = counterexample else {
        // No invariant has an empty name, so the puzzle stays unsolved.
        return Statement::ExpectViolation(String::new());
    };
    match violation.property.guarantee() {
        Some(guarantee) => Statement::ExpectVerdict {
            guarantee,
            holds: false,
        },
        None => Statement::ExpectViolation(violation.name().into()),
    }
}

/// Lets the reader fire the timers that the servers currently have, and reboot any server.
fn allowed_moves(play: &Play) -> Vec<AllowedMove> {
    let world = play.runner().world();
    let mut allowed = Vec::new();
    for server in play.runner().config().server_ids() {
        let pending = world.timers(server).into_iter().map(|(timer, _)| timer);
        for timer in pending.chain(world.node(server).actions()) {
            let label = timer.name().to_lowercase();
            let fire = AllowedMove {
                timer: Some(TimerButton {
                    name: timer.name().into(),
                    label,
                }),
                nodes: Vec::new(),
            };
            if allowed.len() < TIMER_BUTTONS_MAX && !allowed.contains(&fire) {
                allowed.push(fire);
            }
        }
    }

    let reboot = AllowedMove {
        timer: None,
        nodes: Vec::new(),
    };
    allowed.push(reboot);
    allowed
}

/// Gives each client buttons to write and read the key `x`. For a lattice, the writes are its updates.
fn request_buttons(play: &Play) -> Option<Vec<SceneButton>> {
    let config = play.runner().config();
    let key = Key::new("x").ok()?;
    // Number the writes, so that the result of a read shows which write it has seen.
    let writes = play
        .runner()
        .history()
        .operations()
        .iter()
        .filter(|operation| operation.op().is_write())
        .count();
    let value = Value::new(&(writes + 1).to_string()).ok()?;

    let mut requests = match lattice_updates(config) {
        Some(updates) => updates.into_iter().map(|(label, op)| (Some(label), op)).collect(),
        None => vec![(None, KVSOperation::Put(key.clone(), value))],
    };
    requests.push((None, KVSOperation::Get(key)));

    let mut buttons = Vec::new();
    for client in config.client_ids() {
        for (label, op) in requests.clone() {
            let request = Statement::Call {
                client,
                call: Call { op, to: None }.into(),
                expect: None,
            };
            buttons.push(SceneButton {
                label,
                statements: [request].into(),
            });
        }
    }
    Some(buttons)
}
