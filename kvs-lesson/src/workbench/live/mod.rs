//! An interactive cluster that runs a reader's program.
//!
//! The reader's code may only run in a worker, so the cluster lives there. For each frame, the main thread sends a
//! [`FrameRequest`] with the reader's input, and paints the [`LiveFrame`] that comes back. There are two
//! [modes](LiveMode): in `stage`, time passes and messages arrive by themselves; in `puzzle`, the reader delivers them.

mod puzzle;
mod stage;

use std::cell::RefCell;

use kvs_draw::markup::Element;
use kvs_draw::stage::StagePart;
use kvs_interpreter::LineValues;
use kvs_process::model::KVSOperation;
use kvs_process::store::ClusterConfig;
use kvs_search::moves::MoveInput;
use serde::{Deserialize, Serialize};

use self::puzzle::LivePuzzle;
use self::stage::LiveStage;
use super::{Submission, TaskError, TestVerdict, Tester};
use crate::lattice_store::LatticeType;
use crate::library::Library;

/// The seed of every interactive run.
const SEED: u64 = 1;
/// How many of a lattice's updates get a button for each client.
const UPDATE_BUTTONS_MAX: usize = 3;

thread_local! {
    /// The state that this worker keeps between frames.
    static RUNS: RefCell<Option<LiveRuns>> = const { RefCell::new(None) };
}

/// A way to play with a store. Each mode has its own run, which is kept when the reader switches modes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LiveMode {
    /// Time passes, and the stage animates the servers and their messages.
    Stage,
    /// Time stands still, and the reader makes each move.
    Puzzle,
}

/// An action of the reader. Actions that don't apply to the current mode are ignored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LiveAction {
    /// Starts the run over.
    Restart,
    /// Opens the run's failure in the debugger.
    Explain,
    /// Clicks a part of the stage.
    Stage(StagePart),
    /// Presses the pointer on a part of the stage, at these pixel coordinates.
    Press(StagePart, i32, i32),
    /// Releases the pointer, which ends a drag.
    Release,
    /// Abandons a drag.
    Cancel,
    /// Chooses the item of the open menu that has this index.
    Choose(usize),
    /// Plays or pauses.
    TogglePlay,
    /// Stops time on the stage, and makes the reader the network.
    BeTheNetwork,
    /// While the reader is the network, lets time pass until something changes.
    Wait,
    /// Executes statements in the schedule language, such as `Bob: get x`.
    Statements(String),
    /// Presses a [button](crate::puzzle::Turn::BUTTONS) in the diagram, given by the name and the value of its
    /// attribute.
    Board(String, usize),
    /// Makes a move.
    Move(MoveInput),
    /// Takes a move back.
    Undo,
    /// Steps forward by this many moves, or backward if the number is negative. The stage takes only one step.
    Step(isize),
    /// Drags the pointer to these pixel coordinates. In the diagram, that goes to the moment that is drawn there.
    Point(i32, i32),
}

/// Asks a worker to advance the interactive cluster and draw its next frame.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FrameRequest {
    /// The code to run, which must have no errors. When it changes, the stage starts over, and the reader's moves in
    /// the puzzle are replayed.
    pub code: Submission,
    /// Whether to advance the run on the stage or the run in the puzzle.
    pub mode: LiveMode,
    /// The actions since the last picture.
    pub actions: Vec<LiveAction>,
    /// The wall-clock time since the last picture. `None` if the reader prefers reduced motion, in which case the run
    /// skips to its next quiet moment.
    pub elapsed_ms: Option<u32>,
    /// The available width and height, in pixels.
    pub size: (u32, u32),
}

/// One frame of the interactive cluster, which a worker sends in reply to a `FrameRequest`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveFrame {
    /// The stage or the diagram.
    pub picture: Element,
    /// The texts and buttons around the picture.
    pub status: LiveStatus,
    /// The answer to [`LiveAction::Explain`].
    pub verdict: Option<TestVerdict>,
}

/// The part of a [`LiveFrame`] that seldom changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveStatus {
    /// Whether the run is playing rather than paused.
    pub is_playing: bool,
    /// Whether the picture can change without the reader's input.
    pub is_moving: bool,
    /// The violation at which the run has ended, in a sentence or two.
    pub failure: Option<String>,
    /// The last move, or the reason why an action was refused.
    pub caption: String,
    /// The title and the items of the menu that is open on the stage, if any.
    pub menu: Option<(String, Vec<String>)>,
    /// Whether the reader is the network on the stage.
    pub is_by_hand: bool,
    /// If so, and a step forward is a move: the label for that.
    pub next_move: Option<String>,
    /// The clients and their buttons. Empty in `LiveMode::Stage`, where the buttons are part of the picture.
    pub clients: Vec<ClientControls>,
    /// The name of the server that has taken the last step, and the values to show beside the code for that step.
    pub values: Option<(String, Vec<LineValues>)>,
}

/// A client's row of buttons, shown next to the diagram.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientControls {
    /// The client's name, such as `Alice`.
    pub name: String,
    /// The label of each button, and the move that it makes.
    pub buttons: Vec<(String, MoveInput)>,
    /// The outcome of the client's last request, if it has sent one.
    pub outcome: Option<String>,
}

impl FrameRequest {
    /// Applies the actions, advances the run, and draws it. Fails if the code has an error.
    pub(super) fn execute(self, library: &Library) -> Result<LiveFrame, TaskError> {
        let tester = Tester::load(&self.code, library)?;
        let mut runs = match RUNS.take() {
            Some(runs) if runs.code == self.code => runs,
            outdated => {
                let moves = outdated.map(|runs| runs.puzzle.moves()).unwrap_or_default();
                LiveRuns {
                    code: self.code.clone(),
                    stage: LiveStage::new(&tester),
                    puzzle: LivePuzzle::new(&tester, &moves),
                }
            }
        };

        let (mut frame, failure) = match self.mode {
            LiveMode::Stage => (runs.stage.next_frame(&self, &tester), &runs.stage.failure),
            LiveMode::Puzzle => (runs.puzzle.next_frame(&self, &tester), &runs.puzzle.failure),
        };
        if let Some(failure) = failure {
            frame.status.failure = Some(failure.headline());
            if self.actions.contains(&LiveAction::Explain) {
                frame.verdict = Some(failure.verdict(&tester));
            }
        }

        RUNS.set(Some(runs));
        Ok(frame)
    }
}

/// The run on the stage and the run in the puzzle, for one version of the reader's code.
struct LiveRuns {
    code: Submission,
    stage: LiveStage,
    puzzle: LivePuzzle,
}

/// Returns the label and the request of each update button, or `None` if the store doesn't hold a reader's lattice.
fn lattice_updates(config: &ClusterConfig) -> Option<Vec<(String, KVSOperation)>> {
    Some(LatticeType::from_config(config)?.requests(UPDATE_BUTTONS_MAX))
}
