//! Follows one request through a store, as distributed tracing does.
//!
//! The **critical path** of a request is the chain of messages, disk syncs and timers that its reply has to wait for.
//! Whatever a node does has exactly one trigger, so the path can be found by walking back from the reply. This takes no
//! knowledge of the protocol, and works for a user's own store, too.
//!
//! 1. `recorder` simulates the run from the call on, and keeps its events in a `graph`. `progress` notes how far the
//!    request has come at each server.
//! 2. `walk` finds the path in that graph. Where the request had to wait for a timer, it adds the failed attempt before
//!    the wait. If the store replies before all replicas have a write, it adds the messages that replicate the write.
//! 3. `conclusion` sums up the path, with the sentences of `cause`. What a server needs, and why, comes from the
//!    [waits](kvs_process::status::Wait) that the store states.
//!
//! The path explains how long a request takes, but not its result, so the stage plays [rounds](crate::rounds) instead.
//!
//! In each step of the graph, a node handles one event. A path consists of [`PathStep`]s, with one message each. A
//! `Leg` locates such a step in the graph.

mod cause;
mod conclusion;
mod graph;
mod progress;
mod recorder;
mod walk;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::status::Wait;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::{Span, Time};
use kvs_sim::{Recording, Replay, WorkMeter};

use self::graph::CallEnd;
pub(crate) use self::graph::CausalGraph;
pub(crate) use self::recorder::record;
use self::walk::{Leg, LegPurpose};
use crate::Conclusion;
use crate::events::{MessageOutcome, Trigger};
use crate::narrator::{Narrator, Quoting};

/// The path of one request through a store, assuming that the run gets no inputs other than the recorded ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestPath {
    /// The client that makes the request.
    pub client: NodeId,
    /// The requested operation.
    pub op: KVSOperation,
    /// The time of the call.
    pub called: Time,
    /// When the client sends the request. That is later than the call if it first has to finish other calls.
    pub(crate) began: Time,
    /// The steps, in order. Each begins when the previous one ends.
    pub steps: Vec<PathStep>,
    /// How the request ends for its client.
    pub ending: PathEnd,
    /// The outcome that a reply brings, or `None` if there is no reply.
    pub reply: Option<Outcome>,
    /// The nodes whose steps have led to the reply, in order.
    pub(crate) visited: Vec<NodeId>,
    /// The servers whose answers have ended the first wait for several of them. Empty if there is no such wait.
    pub(crate) quorum: Vec<NodeId>,
    /// The sentences about the client's result, its cause and its cost.
    pub conclusion: Conclusion,
    /// A sentence or two about what the store gains and loses by waiting for the servers that it does, such as a
    /// majority. It may be empty.
    pub reason: String,
}

/// How a request ends for its client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PathEnd {
    /// The client gets a reply at this time. The reply may be a refusal.
    Reply(Time),
    /// The client gives up at this time.
    Timeout(Time),
    /// The client is still waiting when the simulation stops.
    Pending,
}

/// One message on the path of a request, with the waits before it.
///
/// From `start` to `ready`, the sender waits for a timer or another event. From `ready` to `sent`, it waits for its
/// disk. From `sent` to `end`, the message is on its way, or in the queue of its receiver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PathStep {
    /// The ID of the message.
    pub id: Sequence,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The content.
    pub message: Message,
    /// Why the message is lost, if it is.
    pub loss: Option<LossReason>,
    /// When this step begins, which is when the previous step ends.
    pub start: Time,
    /// Whether the sender is waiting for a timer from `start` to `ready`, rather than for some other event.
    pub has_timer: bool,
    /// When the sender creates the message.
    pub ready: Time,
    /// When the message leaves the sender.
    pub sent: Time,
    /// When the message is handled or lost. Equals `sent` if neither happens, as for a message that is held.
    pub end: Time,
    /// Whether the reply waits for this step.
    pub urgency: Urgency,
    /// If this message is the last answer that the receiver needs from several servers, the number that it then has.
    pub answers: Option<AnswerCount>,
}

/// How many answers a server has when its wait is complete, as in "2 of 3". Its own vote may be one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AnswerCount {
    /// The number of servers that have answered.
    pub received: usize,
    /// The number of servers that could answer.
    pub total: usize,
}

/// Says whether the reply waits for a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Urgency {
    /// The reply waits for this message, so any delay of the message delays the reply.
    Critical,
    /// The request has to wait for a timer, a busy disk or another event anyway, so a small delay changes nothing.
    Slack,
    /// The client already has its reply. The message brings the write to another replica.
    Background,
}

