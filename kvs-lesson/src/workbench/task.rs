//! The messages between the workbench and its workers.
//!
//! The main thread sends a [`WorkerTask`], and the worker answers with one or more [`TaskReply`]s: any progress reports
//! first, and the result last. Every task carries the code that it is about, so a new worker needs no earlier task to
//! execute it.

use kvs_interpreter::{Completion, Error, LatticeListing, Listing};
use kvs_search::moves::Move;
use serde::{Deserialize, Serialize};

use super::lattice::{Help, Judgment, LatticeModel, LatticeMove};
use super::reply::TaskReply;
use super::submission::Submission;
use super::verdict::TestVerdict;
use super::{Chapter, DebuggedRun, Draft, LabTest, TaskError, Tester, live};
use crate::library::Library;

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
                Ok(model) => TaskReply::Tested(test_lattice(model, library, reply)),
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
                Ok(mut model) => TaskReply::Solved(model.solve(&moves, help), help),
                Err(TaskError::Code(_)) => TaskReply::Solved(None, help),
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
    let code = Submission {
        scene: None,
        chapter: Chapter::default(),
        draft: Draft::whole(text),
    };
    match Tester::load(&code, library) {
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

/// Tests a lattice. If a random run fails, the result only holds that run, so `reply` says which checks have passed.
fn test_lattice(mut model: LatticeModel, library: &Library, reply: &mut dyn FnMut(TaskReply)) -> TestVerdict {
    match model.judge() {
        Ok(Judgment::Final(verdict)) => TestVerdict::Judged(verdict),
        Ok(Judgment::FailsInStore { verdict, store, run }) => {
            reply(TaskReply::Judged(verdict));
            Tester::from_config(*store, library).explain(*run, reply)
        }
        Err(error) => TestVerdict::Error(error),
    }
}
