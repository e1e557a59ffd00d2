//! The messages of the subscription protocol, and how the playground labels them.

use core::fmt;

use kvs_process::message::{self, Color, Label, MessageKind, Notice, Payload};
use kvs_process::model::{ChangePosition, Key};
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

/// The name, color and description of each variant of [`Message`].
pub const KINDS: &[MessageKind] = &[
    MessageKind::new("Subscribe", Color::Request, "a client subscribes to changes"),
    MessageKind::new("Unsubscribe", Color::Request, "a client unsubscribes"),
    MessageKind::new("Notify", Color::Response, "a notification of a change"),
];

/// The messages between subscribers and replicas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames)]
pub enum Message {
    /// Client to replica: subscribe, or acknowledge the last notice and ask for the next.
    Subscribe {
        /// The subscription's ID, which the client never reuses.
        id: u32,
        /// The prefix of the keys to watch.
        prefix: Key,
        /// The position of the last change that the client knows.
        after: Option<ChangePosition>,
        /// The number of the last notice that the client has received.
        heard: NoticeNumber,
    },
    /// Client to replica: unsubscribe.
    Unsubscribe {
        /// The subscription's ID.
        id: u32,
    },
    /// Replica to client: the next notice of a subscription.
    Notify {
        /// The subscription's ID.
        id: u32,
        /// The number with which the client acknowledges the notice and detects duplicates.
        number: NoticeNumber,
        /// A change, a report of missed changes, or the confirmation of the subscription.
        notice: Notice,
    },
}

/// The number of a notice within a subscription. A replica forgets its subscriptions in a crash, so the number includes
/// the replica's incarnation: notices of a later incarnation are always new.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NoticeNumber {
    /// The replica's incarnation: how often it had crashed before.
    pub incarnation: u32,
    /// The notice's number within that incarnation, from 1; 0 is before the first notice.
    pub index: u32,
}

impl NoticeNumber {
    /// The number that means "no notice yet". It is lower than that of any notice.
    pub const NONE: Self = Self {
        incarnation: 0,
        index: 0,
    };
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Subscribe { prefix, heard, .. } => {
                f.write_str(if *heard == NoticeNumber::NONE {
                    "changes"
                } else {
                    "next change"
                })?;
                if prefix.as_str().is_empty() {
                    Ok(())
                } else {
                    write!(f, " under {prefix}…")
                }
            }
            Self::Unsubscribe { .. } => Ok(()),
            Self::Notify { notice, .. } => notice.fmt(f),
        }
    }
}

impl Payload for Message {}

impl From<Message> for message::Message {
    fn from(message: Message) -> Self {
        Self::from_library(message, |message| Label::lazy(message.into(), message).among(KINDS))
    }
}
