use alloc::sync::Arc;
use alloc::vec::Vec;

use super::example;
use crate::examples::followers::{Followers, HEARTBEAT, SILENCE};
use crate::fault::Fault;
use crate::options::{CLUSTER, options};
use crate::process::NodeId;
use crate::routing::{Retries, RoutingOptions};
use crate::server::Node;
use crate::time::Span;
use crate::typed::span;
use crate::zoo::architecture::StoreProtocol;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::error::check;
use crate::zoo::{Architecture, Claim, Guarantee, OptionError, ReplicationOptions, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Followers,
    name: "followers",
    title: "Leader and followers",
    summary: "A leader takes all writes and ships its log to followers, which answer reads, as in PostgreSQL.",
    promise: "Eventually consistent and durable, as long as no disk is lost or damaged. A read at a follower can be \
              stale. With failover, a confirmed write can be lost.",
    try_this: "Switch failover on and cut S1 off from S2 and S3. Put a value at S1, wait until S2 leads, and heal the \
               links: the value is gone.",
    picture: "put x=1 expect ok\ntraffic every 300ms\nrun 420ms",
    letter: 'S',
    architecture: || example::architecture(StoreKind::Followers, ReplicationOptions::Followers(Default::default())),
    claims,
};

options! {
    /// Options of a leader with followers.
    pub struct FollowersOptions {
        /// How many followers must have a write before the leader confirms it. 0: asynchronous replication.
        #[option(CLUSTER.named("wait-for", "Followers to wait for").between(0, 8))]
        pub wait_for: u32 = 0,
        /// On: followers forward reads to the leader. Off: they answer from their own copy, which can be stale.
        #[option(CLUSTER.named("leader-reads", "Reads at the leader"))]
        pub leader_reads: bool = false,
        /// On: a follower takes over if the leader is silent for a second, and the writes that it lacks are lost. Off:
        /// writes fail until the leader is back.
        #[option(CLUSTER.named("failover", "Failover"))]
        pub failover: bool = false,
    }
}

fn claims(store: &Architecture) -> Vec<Claim> {
    // Without consensus, a failover can drop a write even if a follower had it.
    let Some(options) = store.followers().filter(|options| !options.failover) else { return Vec::new() };
    let disks = [Fault::Wipe, Fault::DamagedDisk];
    let mut claims = vec![Claim::new(Guarantee::Convergence, &disks), Claim::new(Guarantee::Durability, &disks)];
    if options.leader_reads {
        claims.push(Claim::new(Guarantee::Linearizability, &[Fault::Wipe]));
    } else if store.routing == RoutingOptions::Sticky {
        claims.push(Claim::new(Guarantee::MonotonicReads, &[Fault::Wipe, Fault::Roaming]));
    }
    claims
}

impl StoreProtocol for FollowersOptions {
    fn build(&self, store: &Architecture, _servers: &Arc<[NodeId]>) -> Vec<Node> {
        example::build::<Followers>(store, self)
    }

    fn is_ordered(&self) -> bool {
        false
    }

    fn is_one_copy(&self) -> bool {
        false
    }

    fn reacts_within(&self) -> Option<Span> {
        Some(span(if self.failover { SILENCE } else { HEARTBEAT }))
    }

    fn retries(&self) -> Retries {
        Retries::SameServer
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        example::validate(store)?;
        let (wait_for, servers) = (self.wait_for, store.servers);
        check(wait_for < servers, || format!("wait-for ({wait_for}) must be less than replicas ({servers})"))
    }
}
