//! The replicated store: every replica answers requests on its own, and [`gossip`](crate::gossip) spreads the writes.
//!
//! Each replica is the server of the [local store](super::local). Read the rest of the protocol in this order:
//!
//! 1. `storage/lattice_core.rs`: a write is a merge. `lattice/mv_register.rs` has the merge of the default values.
//! 2. `gossip/mod.rs`: a write starts to spread, and other replicas merge it.
//! 3. `gossip/rumor.rs`: rumors spread recent writes quickly. They reach their table through `gossip/delivery.rs`.
//! 4. `gossip/anti_entropy.rs`: replicas compare their stores, and repair what the rumors have missed.
//!
//! This module describes the store to the simulator. Most of it works out which guarantees hold, which depends on the
//! type of the values, the order of delivery, and how clients choose their replica.

mod invariants;
mod site_invariants;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, Server};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::component::server::Timestamps;
use kvs_process::store::invariant::InvariantList;
use kvs_process::store::{
    CausalityTracking, Claim, ClusterConfig, ConflictResolution, Fault, Guarantee, Membership, Names, OptionError,
    PartNames, Replication, Resharding, Role, Store, StoreInfo, StoreProtocol, Survives, Vocabulary, check,
};
use kvs_process::time::Span;
use strum::VariantNames;

use self::invariants::GossipInvariants;
use self::site_invariants::SiteInvariants;
use super::shared_invariants::{ClientTableInvariants, ShardingInvariants};
use crate::crdt::CrdtType;
use crate::gossip::{Delivery, GossipConfig, Timer};
use crate::server::{checks_dependencies, direct_servers};

const INFO: StoreInfo = StoreInfo {
    other_names: &["gossip"],
    title: "Replicated",
    summary: "Every replica stores a copy and replies immediately. Replicas send each other their changes by gossip.",
    promise: "Eventually consistent: every replica replies, even when it is cut off, and connected replicas end up \
              with the same data. Until then, reads can be stale, a client that switches replicas can miss its own \
              write, and a crash can lose a write.",
    letter: 'R',
    is_default: true,
    opening: include_str!("opening.kvs"),
    ..StoreInfo::named("replicated")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    let gossip = ClusterConfig::new(GossipConfig::default()).with_values(CrdtType::named("mv-register"));
    Store::new(
        INFO,
        ClusterConfig { servers: 3, ..gossip }.routed(RoutingOptions::Failover),
    )
}

impl StoreProtocol for GossipConfig {
    fn part(&self) -> PartNames {
        PartNames::new("gossip", "Gossip")
    }

    fn build(&self, config: &ClusterConfig, _servers: &Arc<[NodeId]>) -> Vec<Server> {
        direct_servers(config, Some(self))
    }

