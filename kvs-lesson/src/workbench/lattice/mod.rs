//! The workbench for a value that merges.
//!
//! Its figure shows a few replicas, whose moves are updates, and merges of one replica's state into another's. In a
//! scene, the verdict first tries all short runs of such moves (`exhaustive`), because the figure can show those. Then
//! the value runs on the real gossip, in the usual search (`gossip`). A whole file has only that search.

mod checks;
mod cluster;
mod exhaustive;
mod gossip;
mod table;
mod view;

use kvs_interpreter::Error;
use kvs_sim::schedule::LatticeCheck;
use serde::{Deserialize, Serialize};

pub use self::cluster::LatticeMove;
pub(super) use self::cluster::Model;
pub use self::exhaustive::{LatticeFailure, LatticeVerdict};
pub use self::view::{LatticeView, ReplicaView};

/// The most moves of a run.
const MOVES_MAX: usize = 40;

/// The demand that the figure of a whole file watches.
const FILE_CHECKS: [LatticeCheck; 1] = [LatticeCheck::Convergent];

/// How much of a puzzle the search solves for the reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Help {
    /// One more move.
    Hint,
    /// A shortest solution, from the start.
    Solution,
}

/// The run in the figure. Its moves stay while the reader edits, so they are repeated with each new text.
#[derive(Default)]
pub struct LatticeSession {
    moves: Vec<LatticeMove>,
    shown: usize,
    is_readers: bool,
    view: Option<LatticeView>,
    is_stale: bool,
}

impl LatticeSession {
    /// All moves, also those after the one that is shown.
    pub fn moves(&self) -> &[LatticeMove] {
        &self.moves
    }

    /// The number of moves that are shown.
    pub fn shown(&self) -> usize {
        self.shown
    }

    /// Whether the reader has made the last move, and not the search.
    pub fn is_readers(&self) -> bool {
        self.is_readers
    }

    /// Whether the run has no room for another move.
    pub fn is_full(&self) -> bool {
        self.shown >= MOVES_MAX
    }

    /// The last view that a worker has sent.
    pub fn view(&self) -> Option<&LatticeView> {
        self.view.as_ref()
    }

    /// Whether the view is that of an earlier text.
    pub fn is_stale(&self) -> bool {
        self.is_stale
    }

    /// Makes a move after those that are shown, and drops the later ones.
    pub fn make(&mut self, next: LatticeMove) {
        if !self.is_full() {
            self.moves.truncate(self.shown);
            self.moves.push(next);
            (self.shown, self.is_readers) = (self.moves.len(), true);
        }
    }

    /// Shows the end of another run.
    pub fn replace(&mut self, moves: Vec<LatticeMove>) {
        (self.shown, self.moves, self.is_readers) = (moves.len(), moves, false);
    }

    pub(super) fn show(&mut self, moves: usize) {
        self.shown = moves.min(self.moves.len());
    }

    pub(super) fn expire(&mut self) {
        self.is_stale = true;
    }

    /// Takes the view of the present text. Returns the error of that text, if any.
    pub(super) fn receive(&mut self, view: Result<Box<LatticeView>, Error>) -> Option<Error> {
        self.is_stale = view.is_err();
        view.map_or_else(Some, |view| self.view.insert(*view).panic.clone())
    }
}
