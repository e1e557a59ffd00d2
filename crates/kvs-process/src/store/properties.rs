//! The types with which a [`StoreProtocol`](super::StoreProtocol) describes itself.
//!
//! The simulator and the figures don't know any concrete protocol. They use these properties to decide which checks
//! apply, which faults to inject, and what to draw.

use super::Figure;
use crate::message::MessageKind;
use crate::process::Mark;
use crate::replication::ReadMode;
use crate::time::Span;

/// How a protocol replicates data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replication {
    /// Not specified, so the simulator assumes nothing. This is the case for a user's
    /// [`Process`](crate::process::Process).
    Unknown,
    /// There is one copy of each key.
    None,
    /// A replica replies immediately, and exchanges values with the other replicas later.
    Gossip {
        /// The interval between gossip rounds, or zero if there are no rounds. If several kinds of gossip are combined,
        /// this is the longest interval.
        round: Span,
        /// Whether a replica applies an update only after the updates that it depends on.
        delivers_causally: bool,
        /// How long replicas keep tombstones, if not forever.
        tombstone_lifetime: Option<Span>,
    },
    /// A quorum confirms each request, but requests have no common order.
    Quorums {
        /// The longest time that servers take to react to a failed server.
        reacts_within: Span,
    },
    /// Servers agree on an order of requests before they execute them.
    Log {
        /// The longest time that servers take to react to a failed server.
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

    /// Whether a replica applies an update only after the updates that it depends on.
    pub fn delivers_causally(self) -> bool {
        matches!(
            self,
            Self::Gossip {
                delivers_causally: true,
                ..
            }
        )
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
        matches!(
            self,
            Self::Log {
                commit: Commit::All,
                ..
            }
        )
    }

    /// Whether clients can look for a leader, with `routing=leader`.
    pub fn may_have_leader(self) -> bool {
        matches!(self, Self::Log { .. } | Self::Unknown)
    }
}

/// Which nodes run a protocol, and how that can change. The default is a fixed set of replicas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The number of nodes that run the protocol together (per shard, if the store is sharded), or `None` if the
    /// protocol's own options don't fix that number.
    pub nodes: Option<u32>,
    /// How many nodes one instance of the protocol needs besides its replicas, such as a view service.
    pub nodes_without_copies: u32,
    /// How many servers start outside the cluster, and can join later. `None` if the members never change.
    pub spares: Option<u32>,
    /// Whether the servers accept *views*: messages in which an administrator assigns the members or their roles.
    pub takes_views: bool,
    /// Whether keys can move between shards.
    pub resharding: Resharding,
}

/// Whether keys can move between the shards of a store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Resharding {
    /// The protocol is unaware of shards. Each shard runs a separate instance of it, with a fixed set of keys.
    #[default]
    Unsupported,
    /// Servers hand keys over when the shard map changes.
    Handoff,
    /// Servers know the shard map, but their current options don't allow the map to change.
    Forbidden,
}

/// The messages, timers and marks that a protocol or a value type uses, for parsing schedules and drawing figures.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Vocabulary {
    /// The kinds of message that nodes send.
    pub messages: &'static [MessageKind],
    /// The names of the timers that nodes set.
    pub timers: &'static [&'static str],
    /// The marks (notes on a step) with which a server reports that it has started with a damaged disk, and needs other
    /// servers' help to recover.
    pub damage_marks: &'static [Mark],
    /// The marks that figures omit, because the messages already show the same information.
    pub redundant_marks: &'static [Mark],
    /// A sentence about who replaces a failed server, if that is up to someone whom no server waits for. It is shown
    /// when a fault leaves a client without replies.
    pub failover: &'static str,
    /// Whether the servers of a shard form a chain, which the stage draws in one row.
    pub is_chain: bool,
    /// The figure that best illustrates the protocol.
    pub figure: Figure,
}

/// Says which techniques a search can use on the servers of a protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Testability {
    /// Whether a server can be cloned, which the exhaustive search requires.
    pub can_clone: bool,
    /// Whether messages can be serialized, which is required to run the servers as real processes.
    pub can_encode: bool,
    /// Whether the protocol has its own invariants or liveness conditions, besides the standard invariants.
    pub has_invariants: bool,
    /// Whether the guarantees hold even if a timer fires early. This is false if, for example, the protocol relies on a
    /// timer to tell when a lease has expired.
    pub tolerates_early_timers: bool,
    /// Whether a client may have several open requests, each in a session of its own.
    pub takes_concurrent_requests: bool,
    /// How much one step counts against a search's budget; at least 1.
    ///
    /// Budgets count steps instead of time, so that results are the same on every machine. Slow code, such as
    /// interpreted code, gets a higher cost per step, so that its searches don't take much longer.
    pub step_cost: u64,
}

impl Testability {
    /// Allows every technique.
    pub const FULL: Self = Self {
        can_clone: true,
        can_encode: true,
        has_invariants: true,
        tolerates_early_timers: true,
        takes_concurrent_requests: true,
        step_cost: 1,
    };

    /// The cautious default for a user's [`Process`](crate::process::Process).
    pub const UNSTATED: Self = Self {
        has_invariants: false,
        tolerates_early_timers: false,
        takes_concurrent_requests: false,
        ..Self::FULL
    };
}
