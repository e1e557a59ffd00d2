//! What running a schedule produces: the recorded run, the texts for the reader, and an error if a line has failed.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::store::{Guarantee, OptionError};
use kvs_process::time::{Span, Time};

use crate::schedule::QuizAnswer;
use crate::{History, Recording, Refusal};

/// The result of running a schedule, whether or not all of its lines have succeeded.
#[derive(Clone, Debug)]
pub struct ScheduleOutcome {
    /// The recorded run, up to the end or the failure.
    pub recording: Recording,
    /// The simulated time at which the run ended.
    pub end: Time,
    /// The operations that the clients have called, with their outcomes.
    pub history: History,
    /// The schedule's expectations about guarantees. The interpreter only collects them, and
    /// [`check::play`](crate::check::play) checks them.
    pub verdicts: Vec<ExpectedVerdict>,
    /// The captions and questions, with their times.
    pub narration: Vec<(Time, Narration)>,
    /// The line that failed, if any. The run ends there.
    pub failure: Option<LineError>,
}

/// A caption or question that a scene shows to the reader.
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
        /// The first expectation after the question, which reveals the right answer.
        shown: Option<MetExpectation>,
    },
}

/// An expectation that held during the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetExpectation {
    /// The simulated time at which the expectation was checked.
    pub at: Time,
    /// The expectation, printed as a line of a schedule.
    pub line: String,
}

/// An expectation about a guarantee, such as `expect linearizable holds`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExpectedVerdict {
    /// The line number of the expectation.
    pub line: u32,
    /// The guarantee to check.
    pub guarantee: Guarantee,
    /// Whether the guarantee is expected to hold. If not, it is expected to be broken.
    pub holds: bool,
}

/// An error in executing a line of a schedule.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {problem}")]
pub struct LineError {
    /// The line number in the text, from 1.
    pub line: u32,
    /// What went wrong.
    pub problem: LineProblem,
}

/// Why a line failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LineProblem {
    /// The simulation refused the input.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The line sets an option to a value that is invalid, or that conflicts with other options.
    #[error(transparent)]
    Option(#[from] OptionError),
    /// The line's expectation was not met.
    #[error("expected {expected}, found {found}")]
    Mismatch {
        /// The expected result.
        expected: String,
        /// The actual result.
        found: String,
    },
    /// An invariant or a guarantee of the store is broken, and no line expects that.
    #[error("{what}; if this is intended, add the line `{expectation}`")]
    UnexpectedViolation {
        /// A description of the violation.
        what: String,
        /// The `expect` line that would declare the violation as intended.
        expectation: String,
    },
    /// The statement refers to the leader, but no server has become one within this time.
    #[error("no server has become the leader within {0}; name a server instead")]
    NoLeader(Span),
    /// The server that a `timeout` names isn't waiting to hear from another one.
    #[error("{0} isn't waiting to hear from another server; for any other timer, use `fire`")]
    NoDetector(String),
    /// No message in flight matches the statement's pattern.
    #[error("no message matches; in flight: {in_flight}")]
    NoSuchMessage {
        /// A list of the messages in flight.
        in_flight: String,
    },
    /// The statement names a kind of message that this store never sends.
    #[error("this store sends no {kind}; its messages are {known}")]
    NoSuchKind {
        /// The kind that the statement names.
        kind: String,
        /// A list of the kinds that the store does send.
        known: String,
    },
    /// `fire` names a timer that is not set.
    #[error("that timer isn't set; set at {node}: {set}")]
    NoSuchTimer {
        /// The name of the node.
        node: String,
        /// A list of the timers that are set at the node.
        set: String,
    },
    /// The run reached the next caption, question or task, or its end, before any `expect` had revealed the answer to
    /// this line's question.
    #[error("this question needs an `expect` before the next `say`, `ask` or `task`, to show the answer")]
    UnansweredQuestion,
    /// `at` names a time in the past. The field is the current time.
    #[error("it is already {0}: choose a later time")]
    Past(Time),
    /// The line asks for another event, but the simulation has none left.
    #[error("no more events will happen")]
    NoMoreEvents,
    /// `settle` has timed out because the replicas still differ.
    #[error("servers still have different data after {0}")]
    DoesNotSettle(Span),
    /// `settle` has timed out because operations are still pending.
    #[error("clients are still waiting for replies after {0}")]
    NeverIdle(Span),
    /// An operation with an expected outcome has not ended within the client's retry budget.
    #[error("the operation does not end within {0}")]
    DoesNotEnd(Span),
    /// The run exceeds the maximum number of events.
    #[error("{max} events have happened by {by}, which is the maximum for a schedule: let less time pass")]
    TooManyEvents {
        /// The time at which the maximum was reached.
        by: Time,
        /// The limit on the number of events.
        max: u64,
    },
    /// The line is bound to exceed this maximum number of events.
    #[error("this would take more than {0} events, which is the maximum for a schedule: let less time pass")]
    TooManyEventsAhead(u64),
    /// The run exceeds the limit on work at this time.
    #[error(
        "by {0}, this run takes more work than a page can do at once: let less time pass, or use fewer requests, keys \
         or servers"
    )]
    TooMuchWork(Time),
    /// The run exceeds the maximum simulated time.
    #[error("this runs until {until}, but a schedule can last {max} at most: let less time pass")]
    TooLong {
        /// The time up to which the line would run.
        until: Time,
        /// The limit on simulated time.
        max: Time,
    },
}

impl LineProblem {
    pub(super) fn mismatch(expected: impl Into<String>, found: impl Into<String>) -> Self {
        Self::Mismatch {
            expected: expected.into(),
            found: found.into(),
        }
    }

    /// Whether the run was stopped for exceeding its limit on time, events or work.
    pub fn is_limit(&self) -> bool {
        matches!(
            self,
            Self::TooManyEvents { .. } | Self::TooManyEventsAhead(_) | Self::TooMuchWork(_) | Self::TooLong { .. }
        )
    }
}
