//! Writes the captions for the steps of a request's path.
//!
//! Each step gets a main [sentence](Narrator::sentence) about what happens, and a [detail](Narrator::detail) with
//! background for the reader. Both are Markdown. They rely only on the recorded run and on how the store labels its
//! messages, so they work for any protocol.
//!
//! A `step` is a [`PathStep`]: one message on the path, with the wait before it. Its [`Leg`] locates that message in
//! the [`CausalGraph`], and `handling` is the [`NodeStep`] in which the receiver handles it.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::{Color, Message};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, ServerRole};
use kvs_process::store::invariant::LossReason;
use kvs_process::store::{Names, Role};
use kvs_process::time::Span;

use super::graph::{CausalGraph, MessageOutcome, NodeStep, Trigger};
use super::progress::{RequestEntry, StepProgress};
use super::walk::{Leg, LegPurpose, Wait};
use super::{AnswerCount, PathStep, Urgency};
use crate::words::{counted, list, span};

/// With more receivers or replicas than this, a sentence gives their number and not their names.
const NAMED_MAX: usize = 2;
/// If the label of a message has more characters than this, a sentence only names the kind of the message.
const LABEL_LENGTH_MAX: usize = 40;

/// Explains the word "slot" to the reader. It is shown once, in the step in which the request first enters a log.
const SLOT_DEFINITION: &str = "A **slot** is a position in the log, the order in which requests are executed. An \
                               outlined value is in the log, but hasn't been executed yet.";

/// Puts a request's path into words.
pub(super) struct Narrator<'a> {
    pub(super) graph: &'a CausalGraph<'a>,
    pub(super) names: &'a Names,
}

