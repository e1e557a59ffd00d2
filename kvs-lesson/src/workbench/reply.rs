//! The messages from a worker to the workbench.

use kvs_interpreter::{Completion, Error};
use kvs_search::search::Driver;
use serde::{Deserialize, Serialize};

use super::lattice::{Help, LatticeMove, LatticeVerdict, LatticeView};
use super::verdict::TestVerdict;
use super::{Picture, live};

/// The phases of a test, in the order in which they run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum TestPhase {
    /// The moves with which the reader has won the scene's puzzle.
    Attack,
    /// The runs of the book's scenes, or the script of a lab's test.
    Scenes,
    /// Random runs.
    Search,
}

/// A worker's reply to a [`WorkerTask`](super::WorkerTask).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskReply {
    /// The text that was checked, and its first error.
    Checked(String, Option<Error>),
    /// The text before the word at the cursor, and the completions for that word.
    Completed(String, Vec<Completion>),
    /// A phase of the test has passed, with this many runs.
    Passed(TestPhase, u32),
    /// The checks that a lattice has passed, sent when one of its random runs fails. The failing run follows in
    /// [`Tested`](Self::Tested).
    Judged(LatticeVerdict),
    /// A preliminary verdict, to show while the worker shrinks its run.
    Preview(TestVerdict),
    /// The final verdict of the task.
    Tested(TestVerdict),
    /// The initial state of a standalone file's search, and its maximum number of runs.
    SearchStarted(Box<Driver>, u32),
    /// The next frame of the interactive cluster.
    Played(Box<live::LiveFrame>),
    /// The picture of a run.
    Drawn(Picture),
    /// The source text of a lattice, and either the view of its replicas or the error in the text.
    Viewed(String, Result<Box<LatticeView>, Error>),
    /// The moves of a lattice's puzzle, now including the requested hint or solution. `None` if no short run wins the
    /// puzzle.
    Solved(Option<Vec<LatticeMove>>, Help),
}
