//! The jobs of a lesson that take long, and their reports. Both are plain data, so a job can run in a web worker.
//!
//! Runs are sent in the format of links.

mod search;
mod team;

use kvs_sim::search::{Driver, SeedBatch, SeedResult};
use serde::{Deserialize, Serialize};

pub use self::search::{FoundAttack, FoundRun, FoundStep, RUNS, SearchJob};
pub use self::team::Dispatcher;
use crate::library::{AuthorFile, Library};
use crate::workbench::{TaskReply, WorkerTask};

/// A job for a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Job {
    /// Simulate some runs of a search.
    Simulate(SearchJob, SeedBatch),
    /// Give the verdict on the runs of a search.
    Conclude(SearchJob, Box<Driver>),
    /// Check, test or draw a reader's code.
    Workbench(WorkerTask),
    /// Load a file of an author, which later jobs may name. Only an error is reported.
    Learn(AuthorFile),
}

impl Job {
    /// Executes the job. Calls `report` with the progress and the result.
    pub fn execute(self, library: &Library, report: &mut impl FnMut(JobReport)) {
        match self {
            Self::Simulate(search, batch) => report(search.simulate(&batch, library)),
            Self::Conclude(search, driver) => search.conclude(*driver, library, report),
            Self::Workbench(task) => {
                if let Err(why) = task.execute(library, &mut |reply| report(JobReport::Workbench(reply))) {
                    report(JobReport::Refused(why));
                }
            }
            Self::Learn(file) => {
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
        /// Attempts to shrink it.
        tried: u64,
        /// Inputs in the smallest run so far.
        inputs: usize,
    },
    /// The smallest run found.
    Found(FoundRun),
    /// News about a reader's code.
    Workbench(TaskReply),
    /// No violation found. The number of runs that have passed, and what they have tested.
    Nothing(u32, String),
    /// The results of some runs of a search.
    Simulated(Vec<SeedResult>),
    /// The job is invalid or failed; the reason.
    Refused(String),
}
