//! The messages between the main thread and its web workers, which do all long computations.
//!
//! The main thread posts a [`WorkerJob`], and the worker answers with [`WorkerReport`]s. Both sides encode runs in the
//! same format as shared links (see [`kvs_lesson::share`]).

pub mod check;
pub mod explain;
mod summary;

use kvs_lesson::library::Library;
use kvs_lesson::work::{Job, JobReport};
use serde::{Deserialize, Serialize};

pub use self::check::{CheckJob, CheckLimit, CheckResults, GuaranteeResult, IncrementalChecker, Verdicts};
pub use self::explain::ExplainJob;
pub use self::summary::Summary;
use crate::model::anomaly::AnomalyExplanation;

/// A message from the main thread to a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(
    clippy::large_enum_variant,
    reason = "a job is encoded and posted as soon as it is made"
)]
pub enum WorkerJob {
    /// A search, or work on a reader's code.
    Lesson(Job),
    /// Judge the guarantees of a run up to a moment. The worker keeps its state, because another check of the same run
    /// may follow.
    Check(CheckJob),
    /// Explain an anomaly of a run.
    Explain(ExplainJob),
}

impl WorkerJob {
    /// Executes the job. Calls `report` with the progress and the result. `checker` is the worker's state.
    pub fn execute(
        self,
        library: &Library,
        checker: &mut Option<IncrementalChecker>,
        report: &mut impl FnMut(WorkerReport),
    ) {
        match self {
            Self::Lesson(job) => job.execute(library, &mut |update| report(WorkerReport::Lesson(update))),
            Self::Check(job) => report(IncrementalChecker::check(checker, &job, library.catalog())),
            Self::Explain(job) => report(job.execute(library.catalog())),
        }
    }
}

/// A message from a worker to the main thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WorkerReport {
    /// The progress or result of a search, or of work on a reader's code.
    Lesson(JobReport),
    /// The worker is ready for a job.
    Ready,
    /// The guarantees of a run have been judged.
    Checked(CheckResults),
    /// An anomaly has been explained.
    Explained(Box<AnomalyExplanation>),
    /// The job is invalid or has failed, for the given reason.
    Refused(String),
}
