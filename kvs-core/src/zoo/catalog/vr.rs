use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::consensus::vr::{LONGEST_SILENCE, Vr, VrOptions};
use crate::fault::Fault;
use crate::process::NodeId;
use crate::routing::RoutingOptions;
use crate::server::{Agreement, Node};
use crate::time::Span;
use crate::zoo::architecture::StoreProtocol;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::error::check;
use crate::zoo::{Architecture, Claim, Guarantee, OptionError, OrderingOptions, Role, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Vr,
    name: "vr",
    title: "Viewstamped Replication",
    summary: "A primary puts requests in order and replies when a majority has stored them. If it stops sending \
              heartbeats, the next replica takes over.",
    promise: "Linearizable, even if servers crash or the network fails, as long as no disk is lost. It replies as long \
              as a majority is up, connected and has its state. If a majority loses its memory at once, the store \
              stops.",
    try_this: "Crash the primary S1: S2 takes over. Restart S1: it recovers its state from the others. Then crash two \
               replicas at once: requests get no reply.",
    picture: "put x=1 expect ok\ntraffic every 300ms\nrun 470ms",
    letter: 'S',
    architecture,
    claims,
};

fn architecture() -> Architecture {
    Architecture {
        kind: StoreKind::Vr,
        servers: 3,
        routing: RoutingOptions::Leader,
        ordering: OrderingOptions::Vr(VrOptions::default()),
        ..super::local::INFO.architecture()
    }
}

pub(super) fn claims(_store: &Architecture) -> Vec<Claim> {
    // When a majority has lost its state in memory, the store stops answering.
    let lost_by = [Fault::LostMemory, Fault::Wipe];
    vec![Claim::new(Guarantee::Linearizability, &[Fault::Wipe]), Claim::new(Guarantee::Durability, &lost_by)]
}

impl StoreProtocol for VrOptions {
    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Node> {
        let options = Arc::new(self.clone());
        let replica = |me| Vr::new(options.clone(), servers.clone(), me);
        servers.iter().map(|me| store.replicated_log(*me, Agreement::Vr(replica(*me).into()))).collect()
    }

    fn role(&self, _server: NodeId) -> Role {
        Role::Replica
    }

    fn has_own_journal(&self) -> bool {
        false
    }

    fn reacts_within(&self) -> Option<Span> {
        Some(LONGEST_SILENCE)
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        // With fewer than three replicas, none could recover from a crash.
        check((3..=9).contains(&store.group_size()), || {
            format!("Viewstamped Replication needs 3 to 9 replicas, not {}", store.group_size())
        })
    }
}
