//! Tracks the messages of a timed run, so that a story can say what has caused a server's step.
//!
//! Failures often hinge on a message that is a duplicate, is stale, or has been overtaken. [`MessageHistory`] remembers
//! enough to recognize these cases, and [`StepCause`] puts them into words.

use alloc::string::String;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::{Message, Timer, sharding};
use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::Names;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;

use super::facts::EventNumber;
use super::words::{CONTENT_MAX, debug_text, term_words};
use crate::words::time;

/// The messages that have been sent and delivered so far.
#[derive(Default)]
pub(super) struct MessageHistory {
    origins: SortedMap<Sequence, MessageOrigin>,
    /// The [original IDs](MessageOrigin::id) of the messages that have been delivered.
    delivered: SortedSet<Sequence>,
    /// For each sender and receiver, the latest send time among the delivered messages.
    newest: SortedMap<(NodeId, NodeId), Time>,
}

/// The circumstances in which a message was first sent. A duplicate has the same origin as its original.
#[derive(Clone, Copy)]
pub(super) struct MessageOrigin {
    /// The ID of the original message.
    pub(super) id: Sequence,
    pub(super) at: Time,
    /// The event in which the message was sent.
    pub(super) event_number: EventNumber,
    /// The sender's term.
    pub(super) term: Option<Term>,
}

impl MessageHistory {
    pub(super) fn origin(&self, id: Sequence) -> Option<MessageOrigin> {
        self.origins.get(&id).copied()
    }

    /// Records the `origin` of the message `id` unless it already has one, and returns the origin that is now stored.
    ///
    /// A held message is reported as sent a second time when it is released. It keeps its first origin.
    pub(super) fn note_sent(&mut self, id: Sequence, origin: MessageOrigin) -> MessageOrigin {
        *self.origins.entry(id).or_insert(origin)
    }

    /// Records that a message is delivered, and returns it as the cause of the receiver's step.
    pub(super) fn note_delivered(
        &mut self,
        id: Sequence,
        from: NodeId,
        to: NodeId,
        message: &Message,
        receiver_term: Option<Term>,
    ) -> StepCause {
        let Some(origin) = self.origin(id) else {
            return StepCause::Other;
        };

        let newest = self.newest.entry((from, to)).or_default();
        let is_overtaken = origin.at < *newest;
        *newest = origin.at.max(*newest);

        let is_stale = origin.term.is_some() && origin.term < receiver_term;
        let is_duplicate = !self.delivered.insert(origin.id);
        StepCause::Message(ReceivedMessage {
            from,
            message: message.clone(),
            origin,
            is_duplicate,
            is_overtaken,
            is_stale,
        })
    }
}

/// The event that makes a server take a step.
pub(super) enum StepCause {
    Message(ReceivedMessage),
    Timer(Timer),
    Boot,
    Other,
}

/// How much of a message a sentence quotes. Client requests are always quoted in full.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Quoting {
    Kind,
    /// The whole content, unless it is longer than [`CONTENT_MAX`].
    Content,
}

impl StepCause {
    /// Returns the sender, if the cause is a message from another server.
    pub(super) fn peer(&self) -> Option<NodeId> {
        match self {
            Self::Message(received) if received.message.as_request().is_none() => Some(received.from),
            _ => None,
        }
    }

    pub(super) fn is_stale_message(&self) -> bool {
        matches!(self, Self::Message(received) if received.is_stale)
    }

    /// Describes a message or a timer in words that can follow "after", such as `its timer fires`.
    pub(super) fn describe(&self, names: &Names, quoting: Quoting) -> Option<String> {
        match self {
            Self::Message(received) => Some(received.describe(names, quoting)),
            Self::Timer(timer) if timer.name() == "Timer" => Some("its timer fires".into()),
            Self::Timer(timer) => Some(format!("its {} timer fires", timer.name())),
            Self::Boot | Self::Other => None,
        }
    }

    /// Returns a clause to append to a sentence about the step, such as ` after its timer fires`. The clause is empty
    /// unless the cause is a message or a timer.
    pub(super) fn clause(&self, names: &Names, quoting: Quoting) -> String {
        self.describe(names, quoting)
            .map(|cause| format!(" after {cause}"))
            .unwrap_or_default()
    }

    /// If the cause is a message, returns a line with its [`debug_text`], to be printed below the story.
    pub(super) fn debug_line(&self, to: NodeId, now: Time, names: &Names) -> Option<String> {
        let Self::Message(ReceivedMessage { from, message, .. }) = self else {
            return None;
        };
        let content = debug_text(message)?;
        Some(format!(
            "{} gets from {} at {}: {content}",
            names.name(to),
            names.name(*from),
            time(now)
        ))
    }
}

/// A delivered message, with anything that is remarkable about its delivery.
pub(super) struct ReceivedMessage {
    from: NodeId,
    pub(super) message: Message,
    pub(super) origin: MessageOrigin,
    /// Whether another copy of the message has been delivered before.
    is_duplicate: bool,
    /// Whether a message that was sent later on the same link has arrived first.
    is_overtaken: bool,
    /// Whether the message was sent in an earlier term than the receiver's current term.
    is_stale: bool,
}

impl ReceivedMessage {
    fn describe(&self, names: &Names, quoting: Quoting) -> String {
        let label = self.message.label();
        let content = label.text();
        let is_request = self.message.as_request().is_some()
            || matches!(self.message, Message::Sharding(sharding::Message::Proxy(_)));
        let quotes_content = is_request || (quoting == Quoting::Content && content.len() <= CONTENT_MAX);

        let mut text = if quotes_content {
            format!("`{content}`")
        } else {
            format!("`{}`", label.kind)
        };
        if self.is_duplicate {
            text = format!("a duplicate of {text}");
        }
        text += &format!(" from {}", names.name(self.from));
        if self.is_stale
            && let Some(term) = self.origin.term
        {
            text += &format!(" (sent in {})", term_words(term));
        } else if self.is_overtaken {
            text += &format!(" (overtaken; sent at {})", time(self.origin.at));
        }
        text
    }
}
