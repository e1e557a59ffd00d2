//! Leader and followers.
//!
//! `server.rs` uses nothing but the prelude of `kvs-zoo`, so a user can copy it into another crate.

mod server;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::fault::Fault;
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::RoutingOptions;
use kvs_process::zoo::{
    Architecture, Claim, Guarantee, OptionError, Part, Properties, Store, StoreInfo, StoreProtocol, Survives, check,
};

pub use self::server::*;

const INFO: StoreInfo = StoreInfo {
    title: "Leader and followers",
    summary: "A leader takes all writes and ships its log to followers, which answer reads, as in PostgreSQL.",
    promise: "Eventually consistent and durable, as long as no disk is lost or damaged. A read at a follower can be \
              stale. With failover, a confirmed write can be lost.",
    try_this: "Switch failover on and cut S1 off from S2 and S3. Put a value at S1, wait until S2 leads, and heal the \
               links: the value is gone.",
    ..StoreInfo::named("followers")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    Store::new(INFO, Architecture::without_retries(FollowersOptions::default()))
}

impl StoreProtocol for FollowersOptions {
    fn part(&self) -> Part {
        Part::new("followers", "Leader and followers")
    }

    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Server> {
        store.servers_running::<Followers, _>(self.clone(), servers)
    }

    fn claims(&self, store: &Architecture) -> Vec<Claim> {
        // Without consensus, a failover can drop a write even if a follower had it.
        if self.failover {
            return Vec::new();
        }
        let disks = [Fault::Wipe, Fault::DamagedDisk];
        let mut claims = vec![Claim::new(Guarantee::Convergence, &disks), Claim::new(Guarantee::Durability, &disks)];
        if self.leader_reads {
            claims.push(Claim::new(Guarantee::Linearizability, &[Fault::Wipe]));
        } else if store.routing == RoutingOptions::Sticky {
            claims.push(Claim::new(Guarantee::MonotonicReads, &[Fault::Wipe, Fault::Roaming]));
        }
        claims
    }

    fn survives(&self, _store: &Architecture) -> Option<Survives> {
        Some(Survives::TransientFaults)
    }

    fn properties(&self) -> Properties {
        Properties {
            has_own_journal: true,
            lacks_invariants: true,
            takes_concurrent_requests: true,
            ships_log: true,
            reacts_within: Some(if self.failover { SILENCE } else { HEARTBEAT }),
            messages: KINDS,
            timers: &["Timer"],
            ..Properties::default()
        }
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        check((2..=9).contains(&store.group_size()), || {
            format!("replicas must be from 2 to 9 here, not {}", store.group_size())
        })?;
        let (wait_for, servers) = (self.wait_for, store.group_size());
        check(wait_for < servers, || format!("wait-for ({wait_for}) must be less than replicas ({servers})"))
    }
}
