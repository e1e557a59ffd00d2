//! Puts the steps of a path into sentences. They name only what the record shows.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::{Color, Message};
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::{Mark, NodeId};
use kvs_process::status::{EntryState, ServerRole};
use kvs_process::store::invariant::Loss;
use kvs_process::store::{Names, Role};
use kvs_process::time::Span;

use super::progress::Progress;
use super::record::{Arrival, NodeStep, Record, SPREAD_WAIT_MAX, Trigger};
use super::walk::{Link, Purpose, Wait};
use super::{AnswerCount, PathEnd, PathStep, RequestPath, Urgency};
use crate::words::{counted, list, span};

/// With more receivers or replicas than this, a sentence gives their number and not their names.
const NAMED_MAX: usize = 2;
/// A message whose words have more characters than this is called by its kind.
const WORDS_MAX: usize = 40;

const SLOT: &str = "A **slot** is a position in the log, the order in which requests are executed. An outlined value \
                    is in the log, but hasn't been executed yet.";

/// The servers for which a reply has waited.
#[derive(Clone, Copy)]
enum Coordination {
    /// A server has counted answers. `count` describes the last round, and `last` sent its last answer.
    Answers { count: AnswerCount, last: NodeId, rounds: usize },
    /// This server has replied at once, although it has peers.
    Alone(NodeId),
    /// The key has only one server.
    OneCopy,
    /// The path has another shape, such as that of a chain.
    Other,
}

pub(super) struct Narrator<'a> {
    record: &'a Record<'a>,
    names: &'a Names,
}

impl<'a> Narrator<'a> {
    pub(super) fn new(record: &'a Record<'a>, names: &'a Names) -> Self {
        Self { record, names }
    }

    fn name(&self, node: NodeId) -> &str {
        self.names.name(node)
    }

    /// Tells a step: what its sender has waited for, what it sends, and what becomes of that.
    pub(super) fn sentence(&self, link: &Link, step: &PathStep) -> String {
        let arrival = self.record.messages[link.message].arrival;
        let handling = match arrival {
            Arrival::Handled(index) => Some(&self.record.steps[index]),
            Arrival::Lost(..) | Arrival::Outstanding => None,
        };
        let mut sentences = Vec::new();
        if let Some(wait) = link.wait {
            sentences.extend(self.wait(wait, step, arrival));
        }
        sentences.push(self.sending(link, step, handling));
        if step.has_timer && self.record.overtakes(link.message) {
            sentences.push("This copy overtakes the first one.".into());
        }
        match handling {
            Some(handling) => sentences.extend(self.effects(step, &handling.progress)),
            None => sentences.push(self.failure(step)),
        }
        sentences.extend(self.write_sent_with(link));
        sentences.join(" ")
    }

    /// Says what a step's message is for, and what its receiver makes of it.
    pub(super) fn detail(&self, link: &Link, step: &PathStep) -> String {
        let transmission = &self.record.messages[link.message];
        let receiver = self.name(transmission.to);
        let mut sentences = Vec::new();
        if let Some(wait) = link.wait
            && let Some(index) = self.record.steps[wait.ended_by].message()
            && index != link.message
        {
            let earlier = &self.record.messages[index].message;
            sentences.extend(definition(earlier).map(|words| format!("The previous message is {words}")));
        }
        sentences.extend(definition(&transmission.message).map(|words| format!("This message is {words}")));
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
        if let Arrival::Handled(index) = transmission.arrival {
            let handling = &self.record.steps[index];
            if self.record.steps.iter().position(|step| step.progress.entry.is_some()) == Some(index) {
                sentences.push(SLOT.into());
            }
            if handling.progress.has_siblings && link.purpose != Purpose::Copy {
                let client = self.name(self.record.client);
                sentences.push(format!("The put replaces only what {client} has seen. Other values stay as siblings."));
            }
            sentences.extend(handling.marks.first().map(|mark| format!("Event at {receiver}: {}.", mark.0)));
        }
        sentences.join(" ")
    }

