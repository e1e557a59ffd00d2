//! Long computations run in a web worker. This module defines the jobs that the page sends, and the worker's reports.
//!
//! Runs are sent in the format of links.

pub mod check;
pub mod explain;
pub mod load;

pub use check::{Beginning, Check, Checked, Checker, GuaranteeResult, Verdicts};
pub use explain::Explain;
use kvs_lesson::library::Library;
use kvs_lesson::work::{Job, JobReport};
pub use load::LoadCurve;
use serde::{Deserialize, Serialize};

use crate::model::anomaly::Explained;

/// A message from the page to a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "a job is encoded and posted as soon as it is made")]
pub enum WorkerJob {
    /// A search, or work on a reader's code.
    Lesson(Job),
    /// Judge the guarantees of a run up to a moment. The worker keeps its state, because another check of the same run
    /// may follow.
    Check(Check),
    /// Explain an anomaly of a run.
    Explain(Explain),
    /// Measure the load curves of the stores of these runs, given as links.
    Load(Vec<String>),
}

impl WorkerJob {
    /// Executes the job. Calls `report` with the progress and the result. `checker` is the worker's state.
    pub fn execute(self, library: &Library, checker: &mut Option<Checker>, report: &mut impl FnMut(WorkerReport)) {
        match self {
            Self::Lesson(job) => job.execute(library, &mut |said| report(WorkerReport::Lesson(said))),
            Self::Load(stores) => load::load_curves(&stores, library.catalog(), report),
            Self::Check(order) => report(Checker::check(checker, &order, library.catalog())),
            Self::Explain(order) => report(order.execute(library.catalog())),
        }
    }
}

/// A message from a worker to the page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WorkerReport {
    /// News about a search, or about a reader's code.
    Lesson(JobReport),
    /// The worker is ready for a job.
    Ready,
    /// The guarantees of a run have been judged.
    Checked(Checked),
    /// An anomaly has been explained.
    Explained(Box<Explained>),
    /// The load curve of a store.
    Load(LoadCurve),
    /// The job is invalid or failed; the reason.
    Refused(String),
}
