//! The properties of a protocol, grouped by who reads it.

use super::Figure;
use crate::message::MessageKind;
use crate::process::Mark;
use crate::replication::ReadMode;
use crate::time::Span;

/// How servers keep copies. The checks and the search read this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replication {
    /// The protocol doesn't say, as a user's [`Process`](crate::process::Process). Nothing is assumed about it.
    Unknown,
    /// There is one copy of each key.
    None,
    /// Each replica replies at once, and they exchange their values later.
    Gossip {
        /// The time between two rounds of the slowest kind of gossip; zero if it has no rounds.
        round: Span,
        /// Whether a replica applies an update only after those that it depends on.
        delivers_causally: bool,
        /// How long replicas keep tombstones, if not forever.
        tombstone_lifetime: Option<Span>,
    },
    /// A quorum confirms each request, but requests have no common order.
    Quorums {
        /// The longest time until servers react to the failure of one of them.
        reacts_within: Span,
    },
    /// Servers agree on an order of requests before they execute them.
    Log {
        /// The longest time until servers react to the failure of one of them.
        reacts_within: Span,
        /// The servers that must have a write before it is confirmed.
        commit: Commit,
        /// The read mode, if the protocol has several.
        reads: Option<ReadMode>,
    },
}

/// The servers that must have a write before it is confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Commit {
    /// Any majority.
    Majority,
    /// All servers of the current view.
    All,
}

impl Replication {
    /// Whether replicas exchange their values by gossip.
    pub fn gossips(self) -> bool {
        matches!(self, Self::Gossip { .. })
    }

    /// Whether a replica applies an update only after those that it depends on.
    pub fn delivers_causally(self) -> bool {
        matches!(self, Self::Gossip { delivers_causally: true, .. })
    }

    /// Returns how long replicas keep tombstones, if not forever.
    pub fn tombstone_lifetime(self) -> Option<Span> {
        match self {
            Self::Gossip { tombstone_lifetime, .. } => tombstone_lifetime,
            _ => None,
        }
    }

    /// Whether a write is confirmed only when all servers of the current view have it.
    pub fn waits_for_all(self) -> bool {
        matches!(self, Self::Log { commit: Commit::All, .. })
    }

    /// Whether clients can look for a leader, with `routing=leader`.
    pub fn may_have_leader(self) -> bool {
        matches!(self, Self::Log { .. } | Self::Unknown)
    }
}

/// Which nodes run a protocol, and how that can change. The default is a fixed set of replicas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The number of nodes of an instance, if it follows from the protocol's own options.
    pub nodes: Option<u32>,
    /// How many nodes an instance needs besides the replicas.
    pub nodes_without_copies: u32,
    /// How many servers are no members at first. None if the members never change.
    pub spares: Option<u32>,
    /// Whether an administrator announces the members or their roles.
    pub takes_views: bool,
    /// Whether keys can move between shards.
    pub resharding: Resharding,
}

/// Whether keys can move between the shards of a store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Resharding {
    /// The protocol knows no shards. Each shard is an instance of it, whose keys are fixed.
    #[default]
    Unsupported,
    /// Servers hand keys over when the shard map changes.
    Handoff,
    /// Servers know the shard map, but their options rule out that it changes.
    Forbidden,
}

/// The names of a store's messages, timers and marks. Schedules and pictures read this.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Vocabulary {
    /// The kinds of its messages.
    pub messages: &'static [MessageKind],
    /// The names of its timers.
    pub timers: &'static [&'static str],
    /// The marks of a server that starts with a damaged disk, and needs the others to recover.
    pub damage_marks: &'static [Mark],
    /// The marks that say no more than its messages show. Figures leave them out.
    pub plain_marks: &'static [Mark],
    /// The figure that shows its idea.
    pub figure: Figure,
}

/// Says which techniques a search can use on the servers of a protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Testability {
    /// Whether a server can be cloned, as the exhaustive search must.
    pub can_clone: bool,
    /// Whether its messages can be encoded, as real processes must.
    pub can_encode: bool,
    /// Whether it has invariants or conditions of liveness besides the standard ones.
    pub has_invariants: bool,
    /// Whether its guarantees hold if a timer fires before it is due. A lease that a timer ends rules that out.
    pub tolerates_early_timers: bool,
    /// Whether a client may have several open requests, each in a session of its own.
    pub takes_concurrent_requests: bool,
    /// How many of a budget's steps one step uses up; at least 1. Budgets count steps, so that results are the same on
    /// each machine, but they stand for time.
    pub step_cost: u64,
}

impl Testability {
    /// A protocol with which a search can do everything.
    pub const FULL: Self = Self {
        can_clone: true,
        can_encode: true,
        has_invariants: true,
        tolerates_early_timers: true,
        takes_concurrent_requests: true,
        step_cost: 1,
    };

    /// A [`Process`](crate::process::Process) whose author has said nothing about it.
    pub const UNSTATED: Self =
        Self { has_invariants: false, tolerates_early_timers: false, takes_concurrent_requests: false, ..Self::FULL };
}
