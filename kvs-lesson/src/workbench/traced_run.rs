//! A failing run as the debugger shows it.

use kvs_interpreter::{Difference, Error, LineValues};
use serde::{Deserialize, Serialize};

use super::DebuggedRun;

/// A run of the reader's code as plain data, so that the main thread can show it without running the code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TracedRun {
    /// The violation, in a sentence or two. Empty if the code violates nothing, and only acts differently from the
    /// book's answer.
    pub headline: String,
    /// The number of servers in the run, if the test has used a larger cluster than the reader's scene shows.
    pub servers: Option<u32>,
    /// The steps that the reader can go through. Never empty.
    pub steps: Vec<TracedStep>,
    /// The data from which a worker draws the run.
    pub run: DebuggedRun,
    /// The line at which the code panics, if it does.
    pub panic: Option<Error>,
    /// The index of the chapter's rule that has the mistake. `steps` shows the values of that rule's lines.
    pub rule: usize,
}

/// A step of a [`TracedRun`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TracedStep {
    /// When the step happens, such as `in move 3` or `at 1.2 s`.
    pub when: String,
    /// The event, in a sentence or two.
    pub caption: String,
    /// The name of the server that ran the reader's code in this step, if any did.
    pub server: Option<String>,
    /// The values to show beside the lines that have run.
    pub values: Vec<LineValues>,
    /// What the reader's code and the book's answer each do in this step, if they differ. In the step that is to
    /// blame, this is the difference that causes the failure, or `None` if that isn't known.
    pub difference: Option<Difference>,
}
