//! The messages and timers of sharded stores. They serve four purposes:
//!
//! - Spreading *views*. A view lists the shards and their servers, and is numbered by an *epoch*.
//! - *Handing off* keys to their new owners when the view changes.
//! - Refusing or forwarding requests that arrive at the wrong shard.
//! - Checking that the causal dependencies of a write have arrived at the other shards of a site (a data center).

mod captions;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::{Label, Payload};
use crate::model::{CausalVersion, Dependencies, Key, Request, RequestId, StoredCrdt, Value, Write};
use crate::routing::view::{ShardName, ShardView};
use crate::time::Span;

/// The time after which a server resends unacknowledged handoffs, or checks dependencies again.
pub const RESEND_INTERVAL: Span = Span::from_ms(300);

/// The messages about shards, between servers and to clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames)]
pub enum Message {
    /// Informs the receiver of new views (shard maps).
    View {
        /// The views, ordered by epoch.
        views: Arc<[Arc<ShardView>]>,
    },
    /// Asks for all views after this epoch.
    ViewRequest {
        /// The newest epoch that the sender knows.
        epoch: u32,
    },
    /// Transfers all keys that the sender still stores, but that now belong to the receiver.
    Handoff {
        /// The sender's epoch.
        epoch: u32,
        /// The shard that the sender belonged to in the previous shard map.
        shard: Option<ShardName>,
        /// The keys with their content.
        parcels: Arc<[(Key, Parcel)]>,
    },
    /// Acknowledges a handoff.
    HandoffAck {
        /// The epoch of the handoff.
        epoch: u32,
        /// A hash of the keys that were received, which identifies what is being acknowledged. The old owner may have
        /// more keys to hand off by now, and those aren't covered.
        digest: u64,
    },
    /// Asks for a handoff that has not arrived.
    HandoffRequest {
        /// The sender's epoch.
        epoch: u32,
    },
    /// Refuses a request from a client or from a server that forwarded it: this server does not own the key.
    WrongShard {
        /// The ID of the request. It was not executed.
        id: RequestId,
        /// The server guarantees never to execute a copy of the request that was sent in this epoch or an earlier one.
        epoch: u32,
        /// The newest view that this server knows.
        hint: Arc<ShardView>,
    },
    /// A forwarded request.
    Proxy(Arc<Request>),
    /// From the user: the servers of this shard are gone forever, with all their data.
    Lost {
        /// The shard.
        shard: ShardName,
        /// The newest epoch at the time when the shard was lost. Shard maps with later epochs may reuse the shard's
        /// name for new servers.
        until: u32,
    },
    /// Asks a server of another shard in the same data center which versions it has, to find out whether a write's
    /// dependencies have arrived.
    DepCheck,
    /// The reply to `DepCheck`.
    DepReply(Arc<Inventory>),
}

impl Payload for Message {
    fn carries(&self, write: &Write) -> bool {
        match self {
            Self::Handoff { parcels, .. } => parcels
                .iter()
                .any(|(key, parcel)| *key == write.key && write.is_reflected_in(&parcel.values())),
            Self::Proxy(request) => write.is_among(core::slice::from_ref(request)),
            _ => false,
        }
    }

    fn brief(&self) -> Option<String> {
        match self {
            Self::Handoff { parcels, .. } => Some(summarize_keys(parcels)),
            Self::View { .. } | Self::Proxy(_) | Self::Lost { .. } => None,
            // For all other messages, figures show only the name.
            _ => Some(String::new()),
        }
    }

    fn request(&self) -> Option<&Arc<Request>> {
        let Self::Proxy(request) = self else { return None };
        Some(request)
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::View { views } => match views.last() {
                Some(view) => write!(f, "shard map {}", view.epoch),
                None => f.write_str("no newer shard map"),
            },
            Self::ViewRequest { epoch } => write!(f, "shard maps after {epoch}"),
            Self::Handoff { epoch, parcels, .. } => match parcels.len() {
                1 => write!(f, "1 key, for shard map {epoch}"),
                keys => write!(f, "{keys} keys, for shard map {epoch}"),
            },
            Self::HandoffAck { epoch, .. } | Self::HandoffRequest { epoch } => write!(f, "for shard map {epoch}"),
            Self::WrongShard { hint, .. } => write!(f, "see shard map {}", hint.epoch),
            Self::Proxy(request) => request.op.fmt(f),
            Self::Lost { shard, .. } => write!(f, "shard {shard}"),
            Self::DepCheck => Ok(()),
            Self::DepReply(inventory) => {
                write!(
                    f,
                    "{} visible, {} held back",
                    inventory.visible.0.len(),
                    inventory.held.len()
                )
            }
        }
    }
}

/// Lists up to two keys, such as `x, y`. A longer list is shortened to `x and 4 more`.
fn summarize_keys(parcels: &[(Key, Parcel)]) -> String {
    match parcels {
        [] => "no keys".into(),
        [(key, _)] => format!("{key}"),
        [(first, _), (second, _)] => format!("{first}, {second}"),
        [(first, _), rest @ ..] => format!("{first} and {} more", rest.len()),
    }
}

/// The versions of keys that a server has stored, which it reports in reply to a `DepCheck`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inventory {
    /// For each key, the version that reads currently return.
    pub visible: Dependencies,
    /// Newer versions that the server hides from reads until their dependencies arrive.
    pub held: Vec<HeldVersion>,
}

/// A version that a server has stored, but doesn't return to clients yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldVersion {
    /// The key that was written.
    pub key: Key,
    /// The version that the write created.
    pub version: CausalVersion,
    /// The versions that the server's site must have before this one becomes visible.
    pub dependencies: Arc<Dependencies>,
}

/// The stored state of one key, packed to be sent to another server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Parcel {
    /// A plain value.
    Value(Value),
    /// A CRDT, including the timestamp, clock or version that the receiver needs to merge it.
    Stored(StoredCrdt),
}

impl Parcel {
    /// Returns the values that a read would return.
    pub fn values(&self) -> Vec<Value> {
        match self {
            Self::Value(value) => vec![value.clone()],
            Self::Stored(stored) => stored.values(),
        }
    }
}

/// The timers of a sharded server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantNames)]
pub enum Timer {
    /// Time to resend unacknowledged handoffs.
    Handoff,
    /// Time to ask again for the dependencies of writes that are held back.
    DepCheck,
}

impl Timer {
    /// The names of the timers in schedules.
    pub const NAMES: &[&str] = <Self as VariantNames>::VARIANTS;

    /// Describes what happens when the timer fires.
    pub fn label(&self) -> Label<'_> {
        let words = match self {
            Self::Handoff => "checks for keys that still have to move",
            Self::DepCheck => "checks for writes that are still hidden",
        };
        Label::action(self.into(), words)
    }
}
