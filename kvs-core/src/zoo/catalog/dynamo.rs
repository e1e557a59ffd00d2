use alloc::sync::Arc;
use alloc::vec::Vec;

use super::example;
use crate::examples::dynamo::{Dynamo, HANDOFF};
use crate::fault::Fault;
use crate::options::{CLUSTER, options};
use crate::process::NodeId;
use crate::routing::Retries;
use crate::server::Node;
use crate::time::Span;
use crate::typed::span;
use crate::zoo::architecture::StoreProtocol;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::error::check;
use crate::zoo::{Architecture, Claim, Guarantee, OptionError, ReplicationOptions, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Dynamo,
    name: "dynamo",
    title: "Dynamo quorums",
    summary: "A write waits for W of a key's N replicas, and a read for R. The last write wins: as in Cassandra.",
    promise: "Durable, and clients read their own writes, as long as all clocks agree, no two writes get the same \
              timestamp, and no disk is lost or damaged. Not linearizable, although R + W > N: a read can return an \
              older value than the one before it.",
    try_this: "Cut S3 off and put a value at S1. Heal the links and read at S3: the read finds the value, and repairs \
               S3. Then set R to 1 and do it again.",
    picture: "put x=1 expect ok\ntraffic every 300ms\nrun 420ms",
    letter: 'S',
    architecture: || example::architecture(StoreKind::Dynamo, ReplicationOptions::Dynamo(Default::default())),
    claims,
};

options! {
    /// Options of Dynamo's quorums.
    pub struct DynamoOptions {
        /// How many of the servers store each key. If R + W is no more than N, a read can miss a confirmed write.
        #[option(CLUSTER.named("n", "N, copies of a key").between(1, 9))]
        pub n: u32 = 3,
        /// How many servers must answer a read. If R + W is no more than N, a read can miss a confirmed write.
        #[option(CLUSTER.named("r", "R, read quorum").between(1, 9))]
        pub r: u32 = 2,
        /// How many servers must store a write before it is confirmed. If R + W is no more than N, a read can miss a
        /// confirmed write.
        #[option(CLUSTER.named("w", "W, write quorum").between(1, 9))]
        pub w: u32 = 2,
        /// On: after a read, the replicas with an older value get the newest one. Off: they stay stale.
        #[option(CLUSTER.named("read-repair", "Read repair"))]
        pub read_repair: bool = true,
        /// On: other servers stand in for silent replicas, and hand the writes over later. Then quorums need not
        /// overlap. Off: only the key's N replicas count.
        #[option(CLUSTER.named("sloppy", "Sloppy quorum"))]
        pub sloppy: bool = false,
    }
}

fn claims(store: &Architecture) -> Vec<Claim> {
    // A late copy of a retried write would get a new timestamp, and replace later writes.
    let Some(options) = store.dynamo().filter(|_| store.client.retries == 0) else { return Vec::new() };
    let mut claims =
        vec![Claim::new(Guarantee::Durability, &[Fault::Wipe, Fault::Skew, Fault::Tie, Fault::DamagedDisk])];
    if options.r + options.w > options.n && !options.sloppy {
        claims.push(Claim::new(Guarantee::ReadYourWrites, &[Fault::Wipe, Fault::Skew, Fault::Tie]));
    }
    claims
}

impl StoreProtocol for DynamoOptions {
    fn build(&self, store: &Architecture, _servers: &Arc<[NodeId]>) -> Vec<Node> {
        example::build::<Dynamo>(store, self)
    }

    fn is_ordered(&self) -> bool {
        false
    }

    fn is_one_copy(&self) -> bool {
        false
    }

    fn reacts_within(&self) -> Option<Span> {
        self.sloppy.then(|| span(HANDOFF))
    }

    fn retries(&self) -> Retries {
        Retries::SameServer
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        example::validate(store)?;
        let (n, r, w, servers) = (self.n, self.r, self.w, store.servers);
        check(n <= servers, || format!("n ({n}) must not exceed replicas ({servers}), the number of servers"))?;
        check(r.max(w) <= n, || format!("r ({r}) and w ({w}) must not exceed n ({n})"))?;
        check(!self.sloppy || n < servers, || format!("sloppy=on needs stand-ins: set replicas to more than n ({n})"))
    }
}