    fn wait(&self, wait: Wait, step: &PathStep, arrival: Arrival) -> Vec<String> {
        let ending = &self.record.steps[wait.ended_by];
        let node = self.name(ending.node);
        let time = span(step.wait());
        let client = self.name(self.record.client);
        let mut sentences = Vec::new();
        match &ending.trigger {
            _ if self.record.root == Some(wait.ended_by) => {
                sentences.push(format!("{client} waits {time} for an earlier request to finish."));
            }
            Trigger::Message(_) if arrival == Arrival::Handled(wait.ended_by) => {
                sentences.push("The next message was not caused by this request.".into());
            }
            // The step has begun after this message was sent.
            _ if step.wait() == Span::ZERO => {}
            Trigger::Timer(_) if ending.node == self.record.client => {
                let waited = span(step.ready.since(self.record.called));
                sentences.push(match wait.hidden_attempts {
                    0 => format!("After {waited}, {client} still has no reply."),
                    count => format!("After {waited} and {}, there is still no reply.", counted(count, "more attempt")),
                });
            }
            Trigger::Timer(timer) => {
                let purpose = timer.label();
                sentences.push(format!("After {time}, a timer fires at {node} ({purpose})."));
            }
            Trigger::Boot => sentences.push(format!("After {time}, {node} restarts.")),
            Trigger::Message(index) => {
                let message = &self.record.messages[*index];
                let sender = self.name(message.from);
                sentences.push(format!("After {time}, {node} gets `{}` from {sender}.", message.message.kind()));
            }
            Trigger::Sync | Trigger::Input => sentences.push(format!("{time} pass.")),
        }
        let mut meanwhile = self.record.steps.iter().filter(|other| (step.start..step.ready).contains(&other.time));
        if let Some(elected) = meanwhile.rfind(|other| other.progress.is_elected)
            && let Some(role) = elected.progress.leading_role
        {
            sentences.push(format!("Meanwhile, {} has become the {}.", self.name(elected.node), role.name()));
        }
        sentences
    }

    fn sending(&self, link: &Link, step: &PathStep, handling: Option<&NodeStep>) -> String {
        let sender = self.name(step.from);
        let receivers = self.receivers(step, handling);
        if link.purpose == Purpose::Copy && self.record.messages[link.message].sent < step.start {
            return format!("{sender}'s `{}`, already on its way, reaches {receivers}.", step.message.kind());
        }
        let trigger = self.trigger_of(link);
        let action = if let Some(request) = step.message.as_request()
            && step.from == self.record.client
        {
            let mut earlier = self.record.messages[..link.message].iter().filter_map(|sent| sent.message.as_request());
            let is_retry = earlier.any(|other| other.id == request.id && other.op == request.op);
            if is_retry {
                format!("sends the request again, to {receivers}")
            } else {
                format!("sends `{}` to {receivers}", request.op)
            }
        } else if let Some(response) = step.message.as_response() {
            if trigger.is_some_and(|trigger| self.record.messages[trigger].message.as_response().is_some()) {
                format!("passes the reply on to {receivers}")
            } else {
                format!("replies `{}` to {receivers}", response.result)
            }
        } else if step.message.label().look().color == Color::Request {
            format!("forwards the request to {receivers}")
        } else {
            format!("sends {} to {receivers}", self.message(&step.message))
        };
        if step.disk_wait() > Span::ZERO {
            format!("{sender} waits for its disk and then {action}.")
        } else {
            format!("{sender} {action}.")
        }
    }

    /// Returns the message that the sender of a link has just handled.
    fn trigger_of(&self, link: &Link) -> Option<usize> {
        self.record.steps[self.record.messages[link.message].cause?].message()
    }

    /// Mentions the write that a server passes on as it replies. If that arrives before the reply, it gets no step.
    fn write_sent_with(&self, reply: &Link) -> Option<String> {
        let index = self.record.write_sent_with(reply.message)?;
        let sent = &self.record.messages[index];
        let mut receivers = self.record.other_receivers(index);
        receivers.push(sent.to);
        receivers.sort();
        let sender = self.name(sent.from);
        Some(format!("{sender} also sends {} to {}.", self.message(&sent.message), self.group(&receivers)))
    }

