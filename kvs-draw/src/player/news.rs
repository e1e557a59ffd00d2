//! Tells the messages that a reader should follow from the routine ones, such as heartbeats.
//!
//! Whether a periodic message is news is not guessed: it is delivered to a copy of its receiver.

use std::sync::{Arc, Weak};

use kvs_process::data::SortedMap;
use kvs_process::message::{Color, Message, Routine};
use kvs_process::model::{ClientId, Key, RequestId, Value, Write};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::Node;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::TraceEvent;
use kvs_sim::world::{Envelope, MessageStatus};

use super::Player;

/// How many of the latest operations are searched for writes.
const OPERATIONS_MAX: usize = 60;
/// How many operations of open traffic may lie between them.
const CROWD_MAX: usize = 3_000;
/// How many of the latest writes messages are asked about.
const CARRIED_MAX: usize = 8;
/// How many of the latest trace entries are searched for the message that another one answers.
const ENTRIES_MAX: usize = 300;
/// How many servers are asked for their values.
const SERVERS_MAX: usize = 5;
/// With more messages in flight than this, a run counts as busy.
const IN_FLIGHT_MAX: usize = 100;
/// How long the stage shows a lost message, in simulated time.
pub(crate) const LOSS_SHOWN: Span = Span::from_ms(45);

/// What the network is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Activity {
    /// No message is on its way.
    Idle,
    /// All messages on their way are routine.
    Routine,
    /// The only news are acknowledgments, refusals, and messages that wait for a disk.
    Minor,
    /// A message is on its way that a reader should follow.
    Busy,
}

/// Remembers which periodic messages would change their receivers. A run has many frames between two events.
#[derive(Default)]
pub(super) struct Previews(SortedMap<Sequence, Preview>);

#[derive(Clone)]
struct Preview {
    /// The state of the receiver for which the answer holds.
    receiver: Weak<Node>,
    changes_receiver: bool,
}

/// A message with its ends.
#[derive(Clone, Copy)]
pub(crate) struct Sent<'a> {
    pub(crate) id: Sequence,
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) message: &'a Message,
    /// When it was sent, or else lost.
    pub(crate) at: Time,
}

impl<'a> Sent<'a> {
    pub(crate) fn of(id: Sequence, envelope: &'a Envelope) -> Self {
        Self { id, from: envelope.from, to: envelope.to, message: &envelope.message, at: envelope.sent }
    }
}

/// The latest writes of a run, with which messages are compared.
pub(crate) struct News<'a> {
    player: &'a Player,
    /// The writes with their clients, the newest first.
    writes: Vec<(Write, NodeId)>,
    /// Whether there is open traffic. Then only the requests and writes of people are news.
    has_crowd: bool,
}

impl<'a> News<'a> {
    pub(crate) fn new(player: &'a Player) -> Self {
        let mut writes = Vec::new();
        let latest = || player.history().latest(player.now());
        let has_crowd = latest().take(OPERATIONS_MAX).any(|operation| is_of_crowd(operation.id));
        for operation in latest().take(CROWD_MAX).filter(|it| !is_of_crowd(it.id)).take(OPERATIONS_MAX) {
            if operation.ended.as_ref().is_some_and(|ended| ended.at <= player.now() && ended.outcome.is_refused()) {
                continue;
            }
            let op = operation.op();
            let puts = op.puts();
            if puts.is_empty() {
                writes.extend(op.written().and_then(|key| Write::of(op, key)).map(|write| (write, operation.client())));
            }
            for (key, value) in puts {
                writes.push((Write { key: key.clone(), value: Some(value.clone()) }, operation.client()));
            }
        }
        Self { player, writes, has_crowd }
    }

    /// Returns the client that wrote this value. None if that client has written the key again since.
    pub(crate) fn writer_of(&self, key: &Key, value: &Value) -> Option<NodeId> {
        let of_key = || self.writes.iter().filter(|(write, _)| write.key == *key);
        let (write, writer) = of_key().find(|(write, _)| write.value.as_ref() == Some(value))?;
        let (last, _) = of_key().find(|(_, client)| client == writer)?;
        (last == write || self.is_added(key, value)).then_some(*writer)
    }

    /// Whether a server keeps a value beside others, as in a set, so that a later write hasn't replaced it.
    fn is_added(&self, key: &Key, value: &Value) -> bool {
        let servers = self.player.config().server_ids().take(SERVERS_MAX);
        let mut reads = servers.filter_map(|server| Some(self.player.world().node(server).as_server()?.read(key)));
        reads.any(|read| read.values().is_some_and(|values| values.len() > 1 && values.contains(value)))
    }

    /// Returns a write in a message, and its client: the newest one that the receiver lacks, or else the newest of all.
    pub(crate) fn write_in(&self, message: &Message, receiver: NodeId) -> Option<&(Write, NodeId)> {
        let label = message.label();
        let carried = || self.writes.iter().take(CARRIED_MAX).filter(|(write, _)| label.carries(write));
        carried().find(|(write, _)| !self.has(receiver, write)).or_else(|| carried().next())
    }