impl Narrator<'_> {
    pub(super) fn name(&self, node: NodeId) -> &str {
        self.names.name(node)
    }

    /// Describes a step: what the sender has waited for, what it sends, and what becomes of the message.
    pub(super) fn sentence(&self, leg: &Leg, step: &PathStep) -> String {
        let outcome = self.graph.messages[leg.message].outcome;
        let handling = match outcome {
            MessageOutcome::Handled(index) => Some(&self.graph.steps[index]),
            MessageOutcome::Lost(..) | MessageOutcome::Outstanding => None,
        };

        let mut sentences = Vec::new();
        if let Some(wait) = leg.wait {
            if let Some(sentence) = self.describe_wait(wait, step, outcome) {
                sentences.push(sentence);
            }
            if let Some(sentence) = self.describe_election_during_wait(step) {
                sentences.push(sentence);
            }
        }
        sentences.push(self.describe_sending(leg, step, handling));
        if step.has_timer && self.graph.overtakes(leg.message) {
            sentences.push("This copy overtakes the first one.".into());
        }
        match handling {
            Some(handling) => sentences.extend(self.describe_effects(step, &handling.progress)),
            None => sentences.push(self.describe_loss(step)),
        }
        if let Some(sentence) = self.describe_write_sent_with(leg) {
            sentences.push(sentence);
        }
        sentences.join(" ")
    }

    /// Says what a step's message is for, and what its receiver makes of it.
    pub(super) fn detail(&self, leg: &Leg, step: &PathStep) -> String {
        let transmission = &self.graph.messages[leg.message];
        let receiver = self.name(transmission.to);
        let mut sentences = Vec::new();
        if let Some(wait) = leg.wait
            && let Some(index) = self.graph.steps[wait.ended_by].message()
            && index != leg.message
            && let Some(definition) = definition(&self.graph.messages[index].message)
        {
            sentences.push(format!("The previous message is {definition}"));
        }
        if let Some(definition) = definition(&transmission.message) {
            sentences.push(format!("This message is {definition}"));
        }

        if step.answers.is_some() && !step.other_receivers.is_empty() {
            sentences.push("Every server sends this to all the others. The bold arrow is the last one needed.".into());
        }
        if let Some(request) = transmission.message.as_request()
            && let KVSOperation::PutIf(key, _, version) = &request.op
        {
            sentences.push(format!(
                "{receiver} accepts this put only if `{key}` is still at v{version}, and then increments the version. \
                 So no client overwrites a value that it hasn't seen."
            ));
        }

        if let MessageOutcome::Handled(index) = transmission.outcome {
            let handling = &self.graph.steps[index];
            let first_logged = self.graph.steps.iter().position(|other| other.progress.entry.is_some());
            if first_logged == Some(index) {
                sentences.push(SLOT_DEFINITION.into());
            }
            if handling.progress.has_siblings && leg.purpose != LegPurpose::Replication {
                let client = self.name(self.graph.client);
                sentences.push(format!(
                    "The put replaces only what {client} has seen. Other values stay as siblings."
                ));
            }
            if let Some(mark) = handling.marks.first() {
                sentences.push(format!("Event at {receiver}: {}.", mark.0));
            }
        }
        sentences.join(" ")
    }

    /// Describes the event that ends the wait before a step's message.
    fn describe_wait(&self, wait: Wait, step: &PathStep, outcome: MessageOutcome) -> Option<String> {
        let ending = &self.graph.steps[wait.ended_by];
        let node = self.name(ending.node);
        let time = span(step.wait());
        let client = self.name(self.graph.client);

        if self.graph.root == Some(wait.ended_by) {
            return Some(format!("{client} waits {time} for an earlier request to finish."));
        }
        if ending.message().is_some() && outcome == MessageOutcome::Handled(wait.ended_by) {
            return Some("The next message was not caused by this request.".into());
        }
        if step.wait() == Span::ZERO {
            // The wait was already over when the previous step ended, so the reader doesn't see it.
            return None;
        }

        Some(match &ending.trigger {
            Trigger::Timer(_) if ending.node == self.graph.client => {
                let waited = span(step.ready.since(self.graph.called));
                match wait.hidden_attempts {
                    0 => format!("After {waited}, {client} still has no reply."),
                    count => format!(
                        "After {waited} and {}, there is still no reply.",
                        counted(count, "more attempt")
                    ),
                }
            }
            Trigger::Timer(timer) => format!("After {time}, a timer fires at {node} ({}).", timer.label()),
            Trigger::Boot => format!("After {time}, {node} restarts."),
            Trigger::Message(index) => {
                let transmission = &self.graph.messages[*index];
                let sender = self.name(transmission.from);
                format!(
                    "After {time}, {node} gets `{}` from {sender}.",
                    transmission.message.kind()
                )
            }
            Trigger::Sync | Trigger::Input => format!("{time} pass."),
        })
    }

    fn describe_election_during_wait(&self, step: &PathStep) -> Option<String> {
        let wait = step.start..step.ready;
        let elected = self
            .graph
            .steps
            .iter()
            .rfind(|other| wait.contains(&other.time) && other.progress.is_elected)?;
        let role = elected.progress.leading_role?;
        Some(format!(
            "Meanwhile, {} has become the {}.",
            self.name(elected.node),
            role.name()
        ))
    }

    /// Says who sends what to whom. `handling` is the receiver's step, if the message arrives.
    fn describe_sending(&self, leg: &Leg, step: &PathStep, handling: Option<&NodeStep>) -> String {
        let sender = self.name(step.from);
        let receivers = self.name_receivers(step, handling);
        if leg.purpose == LegPurpose::Replication && self.graph.messages[leg.message].sent < step.start {
            return format!(
                "{sender}'s `{}`, already on its way, reaches {receivers}.",
                step.message.kind()
            );
        }

        let action = self.sending_clause(leg, step, &receivers);
        if step.disk_wait() > Span::ZERO {
            format!("{sender} waits for its disk and then {action}.")
        } else {
            format!("{sender} {action}.")
        }
    }

    /// Says what the sender does, without a subject, as in "forwards the request to S1".
    fn sending_clause(&self, leg: &Leg, step: &PathStep, receivers: &str) -> String {
        if let Some(request) = step.message.as_request()
            && step.from == self.graph.client
        {
            let mut earlier = self.graph.messages[..leg.message]
                .iter()
                .filter_map(|sent| sent.message.as_request());
            let is_retry = earlier.any(|other| other.id == request.id && other.op == request.op);
            if is_retry {
                format!("sends the request again, to {receivers}")
            } else {
                format!("sends `{}` to {receivers}", request.op)
            }
        } else if let Some(response) = step.message.as_response() {
            if self.trigger_of(leg).and_then(Message::as_response).is_some() {
                format!("passes the reply on to {receivers}")
            } else {
                format!("replies `{}` to {receivers}", response.result)
            }
        } else if carries_request(&step.message) {
            format!("forwards the request to {receivers}")
        } else {
            format!("sends {} to {receivers}", self.quote(&step.message))
        }
    }

    /// Returns the incoming message that made a node send `leg.message`, if any.
    fn trigger_of(&self, leg: &Leg) -> Option<&Message> {
        let cause = self.graph.messages[leg.message].cause?;
        let trigger = self.graph.steps[cause].message()?;
        Some(&self.graph.messages[trigger].message)
    }

    /// If a server sends the write to other replicas as it replies, returns a sentence that says so. A replication
    /// message that arrives before the reply has no step on the path, so it would otherwise go unmentioned.
    fn describe_write_sent_with(&self, reply: &Leg) -> Option<String> {
        let index = self.graph.write_sent_with(reply.message)?;
        let sent = &self.graph.messages[index];
        let mut receivers = self.graph.other_receivers(index);
        receivers.push(sent.to);
        receivers.sort();
        let sender = self.name(sent.from);
        Some(format!(
            "{sender} also sends {} to {}.",
            self.quote(&sent.message),
            self.name_group(&receivers)
        ))
    }

    /// Puts a message in backticks. A long message is reduced to its kind.
    fn quote(&self, message: &Message) -> String {
        let words = self.names.replace_debug_ids(&message.label().brief());
        if words.chars().count() <= LABEL_LENGTH_MAX {
            format!("`{words}`")
        } else {
            format!("`{}`", message.kind())
        }
    }

    /// Whether a server is a participant in two-phase commit.
    pub(super) fn is_participant(&self, node: NodeId) -> bool {
        self.graph.tracker.has_role(node, ServerRole::Participant)
    }

    /// Returns the word for a server that stores the write.
    pub(super) fn replica_noun(&self, node: NodeId) -> &'static str {
        if self.is_participant(node) {
            "participant"
        } else {
            "replica"
        }
    }

    /// Names the receivers of a message. For a request, adds why it goes there, as in `S1, the leader`.
    fn name_receivers(&self, step: &PathStep, handling: Option<&NodeStep>) -> String {
        if step.to == step.from {
            return "itself".into();
        }
        let name = self.name(step.to);
        if !step.other_receivers.is_empty() && step.urgency != Urgency::Background {
            let mut all = step.other_receivers.clone();
            all.push(step.to);
            all.sort();
            return self.name_group(&all);
        }

        let progress = match handling {
            Some(handling) if carries_request(&step.message) => &handling.progress,
            _ => return name.into(),
        };
        let config = self.graph.config;
        let is_from_same_shard =
            config.is_server(step.from) && config.home_shard(step.from) == config.home_shard(step.to);
        match (progress.leading_role, self.graph.tracker.key()) {
            (Some(role), _) => format!("{name}, the {}", role.name()),
            (None, Some(key)) if progress.owns_key && !is_from_same_shard => {
                format!("{name}, because `{key}` hashes to its shard")
            }
            _ => name.into(),
        }
    }

    /// Refers to a few nodes by name, as in `Tokyo and Lima`, and to a larger group by its size and role, as in
    /// `3 acceptors`.
    pub(super) fn name_group(&self, nodes: &[NodeId]) -> String {
        if nodes.len() <= NAMED_MAX {
            return list(nodes.iter().map(|node| self.name(*node).into()).collect());
        }
        let role = self.graph.config.role(nodes[0]);
        let have_one_role = nodes.iter().all(|node| self.graph.config.role(*node) == role);
        format!(
            "{} {}",
            nodes.len(),
            plural(if have_one_role { role } else { Role::Server })
        )
    }

    fn describe_loss(&self, step: &PathStep) -> String {
        let receiver = self.name(step.to);
        let subject = if step.other_receivers.is_empty() {
            "It".into()
        } else {
            format!("The one to {receiver}")
        };
        match step.loss {
            Some(LossReason::Cut) => format!("{subject} is lost, because the link is cut."),
            Some(LossReason::Down) => format!("{subject} is lost, because {receiver} is down."),
            Some(LossReason::Overload) => format!("{subject} is dropped, because {receiver}'s queue is full."),
            Some(LossReason::Random | LossReason::Dropped) => format!("{subject} is lost on the way."),
            None => format!("{subject} is held up."),
        }
    }

    /// Says what a message has changed at its receiver.
    fn describe_effects(&self, step: &PathStep, progress: &StepProgress) -> Vec<String> {
        let receiver = self.name(step.to);
        let mut sentences = Vec::new();
        if let Some(count) = step.answers {
            sentences.push(describe_answers(receiver, count, step.purpose));
        }
        if let Some(role) = progress.leading_role
            && progress.is_elected
        {
            sentences.push(format!("{receiver} becomes the {}.", role.name()));
        }

        let subject = if sentences.is_empty() { receiver } else { "It" };
        if let Some(clause) = progress_clause(progress) {
            sentences.push(format!("{subject} {clause}."));
        }

        if step.urgency == Urgency::Background
            && let Some(replicas) = self.graph.tracker.replica_count()
        {
            sentences.push(format!(
                "That makes **{} of {replicas}** {}s.",
                progress.copies,
                self.replica_noun(step.to)
            ));
        }
        sentences
    }
}