    fn message(&self, message: &Message) -> String {
        let words = self.names.replace_debug_ids(&message.label().brief());
        if words.chars().count() <= WORDS_MAX { format!("`{words}`") } else { format!("`{}`", message.kind()) }
    }

    fn is_participant(&self, node: NodeId) -> bool {
        self.record.tracker.has_role(node, ServerRole::Participant)
    }

    /// Returns the word for a server that stores the write.
    fn holder(&self, node: NodeId) -> &'static str {
        if self.is_participant(node) { "participant" } else { "replica" }
    }

    /// Names the receivers of a message. A single one is introduced if a request goes to it for a reason.
    fn receivers(&self, step: &PathStep, handling: Option<&NodeStep>) -> String {
        if step.to == step.from {
            return "itself".into();
        }
        let name = self.name(step.to);
        if !step.other_receivers.is_empty() && step.urgency != Urgency::Background {
            let mut all = step.other_receivers.clone();
            all.push(step.to);
            all.sort();
            return self.group(&all);
        }
        let is_request = step.message.label().look().color == Color::Request;
        let progress = match handling {
            Some(handling) if is_request => &handling.progress,
            _ => return name.into(),
        };
        let config = self.record.config;
        let is_from_same_shard = config.is_server(step.from) && config.home(step.from) == config.home(step.to);
        match (progress.leading_role, self.record.tracker.key()) {
            (Some(role), _) => format!("{name}, the {}", role.name()),
            (None, Some(key)) if progress.owns_key && !is_from_same_shard => {
                format!("{name}, because `{key}` hashes to its shard")
            }
            _ => name.into(),
        }
    }

    /// Returns `Tokyo and Lima`, or `3 acceptors`.
    fn group(&self, nodes: &[NodeId]) -> String {
        if nodes.len() <= NAMED_MAX {
            return list(nodes.iter().map(|node| self.name(*node).into()).collect());
        }
        let role = self.record.config.role(nodes[0]);
        let have_one_role = nodes.iter().all(|node| self.record.config.role(*node) == role);
        format!("{} {}", nodes.len(), plural(if have_one_role { role } else { Role::Server }))
    }

    fn failure(&self, step: &PathStep) -> String {
        let receiver = self.name(step.to);
        let subject = if step.other_receivers.is_empty() { "It".into() } else { format!("The one to {receiver}") };
        match step.loss {
            Some(Loss::Cut) => format!("{subject} is lost, because the link is cut."),
            Some(Loss::Down) => format!("{subject} is lost, because {receiver} is down."),
            Some(Loss::Overload) => format!("{subject} is dropped, because {receiver}'s queue is full."),
            Some(Loss::Random | Loss::Dropped) => format!("{subject} is lost on the way."),
            None => format!("{subject} is held up."),
        }
    }

    /// Says what a message has changed at its receiver.
    fn effects(&self, step: &PathStep, progress: &Progress) -> Vec<String> {
        let receiver = self.name(step.to);
        let mut sentences = Vec::new();
        if let Some(count) = step.answers {
            sentences.push(answers(receiver, count, step.purpose));
        }
        if let Some(role) = progress.leading_role
            && progress.is_elected
        {
            sentences.push(format!("{receiver} becomes the {}.", role.name()));
        }
        let subject = if sentences.is_empty() { receiver } else { "It" };
        let entry = match progress.entry {
            Some((slot, EntryState::Proposed | EntryState::Accepted)) => {
                Some(format!("puts the request into slot {slot} of its log"))
            }
            Some((slot, EntryState::Chosen)) => Some(format!("commits slot {slot}")),
            Some((slot, EntryState::Applied)) => Some(format!("executes slot {slot}")),
            Some((_, EntryState::Hole)) | None => None,
        };
        let stored = progress.stored.as_ref().map(|line| {
            if progress.is_held_back {
                format!("stores `{line}`, but doesn't show it to other clients yet")
            } else {
                format!("now has `{line}`")
            }
        });
        match (entry, stored) {
            (Some(entry), Some(stored)) => sentences.push(format!("{subject} {entry} and {stored}.")),
            (Some(only), None) | (None, Some(only)) => sentences.push(format!("{subject} {only}.")),
            (None, None) => {}
        }
        if step.urgency == Urgency::Background
            && let Some(replicas) = self.record.tracker.replica_count()
        {
            sentences.push(format!("That makes **{} of {replicas}** {}s.", progress.copies, self.holder(step.to)));
        }
        sentences
    }

    /// Says what the client has waited for, and what becomes of its write afterwards.
    pub(super) fn conclusion(&self, path: &RequestPath) -> String {
        let client = self.name(path.client);
        let (end, outcome, at) = match (&self.record.end, path.ending) {
            (Some((end, outcome)), PathEnd::Reply(at)) => (*end, outcome, at),
            (_, PathEnd::Timeout(at)) => {
                let time = span(at.since(path.called));
                return format!("**The request is stuck.** Unless something changes, {client} gives up after {time}.");
            }
            _ => {
                let time = span(self.record.until.since(path.called));
                return format!(
                    "**The request is stuck.** Unless something changes, there will still be no reply after {time}."
                );
            }
        };
        let result = match outcome {
            Outcome::Ok(response) => format!("gets `{response}`"),
            Outcome::Maybe | Outcome::MaybeClosed => "can't tell whether the write happened".into(),
            Outcome::Unavailable => "gets no value".into(),
        };
        let waits = waits(path);
        let mut conclusion = if waits.is_empty() {
            format!("{client} {result} without asking a server.")
        } else {
            format!("{client} {result} after {}. That took **{}**.", span(at.since(path.called)), list(waits))
        };
        let coordination = self.coordination(path);
        for sentence in [self.tell(coordination), self.spread(end)].into_iter().flatten() {
            conclusion = format!("{conclusion} {sentence}");
        }
        conclusion
    }

    fn coordination(&self, path: &RequestPath) -> Coordination {
        let needed: Vec<&PathStep> = path.steps.iter().filter(|step| step.purpose == Purpose::Progress).collect();
        let counts: Vec<(NodeId, AnswerCount)> =
            needed.iter().filter_map(|step| Some((step.from, step.answers?))).collect();
        if let Some(&(last, count)) = counts.last() {
            return Coordination::Answers { count, last, rounds: counts.len() };
        }
        if self.record.config.sites() == 1 {
            return Coordination::OneCopy;
        }
        match needed[..] {
            [request, reply] if path.steps_before_reply().count() == 2 && reply.wait() == Span::ZERO => {
                Coordination::Alone(request.to)
            }
            _ => Coordination::Other,
        }
    }

    /// Says for how many servers the reply has waited, if there are several that it could have waited for.
    fn tell(&self, coordination: Coordination) -> Option<String> {
        match coordination {
            Coordination::Answers { count: AnswerCount { got, of, .. }, last, rounds } => {
                let share = match of {
                    _ if got < of => format!("{got} of {of}"),
                    2 => "both".into(),
                    _ => format!("all {of}"),
                };
                let role = self.record.config.role(last);
                let servers = if self.is_participant(last) { "participants".into() } else { plural(role) };
                let rounds = if rounds > 1 { format!(" in each of {rounds} rounds") } else { String::new() };
                Some(format!("The reply needs **{share} {servers}**{rounds}."))
            }
            Coordination::Alone(server) => {
                Some(format!("{} doesn't wait for **any other server**.", self.name(server)))
            }
            Coordination::OneCopy | Coordination::Other => None,
        }
    }

    /// Says what a store gains and loses by waiting for these servers. None unless a write has been confirmed, or a
    /// read has asked a majority.
    pub(super) fn reason(&self, path: &RequestPath) -> Option<String> {
        let Some((_, Outcome::Ok(response))) = &self.record.end else { return None };
        match self.coordination(path) {
            Coordination::Answers { count: AnswerCount { got, of, .. }, .. } if got < of && 2 * got > of => {
                let consequence = if response.is_confirmation() {
                    format!("a later request that asks {got} of them reaches one that has this write")
                } else {
                    format!("this request sees every write that {got} of them have stored")
                };
                Some(format!(
                    "Any two groups of {got} out of {of} have a server in common, so {consequence}. The store also \
                     keeps working with {} down.",
                    counted(of - got, "server")
                ))
            }
            _ if !response.is_confirmation() => None,
            // A participant answers with a vote, before it has the write.
            Coordination::Answers { last, .. } if self.is_participant(last) => None,
            Coordination::Answers { count, .. } if count.got == count.of => Some(
                "If all servers have the write before the reply, it survives as long as any one of them does. \
                 The price is that the slowest one holds up the reply."
                    .into(),
            ),
            Coordination::Alone(server) if let Some(mark) = self.why_held_back() => Some(format!(
                "{} answers alone, so the reply is fast. The price is that other clients see the write later. \
                 Each replica {}.",
                self.name(server),
                mark.0
            )),
            Coordination::Alone(server) => Some(format!(
                "{0} answers alone, so the reply is fast and arrives even if the others can't be reached. The price is \
                 that for a while, only {0} knows about the write.",
                self.name(server)
            )),
            Coordination::OneCopy => Some(
                "Only one server has this key, so there is nobody to agree with. The price is that the key can't be \
                 read or written while that server is down."
                    .into(),
            ),
            Coordination::Answers { .. } | Coordination::Other => None,
        }
    }

    /// Returns the mark with which a replica has kept the write from its readers, if one has.
    fn why_held_back(&self) -> Option<Mark> {
        let mut holding = self.record.steps.iter().filter(|step| step.progress.is_held_back);
        holding.find_map(|step| step.marks.first().copied())
    }

    /// Says which replicas don't get the write, or else when the last one gets it, if that is after the reply.
    fn spread(&self, reply: usize) -> Option<String> {
        let record = self.record;
        let replied = record.steps[reply].time;
        let lacking = record.tracker.left_behind();
        if !lacking.is_empty() {
            let verb = if lacking.len() == 1 { "is" } else { "are" };
            let later = span(record.until.since(replied).min(SPREAD_WAIT_MAX));
            return Some(format!("{} {verb} still missing the write {later} later.", self.group(&lacking)));
        }
        let last = record.steps.iter().rfind(|step| step.progress.stored.is_some())?;
        let replicas = record.tracker.replica_count()?;
        if replicas == 1 || last.progress.copies < replicas || last.time <= replied {
            return None;
        }
        // A server with a log may have stored the write long before it executes it.
        let verb = if last.progress.entry.is_some() { "executes" } else { "gets" };
        Some(format!("The last {} {verb} the write {} later.", self.holder(last.node), span(last.time.since(replied))))
    }
}

