//! Follows one request through a store, as distributed tracing does.
//!
//! The **critical path** of a request is the chain of messages, disk syncs and timers that its reply has to wait for.
//! Every step of a node has exactly one trigger, so the path can be found by walking back from the reply. This takes no
//! knowledge of the protocol, and works for a user's own store, too.
//!
//! 1. `record` simulates the run from the call on, and notes which step has caused which. `progress` says how far the
//!    request has got at a server.
//! 2. `walk` finds the path among those steps. Where a timer had to fire, it adds the attempt that had failed before.
//!    If the store replies before all replicas have a write, it adds the messages that bring it to the others.
//! 3. `answers` counts the answers for which a server has waited, and `words` puts each step into a sentence.

mod answers;
mod progress;
mod record;
mod walk;
mod words;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::store::invariant::{Loss, Sequence};
use kvs_process::time::{Span, Time};

pub use self::answers::AnswerCount;
use self::record::{Arrival, NodeStep, Record, Trigger};
use self::walk::{Link, Purpose};
use self::words::Narrator;
use crate::{Recording, Replay};

/// The way of one request through a store, if the run gets no inputs but those of its recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestPath {
    /// The client.
    pub client: NodeId,
    /// The operation that it has called.
    pub op: KVSOperation,
    /// The time of the call.
    pub called: Time,
    /// The steps, in order. Each begins when the previous one ends.
    pub steps: Vec<PathStep>,
    /// How the request ends for its client.
    pub ending: PathEnd,
    /// A sentence or two about the whole path: what the client has waited for, or that the request is stuck.
    pub conclusion: String,
    /// Why the client has waited for these servers and no others, in a sentence or two. It may be empty.
    pub reason: String,
    /// All messages that the request has caused, also those that are not on the path.
    caused: SortedSet<Sequence>,
}

/// How a request ends for its client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PathEnd {
    /// It gets a reply at this time. The reply may be a refusal.
    Reply(Time),
    /// It gives up at this time.
    Timeout(Time),
    /// It still waits at the end of the part of the run that was simulated.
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
    /// The other nodes to which the sender sends a message of this kind at the same time.
    pub other_receivers: Vec<NodeId>,
    /// The senders and receivers of messages that belong to this step, but are not on the path: the copies for the
    /// other receivers, the answers that are counted with this one, and those that bring the write to a replica
    /// meanwhile.
    pub side_messages: Vec<(NodeId, NodeId)>,
    /// Why the message is lost, if it is.
    pub loss: Option<Loss>,
    /// When the previous step has ended.
    pub start: Time,
    /// Whether the wait from `start` to `ready` ends with a timer.
    pub has_timer: bool,
    /// When the sender has made the message.
    pub ready: Time,
    /// When the message has left the sender.
    pub sent: Time,
    /// When it takes effect, or is lost. For a message that is held, the time at which it was sent.
    pub end: Time,
    /// Its meaning for the reply.
    pub urgency: Urgency,
    /// The answers that the receiver has with this one, if it has asked several servers.
    pub answers: Option<AnswerCount>,
    /// The caption of the step, in a few short sentences. Requests and values are in backticks.
    pub sentence: String,
    /// The purpose of the message, and the facts that its receiver has reported. It may be empty.
    pub detail: String,
    purpose: Purpose,
}

/// Says whether the reply waits for a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Urgency {
    /// If the message took a little longer, so would the reply.
    Critical,
    /// The request has to wait for a timer, a busy disk or another event anyway, so a small delay changes nothing.
    Slack,
    /// The client already has its reply. The message brings the write to another replica.
    Background,
}