/// Whether a message is a client's request or forwards one. Every protocol forwards requests with its own message
/// types, so we recognize them by the color in which they are drawn.
fn carries_request(message: &Message) -> bool {
    message.label().look().color == Color::Request
}

/// Says how the request changes a server's log and data, as in "executes slot 3 and now has `x = 1`".
fn progress_clause(progress: &StepProgress) -> Option<String> {
    let entry = progress.entry.and_then(|RequestEntry { slot, state }| match state {
        EntryState::Proposed | EntryState::Accepted => Some(format!("puts the request into slot {slot} of its log")),
        EntryState::Chosen => Some(format!("commits slot {slot}")),
        EntryState::Applied => Some(format!("executes slot {slot}")),
        EntryState::Hole => None,
    });
    let stored = progress.stored.as_ref().map(|line| {
        if progress.is_held_back {
            format!("stores `{line}`, but doesn't show it to other clients yet")
        } else {
            format!("now has `{line}`")
        }
    });
    match (entry, stored) {
        (Some(entry), Some(stored)) => Some(format!("{entry} and {stored}")),
        (entry, stored) => entry.or(stored),
    }
}

fn describe_answers(receiver: &str, count: AnswerCount, purpose: LegPurpose) -> String {
    let counting = if count.includes_own { "Counting itself, " } else { "" };
    let verdict = match purpose {
        LegPurpose::Progress if count.received < count.total => ", which is enough",
        LegPurpose::Progress => ", and it needs them all",
        LegPurpose::Attempt | LegPurpose::Replication => "",
    };
    format!(
        "{counting}{receiver} has now heard from **{} of {}**{verdict}.",
        count.received, count.total
    )
}

/// Explains what a kind of message is for. Returns `None` for requests and replies, and for kinds that the store
/// doesn't document.
fn definition(message: &Message) -> Option<String> {
    let label = message.label();
    let look = label.look();
    let is_described = look.name == label.kind && !matches!(look.color, Color::Request | Color::Response);
    is_described.then(|| format!("**{}**: {}.", look.name, look.meaning))
}

pub(super) fn plural(role: Role) -> String {
    match role {
        Role::Proxy => "proxies".into(),
        role => format!("{}s", role.title()),
    }
}
