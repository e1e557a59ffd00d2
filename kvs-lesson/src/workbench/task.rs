//! The messages between the workbench and its workers.
//!
//! The main thread sends a [`WorkerTask`], and the worker answers with one or more [`TaskReply`]s: any progress reports
//! first, and the result last. Every task carries the code that it is about, so a new worker needs no earlier task to
//! execute it.

use kvs_interpreter::{Completion, Error, LatticeListing, Listing};
use kvs_search::moves::Move;
use kvs_search::search::Driver;
use kvs_sim::schedule::Schedule;
use serde::{Deserialize, Serialize};

use super::lattice::{Help, LatticeModel, LatticeMove, LatticeVerdict, LatticeView};
use super::{Bench, Chapter, DebuggedRun, Draft, LabTest, Picture, TaskError, Tester, TracedRun, live};
use crate::library::Library;
use crate::scene::Scene;

/// A reader's code, with the context that a worker needs to run it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    /// The schedule text of the scene for which the reader has written this code. `None` for a standalone file.
    pub scene: Option<String>,
    /// The other holes of the same file, with the reader's answers to them. Empty if there are none.
    pub chapter: Chapter,
    /// The full text in the editor.
    pub draft: Draft,
}

impl Submission {
    /// Parses and simulates the scene for which the reader has written this code.
    pub(super) fn load_scene(&self, library: &Library) -> Result<Scene, TaskError> {
        let text = self.scene.as_deref().ok_or(TaskError::NoScene)?;
        let schedule = Schedule::parse(text, library.catalog())?;
        Ok(Scene::new(&schedule, library)?)
    }
}

/// A task that checks, runs or draws a reader's code. These tasks must run in a worker, never on the main thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WorkerTask {
    /// Find the first error in a text, without testing it.
    Check {
        /// The name of the store. `None` for a standalone file.
        store: Option<String>,
        /// The full text in the editor.
        text: String,
    },
    /// List the completions for the word at the cursor.
    Complete {
        /// The name of the store. `None` for a standalone file and for a lattice.
        store: Option<String>,
        /// The text of the file before the word at the cursor.
        before: String,
        /// The rest of the file.
        after: String,
    },
    /// Test the server code in a hole against the book's answer. A longer random search follows as a separate job.
    Test {
        /// The reader's code.
        code: Submission,
        /// The moves with which the reader has won the puzzle, if any.
        attack: Vec<Move>,
        /// The schedules of the book's scenes. Those of other stores are skipped.
        scenes: Vec<String>,
    },
    /// Begin to test a standalone file, with a lab's test or else with the default search.
    BeginFileTest(Submission, Option<LabTest>),
    /// Advance the interactive cluster, and draw its next frame.
    Play(live::FrameRequest),
    /// Draw a run for the debugger.
    Draw {
        /// The code that the servers run.
        code: Submission,
        /// The run from the test's verdict.
        run: Box<DebuggedRun>,
        /// The index of the step at the cursor.
        step: usize,
        /// The available width and height, in pixels.
        size: (u32, u32),
    },
    /// Test a lattice against the checks of its scene.
    Judge(Submission),
    /// Draw the replicas of a lattice after some moves.
    View {
        /// The reader's code.
        code: Submission,
        /// All moves of the run.
        moves: Vec<LatticeMove>,
        /// How many of the moves have been made at the moment to draw.
        shown: usize,
        /// The available width and height, in pixels.
        size: (u32, u32),
    },
    /// Find a hint or a solution for a lattice's puzzle, given the reader's moves so far.
    Solve(Submission, Vec<LatticeMove>, Help),
}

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

/// The result of a test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TestVerdict {
    /// The code can't run.
    Error(Error),
    /// The code panics or violates a property in this run.
    Fails(Box<TracedRun>),
    /// In the last step of this run, the code acts differently from the book's answer. It may still be correct.
    Differs(Box<TracedRun>),
    /// No run has failed, and the code has always acted like the book's answer. Holds the number of steps that were
    /// compared.
    MatchesReference(u32),
    /// The code is a lattice, and these are the results of its scene's checks.
    Judged(LatticeVerdict),
}