fn answers(receiver: &str, count: AnswerCount, purpose: Purpose) -> String {
    let AnswerCount { got, of, includes_own } = count;
    let counting = if includes_own { "Counting itself, " } else { "" };
    let verdict = match purpose {
        Purpose::Progress if got < of => ", which is enough",
        Purpose::Progress => ", and it needs them all",
        Purpose::Attempt | Purpose::Copy => "",
    };
    format!("{counting}{receiver} has now heard from **{got} of {of}**{verdict}.")
}

/// Returns the parts of a path up to its reply: `4 messages in a row`, `1 disk sync`.
fn waits(path: &RequestPath) -> Vec<String> {
    let steps = || path.steps_before_reply();
    let mut waits = Vec::new();
    match steps().count() {
        0 => {}
        count @ 1..=2 => waits.push(counted(count, "message")),
        count => waits.push(format!("{count} messages in a row")),
    }
    let syncs = steps().filter(|step| step.disk_wait() > Span::ZERO).count();
    let timers = steps().filter(|step| step.has_timer).count();
    for (count, noun) in [(syncs, "disk sync"), (timers, "timer")] {
        if count > 0 {
            waits.push(counted(count, noun));
        }
    }
    waits
}

/// Returns the kind of a message with its purpose. None for requests and replies, and for a kind that its store doesn't
/// describe.
fn definition(message: &Message) -> Option<String> {
    let label = message.label();
    let look = label.look();
    let is_described = look.name == label.kind && !matches!(look.color, Color::Request | Color::Response);
    is_described.then(|| format!("**{}**: {}.", look.name, look.meaning))
}

fn plural(role: Role) -> String {
    match role {
        Role::Proxy => "proxies".into(),
        role => format!("{}s", role.title()),
    }
}
