//! The messages and timers of gossip, and how diagrams and the event log show them.
//!
//! Direct mail is a single `Mail`. Rumor mongering sends a `Rumor`, which a `RumorAck` may answer. Anti-entropy is an
//! exchange of `Digest`, `DigestReply` and `MissingData`. In all of them, values travel as [`Item`]s.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use core::fmt;

use kvs_process::message::{Color, Label, MessageKind, Payload, Routine};
use kvs_process::model::{DisplayValues, Dot, Key, StoredCrdt, Value, VectorClock, Write};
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
        heard: Box<[Heard]>,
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

/// The color and the explanation of each kind of message in diagrams.
pub(crate) const KINDS: &[MessageKind] = &[
    MessageKind::new("Mail", Color::Data, "direct mail: a change, sent to all others at once").routine(Routine::Always),
    MessageKind::new(
        "Rumor",
        Color::Proposal,
        "the sender's recent changes, which it passes on while they are new",
    )
    .routine(Routine::OnceKnown),
    MessageKind::new("RumorAck", Color::Ack, "the reply to a rumor: was it new?").routine(Routine::Always),
    MessageKind::new(
        "Digest",
        Color::Query,
        "a summary of all the sender's data, to find what differs (anti-entropy)",
    )
    .routine(Routine::Always),
    MessageKind::new("DigestReply", Color::Answer, "the data that differs from that summary").routine(Routine::Always),
    MessageKind::new(
        "MissingData",
        Color::Repair,
        "the data that the receiver has found to be missing",
    )
    .routine(Routine::Always),
];

impl Payload for Message {
    fn carries(&self, write: &Write) -> bool {
        self.items()
            .iter()
            .any(|item| item.id.key == write.key && write.is_reflected_in(&item.value.values()))
    }

    fn replaces(&self, key: &Key, value: &Value) -> bool {
        self.items()
            .iter()
            .any(|item| item.id.key == *key && !item.value.values().contains(value))
    }

    fn brief(&self) -> Option<String> {
        if matches!(self, Self::RumorAck { .. }) {
            return None;
        }
        let items = self.items();
        Some(match items.len() {
            0 => String::new(),
            1 | 2 => format!("{}", fmt::from_fn(|f| write_items(f, items))),
            count => format!("{count} keys"),
        })
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mail { items } | Self::Rumor { items, .. } | Self::MissingData { items } => write_items(f, items),
            Self::RumorAck { heard, .. } => {
                let needed = heard.iter().filter(|heard| heard.needed).count();
                match (needed, heard.len() - needed) {
                    (needed, 0) => write!(f, "{needed} new"),
                    (0, known) => write!(f, "{known} known"),
                    (needed, known) => write!(f, "{needed} new, {known} known"),
                }
            }
            Self::Digest { digest } => match (digest, digest.count()) {
                (_, 0) => f.write_str("empty"),
                (Digest::Keys(_), 1) => f.write_str("1 key"),
                (Digest::Keys(_), keys) => write!(f, "{keys} keys"),
                (Digest::Updates(_), 1) => f.write_str("1 update"),
                (Digest::Updates(_), updates) => write!(f, "{updates} updates"),
            },
            Self::DigestReply { items, .. } if items.is_empty() => f.write_str("asks for data"),
            Self::DigestReply { items, want } => {
                write_items(f, items)?;
                match want {
                    Want::Keys(keys) if keys.is_empty() => Ok(()),
                    Want::Keys(_) => f.write_str("; asks for data"),
                    Want::Beyond(_) => f.write_str("; asks for newer updates"),
                }
            }
        }
    }
}

/// Writes a short list, such as `a = 1, b = 2, c = 3 and 4 more`.
fn write_items(f: &mut fmt::Formatter<'_>, items: &[Item]) -> fmt::Result {
    const SHOWN_MAX: usize = 3;

    for (index, item) in items.iter().take(SHOWN_MAX).enumerate() {
        let separator = if index == 0 { "" } else { ", " };
        let key = &item.id.key;
        match &item.value.values()[..] {
            [] => write!(f, "{separator}{key} has no value")?,
            values => write!(f, "{separator}{key} = {}", DisplayValues(values))?,
        }
    }
    if items.len() > SHOWN_MAX {
        write!(f, " and {} more", items.len() - SHOWN_MAX)?;
    }
    Ok(())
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
            id: RumorId {
                key: key.clone(),
                dot: None,
                version: 0,
            },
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

impl Digest {
    /// Returns the number of keys or updates in the summary.
    pub fn count(&self) -> u64 {
        match self {
            Self::Keys(keys) => keys.len() as u64,
            Self::Updates(applied) => applied.iter().map(|(_, count)| count).sum(),
        }
    }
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

impl Timer {
    /// Describes what happens when the timer fires.
    pub fn label(&self) -> Label<'_> {
        let words = match self {
            Self::GossipTick => "starts a round of gossip",
            Self::AntiEntropyTick => "starts a round of anti-entropy",
            Self::DcSweep => "checks for expired tombstones",
        };
        Label::action(self.into(), words)
    }
}
