//! The workbench for a lattice: a replicated value with a `merge` function, also known as a state-based CRDT.
//!
//! The reader plays with two or three replicas in a figure. Each *move* either updates a replica, or merges one
//! replica's state into another's. The main thread keeps the moves in a [`LatticeSession`]. A worker runs them on the
//! reader's code (`model`), and sends back a [`LatticeView`].
//!
//! The test of a scene first tries all short sequences of moves (`exhaustive`), because the figure can show a failure
//! among those. Then it runs the lattice in a simulated gossip store, with random requests and faults (`gossip`). A
//! standalone file only gets random runs.

mod checks;
mod cluster;
mod counterexample;
mod exhaustive;
mod figure;
mod gossip;
mod load;
mod model;
mod search;
mod table;
mod timeline;
mod view;

use kvs_interpreter::Error;
use serde::{Deserialize, Serialize};

pub use self::cluster::LatticeMove;
pub use self::counterexample::LatticeFailure;
pub use self::exhaustive::LatticeVerdict;
pub(super) use self::gossip::Judgment;
pub(super) use self::model::LatticeModel;
pub use self::timeline::{EventCause, ShownValue, TimelineEvent};
pub use self::view::{LatticeView, ReplicaButton, ReplicaView, WaitingGossip};

/// The maximum number of moves in a run.
const MOVES_MAX: usize = 40;

/// How much of a puzzle the search solves for the reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Help {
    /// Marks only the next move toward a solution.
    Hint,
    /// A shortest solution, from the start.
    Solution,
}

/// The two pictures of a lattice's run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LatticePicture {
    /// A lane for each replica, with the gossip between them.
    #[default]
    Timeline,
    /// The Hasse diagram of the states.
    Order,
}

/// The moves that have been made in the lattice figure. When the reader edits the code, they are replayed with the new
/// code.
#[derive(Default)]
pub struct LatticeSession {
    moves: Vec<LatticeMove>,
    shown: usize,
    reader_moved_last: bool,
    hint: Option<LatticeMove>,
    picture: LatticePicture,
    view: Option<LatticeView>,
    is_stale: bool,
}

impl LatticeSession {
    /// All moves of the run, including any that the reader has stepped back over.
    pub fn moves(&self) -> &[LatticeMove] {
        &self.moves
    }

    /// How many of the moves have been made at the moment that the figure shows.
    pub fn shown(&self) -> usize {
        self.shown
    }

    /// Whether the last move came from the reader, rather than from the solution or a test.
    pub fn reader_moved_last(&self) -> bool {
        self.reader_moved_last
    }

    /// The move that a hint points at.
    pub fn hint(&self) -> Option<LatticeMove> {
        self.hint
    }

    /// The picture that is shown.
    pub fn picture(&self) -> LatticePicture {
        self.picture
    }

    /// Switches to a picture.
    pub fn show_picture(&mut self, picture: LatticePicture) {
        self.picture = picture;
    }

    /// Whether the run has no room for another move.
    pub fn is_full(&self) -> bool {
        self.shown >= MOVES_MAX
    }

    /// The last view that a worker has sent.
    pub fn view(&self) -> Option<&LatticeView> {
        self.view.as_ref()
    }

    /// Whether the view was computed for an earlier version of the code.
    pub fn is_stale(&self) -> bool {
        self.is_stale
    }

    /// Makes a move at the moment that is shown, and discards any later moves. Does nothing if the run is full.
    pub fn make_move(&mut self, next: LatticeMove) {
        if !self.is_full() {
            self.moves.truncate(self.shown);
            self.moves.push(next);
            self.shown = self.moves.len();
            self.reader_moved_last = true;
            self.hint = None;
        }
    }

    /// Replaces the run, and goes to its end.
    pub fn replace(&mut self, moves: Vec<LatticeMove>) {
        self.shown = moves.len();
        self.moves = moves;
        self.reader_moved_last = false;
        self.hint = None;
    }

    /// Shows the result of a search for help. The moves of a hint end with the one to mark. They begin again if the
    /// reader's own can't win anymore.
    pub(super) fn receive_help(&mut self, mut moves: Vec<LatticeMove>, help: Help) {
        let hint = if help == Help::Hint { moves.pop() } else { None };
        if hint.is_none() || moves != self.moves[..self.shown] {
            self.replace(moves);
        }
        self.hint = hint;
    }

    /// Shows the state after this many moves, or the end of the run if it has fewer.
    pub(super) fn show(&mut self, moves: usize) {
        self.shown = moves.min(self.moves.len());
        self.hint = None;
    }

    pub(super) fn mark_stale(&mut self) {
        self.is_stale = true;
        self.hint = None;
    }

    /// Stores a worker's view of the current code, and returns the code's error or panic, if any. After an error, the
    /// previous view is kept, but marked as stale.
    pub(super) fn receive(&mut self, view: Result<Box<LatticeView>, Error>) -> Option<Error> {
        self.is_stale = view.is_err();
        match view {
            Ok(view) => {
                let panic = view.panic.clone();
                self.view = Some(*view);
                panic
            }
            Err(error) => Some(error),
        }
    }
}
