//! How diagrams, the event log and a server's card show gossip.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use kvs_process::message::{Color, Label, MessageKind, Payload, Routine};
use kvs_process::model::{DisplayValues, Key, Value, Write};
use kvs_process::status::Field;

use super::{Digest, EpidemicGossip, Item, Message, Timer, Want};

impl EpidemicGossip {
    /// Returns the fields for the server's status display. With causal delivery, the only field is the vector
    /// clock: how many updates from each replica have been applied, added up across that replica's restarts. Otherwise,
    /// there are no fields.
    pub(crate) fn fields(&self) -> Vec<Field> {
        let Some(updates) = self.updates() else {
            return Vec::new();
        };
        let mut counts = Vec::new();
        for node in self.peers.replicas() {
            let incarnations = updates.applied().iter().filter(|(origin, _)| origin.node == *node);
            counts.push(incarnations.map(|(_, count)| count).sum::<u64>().to_string());
        }
        [Field::text("clock", Some(format_args!("[{}]", counts.join(","))))].into()
    }

    /// Whether the replica passes changes on by rumor mongering.
    pub fn spreads_rumors(&self) -> bool {
        self.config.rumor_mongering
    }

    /// Returns how many rumors or updates the replica currently spreads.
    pub fn hot_count(&self) -> usize {
        self.changes.hot_count()
    }

    /// Whether the replica currently spreads a change of this key.
    pub(crate) fn has_hot_rumor(&self, key: &Key) -> bool {
        self.changes.is_hot(key)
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

impl Digest {
    /// Returns the number of keys or updates in the summary.
    fn count(&self) -> u64 {
        match self {
            Self::Keys(keys) => keys.len() as u64,
            Self::Updates(applied) => applied.iter().map(|(_, count)| count).sum(),
        }
    }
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
