//! Separates the messages that deserve the reader's attention from *routine* ones, such as heartbeats.
//!
//! The player speeds up while all messages are routine, and pictures draw those less prominently. The kind of a message
//! isn't enough to decide, because even a heartbeat can announce a new leader. So a periodic message is delivered to a
//! copy of its receiver, to see whether anything would change.
//!
//! *Open traffic* is a stream of generated requests that loads the store. While it runs, only messages about the other,
//! hand-made requests are interesting.

use std::sync::{Arc, Weak};

use kvs_process::data::SortedMap;
use kvs_process::message::{Color, Message, Routine};
use kvs_process::model::{ClientId, Key, RequestId, Value, Write};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::Node;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::world::{Envelope, MessageStatus};
use kvs_sim::{TraceEntry, TraceEvent};

use super::Player;

/// How many of the latest operations are searched for writes.
const OPERATIONS_MAX: usize = 60;
/// How far back that search goes, counting the operations of open traffic that it skips.
const SCANNED_OPERATIONS_MAX: usize = 3_000;
/// How many of the latest writes are looked for in a message.
const CARRIED_WRITES_MAX: usize = 8;
/// How many of the latest trace entries are searched for earlier messages on a link.
const ENTRIES_MAX: usize = 300;
/// How many servers are checked for whether they still have a value.
const SERVERS_MAX: usize = 5;
/// With more messages in flight than this, the network counts as busy, whatever the messages are.
const IN_FLIGHT_MAX: usize = 100;
/// The cache of previews is cleared when it grows beyond this size.
const PREVIEWS_MAX: usize = 2 * IN_FLIGHT_MAX;
/// How long a lost message stays visible, in simulated time.
pub(crate) const LOSS_SHOWN: Span = Span::from_ms(45);

/// How much there is to see on the network, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum NetworkActivity {
    /// No message is in flight.
    Idle,
    /// All messages in flight are routine.
    Routine,
    /// Besides routine messages, there are only acknowledgments, refusals, and messages that wait for a disk.
    Minor,
    /// An interesting message is in flight.
    Busy,
}

/// Caches whether delivering a message would change its receiver, because many frames are drawn between two events.
pub(super) type DeliveryPreviews = SortedMap<Sequence, DeliveryPreview>;

#[derive(Clone)]
pub(super) struct DeliveryPreview {
    /// The state of the receiver for which the answer is valid.
    receiver: Weak<Node>,
    changes_receiver: bool,
}

/// A message that is in flight or was just lost, with its sender and receiver.
#[derive(Clone, Copy)]
pub(crate) struct RoutedMessage<'a> {
    pub(crate) id: Sequence,
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) message: &'a Message,
    /// When the message was sent or, for a lost message, when it was lost.
    pub(crate) at: Time,
}

impl<'a> RoutedMessage<'a> {
    pub(crate) fn from_envelope(id: Sequence, envelope: &'a Envelope) -> Self {
        Self {
            id,
            from: envelope.from,
            to: envelope.to,
            message: &envelope.message,
            at: envelope.sent,
        }
    }
}

/// The latest writes of a run, against which messages are classified.
pub(crate) struct RecentWrites<'a> {
    player: &'a Player,
    /// Each write with its client, newest first. Refused writes and open traffic are left out.
    writes: Vec<(Write, NodeId)>,
    has_open_traffic: bool,
}

impl<'a> RecentWrites<'a> {
    pub(crate) fn new(player: &'a Player) -> Self {
        let now = player.now();
        let history = player.history();
        let has_open_traffic = history
            .latest(now)
            .take(OPERATIONS_MAX)
            .any(|operation| is_open_traffic(operation.id));
        let operations = history
            .latest(now)
            .take(SCANNED_OPERATIONS_MAX)
            .filter(|operation| !is_open_traffic(operation.id))
            .take(OPERATIONS_MAX);

        let mut writes = Vec::new();
        for operation in operations {
            if operation
                .ended
                .as_ref()
                .is_some_and(|ended| ended.at <= now && ended.outcome.is_refused())
            {
                continue;
            }
            let op = operation.op();
            let puts = op.puts();
            // An operation without puts can still write, as a deletion does.
            if puts.is_empty()
                && let Some(key) = op.written()
                && let Some(write) = Write::from_op(op, key)
            {
                writes.push((write, operation.client()));
            }
            for (key, value) in puts {
                writes.push((
                    Write {
                        key: key.clone(),
                        value: Some(value.clone()),
                    },
                    operation.client(),
                ));
            }
        }
        Self {
            player,
            writes,
            has_open_traffic,
        }
    }

