//! The cluster that runs a reader's program. A worker holds it: the page sends clicks, and gets pictures back.

mod network;
mod running;

use std::cell::RefCell;

use kvs_draw::markup::Element;
use kvs_draw::stage::StagePart;
use kvs_interpreter::LineValues;
use kvs_process::model::KVSOperation;
use kvs_process::store::ClusterConfig;
use kvs_sim::moves::MoveInput;
use serde::{Deserialize, Serialize};

use self::network::Network;
use self::running::Running;
use super::{Submission, TestVerdict, Tester};
use crate::lattice_store::LatticeType;
use crate::library::Library;

thread_local! {
    static CLUSTERS: RefCell<Option<(Submission, Running, Network)>> = const { RefCell::new(None) };
}

/// A way to play with a store. Each has a run of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LiveMode {
    /// Time passes on the stage.
    Running,
    /// Time stands still, and the reader makes each move.
    Network,
}

/// An action of the reader. A mode ignores those of the other one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Click {
    /// Begins the run anew.
    Restart,
    /// Asks for the steps of the failure.
    Explain,
    /// Clicks a part of the stage.
    Stage(StagePart),
    /// Plays or pauses.
    TogglePlay,
    /// Goes on with statements of a schedule.
    Statements(String),
    /// Presses a [button](crate::puzzle::Turn::BUTTONS) of the diagram.
    Board(String, usize),
    /// Makes a move.
    Move(MoveInput),
    /// Takes a move back.
    Undo,
    /// Shows the moment that is so many moves later.
    Step(isize),
    /// Shows the moment at a point of the diagram, in pixels.
    Point(i32, i32),
}

/// The request for the next picture.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FrameRequest {
    /// A file without errors. With a new one, the stage begins anew, and the reader's moves are repeated.
    pub code: Submission,
    /// The run to go on with.
    pub mode: LiveMode,
    /// The actions since the last picture.
    pub clicks: Vec<Click>,
    /// The real time since then. None for a reader who prefers reduced motion: the run skips to its next quiet moment.
    pub elapsed_ms: Option<u32>,
    /// The width and the height of the room, in pixels.
    pub size: (u32, u32),
}

/// A moment of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveFrame {
    /// The stage or the diagram.
    pub picture: Element,
    /// The texts and buttons around it.
    pub status: LiveStatus,
    /// The answer to [`Click::Explain`].
    pub verdict: Option<TestVerdict>,
}

/// The part of a [`LiveFrame`] that seldom changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveStatus {
    /// Whether time passes.
    pub is_playing: bool,
    /// Whether the picture can change without a click.
    pub is_moving: bool,
    /// The violation at which the run has ended, in a sentence or two.
    pub failure: Option<String>,
    /// The last move, or the reason why a click was refused.
    pub caption: String,
    /// Each person's name and buttons, if the picture lacks them.
    pub people: Vec<(String, Vec<(String, MoveInput)>)>,
    /// For each of them, the [outcome](crate::words::outcome) of the last request.
    pub outcomes: Vec<Option<String>>,
    /// The name of the server that has taken the last step, and the values of its lines.
    pub values: Option<(String, Vec<LineValues>)>,
}

impl FrameRequest {
    /// Fails if the file has an error.
    pub(super) fn execute(self, library: &Library) -> Result<LiveFrame, String> {
        let tester = Tester::of_valid(&self.code, library)?;
        let (mut running, mut network) = match CLUSTERS.take() {
            Some((code, running, network)) if code == self.code => (running, network),
            old => {
                let moves = old.map(|(.., network)| network.moves()).unwrap_or_default();
                (Running::new(&tester), Network::new(&tester, &moves))
            }
        };
        let ((picture, status), failure) = match self.mode {
            LiveMode::Running => (running.go_on(&self, &tester), &running.failure),
            LiveMode::Network => (network.go_on(&self, &tester), &network.failure),
        };
        let mut frame = LiveFrame { picture, status, verdict: None };
        if let Some(case) = failure {
            frame.status.failure = Some(case.headline());
            frame.verdict = self.clicks.contains(&Click::Explain).then(|| case.verdict(&tester));
        }
        CLUSTERS.set(Some((self.code, running, network)));
        Ok(frame)
    }
}

/// Returns the updates that get buttons, each with its label. None unless the store keeps a reader's value.
fn updates_of(config: &ClusterConfig) -> Option<Vec<(Option<String>, KVSOperation)>> {
    const BUTTONS_MAX: usize = 3;
    let requests = LatticeType::of_store(config)?.requests(BUTTONS_MAX);
    Some(requests.into_iter().map(|(name, op)| (Some(name), op)).collect())
}