    /// Whether a message only says that its sender is up, repeats what its receiver has got, or is another attempt at a
    /// receiver that can't be reached.
    pub(crate) fn is_routine(&self, sent: Sent<'_>) -> bool {
        let Sent { from, to, message, at, .. } = sent;
        if self.has_crowd {
            let request = message.as_request().map(|request| request.id).or_else(|| Some(message.as_response()?.id));
            return request.map_or_else(|| self.write_in(message, to).is_none(), is_of_crowd);
        }
        let world = self.player.world();
        if (world.is_cut(from, to) || !world.is_up(to)) && self.was_lost_before((from, to), message, at) {
            return true;
        }
        match message.label().look().routine {
            Routine::Never => message.as_request().is_some_and(|request| {
                let last = self.last_delivered((from, to), at).and_then(Message::as_request);
                last.is_some_and(|last| last.id == request.id)
            }),
            Routine::AsReply => self.last_delivered((to, from), at).is_some_and(Message::is_periodic),
            Routine::Always | Routine::OnceKnown => !self.changes_receiver(sent),
        }
    }

    /// Whether a message would change what the stage shows of its receiver, if it arrived now.
    fn changes_receiver(&self, sent: Sent<'_>) -> bool {
        let world = self.player.world();
        if !world.is_up(sent.to) {
            return false;
        }
        // A node that is referred to, even weakly, moves to a new address when it takes a step.
        let before = world.node(sent.to);
        let receiver = Arc::downgrade(before);
        let Previews(previews) = &mut *self.player.previews.borrow_mut();
        if let Some(preview) = previews.get(&sent.id)
            && preview.receiver.ptr_eq(&receiver)
        {
            return preview.changes_receiver;
        }
        let after = world.after_receiving(sent.from, sent.to, sent.message);
        let values = |node: &Node| node.as_server().map(Server::lines);
        let changes_receiver =
            before.status().snapshot() != after.status().snapshot() || values(before) != values(&after);
        if previews.len() > 2 * IN_FLIGHT_MAX {
            previews.clear();
        }
        previews.insert(sent.id, Preview { receiver, changes_receiver });
        changes_receiver
    }

    /// Whether a message of the same kind was lost on a link after the last input, and before this instant.
    fn was_lost_before(&self, link: (NodeId, NodeId), message: &Message, instant: Time) -> bool {
        let recent = self.player.trace().iter().rev().take(ENTRIES_MAX);
        let mut since_input = recent.take_while(|entry| !matches!(entry.what, TraceEvent::Did(_)));
        since_input.any(|entry| match &entry.what {
            TraceEvent::Lost { from, to, message: lost, .. } if (*from, *to) == link && entry.time < instant => {
                lost.kind() == message.kind() && lost.label().is_idle == message.label().is_idle
            }
            _ => false,
        })
    }

    fn has(&self, node: NodeId, write: &Write) -> bool {
        let server = self.player.world().node(node).as_server();
        server.is_some_and(|server| write.is_in(server.read(&write.key).values().unwrap_or_default()))
    }

    fn last_delivered(&self, link: (NodeId, NodeId), until: Time) -> Option<&'a Message> {
        let recent = self.player.trace().iter().rev().take(ENTRIES_MAX);
        recent.filter(|entry| entry.time <= until).find_map(|entry| match &entry.what {
            TraceEvent::Delivered { from, to, message, .. } if (*from, *to) == link => Some(message),
            _ => None,
        })
    }

    pub(super) fn activity(&self) -> Activity {
        let in_flight = self.player.world().in_flight();
        if in_flight.len() > IN_FLIGHT_MAX {
            return Activity::Busy;
        }
        let mut activity = Activity::Idle;
        for (id, status, envelope) in in_flight {
            if activity == Activity::Busy {
                return activity;
            }
            let own = self.activity_of(Sent::of(id, envelope));
            match status {
                MessageStatus::Travelling(_) => activity = activity.max(own),
                MessageStatus::Parked => activity = activity.max(own.min(Activity::Minor)),
                MessageStatus::Held => {}
            }
        }
        let now = self.player.now();
        for entry in self.player.trace().iter().rev().take_while(|entry| now.since(entry.time) < LOSS_SHOWN) {
            if let TraceEvent::Lost { id, from, to, ref message, .. } = entry.what
                && activity < Activity::Busy
            {
                activity = activity.max(self.activity_of(Sent { id, from, to, message, at: entry.time }));
            }
        }
        activity
    }

    fn activity_of(&self, sent: Sent<'_>) -> Activity {
        if self.is_routine(sent) {
            return Activity::Routine;
        }
        match sent.message.label().look().color {
            Color::Ack | Color::Rejection => Activity::Minor,
            _ => Activity::Busy,
        }
    }
}

/// Whether a request belongs to open traffic. Those stand for a crowd, and not for the person who sends them.
pub(crate) fn is_of_crowd(id: RequestId) -> bool {
    id.client.session >= ClientId::FIRST_OPEN_SESSION
}
