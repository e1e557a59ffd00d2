//! Subscriptions to changes, as a client's user sees them.

use core::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{Cause, ChangeNotification, Key, Queued};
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
