//! The words with which a store presents its messages on the stage.
//!
//! The stage plays a run in *rounds*, such as a broadcast, or the replies to it. Each message of a round travels as a
//! [`Pill`], and the round has one [`Caption`]. Both are optional: without them, a pill has the message's name, and the
//! caption says who sends it to whom.

use alloc::string::String;

use crate::model::KVSOperation;
use crate::replication::LogCommand;

/// The words for a type of message. [`Label::worded_by`](super::Label::worded_by) attaches them to its label.
pub trait Wording {
    /// Returns the label under which the message travels across the stage.
    fn pill(&self) -> Pill;

    /// Words the round that this message [stands for](Pill::rank). With `None`, the caption says who sends it to whom.
    fn caption(&self, round: &RoundContext<'_>) -> Option<Caption>;
}

/// The label under which a message travels across the stage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pill {
    /// One to three short words, such as `accept milk?`. All copies of a broadcast should have the same.
    pub text: String,
    /// Whether the message agrees or refuses.
    pub tone: Tone,
    /// Which other messages are in the same round.
    pub grouping: Grouping,
    /// The message with the highest rank words the caption of its round. Replies that arrive after their receiver has
    /// enough of them don't compete, and neither do lost messages. In a tie, the first to arrive wins.
    pub rank: u64,
    /// Whether the message is only about a no-op, which a figure may hide.
    pub is_no_op: bool,
}

/// The color of a [`Pill`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// The color of the client whose write the message carries, or else gray.
    Neutral,
    /// Green, for a vote or a confirmation.
    Yes,
    /// Outlined, for a refusal.
    No,
}

/// Says which messages form a round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Grouping {
    /// Messages of one kind that a node sends at once are a round, and so are all replies to a round.
    Broadcast,
    /// The message only passes something on, so it belongs to the round of the message that has caused it.
    Forwarding,
    /// All servers send this kind of message to each other, as in Rabia. Those with the same topic are a round.
    Exchange(String),
    /// News goes from server to server, as in gossip. The hops with the same topic are a round, except that a hop gets
    /// a round of its own if its receiver states a decision, such as how it resolves a conflict.
    Spread(String),
}

impl Pill {
    /// Creates a neutral pill.
    pub fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            tone: Tone::Neutral,
            grouping: Grouping::Broadcast,
            rank: 0,
            is_no_op: false,
        }
    }

    /// Creates the pill of a vote or a confirmation.
    pub fn yes(text: impl Into<String>) -> Self {
        Self {
            tone: Tone::Yes,
            ..Self::new(text)
        }
    }

    /// Creates the pill of a refusal.
    pub fn no(text: impl Into<String>) -> Self {
        Self {
            tone: Tone::No,
            ..Self::new(text)
        }
    }

    /// Creates the pill of a client's request, such as `put milk` or `read cart`.
    pub fn of_request(op: &KVSOperation) -> Self {
        Self::new(match op {
            KVSOperation::Put(..) => format!("put {}", op.gist()),
            KVSOperation::PutIf(_, value, version) => format!("put {value} if v{version}"),
            KVSOperation::Get(key) => format!("read {key}"),
            KVSOperation::Batch(commands) => format!("batch of {}", commands.len()),
            _ => format!("{op}"),
        })
    }

    /// States the log entry that the message is about.
    #[must_use]
    pub fn about(self, command: &LogCommand) -> Self {
        Self {
            is_no_op: *command == LogCommand::Noop,
            ..self
        }
    }

    /// Sets which other messages are in the same round.
    #[must_use]
    pub fn grouped(self, grouping: Grouping) -> Self {
        Self { grouping, ..self }
    }

    /// Sets the [rank](Self::rank), which is 0 by default.
    #[must_use]
    pub fn ranked(self, rank: u64) -> Self {
        Self { rank, ..self }
    }
}

/// The words above the stage while a round plays. They are plain text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Caption {
    /// A sentence of at most about ten words, which says who does what.
    pub headline: String,
    /// One sentence that says why. It may be empty.
    pub reason: String,
    /// Whether the reason explains the result of the run, so that playback waits for it to be read.
    pub is_decisive: bool,
}

impl Caption {
    /// Creates a caption without a reason.
    pub fn new(headline: impl Into<String>) -> Self {
        Self {
            headline: headline.into(),
            ..Self::default()
        }
    }

    /// Adds the rule behind the headline. The narrator leaves it out if a safety rule is switched off, and replaces it
    /// if a fault or a server's decision says more.
    #[must_use]
    pub fn because(self, reason: impl Into<String>) -> Self {
        Self {
            reason: reason.into(),
            ..self
        }
    }

    /// Marks the round as one in which a conflict decides the result. No decision of a server replaces its reason.
    #[must_use]
    pub fn decisive(self) -> Self {
        Self {
            is_decisive: true,
            ..self
        }
    }
}

/// The names and facts that a store can use in the caption of a round.
#[derive(Clone, Copy, Debug)]
pub struct RoundContext<'a> {
    /// The name of the message's sender.
    pub sender: &'a str,
    /// The name of the message's receiver.
    pub receiver: &'a str,
    /// The receivers of all messages that the sender sends in this round, as in `Tokyo and Lima` or `4 servers`.
    pub receivers: &'a str,
    /// Whether a request that only reads has caused the message.
    pub is_read: bool,
    /// Whether the message arrives in time to count, in a round that gives its receiver all the answers that it needs.
    pub completes_wait: bool,
    /// Whether the round has several senders, and all its messages have the same pill.
    pub is_unanimous: bool,
    /// Whether all safety rules are on. If not, a headline must not say what a server has to do.
    pub follows_rules: bool,
}
