//! Schedules: a small line-based language that drives a simulation. Tests, scenes and shared runs use it.
//!
//! ```
//! use kvs_sim::schedule::Schedule;
//!
//! let schedule = Schedule::parse("
//!     zoo replicated replicas=3
//!     put k=x -> R1
//!     settle
//!     expect R3 k = x
//! ", &kvs_core::catalog::built_in()).expect("it makes sense");
//! assert_eq!(schedule.run(&mut ()).failure, None);
//! ```
//!
//! [`Catalog::options`] lists the options of all stores, and
//! [`check::play`](crate::check::play) computes the verdicts.
#![doc = include_str!("language.md")]

mod error;
mod from_recording;
mod front;
mod lattice;
mod parse;
mod print;
mod run;
mod tokens;
mod vocabulary;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

pub use error::{ParseError, ParseProblem};
pub use front::{
    AllowedMove, ChapterRole, Control, Excerpt, Hole, OptionControl, OrderTask, QuizAnswer, SceneButton, SceneHeader,
    ShownCode, Slider, Suggestion, Task,
};
use kvs_process::message::Call;
use kvs_process::model::{Key, Value, Version, Versioned};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::routing::view::Shard;
use kvs_process::store::{Catalog, ClusterConfig, Figure, Guarantee, Names};
use kvs_process::time::{Span, Time};
pub use run::{
    ExpectedVerdict, Interpreter, LineError, MetExpectation, Narration, Observations, Problem, RunLimits, RunState,
    ScheduleOutcome,
};
pub use vocabulary::{message_kinds, timer_names};

pub use self::lattice::{LatticeCheck, LatticeScene};
use crate::world::Moment;
use crate::{Fate, Input, Links, Pattern, Recording};

/// A parsed schedule: a store, and what happens in its simulation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// The title of a scene, its direction and its controls.
    pub header: SceneHeader,
    /// The store and its environment.
    pub config: ClusterConfig,
    /// The seed of all randomness.
    pub seed: u64,
    /// The statements, in order.
    pub lines: Vec<Line>,
    /// The second part. After `fix`, it starts again with other options. After `instead`, it has the same options, and
    /// begins with lines of the first part.
    pub fixed: Option<Box<Self>>,
}

/// A statement with its line number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The line number in the text, from 1.
    pub number: u32,
    /// The statement.
    pub statement: Statement,
}

/// A statement of the schedule language: an input as it is, an input that depends on the state of the run, a passage of
/// time, a text for readers, or an expectation.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the module says what each statement means")]
pub enum Statement {
    Act(Input),
    Call { client: NodeId, call: Arc<Call>, expect: Option<Expected> },
    View { epoch: Option<u32>, shards: Vec<Shard>, to: Vec<NodeId> },
    Join(Vec<NodeId>),
    Leave(Vec<NodeId>),
    Links { links: Option<Links>, changes: Vec<(String, String)> },
    PacketLoss { requests: Option<Probability>, replies: Option<Probability> },
    Message { fate: Fate, pattern: Pattern, index: Option<u32> },
    Run(Span),
    Step(u32),
    At { time: Time, events: Option<u32> },
    Settle,
    Say(String),
    Ask { question: String, answers: Vec<QuizAnswer> },
    Task(Task),
    Set { option: String, value: String },
    Note { node: NodeId, text: String },
    Highlight(String),
    ExpectHeld { node: NodeId, key: Key, values: Vec<Value> },
    ExpectAgree(bool),
    ExpectUp { node: NodeId, up: bool },
    ExpectLast { client: NodeId, expected: Expected },
    ExpectMark { mark: String, node: NodeId },
    ExpectHeard { client: NodeId, notices: Vec<String> },
    ExpectVerdict { guarantee: Guarantee, holds: bool },
    ExpectViolation(String),
}

/// The expected outcome of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expected {
    /// A write succeeds.
    Ok,
    /// A read returns these values, in order. Empty: the key has no value.
    Values(Vec<Value>),
    /// A read returns these values for these keys. For a read of all keys, there are no others.
    Items(Vec<(Key, Vec<Value>)>),
    /// The outcome of a write is unknown.
    Unknown,
    /// A read gets no reply.
    Unavailable,
    /// The operation is refused and has no effect.
    Refused,
    /// The results of the reads in a batch, in order. For `exists`, they are `yes` or `no`.
    Batch(Vec<Vec<Value>>),
    /// The operation has not ended.
    Pending,
    /// A write succeeds and creates this version.
    OkAt(Version),
    /// A read returns this value and version.
    ValueAt(Versioned),
    /// A write is refused, because the key has this version.
    RefusedAt(Version),
    /// The outcome of a write is unknown, but it cannot take effect any more.
    UnknownClosed,
}

