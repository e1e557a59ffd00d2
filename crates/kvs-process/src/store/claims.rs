//! What a store promises its clients.
//!
//! A [`Guarantee`] is a property such as linearizability. A store makes a [`Claim`] that a guarantee holds unless
//! certain faults occur, and the simulator checks each run against these claims.
//!
//! A new guarantee also needs a checker in `kvs-check`, and an arm in `crates/kvs-sim/src/check/judge.rs`.

use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{ClusterConfig, Fault};
use crate::data::SortedSet;
use crate::replication::ReadMode;

/// A consistency or durability guarantee of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Guarantee {
    /// Every operation seems to take effect at one instant between its call and its return.
    Linearizability,
    /// A read of several keys returns their values from one moment.
    SnapshotReads,
    /// One order of all operations explains every reply and keeps the order of each session.
    SequentialConsistency,
    /// Causal consistency, and all replicas agree on one order of the writes in the end.
    CausalConvergence,
    /// A session that sees a write also sees the writes that it depends on.
    CausalConsistency,
    /// Each session sees writes in causal order. Sessions may order concurrent writes differently.
    CausalMemory,
    /// A session reads its own write, or a newer value.
    ReadYourWrites,
    /// A session never reads an older value than before.
    MonotonicReads,
    /// A session that sees a write also sees the earlier writes of the same writer.
    MonotonicWrites,
    /// A session that sees a write also sees what the writer had read before.
    WritesFollowReads,
    /// Replicas that can reach each other eventually hold the same data. That data includes every acknowledged write,
    /// unless another write has replaced it or a fault has erased it.
    Convergence,
    /// An acknowledged write is kept until a later or concurrent write replaces it.
    Durability,
    /// Every read of a set or a counter returns a result that the [rule](crate::model::ObjectModel::rule) of the
    /// workload's `ObjectModel` allows.
    Replies,
    /// Strict serializability: one order of all transactions explains every reply, and agrees with real time.
    StrictSerializability,
    /// Each transaction reads from a snapshot, and no two concurrent ones write the same key. This is the strong
    /// variant: a snapshot has every commit that ended before its transaction began.
    SnapshotIsolation,
    /// Transactions read only what was committed.
    ReadCommitted,
}

impl Guarantee {
    /// All guarantees, the stronger ones first.
    pub const ALL: [Self; 16] = [
        Self::StrictSerializability,
        Self::SnapshotIsolation,
        Self::ReadCommitted,
        Self::Linearizability,
        Self::SnapshotReads,
        Self::SequentialConsistency,
        Self::CausalConvergence,
        Self::CausalMemory,
        Self::CausalConsistency,
        Self::ReadYourWrites,
        Self::MonotonicReads,
        Self::MonotonicWrites,
        Self::WritesFollowReads,
        Self::Convergence,
        Self::Durability,
        Self::Replies,
    ];

