//! The jobs of a lesson that take long, and their reports. Both are plain data, so a job can run in a web worker.
//!
//! Runs are sent in the format of links.

mod search;
mod team;

use kvs_sim::search::{Batch, Driver, SeedResult};
use serde::{Deserialize, Serialize};

pub use self::search::{FoundAttack, FoundRun, FoundStep, RUNS, Search};
pub use self::team::Dispatcher;
use crate::library::{File, Library};
use crate::workbench::{Reply, Task};

/// A job for a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Job {
    /// Simulate some runs of a search.
    Simulate(Search, Batch),
    /// Give the verdict on the runs of a search.
    Conclude(Search, Box<Driver>),
    /// Check, test or draw a reader's code.
    Workbench(Task),
    /// Load a file of an author, which later jobs may name. Only an error is reported.
    Learn(File),
}

impl Job {
    /// Executes the job. Calls `report` with the progress and the result.
    pub fn execute(self, library: &Library, report: &mut impl FnMut(Report)) {
        match self {
            Self::Simulate(search, batch) => report(search.simulate(&batch, library)),
            Self::Conclude(search, driver) => search.conclude(*driver, library, report),
            Self::Workbench(task) => {
                if let Err(why) = task.execute(library, &mut |reply| report(Report::Workbench(reply))) {
                    report(Report::Refused(why));
                }
            }
            Self::Learn(file) => {
                if let Err(error) = library.load(file) {
                    report(Report::Refused(error.to_string()));
                }
            }
        }
    }
}

/// The progress or the result of a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Report {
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
    Workbench(Reply),
    /// No violation found. The number of runs that have passed, and what they have tested.
    Nothing(u32, String),
    /// The results of some runs of a search.
    Simulated(Vec<SeedResult>),
    /// The job is invalid or failed; the reason.
    Refused(String),
}
