use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::fault::Fault;
use kvs_process::invariant::{ClusterView, ConsensusInvariants, InvariantList};
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::RoutingOptions;
use kvs_process::zoo::{
    Architecture, Claim, Guarantee, OptionError, Part, Properties, Role, Store, StoreInfo, StoreProtocol, Survives,
    check,
};
use strum::VariantNames;

use super::invariants::{VrInvariants, is_stuck};
use super::{LONGEST_SILENCE, Timer, Vr, VrOptions};
use crate::server::replicated_log;
use crate::stores::shared_invariants::add_log_invariants;

const INFO: StoreInfo = StoreInfo {
    title: "Viewstamped Replication",
    summary: "A primary puts requests in order and replies when a majority has stored them. If it stops sending \
              heartbeats, the next replica takes over.",
    promise: "Linearizable, even if servers crash or the network fails, as long as no disk is lost. It replies as long \
              as a majority is up, connected and has its state. If a majority loses its memory at once, the store \
              stops.",
    try_this: "Crash the primary S1: S2 takes over. Restart S1: it recovers its state from the others. Then crash two \
               replicas at once: requests get no reply.",
    ..StoreInfo::named("vr")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    let vr = Architecture::new(VrOptions::default());
    Store::new(INFO, Architecture { servers: 3, routing: RoutingOptions::Leader, ..vr })
}

impl StoreProtocol for VrOptions {
    fn part(&self) -> Part {
        Part::new("vr", "Viewstamped Replication")
    }

    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let options = Arc::new(self.clone());
        let server = |me: &NodeId| replicated_log(store, *me, servers, Vr::new(options.clone(), servers.clone(), *me));
        servers.iter().map(server).collect()
    }

    fn claims(&self, _store: &Architecture) -> Vec<Claim> {
        // When a majority has lost its state in memory, the store stops answering.
        let lost_by = [Fault::LostMemory, Fault::Wipe];
        vec![Claim::new(Guarantee::Linearizability, &[Fault::Wipe]), Claim::new(Guarantee::Durability, &lost_by)]
    }

    fn invariants(&self, store: &Architecture, list: &mut InvariantList) {
        for servers in store.groups() {
            list.add_for(servers, ConsensusInvariants::default());
        }
        add_log_invariants(self, store, list, VrInvariants::new);
    }

    fn is_stuck(&self, _store: &Architecture, servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
        is_stuck(servers, cluster)
    }

    fn survives(&self, _store: &Architecture) -> Option<Survives> {
        Some(Survives::AnyMinority)
    }

    fn properties(&self) -> Properties {
        Properties {
            has_own_journal: false,
            messages: super::message::KINDS,
            timers: Timer::VARIANTS,
            ..Properties::of_log(LONGEST_SILENCE)
        }
    }

    fn role(&self, _index: u32, _servers: u32) -> Role {
        Role::Replica
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        // With fewer than three replicas, none could recover from a crash.
        check((3..=9).contains(&store.group_size()), || {
            format!("Viewstamped Replication needs 3 to 9 replicas, not {}", store.group_size())
        })
    }
}
