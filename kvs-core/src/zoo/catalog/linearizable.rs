use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::consensus::ReadMode;
use crate::consensus::paxos::{Acceptor, Cluster, PaxosConfig, PaxosRole, Proposer, Proxy, Replica};
use crate::fault::Fault;
use crate::process::NodeId;
use crate::server::{Agreement, ClientOptions, Node};
use crate::time::Span;
use crate::zoo::architecture::StoreProtocol;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::error::check;
use crate::zoo::{Architecture, Claim, Guarantee, OptionError, OrderingOptions, Role, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Linearizable,
    name: "linearizable",
    title: "Multi-Paxos",
    summary: "A leader puts requests in order, acceptors vote on the order, and replicas execute what was chosen.",
    promise: "Linearizable and durable, even if servers crash or the network fails, as long as no disk is lost. A \
              minority that is cut off doesn't reply.",
    try_this: "Put a value, then crash the leader L1 and put another value. A second proposer takes over, and no \
               request is lost or executed twice.",
    picture: "put x=1 expect ok\ntraffic every 300ms\nrun 500ms",
    letter: 'R',
    architecture,
    claims,
};

fn architecture() -> Architecture {
    let one = super::local::INFO.architecture();
    let config = PaxosConfig::default();
    Architecture {
        kind: StoreKind::Linearizable,
        servers: config.nodes(),
        ordering: OrderingOptions::MultiPaxos(config),
        client: ClientOptions { retry_after: Span::from_ms(500), retries: 20, ..one.client.clone() },
        ..one
    }
}

fn claims(store: &Architecture) -> Vec<Claim> {
    let durability = Claim::new(Guarantee::Durability, &[Fault::Wipe]);
    match store.reads() {
        // A local read may be stale, and older than an earlier read from another replica.
        Some(ReadMode::Local) => vec![durability],
        // A lease ends by the clocks of the nodes that granted it.
        Some(ReadMode::Lease) => {
            vec![durability, Claim::new(Guarantee::Linearizability, &[Fault::Wipe, Fault::Drift])]
        }
        _ => vec![durability, Claim::new(Guarantee::Linearizability, &[Fault::Wipe])],
    }
}

impl StoreProtocol for PaxosConfig {
    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Node> {
        let config = Arc::new(self.clone());
        let cluster = Arc::new(Cluster::new(self, servers));
        let node = |(me, in_group): (&NodeId, u32)| match self.part(NodeId(in_group)) {
            Some((PaxosRole::Proposer, index)) => {
                Node::Proposer(Proposer::new(config.clone(), cluster.clone(), index + 1))
            }
            Some((PaxosRole::Acceptor, _)) => Node::Acceptor(Acceptor::new(config.clone())),
            Some((PaxosRole::Proxy, _)) => Node::Proxy(Proxy::new(config.clone(), cluster.clone())),
            Some((PaxosRole::Replica, _)) | None => {
                store.replicated_log(*me, Agreement::MultiPaxos(Replica::new(config.clone(), cluster.clone()).into()))
            }
        };
        servers.iter().zip(0..).map(node).collect()
    }

    fn role(&self, server: NodeId) -> Role {
        match self.part(server) {
            Some((PaxosRole::Proposer, _)) => Role::Proposer,
            Some((PaxosRole::Acceptor, _)) => Role::Acceptor,
            Some((PaxosRole::Proxy, _)) => Role::Proxy,
            Some((PaxosRole::Replica, _)) | None => Role::Replica,
        }
    }

    fn nodes_without_copies(&self) -> u32 {
        self.nodes() - self.replicas
    }

    fn reacts_within(&self) -> Option<Span> {
        Some(self.longest_silence())
    }

    fn reads(&self) -> Option<ReadMode> {
        Some(self.reads)
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        const PARTS_MAX: u32 = 9;
        check(store.group_size() == self.nodes(), || {
            "the number of servers doesn't match the proposers, acceptors, replicas and proxies".into()
        })?;
        let (f, least) = (self.f, self.f + 1);
        for (what, count) in [("replicas", self.replicas), ("proposers", self.proposers)] {
            check((least..=PARTS_MAX).contains(&count), || {
                format!("f={f} needs {least} to {PARTS_MAX} {what}, not {count}")
            })?;
        }
        let (send, wait) = (self.i_am_leader_send_timeout, self.i_am_leader_check_timeout);
        check(send < wait, || format!("i-am-leader-send ({send}) must be shorter than i-am-leader-check ({wait})"))
    }
}
