use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::fault::Fault;
use crate::process::NodeId;
use crate::routing::Retries;
use crate::server::abd::{Abd, Options};
use crate::server::{ClientOptions, Node, Server};
use crate::time::Span;
use crate::zoo::architecture::StoreProtocol;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::error::check;
use crate::zoo::{Architecture, Claim, Guarantee, OptionError, ReplicationOptions, Role, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Abd,
    name: "abd",
    title: "ABD registers",
    summary: "Every read and write asks a majority of the replicas, and makes sure that a majority has the newest \
              value. There is no leader and no log.",
    promise: "Linearizable and durable, even if servers crash or the network fails, as long as no disk is lost. A \
              majority is enough to reply, without an election. A read or a write may get no reply if the replica \
              that it was sent to crashes or is cut off.",
    try_this: "Cut R1 off from R2 and R3. Put a value at R2, then read it at R3: it is there. A read at R1 gets no \
               reply. Heal the links: R1 asks the others again.",
    picture: "put x=1 expect ok\ntraffic every 300ms\nrun 470ms",
    letter: 'R',
    architecture,
    claims,
};

fn architecture() -> Architecture {
    let one = super::local::INFO.architecture();
    Architecture {
        kind: StoreKind::Abd,
        servers: 3,
        replication: ReplicationOptions::Abd(Options::default()),
        // A client retries a write only at its coordinator. With few retries, it soon moves on if the coordinator is
        // down.
        client: ClientOptions { retries: 3, ..one.client.clone() },
        ..one
    }
}

fn claims(store: &Architecture) -> Vec<Claim> {
    let quorums = store.abd().map(|options| options.quorums(store.servers));
    if quorums.is_some_and(|(read, write)| read + write <= store.servers) {
        return Vec::new();
    }
    vec![Claim::new(Guarantee::Linearizability, &[Fault::Wipe]), Claim::new(Guarantee::Durability, &[Fault::Wipe])]
}

impl StoreProtocol for Options {
    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Node> {
        let options = Arc::new(self.clone());
        let replica = |me| Abd::new(options.clone(), servers.clone(), store.server.dedupe, me);
        servers.iter().map(|me| Node::Server(Server::Abd(replica(*me)))).collect()
    }

    fn role(&self, _server: NodeId) -> Role {
        Role::Replica
    }

    fn is_ordered(&self) -> bool {
        false
    }

    fn reacts_within(&self) -> Option<Span> {
        Some(self.resend_after)
    }

    fn retries(&self) -> Retries {
        if self.one_coordinator { Retries::ReadsAnywhere } else { Retries::Anywhere }
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        let servers = store.servers;
        check((3..=9).contains(&servers), || format!("ABD registers need 3 to 9 replicas, not {servers}"))?;
        let largest = self.read_quorum.max(self.write_quorum);
        check(largest <= servers, || format!("a quorum of {largest} needs {largest} replicas, and there are {servers}"))
    }
}
