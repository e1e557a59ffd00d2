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
use kvs_process::model::RequestId;
use kvs_process::process::{NodeId, Server};
use kvs_process::store::Node;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;
use kvs_sim::world::MessageStatus;
use kvs_sim::{TraceEntry, TraceEvent};

use super::Player;
use super::recent_writes::{RecentWrites, is_open_traffic};
use super::routed_message::{LostMessage, RoutedMessage, recent_losses};

/// How many of the latest trace entries are searched for earlier messages on a link.
const ENTRIES_MAX: usize = 300;
/// With more messages in flight than this, the network counts as busy, whatever the messages are.
const IN_FLIGHT_MAX: usize = 100;
/// The maximum size of the `DeliveryPreviews` cache. The cache is cleared when it grows beyond this.
const PREVIEWS_MAX: usize = 2 * IN_FLIGHT_MAX;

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

/// The result of delivering a message to a copy of its receiver.
#[derive(Clone)]
pub(super) struct DeliveryPreview {
    /// The state that the receiver was in. `changes_receiver` is only valid while it is still in that state.
    receiver: Weak<Node>,
    changes_receiver: bool,
}

/// Classifies the messages that are visible at a player's current moment.
pub struct MessageClassifier<'a> {
    player: &'a Player,
    recent_writes: &'a RecentWrites<'a>,
}

impl<'a> MessageClassifier<'a> {
    /// Creates a classifier. `recent_writes` must be those of `player`.
    pub fn new(player: &'a Player, recent_writes: &'a RecentWrites<'a>) -> Self {
        Self { player, recent_writes }
    }

    /// Whether a message only says that its sender is up, repeats what its receiver already has, or is yet another
    /// attempt to contact an unreachable node.
    pub fn is_routine(&self, routed: RoutedMessage<'_>) -> bool {
        let RoutedMessage {
            from, to, message, at, ..
        } = routed;
        if self.recent_writes.has_open_traffic() {
            return match request_id(message) {
                Some(id) => is_open_traffic(id),
                None => self.recent_writes.write_in(message).is_none(),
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

        // A cached result is valid until the receiver takes a step. Comparing pointers detects that: nodes are
        // copy-on-write, so while the cache holds a weak reference to a node, any change moves the node to a new
        // allocation.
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
            .filter_map(LostMessage::from_entry)
            .map(|lost| lost.routed)
            .filter(|lost| lost.from == routed.from && lost.to == routed.to && lost.at < routed.at)
            .any(|lost| is_same_kind(lost.message, routed.message))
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

    /// Returns the activity level of the most interesting message on the network. Stops as soon as that level is
    /// `Busy`, because classifying a message can be expensive.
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
        for lost in recent_losses(self.player) {
            if highest == NetworkActivity::Busy {
                break;
            }
            highest = highest.max(self.activity_of(lost.routed));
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

/// Whether two messages are of the same kind. A heartbeat only matches another heartbeat.
fn is_same_kind(one: &Message, other: &Message) -> bool {
    one.kind() == other.kind() && one.label().is_idle == other.label().is_idle
}
