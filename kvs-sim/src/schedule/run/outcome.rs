//! The outcome of a schedule.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::store::{Guarantee, OptionError};
use kvs_process::time::{Span, Time};

use super::super::QuizAnswer;
use crate::{History, Recording, Refusal};

/// The outcome of a schedule.
#[derive(Clone, Debug)]
pub struct ScheduleOutcome {
    /// The recorded run, up to the end or the failure.
    pub recording: Recording,
    /// The time at which it ended.
    pub end: Time,
    /// The history of all clients.
    pub history: History,
    /// The expected verdicts. The run does not check them; [`check::play`](crate::check::play) does.
    pub verdicts: Vec<ExpectedVerdict>,
    /// The captions and questions, with their times.
    pub words: Vec<(Time, Narration)>,
    /// The line that failed, if any. The run ends there.
    pub failure: Option<LineError>,
}

/// A text for readers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Narration {
    /// A caption about what happens, or a task.
    Caption(String),
    /// A question about what will happen.
    Question {
        /// The question.
        question: String,
        /// The possible answers, in display order.
        answers: Vec<QuizAnswer>,
        /// The expectation that shows the right answer.
        shown: Option<MetExpectation>,
    },
}

/// An expectation that held during the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetExpectation {
    /// The time.
    pub at: Time,
    /// The text of its line.
    pub line: String,
}

/// An expected verdict on a guarantee.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExpectedVerdict {
    /// The number of its line.
    pub line: u32,
    /// The guarantee.
    pub guarantee: Guarantee,
    /// Whether the guarantee is expected to hold. If not, it is expected to be broken.
    pub holds: bool,
}

/// The failure of a line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {problem}")]
pub struct LineError {
    /// The line number in the text, from 1.
    pub line: u32,
    /// The reason.
    pub problem: Problem,
}

/// Why a line failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    /// The simulation refused the input.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The options contradict each other.
    #[error(transparent)]
    Option(#[from] OptionError),
    /// An expectation does not hold.
    #[error("expected {expected}, found {found}")]
    Expected {
        /// The expected result.
        expected: String,
        /// The actual result.
        found: String,
    },
    /// An invariant or a guarantee of the store is broken, and no line expects that.
    #[error("{what}; if this is intended, add the line `{expectation}`")]
    Unexpected {
        /// The violation.
        what: String,
        /// The line that would expect it.
        expectation: String,
    },
    /// No message matches.
    #[error("no message matches; in flight: {on_their_way}")]
    NoSuchMessage {
        /// A list of the messages in flight.
        on_their_way: String,
    },
    /// The kind of message is one of another store.
    #[error("this store sends no {kind}; its messages are {known}")]
    NoSuchKind {
        /// The kind.
        kind: String,
        /// A list of the store's kinds.
        known: String,
    },
    /// The timer is not set.
    #[error("that timer isn't set; set at {node}: {set}")]
    NoSuchTimer {
        /// The name of the node.
        node: String,
        /// A list of its timers.
        set: String,
    },
    /// No expectation follows the question.
    #[error("this question needs an `expect` before the next `say`, `ask` or `task`, to show the answer")]
    NothingShown,
    /// The time has already passed.
    #[error("it is already {0}: choose a later time")]
    Past(Time),
    /// The simulation has no more events.
    #[error("no more events will happen")]
    NothingToCome,
    /// The servers did not get equal data in time.
    #[error("servers still have different data after {0}")]
    DoesNotSettle(Span),
    /// There was always a pending operation.
    #[error("clients are still waiting for replies after {0}")]
    NeverIdle(Span),
    /// The operation did not end in time.
    #[error("the operation does not end within {0}")]
    DoesNotEnd(Span),
    /// The run exceeds the maximum number of events.
    #[error("{most} events have happened by {by}, which is the maximum for a schedule: let less time pass")]
    TooManyEvents {
        /// The time at which the maximum was reached.
        by: Time,
        /// The maximum.
        most: u64,
    },
    /// The run exceeds the maximum simulated time.
    #[error("this runs until {until}, but a schedule can last {most} at most: let less time pass")]
    TooLong {
        /// The time up to which the line would run.
        until: Time,
        /// The maximum.
        most: Time,
    },
}

impl Problem {
    /// Whether the schedule exceeds its limits. Then its results are of no use.
    pub fn is_limit(&self) -> bool {
        matches!(self, Self::TooManyEvents { .. } | Self::TooLong { .. })
    }
}
