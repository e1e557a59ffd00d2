//! The error that a failed lab test returns.

use std::fmt;

use kvs_search::explore::Counterexample;

/// The result of a scripted test, or of one of its steps.
pub(crate) type ScriptResult = Result<(), LabFailure>;

/// Why a test has failed. `Display` writes the reason, followed by a step-by-step account of the run.
#[derive(Clone)]
pub enum LabFailure {
    /// A run violates an invariant or linearizability, stops making progress, or doesn't do what the script expects.
    Run(Box<Counterexample>),
    /// The test has failed without a run to show, for example because the store lacks a required option. The string
    /// explains why.
    Invalid(String),
}

impl LabFailure {
    /// Describes what went wrong, usually in one sentence.
    pub fn reason(&self) -> String {
        match self {
            Self::Run(counterexample) if counterexample.violation.property.guarantee().is_some() => {
                counterexample.describe()
            }
            Self::Run(counterexample) => counterexample.summary(),
            Self::Invalid(reason) => reason.clone(),
        }
    }

    pub(crate) fn invalid(reason: impl fmt::Display) -> Self {
        Self::Invalid(reason.to_string())
    }
}

impl fmt::Display for LabFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Run(counterexample) => write!(f, "{}\n\nThe run:\n{}", self.reason(), counterexample.story()),
            Self::Invalid(reason) => f.write_str(reason),
        }
    }
}

/// Same as `Display`, so that a `#[test]` function that returns this error prints a readable report.
impl fmt::Debug for LabFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for LabFailure {}
