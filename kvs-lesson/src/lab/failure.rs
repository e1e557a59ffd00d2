//! The reasons for which a test fails.

use std::fmt;

use kvs_sim::explore::Counterexample;
use kvs_sim::story::Story;

/// The name of the violation if a script misses what it demands. No replay detects it, so its run can't be shrunk.
pub const EXPECTATION: &str = "expectation";

pub(crate) type Checked = Result<(), LabFailure>;

/// A test that has failed. `Display` and `Debug` write the reason, and tell the run.
#[derive(Clone)]
pub enum LabFailure {
    /// A run breaks an invariant, linearizability, progress, or the script's [`EXPECTATION`].
    Run(Box<Counterexample>),
    /// No run shows the failure, for example because the store lacks an option. The text says what is wrong.
    Invalid(String),
}

impl LabFailure {
    /// Says what is wrong, mostly in one sentence.
    pub fn reason(&self) -> String {
        match self {
            Self::Run(found) if found.violation.property.guarantee().is_some() => found.describe(),
            Self::Run(found) => found.what(),
            Self::Invalid(why) => why.clone(),
        }
    }

    pub(crate) fn invalid(why: impl fmt::Display) -> Self {
        Self::Invalid(why.to_string())
    }
}

impl fmt::Display for LabFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Run(found) => write!(f, "{}\n\nThe run:\n{}", self.reason(), Story::new(found)),
            Self::Invalid(why) => f.write_str(why),
        }
    }
}

impl fmt::Debug for LabFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for LabFailure {}
