//! Builds a [`Puzzle`] from an *attack*, a sequence of moves that breaks a store.
//!
//! An attack that a search has found has no author who could list the allowed moves. So the buttons are derived from
//! the timers and the requests that the attack itself uses.

use kvs_process::store::Names;
use kvs_search::moves::{Move, MoveInput, Play};
use kvs_sim::Input;
use kvs_sim::schedule::{AllowedMove, SceneButton, SceneHeader, Statement, Task, TimerButton, puzzle_statement};

use super::Puzzle;

impl Puzzle {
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
                conditional_done: Vec::new(),
                is_puzzle: true,
            },
            setup: Vec::new(),
            captions: Vec::new(),
            solution: attack.moves().cloned().collect(),
            seed: attack.runner().recording().seed,
        }
    }

    /// If the puzzle has no buttons although its solution needs some, adds those for the moves of `solved`. The
    /// schedules that a search prints are such puzzles.
    pub(super) fn offer_moves_by_default(&mut self, solved: &Play) {
        let header = &mut self.header;
        let has_buttons = !header.allowed_moves.is_empty() || !header.buttons.is_empty() || header.finish.is_some();
        let only_delivers = self
            .solution
            .iter()
            .all(|made| matches!(made.action, MoveInput::Message(..)));
        if has_buttons || only_delivers {
            return;
        }
        header.allowed_moves = allowed_moves(solved, &[]);
        header.buttons = request_buttons(solved);
        header.buttons.extend(action_buttons(&self.solution, solved));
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
        // If a server's timer fired, allow that timer on all servers, which is what an empty list means.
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

/// Returns a button for each distinct move that is no request, timer or reboot, such as a crash without a restart.
fn action_buttons(solution: &[Move], solved: &Play) -> Vec<SceneButton> {
    let names = Names::new(solved.runner().config());
    let mut buttons = Vec::new();
    for made in solution {
        let input = match &made.action {
            MoveInput::Input(Input::Call { .. } | Input::Fire { .. })
            | MoveInput::Message(..)
            | MoveInput::Reboot(_) => continue,
            MoveInput::Input(input) => input,
        };
        let Some(statement) = puzzle_statement(input, solved.runner().world()) else {
            continue;
        };
        let button = SceneButton {
            label: Some(statement.text(&names)),
            statements: vec![Statement::Act(input.clone())],
        };
        if !buttons.contains(&button) {
            buttons.push(button);
        }
    }
    buttons
}
