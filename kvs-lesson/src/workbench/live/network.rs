//! A reader's program as a puzzle: the reader is the network, and any violation wins.

use kvs_draw::board::Board;
use kvs_draw::markup::Element;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::store::Names;
use kvs_sim::ManualNetwork;
use kvs_sim::explore::first_violation;
use kvs_sim::moves::{Move, Play};
use kvs_sim::schedule::{AllowedMove, SceneButton, SceneHeader, Statement};

use super::super::Tester;
use super::super::replay::{Case, last_values};
use super::{Click, FrameRequest, LiveStatus, updates_of};
use crate::puzzle::{Attempt, Puzzle, Turn};
use crate::words::outcome;

/// The most kinds of timers that get buttons.
const TIMERS_MAX: usize = 4;

pub(super) struct Network {
    attempt: Attempt,
    board: Board,
    pub(super) failure: Option<Case>,
}

impl Network {
    /// Begins with those of the moves that are possible.
    pub(super) fn new(tester: &Tester, moves: &[Move]) -> Self {
        let store = if tester.scene.is_some() { tester.config.clone() } else { tester.search().hunt.config };
        Self::after(Play::new(&tester.running(&store), 1, ManualNetwork::default()).after(moves), tester)
    }

    /// Makes the puzzle of a run. Its buttons and its goal depend on the moves so far.
    fn after(play: Play, tester: &Tester) -> Self {
        let found = first_violation(play.runner().recording(), play.runner().now(), true);
        let goal = match found.as_ref().map(|found| (found.violation.property.guarantee(), found.violation.name())) {
            Some((Some(guarantee), _)) => Statement::ExpectVerdict { guarantee, holds: false },
            Some((None, invariant)) => Statement::ExpectViolation(invariant.into()),
            // No invariant has this name, so the puzzle stays open.
            None => Statement::ExpectViolation(String::new()),
        };
        let front = match &tester.scene {
            Some(scene) => scene.header.clone(),
            None => SceneHeader { buttons: requests(&play).unwrap_or_default(), ..SceneHeader::default() },
        };
        let mut puzzle = Puzzle::of_attack(&play, goal, &front);
        puzzle.front.allowed = allowed(&play);
        let attempt = Attempt::solved(puzzle.into());
        Self { board: attempt.board(), attempt, failure: found.map(|found| Case { found, play: Some(play) }) }
    }

    pub(super) fn moves(&self) -> Vec<Move> {
        self.attempt.play().moves().cloned().collect()
    }

    pub(super) fn go_on(&mut self, order: &FrameRequest, tester: &Tester) -> (Element, LiveStatus) {
        let (width, height) = (order.size.0.into(), order.size.1.into());
        for click in &order.clicks {
            if let Some(turn) = self.turn(click, width, height) {
                self.take(turn, tester);
            }
        }
        (self.board.draw(width, height).root, self.status(tester))
    }

    fn turn(&mut self, click: &Click, width: f64, height: f64) -> Option<Turn> {
        match click {
            Click::Restart => Some(Turn::Reset),
            Click::Board(attribute, index) => Turn::press(&mut self.board, attribute, *index),
            Click::Move(action) => Some(Turn::Move(action.clone())),
            Click::Undo => Some(Turn::Undo(1)),
            Click::Step(by) => Some(Turn::Show(self.board.progress().0.saturating_add_signed(*by))),
            Click::Point(x, y) => {
                let axis = self.board.draw(width, height).axis?;
                Some(Turn::Show(self.board.steps_by(axis.nearest(f64::from(if axis.runs_down { *y } else { *x })))))
            }
            _ => None,
        }
    }

    fn take(&mut self, turn: Turn, tester: &Tester) {
        let keeps_moves = matches!(turn, Turn::Show(_));
        self.attempt.take(turn);
        if keeps_moves {
            self.board = self.attempt.board();
        } else {
            *self = Self::after(self.attempt.play().clone(), tester);
        }
    }

    fn status(&self, tester: &Tester) -> LiveStatus {
        let (play, offers, mut status) = (self.attempt.shown(), self.attempt.offers(), LiveStatus::default());
        let (store, shown) = (play.runner().config(), play.moves().len());
        let names = Names::new(store);
        for client in store.client_ids() {
            let own = offers.iter().filter(|offer| offer.node == Some(client));
            let buttons = own.map(|offer| (offer.label.clone(), offer.action.clone()));
            status.people.push((names.name(client).into(), buttons.collect()));
            status.outcomes.push(play.runner().history().last_of(client).map(outcome));
        }
        if let Some(step) = shown.checked_sub(1).and_then(|last| self.attempt.story().steps.get(last)) {
            status.caption = format!("**Move {shown}:** {}", step.text);
            status.values = last_values(play, tester);
        }
        status
    }
}

/// Lets the reader fire each timer that a server has now, and reboot any server.
fn allowed(play: &Play) -> Vec<AllowedMove> {
    let (world, mut allowed) = (play.runner().world(), Vec::new());
    for server in play.runner().config().server_ids() {
        for timer in world.timers(server).into_iter().map(|(timer, _)| timer).chain(world.node(server).actions()) {
            let button =
                AllowedMove { timer: Some((timer.name().into(), timer.name().to_lowercase())), nodes: Vec::new() };
            if allowed.len() < TIMERS_MAX && !allowed.contains(&button) {
                allowed.push(button);
            }
        }
    }
    allowed.push(AllowedMove { timer: None, nodes: Vec::new() });
    allowed
}

/// Lets each person write a new number to `x`, or else send an update of the value that merges, and read it.
fn requests(play: &Play) -> Option<Vec<SceneButton>> {
    let writes = play.runner().history().operations().iter().filter(|operation| operation.op().is_write()).count();
    let (key, value) = (Key::new("x").ok()?, Value::new(&(writes + 1).to_string()).ok()?);
    let config = play.runner().config();
    let mut requests = updates_of(config).unwrap_or_else(|| vec![(None, KVSOperation::Put(key.clone(), value))]);
    requests.push((None, KVSOperation::Get(key)));
    let mut buttons = Vec::new();
    for client in config.client_ids() {
        for (label, op) in requests.clone() {
            let request = Statement::Call { client, call: Call { op, to: None }.into(), expect: None };
            buttons.push(SceneButton { label, statements: [request].into() });
        }
    }
    Some(buttons)
}
