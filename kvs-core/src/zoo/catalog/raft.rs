use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::consensus::ReadMode;
use crate::consensus::raft::{Raft, RaftOptions};
use crate::fault::Fault;
use crate::process::NodeId;
use crate::routing::RoutingOptions;
use crate::server::{Agreement, Node};
use crate::time::Span;
use crate::zoo::architecture::StoreProtocol;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::error::check;
use crate::zoo::{Architecture, Claim, Guarantee, OptionError, OrderingOptions, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Raft,
    name: "raft",
    title: "Raft",
    summary: "Servers elect a leader, and the others copy its log of requests. They execute a request when every later \
              leader is sure to have it.",
    promise: "Linearizable and durable, even if servers crash or the network fails, as long as no disk is lost. It \
              replies as long as a majority of servers is up and connected.",
    try_this: "Crash the leader and put a value: another server takes over. Then crash two of the three servers: \
               requests get no reply.",
    picture: "put x=1 expect ok\ntraffic every 300ms\nrun 480ms",
    letter: 'S',
    architecture,
    claims,
};

fn architecture() -> Architecture {
    Architecture {
        kind: StoreKind::Raft,
        servers: 3,
        routing: RoutingOptions::Leader,
        ordering: OrderingOptions::Raft(RaftOptions::default()),
        ..super::local::INFO.architecture()
    }
}

pub(super) fn claims(store: &Architecture) -> Vec<Claim> {
    let durability = Claim::new(Guarantee::Durability, &[Fault::Wipe]);
    match store.reads() {
        // A local read may be stale, and older than an earlier read from another server.
        Some(ReadMode::Local) => vec![durability],
        Some(ReadMode::Lease) => {
            vec![Claim::new(Guarantee::Linearizability, &[Fault::Wipe, Fault::Drift]), durability]
        }
        _ => vec![Claim::new(Guarantee::Linearizability, &[Fault::Wipe]), durability],
    }
}

impl StoreProtocol for RaftOptions {
    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Node> {
        let options = Arc::new(self.clone());
        let server = |me| Raft::new(options.clone(), servers.clone(), me);
        servers.iter().map(|me| store.replicated_log(*me, Agreement::Raft(server(*me).into()))).collect()
    }

    fn reacts_within(&self) -> Option<Span> {
        Some(self.longest_election_timeout())
    }

    fn reads(&self) -> Option<ReadMode> {
        Some(self.reads)
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        const SERVERS_MAX: u32 = 9;
        let (servers, heartbeat, timeout) = (store.group_size(), self.heartbeat, self.election_timeout);
        check(self.spares < servers, || {
            "spares must be fewer than all servers: Raft needs at least one member".into()
        })?;
        check(servers <= SERVERS_MAX, || {
            format!("{servers} servers are too many: Raft supports at most {SERVERS_MAX}")
        })?;
        check(heartbeat < timeout, || {
            format!("heartbeat ({heartbeat}) must be shorter than election-timeout ({timeout})")
        })
    }
}
