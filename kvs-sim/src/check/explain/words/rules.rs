//! Says the rule of the store by which an event happened.
//!
//! A rule is true of every run of its store. It doesn't say what caused what in this one: only a replay can show that.

use kvs_core::process::NodeId;
use kvs_core::transaction::Timestamp;
use kvs_core::zoo::{Guarantee, Role};

use crate::check::answered;
use crate::check::explain::story::is_volatile;
use crate::check::explain::{Event, EventKind, Explanation, Possession, Stamp};

impl Explanation {
    /// Says the rule behind an event, if it needs one.
    pub(super) fn rule(&self, event: &Event) -> Option<&'static str> {
        let store = &self.architecture;
        let is_unconfirmed = || answered(&self.operations[event.write]).is_none_or(|(at, _)| at > event.at);
        Some(match &event.kind {
            EventKind::Confirmed { read: None, .. } if self.is_confirmed_early(event) => {
                "This store confirms a write without waiting for all replicas."
            }
            EventKind::Confirmed { read: Some(_), .. } if store.primary_backup().is_some() && is_unconfirmed() => {
                "The write had not been confirmed to its client yet."
            }
            EventKind::Stamped { stamp, .. } => match (self.first_version(event)?, stamp) {
                (EventKind::Stamped { stamp: first, .. }, _) if first == stamp => {
                    "With equal timestamps, the later write need not win, and here it lost."
                }
                (EventKind::Stamped { stamp: Stamp::Version(first), .. }, Stamp::Version(own))
                    if first.lamport == own.lamport =>
                {
                    return None;
                }
                (_, Stamp::Tag(_)) => "The value with the highest tag wins.",
                (_, Stamp::Time(_)) => "The value with the latest timestamp wins.",
                (_, Stamp::Version(_)) => "The value with the highest version wins.",
            },
            EventKind::Committed { timestamp, writes } => self.rule_of_commit(event, *timestamp, writes)?,
            EventKind::ReadAsOf { timestamp, is_in_snapshot: None, .. } if self.has_older_read(event, *timestamp) => {
                "With this isolation, each read takes a new timestamp, so one transaction can see two states."
            }
            EventKind::ReadAsOf { is_in_snapshot: Some(false), .. } => {
                "A read finds only versions up to its timestamp."
            }
            EventKind::Conflict { .. } => self.rule_of_conflict(event),
            EventKind::Down { wiped: Some(_), .. } => self.rule_of_lost_disk(event.node)?,
            EventKind::Retried { lost: Some(_), .. } if store.versioned().is_some() => {
                "A write that has taken effect has changed the version, so a copy of it meets a version conflict."
            }
            EventKind::Unapplied { is_overtaken: true, .. } => "So it mistook this one for an old retry.",
            EventKind::Answered { had: Possession::Nothing, copies, .. }
                if store.gossip().is_some()
                    && !copies.is_empty()
                    && self.events().count() == 2
                    && !self.is_misplaced() =>
            {
                "Replicas pass writes on in the background, and this write had not got there yet."
            }
            // An old leader waits in vain, whatever the rule.
            EventKind::Answered { .. } if self.has(|it| matches!(it, EventKind::Elected { rival: Some(_), .. })) => {
                return None;
            }
            EventKind::Truncated(_) | EventKind::Answered { had: Possession::Logged(_), .. }
                if store.primary_backup().is_some() =>
            {
                "A backup applies a write at once, the primary only when all backups have acknowledged it."
            }
            EventKind::Answered { had: Possession::Logged(_), .. } => {
                "A server applies an entry only when it knows that this one and all before it are committed."
            }
            _ => return None,
        })
    }

    fn rule_of_commit(&self, commit: &Event, timestamp: Timestamp, writes: &[usize]) -> Option<&'static str> {
        let has_read_before = |it: &Event| match it.kind {
            EventKind::ReadAsOf { timestamp: read, is_in_snapshot: None, .. } => {
                read >= timestamp && it.write == commit.write && it.at < self.operations[commit.write].called
            }
            _ => false,
        };
        if self.events().any(has_read_before) {
            return Some("That timestamp puts the commit into a snapshot from which a transaction had already read.");
        }
        Some(match self.first_version(commit)? {
            EventKind::Committed { .. } if !self.has(|it| *it == EventKind::Began) => {
                "The version with the highest timestamp counts as the newest."
            }
            _ if self.anomaly.guarantee == Guarantee::StrictSerializability && self.claim.is_none() => {
                "With this isolation, a commit doesn't check whether what the transaction has read has changed since."
            }
            _ if self.overwrites(commit, writes) => {
                "While this transaction was open, another one changed a key that it writes. Snapshot isolation would \
                 refuse its commit."
            }
            _ => return None,
        })
    }

    fn rule_of_conflict(&self, conflict: &Event) -> &'static str {
        let forgets = |it: &Event| match it.kind {
            EventKind::Down { wiped, .. } => wiped.is_some() || is_volatile(&self.architecture),
            _ => matches!(it.kind, EventKind::Crashed { is_logged: false, restart: Some(_), .. }),
        };
        if !self.events().any(|it| it.at < conflict.at && forgets(it)) {
            "The slot was decided twice."
        } else {
            "Servers that have forgotten a slot can fill it a second time."
        }
    }

    fn rule_of_lost_disk(&self, node: NodeId) -> Option<&'static str> {
        let store = &self.architecture;
        Some(if store.timestamp_server() == Some(node) {
            "Without its disk, the timestamp server counts from 1 again, and gives out old timestamps a second time."
        } else if store.role(node) == Role::ViewService {
            "Without its disk, the view service no longer knows which servers have the newest data."
        } else if store.transactions().is_some() && store.groups().all(|group| group.len() == 1) {
            "It is the only server of its shard, so it forgot the shard's values and locks, and which keys had moved."
        } else {
            return None;
        })
    }

    fn has(&self, is_it: impl Fn(&EventKind) -> bool) -> bool {
        self.events().any(|event| is_it(&event.kind))
    }

    /// Returns the server that answered the wrong read, and what it had.
    fn reader(&self) -> Option<(NodeId, Possession)> {
        self.events().find_map(|it| match it.kind {
            EventKind::Answered { had, .. } => Some((it.node, had)),
            _ => None,
        })
    }

    /// Whether a server confirmed the write although it didn't own the key.
    fn is_misplaced(&self) -> bool {
        self.has(|it| matches!(it, EventKind::Confirmed { is_foreign: true, .. }))
    }

    /// Whether it would have helped to wait for all replicas. It wouldn't if the write got to where it was needed.
    fn is_confirmed_early(&self, confirmation: &Event) -> bool {
        let reader = self.reader();
        let had_it = |it: &Event| match it.kind {
            EventKind::Stamped { .. } | EventKind::Acquired => true,
            EventKind::Crashed { is_newer, .. } if !is_newer && it.write != confirmation.write => false,
            EventKind::Crashed { .. } | EventKind::Unapplied { .. } | EventKind::Replaced { .. } => {
                reader.is_some_and(|(node, _)| node == it.node)
            }
            _ => false,
        };
        let is_lacking = match (&confirmation.kind, reader) {
            (_, Some((_, had))) => matches!(had, Possession::Nothing | Possession::Foreign),
            (EventKind::Confirmed { is_alone: true, .. } | EventKind::Confirmed { later: Some(_), .. }, None) => false,
            (_, None) => true,
        };
        let is_asynchronous = self.architecture.gossip().is_some() || self.architecture.followers().is_some();
        is_asynchronous && is_lacking && !self.is_misplaced() && !self.events().any(had_it)
    }

    /// If an event is the last one with a version or a timestamp: returns the first one. Their rule follows the last.
    fn first_version(&self, event: &Event) -> Option<&EventKind> {
        let mut versions = self.events().filter(|it| {
            matches!(it.kind, EventKind::Stamped { .. } | EventKind::Committed { .. } | EventKind::ReadAsOf { .. })
        });
        let is_last = versions.clone().last() == Some(event);
        versions.next().filter(|_| is_last).map(|it| &it.kind)
    }

    /// Whether the client of a read has another one with an older timestamp.
    fn has_older_read(&self, read: &Event, own: Timestamp) -> bool {
        let is_older = |it: &Event| matches!(it.kind, EventKind::ReadAsOf { timestamp, .. } if timestamp < own);
        self.events().any(|it| it.node == read.node && is_older(it))
    }

    /// Whether another client committed one of the keys of a commit after its transaction had begun.
    fn overwrites(&self, commit: &Event, writes: &[usize]) -> bool {
        let key = |write: &usize| self.operations[*write].op().key();
        let began = self.events().filter(|it| it.node == commit.node && it.kind == EventKind::Began).last();
        self.events().any(|other| match &other.kind {
            EventKind::Committed { writes: theirs, .. } if other.node != commit.node => {
                began.is_some_and(|began| began.at < other.at)
                    && theirs.iter().any(|it| writes.iter().any(|own| key(own) == key(it)))
            }
            _ => false,
        })
    }
}
