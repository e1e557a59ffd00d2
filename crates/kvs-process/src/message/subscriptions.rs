//! The messages between a client and its user about subscriptions.
//!
//! The user sends a [`Watch`] to subscribe to the keys with some prefix. The client then passes on each [`Notice`] that
//! it gets from the server.

use core::fmt::{self, Display};

use serde::{Deserialize, Serialize};

use crate::model::{Cause, ChangeNotification, Key, PublishedChange, Queued};
use crate::node_id::NodeId;

/// Tells a client to subscribe to changes, or to unsubscribe.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watch {
    /// The replica to subscribe to.
    pub server: NodeId,
    /// The prefix of the keys to watch; empty for all keys.
    pub prefix: Key,
    /// Whether to subscribe (true) or unsubscribe (false).
    pub is_on: bool,
}

/// An event that a subscriber is notified of.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notice {
    /// The subscription has started: changes from now on will be reported.
    Subscribed,
    /// A change, or a report that the subscriber has missed changes.
    Queued(Queued),
}

/// A client's report to the user that a notice has arrived.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoticeReport {
    /// The subscription's ID.
    pub id: u32,
    /// The replica that sent the notice.
    pub server: NodeId,
    /// The prefix of the watched keys.
    pub prefix: Key,
    /// The notice.
    pub notice: Notice,
}

impl Display for Notice {
    /// Writes a short description, such as `k = x, was y`, `k expired` or `too slow: 3 changes lost`. The alternate
    /// form `{:#}` leaves keys and values unquoted.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Subscribed => f.write_str("subscribed"),
            Self::Queued(Queued::Lagged { n: 1 }) => f.write_str("too slow: 1 change lost"),
            Self::Queued(Queued::Lagged { n }) => write!(f, "too slow: {n} changes lost"),
            Self::Queued(Queued::Resync { slot }) => {
                write!(f, "missed changes up to slot {slot}: read the keys again")
            }
            Self::Queued(Queued::Change(published)) => write_change(f, published),
        }
    }
}

fn write_change(f: &mut fmt::Formatter<'_>, published: &PublishedChange) -> fmt::Result {
    // Keys and values are written with `fmt`, because `write!` would not pass on the `{:#}` flag.
    match &published.change {
        ChangeNotification::KeySet { key, value, old_value } => {
            key.fmt(f)?;
            f.write_str(" = ")?;
            value.fmt(f)?;
            if let Some(old_value) = old_value {
                f.write_str(", was ")?;
                old_value.fmt(f)?;
            }
            Ok(())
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