    /// Returns the title that users see.
    pub fn title(self) -> &'static str {
        match self {
            Self::Linearizability => "Linearizable",
            Self::SnapshotReads => "Snapshot reads",
            Self::SequentialConsistency => "Sequentially consistent",
            Self::CausalConvergence => "Causally convergent",
            Self::CausalConsistency => "Causally consistent",
            Self::CausalMemory => "Causal memory",
            Self::ReadYourWrites => "Read your writes",
            Self::MonotonicReads => "Monotonic reads",
            Self::MonotonicWrites => "Monotonic writes",
            Self::WritesFollowReads => "Writes follow reads",
            Self::Convergence => "Eventually consistent",
            Self::Durability => "Durable",
            Self::Replies => "Correct replies",
            Self::StrictSerializability => "Strictly serializable",
            Self::SnapshotIsolation => "Snapshot isolation",
            Self::ReadCommitted => "Read committed",
        }
    }

    /// Returns the name that schedules use for this guarantee: its title in lowercase, with hyphens for spaces. The one
    /// exception is eventual consistency, which is called `convergent`.
    pub fn name(self) -> String {
        if self == Self::Convergence {
            return "convergent".into();
        }
        self.title().to_ascii_lowercase().replace(' ', "-")
    }

    /// Returns the noun that stands in the middle of a sentence, such as "linearizability".
    pub fn term(self) -> String {
        match self {
            Self::Linearizability => "linearizability".into(),
            Self::SequentialConsistency => "sequential consistency".into(),
            Self::CausalConvergence => "causal convergence".into(),
            Self::CausalConsistency => "causal consistency".into(),
            Self::Convergence => "eventual consistency".into(),
            Self::Durability => "durability".into(),
            Self::StrictSerializability => "strict serializability".into(),
            Self::ReadYourWrites | Self::WritesFollowReads => self.name(),
            _ => self.title().to_ascii_lowercase(),
        }
    }

    /// Returns the guarantee with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|guarantee| guarantee.name() == name)
    }

    /// Whether it makes sense to check this guarantee for `config`, regardless of whether the store claims it.
    pub fn applies_to(self, config: &ClusterConfig) -> bool {
        let workload = config.workload();
        if self == Self::Replies {
            return workload.model().is_some();
        }
        if !workload.has_keys() {
            // The store holds a single object, such as a set. If an `ObjectModel` specifies its reads, `Replies` is the
            // guarantee to check. Otherwise, we can only check that its replicas converge.
            return self == Self::Convergence && workload.model().is_none();
        }
        if config.has_transactions() {
            // Guarantees about single operations don't apply inside a transaction, where a read may come from an old
            // snapshot and a write may never take effect.
            return matches!(
                self,
                Self::StrictSerializability | Self::SnapshotIsolation | Self::ReadCommitted
            );
        }

        match self {
            Self::StrictSerializability | Self::SnapshotIsolation | Self::ReadCommitted => false,
            Self::Convergence => {
                config.has_comparable_replicas() || config.stated_claims().iter().any(|claim| claim.guarantee == self)
            }
            _ => true,
        }
    }

    /// Describes the guarantee in one sentence.
    pub fn meaning(self) -> &'static str {
        match self {
            Self::Linearizability => {
                "The store behaves like a single copy: each operation takes effect at one instant between its request \
                 and its reply."
            }
            Self::SnapshotReads => "A read of several keys returns their values as of a single moment during the read.",
            Self::SequentialConsistency => {
                "All operations appear to happen in a single order, which preserves each client's own order."
            }
            Self::CausalConvergence => {
                "A client that sees a write also sees the writes that it depends on. All clients agree on the order of \
                 concurrent writes."
            }
            Self::CausalConsistency => "A client that sees a write also sees the writes that it depends on.",
            Self::CausalMemory => {
                "Each client sees writes in causal order. Clients can disagree on the order of concurrent writes."
            }
            Self::ReadYourWrites => "After a client has written a key, it reads its own value or a newer one.",
            Self::MonotonicReads => "A client never reads an older value than it has read before.",
            Self::MonotonicWrites => "A client that sees a write also sees the earlier writes of the same writer.",
            Self::WritesFollowReads => "A client that sees a write also sees what the writer had read before.",
            Self::Convergence => {
                "Replicas that can reach each other end up with the same data. It includes every confirmed write \
                 that wasn't overwritten or erased by a fault."
            }
            Self::Durability => "A confirmed write is kept until a delete or another write replaces it.",
            Self::Replies => "Every reply follows the rules of the chosen workload.",
            Self::StrictSerializability => {
                "Transactions behave as if each ran alone, at one instant between its begin and its commit."
            }
            Self::SnapshotIsolation => {
                "A transaction reads from a snapshot taken when it began. It commits only if no other transaction has \
                 since changed the keys that it writes."
            }
            Self::ReadCommitted => "A transaction reads only values that earlier transactions committed.",
        }
    }

    /// Returns the weaker guarantees that this guarantee implies.
    pub fn implied(self) -> &'static [Self] {
        match self {
            Self::Linearizability => &[
                Self::SequentialConsistency,
                Self::CausalConvergence,
                Self::CausalMemory,
                Self::CausalConsistency,
                Self::ReadYourWrites,
                Self::MonotonicReads,
                Self::MonotonicWrites,
                Self::WritesFollowReads,
            ],
            Self::SequentialConsistency => &[
                Self::CausalConvergence,
                Self::CausalMemory,
                Self::CausalConsistency,
                Self::ReadYourWrites,
                Self::MonotonicReads,
                Self::MonotonicWrites,
                Self::WritesFollowReads,
            ],
            Self::CausalConvergence | Self::CausalMemory => &[
                Self::CausalConsistency,
                Self::ReadYourWrites,
                Self::MonotonicReads,
                Self::MonotonicWrites,
                Self::WritesFollowReads,
            ],
            Self::CausalConsistency => &[
                Self::ReadYourWrites,
                Self::MonotonicReads,
                Self::MonotonicWrites,
                Self::WritesFollowReads,
            ],
            Self::StrictSerializability => &[Self::SnapshotIsolation, Self::ReadCommitted],
            Self::SnapshotIsolation => &[Self::ReadCommitted],
            _ => &[],
        }
    }
}

