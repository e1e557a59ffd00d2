//! The messages and timers of gossip.
//!
//! Direct mail is a single `Mail`. Rumor mongering sends a `Rumor`, which a `RumorAck` may answer. Anti-entropy is an
//! exchange of `Digest`, `DigestReply` and `MissingData`. In all of them, values travel as [`Item`]s.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::{Dot, Key, StoredCrdt, VectorClock};
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::storage::LatticeKVSCore;

/// A message between replicas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames)]
pub enum Message {
    /// Direct mail: a change, sent by the replica that made it.
    Mail {
        /// The change.
        items: Arc<[Item]>,
    },
    /// All rumors that the sender spreads.
    Rumor {
        /// The number of the sender's current gossip round.
        round: u32,
        /// The rumors.
        items: Arc<[Item]>,
    },
    /// The reply to `Rumor`, which says for each rumor whether it was new.
    RumorAck {
        /// The round in which the rumors were sent.
        round: u32,
        /// The feedback on each rumor.
        heard: Vec<Heard>,
    },
    /// Starts anti-entropy: fingerprints of the sender's store.
    Digest {
        /// The fingerprints.
        digest: Digest,
    },
    /// The reply to `Digest`. It carries the sender's values for whatever differs, and asks for the receiver's values
    /// in return.
    DigestReply {
        /// Values that the receiver lacks, or that differ from its own.
        items: Arc<[Item]>,
        /// The values that the sender needs in return.
        want: Want,
    },
    /// Ends anti-entropy: the requested values.
    MissingData {
        /// The values that the `DigestReply` asked for.
        items: Arc<[Item]>,
    },
}

impl Message {
    /// Replaces the items of the message, if it is of a kind that carries items.
    pub(crate) fn with_items(self, items: Arc<[Item]>) -> Self {
        match self {
            Self::Mail { .. } => Self::Mail { items },
            Self::Rumor { round, .. } => Self::Rumor { round, items },
            Self::DigestReply { want, .. } => Self::DigestReply { items, want },
            Self::MissingData { .. } => Self::MissingData { items },
            Self::RumorAck { .. } | Self::Digest { .. } => self,
        }
    }

    /// Returns the items in the message.
    pub fn items(&self) -> &[Item] {
        match self {
            Self::Mail { items }
            | Self::Rumor { items, .. }
            | Self::DigestReply { items, .. }
            | Self::MissingData { items } => items,
            Self::RumorAck { .. } | Self::Digest { .. } => &[],
        }
    }
}

/// A key with its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    /// The key, and the rumor or the causal update that the value belongs to, if any.
    pub id: RumorId,
    /// The sender's value for the key. With causal delivery, this is instead the value right after the write, at the
    /// replica that accepted it.
    pub value: StoredCrdt,
    /// With causal delivery: the updates that must be applied before this one.
    pub deps: Option<Arc<VectorClock>>,
}

impl Item {
    /// Creates an item that isn't part of a rumor.
    pub fn new(key: &Key, value: &StoredCrdt) -> Self {
        Self {
            id: RumorId::of_key(key),
            value: value.clone(),
            deps: None,
        }
    }

    /// Creates an item from the stored value of `key`, if there is one.
    pub(super) fn from_store(key: &Key, store: &LatticeKVSCore) -> Option<Self> {
        store.get(key).map(|value| Self::new(key, value))
    }
}

/// The ID of a rumor at the replica that spreads it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RumorId {
    /// The key that changed.
    pub key: Key,
    /// The ID of the update, with [`Delivery::Causal`](super::Delivery::Causal).
    pub dot: Option<Dot>,
    /// Tells successive rumors about the same key apart: the sender numbers them from 1. It is 0 if `dot` identifies
    /// the rumor instead, or if the item travels by direct mail or anti-entropy.
    pub version: u32,
}

/// The change that a rumor is about. Unlike a [`RumorId`], it is the same at all replicas that spread the rumor.
pub(super) type Subject = (Key, Option<Dot>);

impl RumorId {
    pub(super) fn subject(&self) -> Subject {
        (self.key.clone(), self.dot)
    }

    /// Creates an ID that names only a key.
    pub(super) fn of_key(key: &Key) -> Self {
        Self {
            key: key.clone(),
            dot: None,
            version: 0,
        }
    }
}

/// A receiver's feedback on a rumor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heard {
    /// The rumor.
    pub id: RumorId,
    /// Whether the rumor was new to the receiver.
    pub needed: bool,
}

/// A summary of a replica's store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Digest {
    /// A fingerprint of each value, sorted by key.
    Keys(Arc<[(Key, u64)]>),
    /// For each replica, how many of the updates that originated there have been applied. Used with
    /// [`Delivery::Causal`](super::Delivery::Causal).
    Updates(VectorClock),
}

/// A request for another replica's values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Want {
    /// The values of these keys.
    Keys(Box<[Key]>),
    /// All updates that this clock does not cover.
    Beyond(VectorClock),
}

/// A replica's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantNames)]
pub enum Timer {
    /// Time to spread rumors.
    GossipTick,
    /// Time to compare stores with another replica.
    AntiEntropyTick,
    /// Time to drop expired death certificates.
    DcSweep,
}