/// A worker's reply to a [`WorkerTask`].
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
    Solved(Option<Vec<LatticeMove>>),
}

impl WorkerTask {
    /// Executes the task, and calls `reply` with its progress and its result.
    ///
    /// # Errors
    ///
    /// Fails if the task's scene or store is invalid. An error in the reader's code is a normal result, except for
    /// [`Draw`](Self::Draw) and [`Play`](Self::Play), which expect code that has already been checked.
    pub fn execute(self, library: &Library, reply: &mut dyn FnMut(TaskReply)) -> Result<(), TaskError> {
        let result = match self {
            Self::Check { store, text } => {
                let error = first_error(store.as_deref(), &text, library)?;
                TaskReply::Checked(text, error)
            }
            Self::Complete { store, before, after } => {
                let text = format!("{before}{after}");
                let completions = complete(store.as_deref(), &text, before.len(), library)?;
                TaskReply::Completed(before, completions)
            }
            Self::Test { code, attack, scenes } => match Tester::load(&code, library) {
                Ok(tester) => TaskReply::Tested(tester.test_hole(&attack, &scenes, reply)?),
                Err(error) => TaskReply::Tested(TestVerdict::Error(code_error(error)?)),
            },
            Self::BeginFileTest(code, test) => match Tester::load(&code, library) {
                Ok(tester) => tester.begin_file_test(test.as_ref())?,
                Err(error) => TaskReply::Tested(TestVerdict::Error(code_error(error)?)),
            },
            Self::Play(request) => TaskReply::Played(Box::new(request.execute(library)?)),
            Self::Draw { code, run, step, size } => {
                let tester = Tester::load(&code, library)?;
                TaskReply::Drawn(run.draw(&tester, library.catalog(), step, size)?)
            }
            Self::Judge(code) => match LatticeModel::load(&code, library) {
                Ok(mut model) => TaskReply::Tested(model.judge(library, reply)),
                Err(error) => TaskReply::Tested(TestVerdict::Error(code_error(error)?)),
            },
            Self::View {
                code,
                moves,
                shown,
                size,
            } => {
                let view = match LatticeModel::load(&code, library) {
                    Ok(mut model) => model.view(&moves, shown, size).map(Box::new),
                    Err(error) => Err(code_error(error)?),
                };
                TaskReply::Viewed(code.draft.text(), view)
            }
            Self::Solve(code, moves, help) => match LatticeModel::load(&code, library) {
                Ok(mut model) => TaskReply::Solved(model.solve(&moves, help)),
                Err(TaskError::Code(_)) => TaskReply::Solved(None),
                Err(error) => return Err(error),
            },
        };
        reply(result);
        Ok(())
    }
}

/// Returns `Ok` for an error in the reader's code, which is a normal result to send in a reply. Returns `Err` for any
/// other error, so that `?` fails the task.
fn code_error(error: TaskError) -> Result<Error, TaskError> {
    match error {
        TaskError::Code(error) => Ok(error),
        other => Err(other),
    }
}

fn first_error(store: Option<&str>, text: &str, library: &Library) -> Result<Option<Error>, TaskError> {
    if let Some(store) = store {
        return Ok(find_listing(store, library)?.check(text).err());
    }
    match Tester::load(&Bench::from_file(text).submission(), library) {
        Ok(_) => Ok(None),
        Err(error) => code_error(error).map(Some),
    }
}

/// Returns the completions at the byte `offset` of `text`.
fn complete(store: Option<&str>, text: &str, offset: usize, library: &Library) -> Result<Vec<Completion>, TaskError> {
    Ok(match store {
        Some(store) => find_listing(store, library)?.complete(text, offset),
        None if LatticeListing::is_lattice(text) => LatticeListing::complete(text, offset),
        None => kvs_interpreter::complete(text, offset),
    })
}

fn find_listing(store: &str, library: &Library) -> Result<&'static Listing, TaskError> {
    let listing = library
        .catalog()
        .find(store)
        .and_then(|store| kvs_interpreter::listing(&store.config()));
    listing.ok_or_else(|| TaskError::StoreNotEditable(store.into()))
}
