//! The long-running jobs of a lesson: random searches, and anything that runs a reader's code.
//!
//! A [`Job`] and its [`JobReport`]s are plain data, so the playground can send the job to a web worker. Runs inside
//! them are encoded as in [shared links](crate::share). A [`SearchJob`] can run in one piece, or a [`Dispatcher`] can
//! split it into batches for a pool of workers.

mod dispatcher;
mod found;
mod search;

use kvs_search::search::{Driver, SeedBatch, SeedResult};
use serde::{Deserialize, Serialize};

pub use self::dispatcher::Dispatcher;
pub use self::found::{FoundAttack, FoundRun, FoundStep};
pub use self::search::{SCENE_SEARCH_RUNS, SearchJob};
use crate::library::{AuthorFile, Library};
use crate::workbench::{TaskReply, WorkerTask};

/// A job for a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Job {
    /// Simulate one batch of a search's runs.
    Simulate(SearchJob, SeedBatch),
    /// Give the verdict on a search whose batches are done, and shrink the failing run if there is one.
    Conclude(SearchJob, Box<Driver>),
    /// Check, test or draw a reader's code.
    Workbench(WorkerTask),
    /// Load an author's file into the worker's library, so that later jobs can refer to it. Reports nothing on success.
    LoadFile(AuthorFile),
}

impl Job {
    /// Executes the job. Calls `report` with the progress and the result.
    pub fn execute(self, library: &Library, report: &mut impl FnMut(JobReport)) {
        match self {
            Self::Simulate(search, batch) => report(search.simulate(&batch, library)),
            Self::Conclude(search, driver) => search.conclude(*driver, library, report),
            Self::Workbench(task) => {
                if let Err(error) = task.execute(library, &mut |reply| report(JobReport::Workbench(reply))) {
                    report(JobReport::Refused(error.to_string()));
                }
            }
            Self::LoadFile(file) => {
                if let Err(error) = library.load(file) {
                    report(JobReport::Refused(error.to_string()));
                }
            }
        }
    }
}

/// The progress or the result of a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobReport {
    /// Number of random runs tried so far without a violation.
    Searching(u32),
    /// Progress in shrinking a run that breaks a guarantee.
    Shrinking {
        /// The number of smaller runs that have been tried.
        tried: u64,
        /// The number of inputs in the smallest failing run so far.
        inputs: usize,
    },
    /// The search has found a violation, and shrunk it to this run.
    Found(FoundRun),
    /// The progress or the result of checking, testing or drawing a reader's code.
    Workbench(TaskReply),
    /// The search has found no violation. Holds the number of runs, and a description of what they have tested.
    NoViolation(u32, String),
    /// The results of a [`Job::Simulate`].
    Simulated(Vec<SeedResult>),
    /// The job is invalid or has failed, for this reason.
    Refused(String),
}
