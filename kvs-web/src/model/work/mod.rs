//! Long computations run in a web worker. This module defines the jobs that the page sends, and the worker's reports.
//!
//! Runs are sent in the format of links.

pub mod attacks;
pub mod check;
pub mod explain;
pub mod load;
pub mod search;
pub mod survey;
pub mod team;

pub use attacks::{Attacker, Attacks};
pub use check::{Beginning, Check, Checked, Checker, GuaranteeResult, Verdicts};
pub use explain::Explain;
pub use load::LoadCurve;
pub use search::{FoundRun, FoundStep, Search};
use serde::{Deserialize, Serialize};
pub use survey::Measured;

use crate::model::anomaly::Explained;

/// A job for the worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Job {
    /// Search for a run that breaks a guarantee.
    Search(Search),
    /// Test the code of a listing.
    Attacks(Attacks),
    /// Judge the guarantees of a run up to a moment. The worker keeps its state, because another check of the same run
    /// may follow.
    Check(Check),
    /// Explain an anomaly of a run.
    Explain(Explain),
    /// Measure the load curves of the stores of these runs, given as links.
    Load(Vec<String>),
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
        tried: u32,
        /// Inputs in the smallest run so far.
        inputs: u32,
    },
    /// The smallest run found.
    Found(FoundRun),
    /// A known attack has failed.
    Repelled(Attacker),
    /// A known attack has broken the store.
    Beaten(Attacker, FoundRun),
    /// No violation found. The number of runs tried.
    Nothing(u32),
    /// The guarantees of a run have been judged.
    Checked(Checked),
    /// An anomaly has been explained.
    Explained(Box<Explained>),
    /// The load curve of a store.
    Load(LoadCurve),
    /// The job is invalid or failed; the reason.
    Refused(String),
}