    /// Returns the client that wrote this value, unless the same client has overwritten it since.
    pub(crate) fn writer_of(&self, key: &Key, value: &Value) -> Option<NodeId> {
        let writes_to_key = || self.writes.iter().filter(|(write, _)| write.key == *key);
        let (write, writer) = writes_to_key().find(|(write, _)| write.value.as_ref() == Some(value))?;
        let (latest_by_writer, _) = writes_to_key().find(|(_, client)| client == writer)?;
        let is_current = latest_by_writer == write || self.is_one_of_several(key, value);
        is_current.then_some(*writer)
    }

    /// Whether some server keeps this value beside others, as a set does, so that a later write hasn't replaced it.
    fn is_one_of_several(&self, key: &Key, value: &Value) -> bool {
        self.player
            .config()
            .server_ids()
            .take(SERVERS_MAX)
            .filter_map(|node| self.player.world().node(node).as_server())
            .any(|server| {
                server
                    .read(key)
                    .values()
                    .is_some_and(|values| values.len() > 1 && values.contains(value))
            })
    }

    /// Returns the newest write that a message carries, with its client. Prefers writes that the receiver still lacks.
    pub(crate) fn write_in(&self, message: &Message, receiver: NodeId) -> Option<&(Write, NodeId)> {
        let label = message.label();
        let carried = || {
            self.writes
                .iter()
                .take(CARRIED_WRITES_MAX)
                .filter(|(write, _)| label.carries(write))
        };
        carried()
            .find(|(write, _)| !self.has_write(receiver, write))
            .or_else(|| carried().next())
    }

    fn has_write(&self, node: NodeId, write: &Write) -> bool {
        let server = self.player.world().node(node).as_server();
        server.is_some_and(|server| write.is_reflected_in(server.read(&write.key).values().unwrap_or_default()))
    }

    /// Whether a message only says that its sender is up, repeats what its receiver already has, or is yet another
    /// attempt to contact an unreachable node.
    pub(crate) fn is_routine(&self, routed: RoutedMessage<'_>) -> bool {
        let RoutedMessage {
            from, to, message, at, ..
        } = routed;
        if self.has_open_traffic {
            return match request_id(message) {
                Some(id) => is_open_traffic(id),
                None => self.write_in(message, to).is_none(),
            };
        }

        let world = self.player.world();
        let is_unreachable = world.is_cut(from, to) || !world.is_up(to);
        if is_unreachable && self.repeats_lost_message(routed) {
            return true;
        }

        match message.label().look().routine {
            Routine::Never => self.repeats_delivered_request(routed),
            Routine::AsReply => self.last_delivered(to, from, at).is_some_and(Message::is_periodic),
            Routine::Always | Routine::OnceKnown => !self.changes_receiver(routed),
        }
    }

    /// Whether a message would visibly change its receiver's status or values, if it arrived now.
    fn changes_receiver(&self, routed: RoutedMessage<'_>) -> bool {
        let world = self.player.world();
        if !world.is_up(routed.to) {
            return false;
        }

        // Nodes are copied on write, and even a weak reference makes a node move to a new address in its next step. So
        // a cached answer is valid as long as the address is the same.
        let before = world.node(routed.to);
        let receiver = Arc::downgrade(before);
        let mut previews = self.player.previews.borrow_mut();
        if let Some(preview) = previews.get(&routed.id)
            && preview.receiver.ptr_eq(&receiver)
        {
            return preview.changes_receiver;
        }

        let after = world.after_receiving(routed.from, routed.to, routed.message);
        let values = |node: &Node| node.as_server().map(Server::lines);
        let changes_receiver =
            before.status().snapshot() != after.status().snapshot() || values(before) != values(&after);

        if previews.len() > PREVIEWS_MAX {
            previews.clear();
        }
        previews.insert(
            routed.id,
            DeliveryPreview {
                receiver,
                changes_receiver,
            },
        );
        changes_receiver
    }