impl RequestPath {
    /// Follows the call that is the next input of a replay. Simulates at most 30 s up to the reply, 10 s after it, and
    /// 10,000 events in all.
    ///
    /// Returns None if the next step of the replay is no call.
    pub fn find(replay: Replay, recording: &Recording) -> Option<Self> {
        let record = Record::new(replay, recording)?;
        let names = Names::new(&recording.config);
        let narrator = Narrator::new(&record, &names);
        let links = walk::links(&record);
        let critical = record.critical_messages();
        let mut steps: Vec<PathStep> = Vec::new();
        for link in &links {
            let start = steps.last().map_or(record.called, |previous| previous.end);
            let urgency = match link.purpose {
                Purpose::Copy => Urgency::Background,
                _ if critical.contains(&link.message) => Urgency::Critical,
                _ => Urgency::Slack,
            };
            let mut step = PathStep::new(&record, link, start, urgency);
            step.sentence = narrator.sentence(link, &step);
            step.detail = narrator.detail(link, &step);
            step.side_messages = side_messages(&record, link, &step);
            steps.push(step);
        }
        let mut path = Self {
            client: record.client,
            op: record.op.clone(),
            called: record.called,
            steps,
            ending: PathEnd::of(&record),
            conclusion: String::new(),
            reason: String::new(),
            caused: record.caused_messages().collect(),
        };
        path.conclusion = narrator.conclusion(&path);
        path.reason = narrator.reason(&path).unwrap_or_default();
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

    /// Whether the request has caused this message, directly or through others.
    pub fn has_caused(&self, id: Sequence) -> bool {
        self.caused.contains(&id)
    }
}

/// Returns the ends of a step's [side messages](PathStep::side_messages). Only those count that arrive.
fn side_messages(record: &Record<'_>, link: &Link, step: &PathStep) -> Vec<(NodeId, NodeId)> {
    if link.purpose == Purpose::Copy {
        return Vec::new();
    }
    let mut indices = record.other_copies(link.message);
    if step.answers.is_some() {
        indices.extend(answers::earlier(record, link));
    }
    let meanwhile = record.steps.iter().filter(|other| step.start < other.time && other.time < step.end);
    indices.extend(meanwhile.filter(|other| other.progress.stored.is_some()).filter_map(NodeStep::message));

    let messages = indices.into_iter().map(|index| &record.messages[index]);
    let arrived = messages.filter(|message| matches!(message.arrival, Arrival::Handled(_)));
    let ends: SortedSet<(NodeId, NodeId)> = arrived.map(|message| (message.from, message.to)).collect();
    ends.into_iter().filter(|(from, to)| from != to && (*from, *to) != (step.from, step.to)).collect()
}

impl PathEnd {
    fn of(record: &Record<'_>) -> Self {
        let Some((index, outcome)) = &record.end else { return Self::Pending };
        let last = &record.steps[*index];
        // A client may also conclude from a reply that it can't know the outcome.
        if last.message().is_some() || matches!(outcome, Outcome::Ok(_)) {
            Self::Reply(last.time)
        } else {
            Self::Timeout(last.time)
        }
    }
}

impl PathStep {
    /// Creates a step without its words.
    fn new(record: &Record<'_>, link: &Link, start: Time, urgency: Urgency) -> Self {
        let transmission = &record.messages[link.message];
        // A message that the request hasn't caused may have been on its way before the step began.
        let ready = link.ready.max(start);
        let sent = transmission.sent.max(ready);
        let wait_trigger = link.wait.map(|wait| &record.steps[wait.ended_by].trigger);
        let (end, loss) = match transmission.arrival {
            Arrival::Handled(step) => (record.steps[step].time, None),
            Arrival::Lost(at, why) => (at, Some(why)),
            Arrival::Outstanding => (sent, None),
        };
        Self {
            id: transmission.id,
            from: transmission.from,
            to: transmission.to,
            message: transmission.message.clone(),
            other_receivers: record.other_receivers(link.message),
            side_messages: Vec::new(),
            loss,
            start,
            has_timer: ready > start && wait_trigger.is_some_and(|trigger| matches!(trigger, Trigger::Timer(_))),
            ready,
            sent,
            end: end.max(sent),
            urgency,
            answers: answers::count(record, link),
            sentence: String::new(),
            detail: String::new(),
            purpose: link.purpose,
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