impl Expected {
    /// Whether the outcome `found` meets this expectation. An expectation without a version accepts any version.
    pub fn is_met_by(&self, found: &Self) -> bool {
        match (self, found) {
            (Self::Ok, Self::OkAt(_)) | (Self::Refused, Self::RefusedAt(_)) => true,
            (Self::Values(values), Self::ValueAt(found)) => *values == [found.value.clone()],
            _ => self == found,
        }
    }
}

impl Schedule {
    /// Parses a schedule of one of these stores. Resolves all names, so that errors are found before the run.
    pub fn parse(text: &str, catalog: &Catalog) -> Result<Self, ParseError> {
        parse::parse(text, &parse::StoreSource::Catalog(catalog))
    }

    /// Parses a schedule, but for this store instead of the one in its `zoo` line. Returns an error if it uses a node
    /// that this store lacks.
    pub fn parse_for(text: &str, config: &ClusterConfig) -> Result<Self, ParseError> {
        parse::parse(text, &parse::StoreSource::Given(config))
    }

    /// A schedule without statements.
    pub(crate) fn new(config: ClusterConfig, seed: u64) -> Self {
        Self { header: SceneHeader::default(), config, seed, lines: Vec::new(), fixed: None }
    }

    /// Iterates over the parts of a scene: this schedule and, if there is one, the second part with the fix.
    pub fn halves(&self) -> impl Iterator<Item = &Self> {
        core::iter::successors(Some(self), |half| half.fixed.as_deref())
    }

    /// Returns the task, if it is a puzzle.
    pub fn puzzle(&self) -> Option<&Task> {
        self.lines.iter().find_map(|line| match &line.statement {
            Statement::Task(task) if task.is_puzzle => Some(task),
            _ => None,
        })
    }

    /// Returns the set-up of another ending: the lines that lead to the last text, without texts.
    fn before_last_text(&self) -> Vec<Line> {
        let is_text =
            |line: &Line| matches!(line.statement, Statement::Say(_) | Statement::Ask { .. } | Statement::Task(_));
        let mut lines = Vec::new();
        for line in &self.lines[..self.lines.iter().rposition(is_text).unwrap_or(0)] {
            if let Statement::Ask { .. } = line.statement {
                // A question takes this long.
                lines.push(Line { number: line.number, statement: Statement::Run(Span::from_ms(1)) });
            } else if !is_text(line) {
                lines.push(line.clone());
            }
        }
        lines
    }

    /// Runs the schedule to its end, or to the first line that fails.
    pub fn run(&self, observer: &mut dyn crate::world::Observer) -> ScheduleOutcome {
        self.run_within(RunLimits::TOOL, observer)
    }

    /// Like [`run`](Self::run), but fails when it exceeds these limits.
    pub fn run_within(&self, limits: RunLimits, observer: &mut dyn crate::world::Observer) -> ScheduleOutcome {
        let mut interpreter = Interpreter::new(self, observer).within(limits);
        while interpreter.next_line(observer) {}
        interpreter.finish()
    }

    /// Converts a recording to a schedule that repeats it exactly.
    pub fn from_recording(recording: &Recording) -> Self {
        from_recording::from_recording(recording)
    }

    /// Returns the names of the nodes.
    pub fn names(&self) -> Names {
        Names::new(&self.config)
    }
}

impl Statement {
    /// Prints the statement as a line of a schedule whose nodes have these names.
    pub fn text(&self, names: &Names) -> String {
        print::line(self, names)
    }

    /// Whether the statement has an expectation.
    pub fn expects(&self) -> bool {
        match self {
            Self::Call { expect, .. } => expect.is_some(),
            Self::ExpectHeld { .. }
            | Self::ExpectAgree(_)
            | Self::ExpectUp { .. }
            | Self::ExpectLast { .. }
            | Self::ExpectMark { .. }
            | Self::ExpectHeard { .. }
            | Self::ExpectVerdict { .. }
            | Self::ExpectViolation(_) => true,
            _ => false,
        }
    }
}

/// Returns the statement that runs up to a moment.
fn at(moment: Moment) -> Statement {
    Statement::At { time: moment.time, events: Some(moment.events) }
}