/// A store's promise that a guarantee holds as long as certain faults don't occur.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    /// What the store promises.
    pub guarantee: Guarantee,
    /// The faults that void the promise. The guarantee must hold under all other faults.
    pub ended_by: SortedSet<Fault>,
}

impl Claim {
    /// Claims a guarantee until one of these faults happens.
    pub fn new(guarantee: Guarantee, ended_by: &[Fault]) -> Self {
        Self {
            guarantee,
            ended_by: ended_by.iter().copied().collect(),
        }
    }

    /// Returns the guarantee's title. If the claim is for durability but a crash voids it, returns "Durable until a
    /// crash", because a plain "Durable" would be misleading.
    pub fn title(&self) -> String {
        let is_limited = self.guarantee == Guarantee::Durability && self.ended_by.contains(&Fault::Crash);
        if is_limited {
            "Durable until a crash".into()
        } else {
            self.guarantee.title().into()
        }
    }

    /// Whether `other` follows from this claim: it promises no more, and under no more faults.
    fn implies(&self, other: &Self) -> bool {
        let is_as_strong = self.guarantee == other.guarantee || self.guarantee.implied().contains(&other.guarantee);
        is_as_strong && self.ended_by.is_subset(&other.ended_by)
    }

    /// Returns the claims of a store that keeps a replicated log on disk, and uses the given read mode.
    pub fn for_replicated_log(reads: ReadMode) -> Vec<Self> {
        let durability = Self::new(Guarantee::Durability, &[Fault::Wipe]);
        match reads {
            ReadMode::Log | ReadMode::ReadIndex => {
                vec![Self::new(Guarantee::Linearizability, &[Fault::Wipe]), durability]
            }
            // Each node measures a lease with its own clock, so leases are only safe if clocks run at similar speeds.
            ReadMode::Lease => vec![
                Self::new(Guarantee::Linearizability, &[Fault::Wipe, Fault::Drift]),
                durability,
            ],
            // A local read may be stale, and older than an earlier read from another server.
            ReadMode::Local => vec![durability],
        }
    }
}

impl ClusterConfig {
    /// Returns all claims of the store, including the weaker guarantees that its stated claims imply.
    ///
    /// A store keeps its claims even if a safety option is switched off. That way, a run can show how the guarantee
    /// breaks without the option.
    pub fn claims(&self) -> Vec<Claim> {
        let mut claims = with_implied(&self.stated_claims());
        // A user-defined CRDT or state machine has its own kinds of requests, to which only one guarantee applies.
        if let Some(specification) = &self.custom.specification {
            claims.retain(|claim| claim.guarantee == specification.guarantee);
        }
        claims
    }

    /// Returns the store's claims, leaving out any that another claim implies. A weaker guarantee stays if it is
    /// claimed under a fault that voids the stronger one.
    pub fn strongest_claims(&self) -> Vec<Claim> {
        let claims = self.claims();
        let mut strongest = claims.clone();
        strongest.retain(|claim| !claims.iter().any(|other| other != claim && other.implies(claim)));
        strongest
    }

    /// Returns the claims exactly as the protocol and the value type state them.
    pub(super) fn stated_claims(&self) -> Vec<Claim> {
        self.values.claims(self.protocol.claims(self))
    }
}

/// Appends a claim for each weaker guarantee that a stated claim implies. The new claim is voided by the same faults
/// as the claim that implies it.
fn with_implied(stated: &[Claim]) -> Vec<Claim> {
    let mut claims = Vec::new();
    for claim in stated {
        add_claim(&mut claims, claim.clone());
    }
    for claim in stated {
        for &guarantee in claim.guarantee.implied() {
            let ended_by = claim.ended_by.clone();
            add_claim(&mut claims, Claim { guarantee, ended_by });
        }
    }
    claims
}

/// Adds a claim to a list. A guarantee is only listed twice if each claim survives a fault that voids the other.
fn add_claim(claims: &mut Vec<Claim>, new: Claim) {
    let replaces = |claim: &Claim, other: &Claim| claim.guarantee == other.guarantee && claim.implies(other);
    if claims.iter().any(|known| replaces(known, &new)) {
        return;
    }
    claims.retain(|known| !replaces(&new, known));
    claims.push(new);
}
