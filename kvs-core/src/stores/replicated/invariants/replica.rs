//! Gives the gossip invariants access to the parts of a replica, which the simulator only knows as a [`Server`].

use core::any::Any;

use kvs_process::model::{Key, VectorClock};
use kvs_process::process::Server;
use kvs_process::status::StorageRef;

use crate::gossip::{Dormant, EpidemicGossip, Rumors};
use crate::server::DirectServer;
use crate::sharding::Ownership;
use crate::storage::LatticeKVSCore;
use crate::stores::shared_invariants::sharding;

/// A snapshot of a replica after a step. It is cheap, because the cloned maps share their entries with the replica.
#[derive(Clone)]
pub(super) struct ReplicaState {
    pub(super) store: LatticeKVSCore,
    pub(super) rumors: Option<Rumors>,
    pub(super) dormant: Dormant,
    /// How many updates from each replica have been applied. `None` without causal delivery.
    pub(super) applied: Option<VectorClock>,
}

impl ReplicaState {
    pub(super) fn new(server: &Server, store: &LatticeKVSCore) -> Self {
        let gossip = gossip(server);
        Self {
            store: store.clone(),
            rumors: gossip.and_then(EpidemicGossip::rumors).cloned(),
            dormant: gossip.map(|gossip| gossip.dormant().clone()).unwrap_or_default(),
            applied: gossip
                .and_then(EpidemicGossip::updates)
                .map(|updates| updates.applied().clone()),
        }
    }
}

pub(super) fn gossip(server: &Server) -> Option<&EpidemicGossip> {
    server.get().and_then(DirectServer::gossip)
}

/// Returns a server's data, or `None` if the server doesn't store lattice values.
pub(super) fn lattice_of(server: &Server) -> Option<&LatticeKVSCore> {
    let StorageRef::Lattice(store) = server.storage() else {
        return None;
    };
    (store as &dyn Any).downcast_ref()
}

/// Whether the server's shard map assigns `key` to another shard.
pub(super) fn has_moved_away(server: &Server, key: &Key) -> bool {
    sharding(server).is_some_and(|sharding| sharding.ownership(key) == Ownership::Elsewhere)
}
