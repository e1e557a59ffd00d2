//! Subscriptions to changes. One replica notifies the client, one notice at a time.
//!
//! The client subscribes with the last notice and change that it has received ([`Message::Subscribe`]). The replica
//! sends the next notice and keeps it until the client acknowledges it by subscribing again, so no notice is lost. The
//! client also repeats this message periodically, so a replica that lost the subscription in a crash knows where to
//! continue. A slow subscriber doesn't block the replica: its oldest notices are dropped, and it is told how many.

use core::fmt;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::model::{Cause, ChangeNotification, ChangePosition, Key, Queued};
use crate::node_id::NodeId;

/// A user's order to a client: subscribe to changes, or unsubscribe.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watch {
    /// The replica to subscribe to.
    pub server: NodeId,
    /// The prefix of the keys to watch; empty for all keys.
    pub prefix: Key,
    /// Whether to subscribe (true) or unsubscribe (false).
    pub is_on: bool,
}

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
    /// Replica to client: a notice.
    Notify {
        /// The subscription's ID.
        id: u32,
        /// The notice's number.
        number: NoticeNumber,
        /// The content.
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
    /// Before the first notice of any incarnation.
    pub const NONE: Self = Self { incarnation: 0, index: 0 };
}

/// The content of a notice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notice {
    /// The subscription has started: changes from now on will be reported.
    Subscribed,
    /// A change, or a report that the subscriber has missed changes.
    Queued(Queued),
}

/// A client's report to the user that a notice has arrived.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Noticed {
    /// The subscription's ID.
    pub id: u32,
    /// The replica that sent the notice.
    pub server: NodeId,
    /// The prefix of the watched keys.
    pub prefix: Key,
    /// The notice.
    pub notice: Notice,
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Subscribe { prefix, heard, .. } => {
                f.write_str(if *heard == NoticeNumber::NONE { "subscribe" } else { "next change" })?;
                if prefix.as_str().is_empty() { Ok(()) } else { write!(f, " under {prefix}…") }
            }
            Self::Unsubscribe { .. } => f.write_str("unsubscribe"),
            Self::Notify { notice, .. } => notice.fmt(f),
        }
    }
}

impl fmt::Display for Notice {
    /// Writes a short description, such as `k = x, was y`, `k expired` or `too slow: 3 changes lost`. `{:#}` quotes no
    /// keys and values.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let published = match self {
            Self::Subscribed => return f.write_str("subscribed"),
            Self::Queued(Queued::Lagged { n: 1 }) => return f.write_str("too slow: 1 change lost"),
            Self::Queued(Queued::Lagged { n }) => return write!(f, "too slow: {n} changes lost"),
            Self::Queued(Queued::Resync { slot }) => {
                return write!(f, "missed changes up to slot {slot}: read the keys again");
            }
            Self::Queued(Queued::Change(published)) => published,
        };
        match &published.change {
            ChangeNotification::KeySet { key, value, old_value } => {
                key.fmt(f)?;
                f.write_str(" = ")?;
                value.fmt(f)?;
                let Some(old) = old_value else { return Ok(()) };
                f.write_str(", was ")?;
                old.fmt(f)
            }
            ChangeNotification::KeyDeleted { key, old_value } => {
                key.fmt(f)?;
                match published.cause {
                    Cause::Client => {
                        f.write_str(" deleted, was ")?;
                        old_value.fmt(f)
                    }
                    Cause::Ttl => f.write_str(" expired"),
                    Cause::Evict => f.write_str(" dropped to make room"),
                }
            }
            ChangeNotification::StoreCleared { key_count: 1 } => f.write_str("all deleted, 1 key"),
            ChangeNotification::StoreCleared { key_count } => write!(f, "all deleted, {key_count} keys"),
        }
    }
}
