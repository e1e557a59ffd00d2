//! The result of testing a reader's code.

use kvs_interpreter::Error;
use serde::{Deserialize, Serialize};

use super::TracedRun;
use super::lattice::LatticeVerdict;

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
