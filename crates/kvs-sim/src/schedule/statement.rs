//! The statements of a schedule, and the outcomes that they can expect of an operation.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::model::{Key, Value, Version, Versioned};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::routing::view::Shard;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::{Span, Time};

use crate::{Fate, Input, Links, Pattern};

/// A statement of the schedule language. The [module documentation](super) describes the syntax.
///
/// A statement becomes an [`Input`] to the simulation, lets time pass, shows a text to the reader, or checks an
/// expectation. Unlike an input, it can depend on the state of the run: `drop Rumor` drops whichever rumor is oldest
/// when the line is executed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the doc of each variant covers its fields")]
pub enum Statement {
    /// Applies an input that is fully known when the line is parsed, such as a crash.
    Act(Input),
    /// Makes a client call an operation. With `expect`, also runs until the operation ends, and checks its outcome.
    Call {
        client: NodeId,
        call: Arc<Call>,
        expect: Option<ExpectedOutcome>,
    },
    /// Announces a view, which says which servers hold which shard. `epoch` is its number, by default the next one. It
    /// is sent to the nodes in `to`, or to all servers if `to` is empty.
    View {
        epoch: Option<u32>,
        shards: Vec<Shard>,
        to: Vec<NodeId>,
    },
    /// Announces a view that adds these servers.
    Join(Vec<NodeId>),
    /// Announces a view that removes these servers.
    Leave(Vec<NodeId>),
    /// Runs until the store has a leader, and then applies a fault to that server.
    AtLeader(ServerFault),
    /// Fires a server's failure detector until it suspects another server.
    Timeout(NodeId),
    /// Sets options, given as names and values, on some links, or on all links if `links` is `None`.
    Links {
        links: Option<Links>,
        changes: Vec<(String, String)>,
    },
    /// Sets how often requests and replies are lost. A rate that is `None` stays unchanged.
    PacketLoss {
        requests: Option<Probability>,
        replies: Option<Probability>,
    },
    /// Drops, holds, releases, delivers or duplicates messages that match `pattern`.
    Message {
        fate: Fate,
        pattern: Pattern,
        choice: MessageChoice,
    },
    /// Lets this much time pass.
    Run(Span),
    /// Runs until this many matching messages have arrived, or have been lost.
    Await { pattern: Pattern, count: u32 },
    /// Executes this many events.
    Step(u32),
    /// Runs up to `time`. If `events` is set, executes only that many of the events at that instant.
    At { time: Time, events: Option<u32> },
    /// Runs until all replicas agree and no operation is pending.
    Settle,
    /// Shows a caption.
    Say(String),
    /// Asks the reader to predict what happens next.
    Ask { question: String, answers: Vec<QuizAnswer> },
    /// Hands control to the reader. The statements after it are the author's solution.
    Task(Task),
    /// Changes an option of the store, and repeats the run so far with the new value.
    Set { option: String, value: String },
    /// Shows a note next to a node.
    Note { node: NodeId, text: String },
    /// Expects that a read of `key` at this server would return `values`.
    ExpectStored { node: NodeId, key: Key, values: Vec<Value> },
    /// Expects that all running replicas have the same data or, if `false`, that they don't.
    ExpectAgree(bool),
    /// Expects that a server is up, or that it is down.
    ExpectUp { node: NodeId, up: bool },
    /// Expects that the last operation of `client` has the outcome `expected`.
    ExpectLast { client: NodeId, expected: ExpectedOutcome },
    /// Expects that a node has reported an event, such as "wins the election".
    ExpectMark { mark: String, node: NodeId },
    /// Expects that `notices` are the last notifications that the client has received.
    ExpectNotified { client: NodeId, notices: Vec<String> },
    /// Expects that a guarantee has held so far, or that it is broken.
    ExpectVerdict { guarantee: Guarantee, holds: bool },
    /// Expects that the invariant with this name is the first one that the run violates.
    ExpectViolation(String),
}

impl Statement {
    /// Whether the statement is an expectation, or an operation with an expected outcome.
    pub fn has_expectation(&self) -> bool {
        match self {
            Self::Call { expect, .. } => expect.is_some(),
            Self::ExpectStored { .. }
            | Self::ExpectAgree(_)
            | Self::ExpectUp { .. }
            | Self::ExpectLast { .. }
            | Self::ExpectMark { .. }
            | Self::ExpectNotified { .. }
            | Self::ExpectVerdict { .. }
            | Self::ExpectViolation(_) => true,
            _ => false,
        }
    }
}

/// A fault that takes one server out of service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum ServerFault {
    /// Crashes the server.
    Crash,
    /// Pauses the server.
    Pause,
    /// Cuts the server off from all other servers.
    Isolate,
}

impl ServerFault {
    pub(super) fn input(self, server: NodeId, config: &ClusterConfig) -> Input {
        match self {
            Self::Crash => Input::Crash(server),
            Self::Pause => Input::Pause(server),
            Self::Isolate => {
                let others = config.server_ids().filter(|other| *other != server).collect();
                Input::Cut(Links::Between(vec![vec![server], others]))
            }
        }
    }
}

/// Something for the reader to achieve.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// The instruction for the reader.
    pub text: String,
    /// The expectations that must all hold at the same time for the task to be solved.
    pub goals: Vec<Statement>,
    /// The message that is shown once the task is solved.
    pub done: Option<String>,
    /// The messages that take the place of `done` in some runs. The first whose condition holds is shown. A condition
    /// is an expectation, or a [`Statement::Set`] for a setting.
    pub conditional_done: Vec<(Statement, String)>,
    /// Whether the task is a puzzle, in which time stands still and the reader delivers each message by hand.
    pub is_puzzle: bool,
}

/// Picks one of the messages that match a pattern. The default picks none in particular.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MessageChoice {
    /// Words that the message's contents must have, such as `x=1`.
    pub contents: Option<String>,
    /// The position among the remaining matches, counting from 1 for the oldest.
    pub number: Option<u32>,
}

/// An answer that readers can choose, with its explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuizAnswer {
    /// The answer.
    pub text: String,
    /// Explains why the answer is right or wrong.
    pub why: String,
    /// Whether this is the right answer.
    pub is_right: bool,
}

/// The expected outcome of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExpectedOutcome {
    /// A write succeeds.
    Ok,
    /// A read returns these values, in order. The list is empty if the key has no value.
    Values(Vec<Value>),
    /// A read of several keys returns exactly these keys and values.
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

impl ExpectedOutcome {
    /// Whether the outcome `found` meets this expectation. An expectation without a version accepts any version.
    pub fn is_met_by(&self, found: &Self) -> bool {
        match (self, found) {
            (Self::Ok, Self::OkAt(_)) | (Self::Refused, Self::RefusedAt(_)) => true,
            (Self::Values(values), Self::ValueAt(found)) => *values == [found.value.clone()],
            _ => self == found,
        }
    }
}
