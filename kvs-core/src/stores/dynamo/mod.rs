//! Dynamo quorums.
//!
//! `server.rs` uses nothing but the prelude of `kvs-zoo`, so a user can copy it into another crate.

mod server;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::fault::Fault;
use kvs_process::process::{NodeId, Server};
use kvs_process::zoo::{
    Architecture, Claim, Guarantee, OptionError, Part, Properties, Store, StoreInfo, StoreProtocol, Survives, check,
};

pub use self::server::*;

const INFO: StoreInfo = StoreInfo {
    title: "Dynamo quorums",
    summary: "A write waits for W of a key's N replicas, and a read for R. The last write wins: as in Cassandra.",
    promise: "Durable, and clients read their own writes, as long as all clocks are right, no two writes get the \
              same timestamp, and no disk is lost or damaged. Not linearizable, although R + W > N: a read can return \
              an older value than the one before it.",
    try_this: "Cut S3 off and put a value at S1. Heal the links and read at S3: the read finds the value, and repairs \
               S3. Then set R to 1 and do it again.",
    ..StoreInfo::named("dynamo")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    Store::new(INFO, Architecture::without_retries(DynamoOptions::default()))
}

impl StoreProtocol for DynamoOptions {
    fn part(&self) -> Part {
        Part::new("dynamo", "Dynamo quorums")
    }

    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Server> {
        store.servers_running::<Dynamo, _>(self.clone(), servers)
    }

    fn claims(&self, store: &Architecture) -> Vec<Claim> {
        // A late copy of a retried write would get a new timestamp, and replace later writes.
        if store.client.retries > 0 {
            return Vec::new();
        }
        let mut claims =
            vec![Claim::new(Guarantee::Durability, &[Fault::Wipe, Fault::Skew, Fault::Tie, Fault::DamagedDisk])];
        if self.r + self.w > self.n && !self.sloppy {
            claims.push(Claim::new(Guarantee::ReadYourWrites, &[Fault::Wipe, Fault::Skew, Fault::Tie]));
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
            reacts_within: self.sloppy.then_some(HANDOFF),
            uses_wall_clocks: true,
            messages: KINDS,
            timers: &["StandIns", "Forget", "Handoff"],
            ..Properties::default()
        }
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        check((2..=9).contains(&store.group_size()), || {
            format!("replicas must be from 2 to 9 here, not {}", store.group_size())
        })?;
        let (n, r, w, servers) = (self.n, self.r, self.w, store.group_size());
        check(n <= servers, || format!("n ({n}) must not exceed replicas ({servers}), the number of servers"))?;
        check(r.max(w) <= n, || format!("r ({r}) and w ({w}) must not exceed n ({n})"))?;
        check(!self.sloppy || n < servers, || format!("sloppy=on needs stand-ins: set replicas to more than n ({n})"))
    }
}