    /// Whether an earlier message of the same kind was lost on the same link since the last input.
    fn repeats_lost_message(&self, routed: RoutedMessage<'_>) -> bool {
        self.recent_entries()
            .take_while(|entry| !matches!(entry.event, TraceEvent::Input(_)))
            .any(|entry| {
                let TraceEvent::Lost {
                    from,
                    to,
                    message: lost,
                    ..
                } = &entry.event
                else {
                    return false;
                };
                let is_same_link = *from == routed.from && *to == routed.to;
                is_same_link
                    && entry.time < routed.at
                    && lost.kind() == routed.message.kind()
                    && lost.label().is_idle == routed.message.label().is_idle
            })
    }

    /// Whether a message is a retry of the request that was last delivered on its link.
    fn repeats_delivered_request(&self, routed: RoutedMessage<'_>) -> bool {
        let Some(request) = routed.message.as_request() else {
            return false;
        };
        let previous = self
            .last_delivered(routed.from, routed.to, routed.at)
            .and_then(Message::as_request);
        previous.is_some_and(|previous| previous.id == request.id)
    }

    fn last_delivered(&self, sender: NodeId, receiver: NodeId, until: Time) -> Option<&'a Message> {
        self.recent_entries()
            .filter(|entry| entry.time <= until)
            .find_map(|entry| match &entry.event {
                TraceEvent::Delivered { from, to, message, .. } if *from == sender && *to == receiver => Some(message),
                _ => None,
            })
    }

    /// The end of the trace, newest first.
    fn recent_entries(&self) -> impl Iterator<Item = &'a TraceEntry> {
        self.player.trace().iter().rev().take(ENTRIES_MAX)
    }

    /// Rates the network by its most interesting message.
    pub(super) fn network_activity(&self) -> NetworkActivity {
        let in_flight = self.player.world().in_flight();
        if in_flight.len() > IN_FLIGHT_MAX {
            return NetworkActivity::Busy;
        }

        let mut highest = NetworkActivity::Idle;
        for (id, status, envelope) in in_flight {
            if highest == NetworkActivity::Busy {
                return highest;
            }
            let activity = self.activity_of(RoutedMessage::from_envelope(id, envelope));
            match status {
                MessageStatus::Traveling(_) => highest = highest.max(activity),
                MessageStatus::Parked => highest = highest.max(activity.min(NetworkActivity::Minor)),
                MessageStatus::Held => {}
            }
        }

        // Lost messages count for as long as they stay visible.
        let now = self.player.now();
        for entry in self
            .player
            .trace()
            .iter()
            .rev()
            .take_while(|entry| now.since(entry.time) < LOSS_SHOWN)
        {
            if let TraceEvent::Lost {
                id,
                from,
                to,
                ref message,
                ..
            } = entry.event
                && highest < NetworkActivity::Busy
            {
                highest = highest.max(self.activity_of(RoutedMessage {
                    id,
                    from,
                    to,
                    message,
                    at: entry.time,
                }));
            }
        }
        highest
    }

    fn activity_of(&self, routed: RoutedMessage<'_>) -> NetworkActivity {
        if self.is_routine(routed) {
            return NetworkActivity::Routine;
        }
        match routed.message.label().look().color {
            Color::Ack | Color::Rejection => NetworkActivity::Minor,
            _ => NetworkActivity::Busy,
        }
    }
}

/// Returns the ID of the client request that a message makes or answers.
fn request_id(message: &Message) -> Option<RequestId> {
    match message.as_request() {
        Some(request) => Some(request.id),
        None => message.as_response().map(|response| response.id),
    }
}

/// Whether a request is generated load. It then stands for an anonymous user, not for the client that sends it.
pub(crate) fn is_open_traffic(id: RequestId) -> bool {
    id.client.session >= ClientId::FIRST_OPEN_SESSION
}
