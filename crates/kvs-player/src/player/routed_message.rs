//! A common type for the two kinds of messages that the reader can see. Messages in flight come from the world, and
//! messages that were just lost come from the trace.

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::{Span, Time};
use kvs_sim::world::Envelope;
use kvs_sim::{TraceEntry, TraceEvent};

use super::Player;

/// How long a lost message stays visible, in simulated time.
pub const LOSS_SHOWN: Span = Span::from_ms(45);

/// A message that is in flight or was just lost, with its sender and receiver.
#[derive(Clone, Copy)]
pub struct RoutedMessage<'a> {
    /// Identifies the message within its run.
    pub id: Sequence,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The contents.
    pub message: &'a Message,
    /// When the message was sent or, for a lost message, when it was lost.
    pub at: Time,
}

impl<'a> RoutedMessage<'a> {
    /// Describes a message that is in flight.
    pub fn from_envelope(id: Sequence, envelope: &'a Envelope) -> Self {
        Self {
            id,
            from: envelope.from,
            to: envelope.to,
            message: &envelope.message,
            at: envelope.sent,
        }
    }
}

/// A message that will never arrive.
#[derive(Clone, Copy)]
pub struct LostMessage<'a> {
    /// The message, with the time of its loss.
    pub routed: RoutedMessage<'a>,
    /// Why it was lost.
    pub reason: LossReason,
}

impl<'a> LostMessage<'a> {
    /// Returns the message that a trace entry reports as lost, or None if the entry is about something else.
    pub(super) fn from_entry(entry: &'a TraceEntry) -> Option<Self> {
        let TraceEvent::Lost {
            id,
            from,
            to,
            ref message,
            why,
        } = entry.event
        else {
            return None;
        };
        let routed = RoutedMessage {
            id,
            from,
            to,
            message,
            at: entry.time,
        };
        Some(Self { routed, reason: why })
    }
}

/// Iterates over the messages that were lost less than [`LOSS_SHOWN`] ago, newest first.
pub fn recent_losses(player: &Player) -> impl Iterator<Item = LostMessage<'_>> {
    let now = player.now();
    player
        .trace()
        .iter()
        .rev()
        .take_while(move |entry| now.since(entry.time) < LOSS_SHOWN)
        .filter_map(LostMessage::from_entry)
}