impl RequestPath {
    /// Simulates the client call that is the next input of `replay`, and returns the path of its request. The
    /// simulation is limited to 30 s before the reply, 10 s after it, and 10,000 events in all.
    ///
    /// Returns `None` if the next step of the replay is not a call.
    pub fn find(replay: Replay, recording: &Recording) -> Option<Self> {
        let graph = record(replay, recording, recorder::SPREAD_WAIT_MAX, &mut WorkMeter::default())?;
        let narrator = Narrator::new(&graph.log, recording, Quoting::Brief);
        let critical = graph.critical_messages();

        let mut steps: Vec<PathStep> = Vec::new();
        for leg in &walk::legs(&graph) {
            let start = steps.last().map_or(graph.called, |previous| previous.end);
            let urgency = if leg.purpose == LegPurpose::Replication {
                Urgency::Background
            } else if critical.contains(&leg.message) {
                Urgency::Critical
            } else {
                Urgency::Slack
            };
            steps.push(PathStep::new(&graph, leg, start, urgency));
        }

        let ending = PathEnd::from_graph(&graph);
        let reply = match ending {
            PathEnd::Reply(_) => graph.end.as_ref().map(|end| end.outcome.clone()),
            PathEnd::Timeout(_) | PathEnd::Pending => None,
        };
        let mut path = Self {
            client: graph.client,
            op: graph.op.clone(),
            called: graph.called,
            began: graph.root.map_or(graph.called, |root| graph.log.steps[root].at.time),
            steps,
            ending,
            reply,
            visited: graph.visited(),
            quorum: graph.first_quorum().unwrap_or_default(),
            conclusion: Conclusion::default(),
            reason: String::new(),
        };
        conclusion::conclude(&mut path, &graph, &narrator);
        Some(path)
    }

    /// Iterates over the steps up to the reply.
    pub fn steps_before_reply(&self) -> impl Iterator<Item = &PathStep> {
        self.steps.iter().take_while(|step| step.urgency != Urgency::Background)
    }

    /// Returns the time from the call to the reply. None if there is no reply.
    pub fn latency(&self) -> Option<Span> {
        match self.ending {
            PathEnd::Reply(at) => Some(at.since(self.called)),
            PathEnd::Timeout(_) | PathEnd::Pending => None,
        }
    }
}

/// Returns the wait for several servers that the message of `leg` completes.
fn completed_wait<'a>(graph: &'a CausalGraph<'_>, leg: &Leg) -> Option<&'a Wait> {
    let handling = &graph.log.steps[graph.log.messages[leg.message].handled_in()?];
    handling.completed_wait.as_ref().filter(|wait| wait.among.len() > 1)
}

impl PathEnd {
    fn from_graph(graph: &CausalGraph<'_>) -> Self {
        let Some(CallEnd { step, outcome, .. }) = &graph.end else {
            return Self::Pending;
        };
        let last = &graph.log.steps[*step];
        // An outcome other than `Ok` isn't always a timeout: a reply, too, can leave the client unsure what happened.
        if last.message().is_some() || matches!(outcome, Outcome::Ok(_)) {
            Self::Reply(last.at.time)
        } else {
            Self::Timeout(last.at.time)
        }
    }
}

impl PathStep {
    fn new(graph: &CausalGraph<'_>, leg: &Leg, start: Time, urgency: Urgency) -> Self {
        let transmission = &graph.log.messages[leg.message];
        // Steps must not overlap, but a message that the request hasn't caused may have left before the previous step
        // ended. So clamp its times.
        let ready = leg.ready.max(start);
        let sent = transmission.sent.max(ready);
        let wait_trigger = leg.delay.map(|delay| &graph.log.steps[delay.ended_by].trigger);
        let (end, loss) = match transmission.outcome {
            MessageOutcome::Handled(step) => (graph.log.steps[step].at.time, None),
            MessageOutcome::Lost(at, why) => (at, Some(why)),
            MessageOutcome::Outstanding => (sent, None),
        };
        Self {
            id: transmission.id,
            from: transmission.from,
            to: transmission.to,
            message: transmission.message.clone(),
            loss,
            start,
            has_timer: ready > start && matches!(wait_trigger, Some(Trigger::Timer(_))),
            ready,
            sent,
            end: end.max(sent),
            urgency,
            answers: completed_wait(graph, leg).map(|wait| AnswerCount {
                received: wait.answered.len() + 1,
                total: wait.among.len(),
            }),
        }
    }

    /// Returns how long the step waits for a timer or another event.
    pub fn wait(&self) -> Span {
        self.ready.since(self.start)
    }

    /// Returns how long the message waits for its sender's disk.
    pub fn disk_wait(&self) -> Span {
        self.sent.since(self.ready)
    }
}
