//! The messages between the workbench and its workers.

use kvs_interpreter::{Completion, Error, LatticeListing, Listing};
use kvs_sim::moves::Move;
use kvs_sim::schedule::Schedule;
use kvs_sim::search::Driver;
use serde::{Deserialize, Serialize};

use super::lattice::{self, Help, LatticeVerdict, LatticeView, Model};
use super::{Bench, Chapter, DebuggedRun, Draft, LabTest, Picture, Tester, TracedRun, live};
use crate::library::Library;
use crate::scene::Scene;

/// A reader's code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    /// The schedule of the scene that has the hole. None for a whole file.
    pub scene: Option<String>,
    /// The other rules of the file.
    pub chapter: Chapter,
    /// The file.
    pub draft: Draft,
}

impl Submission {
    pub(super) fn scene(&self, library: &Library) -> Result<Scene, String> {
        let schedule = Schedule::parse(self.scene.as_deref().ok_or("this file has no scene")?, library.catalog())
            .map_err(|error| error.to_string())?;
        Scene::new(&schedule, library).map_err(|error| error.to_string())
    }
}

/// Work on a reader's text. None of it may run on the main thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WorkerTask {
    /// Look for an error in a text.
    Check {
        /// The name of the store. None for a whole file.
        store: Option<String>,
        /// The file.
        text: String,
    },
    /// List the words that can follow.
    Complete {
        /// The name of the store. None for a whole file, and for a value that merges.
        store: Option<String>,
        /// The file up to the word.
        before: String,
        /// The rest of the file.
        after: String,
    },
    /// Give the first verdict.
    Test {
        /// The code.
        code: Submission,
        /// The moves with which the reader has won the puzzle, if any.
        attack: Vec<Move>,
        /// The schedules of the book's scenes. Those of other stores are skipped.
        scenes: Vec<String>,
    },
    /// Begin the search of a whole file, or a test of its lab.
    Begin(Submission, Option<LabTest>),
    /// Go on with the cluster that runs a whole file.
    Play(live::FrameRequest),
    /// Draw a run.
    Draw {
        /// The code that the servers run.
        code: Submission,
        /// The run.
        run: Box<DebuggedRun>,
        /// The index of the step at the cursor.
        step: usize,
        /// The width and the height of the room, in pixels.
        size: (u32, u32),
    },
    /// Give the verdict on a value that merges, in its scene.
    Judge(Submission),
    /// Show a run of such a value.
    View {
        /// The code.
        code: Submission,
        /// The run.
        moves: Vec<lattice::LatticeMove>,
        /// The number of moves to show.
        shown: usize,
        /// The width and the height of the room, in pixels.
        size: (u32, u32),
    },
    /// Go on with the puzzle of such a value, after these moves.
    Solve(Submission, Vec<lattice::LatticeMove>, Help),
}

/// The parts of a test, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum TestPhase {
    /// The reader's own attack.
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
    /// This run fails.
    Fails(Box<TracedRun>),
    /// In the last step of this run, the code acts unlike the book's. That is no failure.
    Differs(Box<TracedRun>),
    /// No run has failed, and the code has acted like the book's in this many steps.
    ActsAlike(u32),
    /// The code is a value that merges, and has met the checks of its scene.
    Judged(LatticeVerdict),
}

/// A worker's reply to a [`WorkerTask`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskReply {
    /// A text, and its first error.
    Checked(String, Option<Error>),
    /// The text up to a word, and the words that can follow.
    Completed(String, Vec<Completion>),
    /// A stage of a test has passed, with this many runs.
    Passed(TestPhase, u32),
    /// The checks that a value has passed. The verdict that follows is a run which fails the next one.
    Judged(LatticeVerdict),
    /// The verdict, with a run that is yet to be made smaller.
    Preview(TestVerdict),
    /// The verdict.
    Tested(TestVerdict),
    /// The search of a whole file can begin with this state. It has at most so many runs.
    Begun(Box<Driver>, u32),
    /// The next picture of a cluster.
    Played(Box<live::LiveFrame>),
    /// The picture of a run.
    Drawn(Picture),
    /// The text of a value that merges, and a moment of its run.
    Viewed(String, Result<Box<LatticeView>, Error>),
    /// The run after some help. None if no short one wins the puzzle.
    Solved(Option<Vec<lattice::LatticeMove>>),
}

impl WorkerTask {
    /// Executes the task. The error says why its scene or its store makes no sense.
    pub fn execute(self, library: &Library, reply: &mut dyn FnMut(TaskReply)) -> Result<(), String> {
        let last = match self {
            Self::Check { store, text } => {
                let error = match store {
                    Some(store) => listing_of(&store, library)?.check(&text).err(),
                    None => Tester::of(&Bench::of_file(&text).submission(), library)?.err(),
                };
                TaskReply::Checked(text, error)
            }
            Self::Complete { store, before, after } => {
                let text = [&*before, &after].concat();
                let words = match store {
                    Some(store) => listing_of(&store, library)?.complete(&text, before.len()),
                    None if LatticeListing::is_lattice(&text) => LatticeListing::complete(&text, before.len()),
                    None => kvs_interpreter::complete(&text, before.len()),
                };
                TaskReply::Completed(before, words)
            }
            Self::Test { code, attack, scenes } => TaskReply::Tested(match Tester::of(&code, library)? {
                Ok(tester) => tester.test(&attack, &scenes, reply)?,
                Err(error) => TestVerdict::Error(error),
            }),
            Self::Draw { code, run, step, size } => {
                TaskReply::Drawn(run.draw(&*Tester::of_valid(&code, library)?, library.catalog(), step, size)?)
            }
            Self::Begin(code, test) => match Tester::of(&code, library)? {
                Ok(tester) => tester.begin(test.as_ref())?,
                Err(error) => TaskReply::Tested(TestVerdict::Error(error)),
            },
            Self::Play(order) => TaskReply::Played(order.execute(library)?.into()),
            Self::Judge(code) => TaskReply::Tested(match Model::of(&code, library)? {
                Ok(mut model) => model.judge(library, reply),
                Err(error) => TestVerdict::Error(error),
            }),
            Self::View { code, moves, shown, size } => {
                let view = Model::of(&code, library)?.and_then(|mut model| model.view(&moves, shown, size));
                TaskReply::Viewed(code.draft.text(), view.map(Box::new))
            }
            Self::Solve(code, moves, help) => {
                TaskReply::Solved(Model::of(&code, library)?.ok().and_then(|mut model| model.solve(&moves, help)))
            }
        };
        reply(last);
        Ok(())
    }
}

fn listing_of(store: &str, library: &Library) -> Result<&'static Listing, String> {
    let listing = library.catalog().find(store).and_then(|store| kvs_interpreter::listing(&store.config()));
    listing.ok_or_else(|| format!("the file of the store {store} can't be edited"))
}
