//! Long computations run in a web worker. This module defines the jobs that the page sends, and the worker's reports.
//!
//! Runs are sent in the format of links.

pub mod check;
pub mod explain;
pub mod load;
pub mod search;
pub mod team;

pub use check::{Beginning, Check, Checked, Checker, GuaranteeResult, Verdicts};
pub use explain::Explain;
use kvs_sim::search::{Batch, Driver, SeedResult};
pub use load::LoadCurve;
pub use search::{FoundRun, FoundStep, RUNS, Search};
use serde::{Deserialize, Serialize};

use crate::model::anomaly::Explained;
use crate::model::author::File;
use crate::model::workbench::{Reply, Task};

/// A job for the worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Job {
    /// Simulate some runs of a search.
    Simulate(Search, Batch),
    /// Give the verdict on the runs of a search.
    Conclude(Search, Box<Driver>),
    /// Check, test or draw a reader's code.
    Workbench(Task),
    /// Judge the guarantees of a run up to a moment. The worker keeps its state, because another check of the same run
    /// may follow.
    Check(Check),
    /// Explain an anomaly of a run.
    Explain(Explain),
    /// Measure the load curves of the stores of these runs, given as links.
    Load(Vec<String>),
    /// Load a file of an author, which later jobs may name. Only an error is reported.
    Learn(File),
}

impl Job {
    /// Executes the job. Calls `report` with the progress and the result. `checker` is the worker's state.
    pub fn execute(self, checker: &mut Option<Checker>, report: &mut impl FnMut(Report)) {
        match self {
            Self::Simulate(order, batch) => report(order.simulate(&batch)),
            Self::Conclude(order, driver) => order.conclude(*driver, report),
            Self::Workbench(task) => {
                if let Err(why) = task.execute(&mut |reply| report(Report::Workbench(reply))) {
                    report(Report::Refused(why));
                }
            }
            Self::Learn(file) => {
                if let Err(error) = file.load() {
                    report(Report::Refused(error.to_string()));
                }
            }
            Self::Load(stores) => load::load_curves(&stores, report),
            Self::Check(order) => report(Checker::check(checker, &order)),
            Self::Explain(order) => report(order.execute()),
        }
    }
}

/// A message from the worker to the page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Report {
    /// The worker is ready for a job.
    Ready,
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
    /// The guarantees of a run have been judged.
    Checked(Checked),
    /// An anomaly has been explained.
    Explained(Box<Explained>),
    /// The load curve of a store.
    Load(LoadCurve),
    /// The job is invalid or failed; the reason.
    Refused(String),
}