    /// Returns the guarantees of this configuration, each with the faults that void it.
    fn claims(&self, config: &ClusterConfig) -> Vec<Claim> {
        // Without a journal, a crash loses the writes that only the crashed replica had.
        let data_loss: &[Fault] = if config.server.journal {
            &[Fault::Wipe]
        } else {
            &[Fault::Crash, Fault::Wipe]
        };
        let is_set_or_counter = config.workload().model().is_some();
        if is_set_or_counter {
            // The other guarantees are about keys, and a set or a counter has none.
            return vec![Claim::new(
                Guarantee::Replies,
                &[data_loss, &[Fault::DamagedDisk]].concat(),
            )];
        }

        // A write can lose against an older write if its server's clock is behind, or if their timestamps are equal.
        let clock_faults: &[Fault] = if trusts_clocks(config) {
            &[Fault::Skew, Fault::Tie]
        } else {
            &[]
        };
        // A replica with a damaged disk never restarts, so the writes that it hasn't passed on are lost.
        let lost_by = [data_loss, clock_faults, &[Fault::DamagedDisk]].concat();
        // If a crash loses a write's dependency, replicas that wait for that dependency hide the write forever. Other
        // replicas may already show it, so the replicas never converge.
        let diverges_after = if checks_dependencies(config) { data_loss } else { &[] };
        let mut claims = vec![
            Claim::new(Guarantee::Convergence, diverges_after),
            Claim::new(Guarantee::Durability, &lost_by),
        ];

        if let Some(guarantee) = causal_guarantee(config) {
            claims.push(Claim::new(guarantee, data_loss));
        } else if clients_never_move(config) {
            // A client that stays with one replica never sees older data than that replica has shown it before.
            let ended_by = [
                &[Fault::Crash, Fault::Wipe, Fault::Roaming, Fault::Resharding],
                clock_faults,
            ]
            .concat();
            claims.push(Claim::new(Guarantee::ReadYourWrites, &ended_by));
            claims.push(Claim::new(Guarantee::MonotonicReads, &ended_by));
        }
        claims
    }

    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        list.add(ClientTableInvariants::new(None));
        list.add(GossipInvariants::new(self, config));
        if checks_dependencies(config) {
            list.add(SiteInvariants::new(config));
        }
        if let Some(shards) = &config.sharding {
            list.add(ShardingInvariants::new(config, shards));
        }
    }

    fn survives(&self, config: &ClusterConfig) -> Option<Survives> {
        // A request may have to wait for one particular replica: either for a write that the request depends on, or for
        // keys that this replica has yet to hand over.
        let may_wait = self.delivery == Delivery::Causal || checks_dependencies(config) || config.sharding.is_some();
        let clients_stay = config.routing.keeps_server() && config.custom.router.is_none();
        if !may_wait {
            Some(Survives::AllBut(1))
        } else if clients_stay {
            Some(Survives::AllButOwnSite)
        } else {
            Some(Survives::TransientFaults)
        }
    }

    fn replication(&self) -> Replication {
        Replication::Gossip {
            round: self.slowest_round(),
            delivers_causally: self.delivery == Delivery::Causal,
            tombstone_lifetime: self.certificates.is_limited().then(|| self.certificates.lifetime()),
        }
    }

    fn membership(&self) -> Membership {
        let resharding = if self.delivery == Delivery::Eventual {
            Resharding::Handoff
        } else {
            Resharding::Forbidden
        };
        Membership {
            resharding,
            ..Membership::default()
        }
    }

    fn vocabulary(&self) -> Vocabulary {
        Vocabulary {
            messages: crate::gossip::KINDS,
            timers: Timer::VARIANTS,
            // Without anti-entropy, it matters when a rumor goes cold: a replica that it has missed never catches up.
            redundant_marks: if self.anti_entropy {
                &[crate::gossip::COOLED, crate::gossip::DIFFERENCE_FOUND]
            } else {
                &[]
            },
            ..Vocabulary::default()
        }
    }

    fn has_server_options(&self) -> bool {
        true
    }

    fn role(&self, _index: u32, _servers: u32) -> Role {
        Role::Replica
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        let is_causal = self.delivery == Delivery::Causal;
        check(!config.server.journal || !is_causal, || {
            "delivery=causal needs journal=off: the journal doesn't include updates from other replicas".into()
        })?;

        let others = config.sites().saturating_sub(1);
        let fanout = self.gossip_fanout;
        check(!self.rumor_mongering || fanout <= others.max(1), || {
            let names = Names::new(config);
            let first = names.name(NodeId(0));
            format!("fanout ({fanout}) must not exceed the number of other replicas: {first} has {others}")
        })?;

        if !self.certificates.is_limited() {
            return Ok(());
        }
        check(!is_causal, || {
            "certificates=limited needs delivery=eventual: causal delivery keeps every update".into()
        })?;
        check(has_timestamps(config), || {
            "certificates=limited needs values=lww: tombstones are compared by timestamp".into()
        })?;
        let age = self.certificates.age;
        let round = self.slowest_round();
        check(age >= round, || {
            format!("certificate-age ({age}) must be at least as long as one round of gossip ({round})")
        })
    }
}

impl GossipConfig {
    /// Returns the longest interval among the enabled kinds of periodic gossip, or zero if none is enabled.
    fn slowest_round(&self) -> Span {
        let rumors = if self.rumor_mongering {
            self.gossip_interval
        } else {
            Span::ZERO
        };
        if self.anti_entropy {
            rumors.max(self.anti_entropy_interval)
        } else {
            rumors
        }
    }
}

/// Whether each client uses one replica of each shard, even if that replica doesn't reply.
fn clients_never_move(config: &ClusterConfig) -> bool {
    matches!(config.routing, RoutingOptions::Sticky | RoutingOptions::Proxy) && config.custom.router.is_none()
}

/// Whether the value with the later timestamp wins.
fn has_timestamps(config: &ClusterConfig) -> bool {
    config.conflict_resolution() == Some(ConflictResolution::Timestamp)
}

/// Whether only wall clocks decide which of two values is newer.
fn trusts_clocks(config: &ClusterConfig) -> bool {
    let has_wall_clock_stamps = has_timestamps(config) && config.server.timestamps == Timestamps::WallClock;
    // With causal delivery, wall clocks don't decide alone: a replica has seen everything that its client has seen, and
    // picks a later timestamp.
    has_wall_clock_stamps && !config.replication().delivers_causally()
}

/// Returns the kind of causal consistency that the store has, if any.
fn causal_guarantee(config: &ClusterConfig) -> Option<Guarantee> {
    // A replica never gets the updates of other shards, so causal delivery only orders all writes if there are no
    // shards.
    let delivers_all = config.replication().delivers_causally() && config.sharding.is_none();
    match config.causality_tracking() {
        Some(CausalityTracking::Dependencies) => Some(Guarantee::CausalConvergence),
        None if delivers_all && has_timestamps(config) => Some(Guarantee::CausalConvergence),
        // These registers keep concurrent values side by side, so they lack the single order of all writes that causal
        // convergence requires. For example, two clients each put a key and then delete the other's key. Both puts
        // survive the concurrent deletes, which no order explains.
        Some(CausalityTracking::Dots) if delivers_all => Some(Guarantee::CausalConsistency),
        _ => None,
    }
}
