//! Read access to a [`DirectServer`] and its disk, for the invariants of the stores that use it.

use kvs_process::disk::Disk;
use kvs_process::disk::journal::Journal;
use kvs_process::model::Key;
use kvs_process::process::NodeId;

use super::DirectServer;
use super::disk::apply_records;
use super::visibility::Visibility;
use crate::crdt::certificate_of;
use crate::gossip::EpidemicGossip;
use crate::sharding::Sharding;
use crate::storage::{KVSCore, LatticeKVSCore, Sessions};

impl DirectServer {
    pub(crate) fn visibility(&self) -> Option<&Visibility> {
        self.visibility.as_deref()
    }

    pub(crate) fn gossip(&self) -> Option<&EpidemicGossip> {
        self.gossip.as_ref()
    }

    /// Returns the shard map and the state of handoffs, if the store is sharded.
    pub(crate) fn sharding(&self) -> Option<&Sharding> {
        self.sharding.as_deref()
    }

    /// Returns the last response to each client.
    pub(crate) fn sessions(&self) -> &Sessions {
        &self.served
    }

    /// Returns the values that a recovery from this disk would restore. Always empty for lattice stores.
    pub(crate) fn replay(&self, disk: &Disk) -> KVSCore {
        apply_records(Journal::<_, _>::peek(disk)).plain_values
    }

    /// Whether the server `me` would be one of the long-term keepers of `key`'s tombstone after recovering from `disk`.
    ///
    /// That is the case if it already has a dormant copy, or if the tombstone hasn't expired yet and names this
    /// server among the replicas that must keep such a copy. `store` is only used to decode the values.
    pub(crate) fn retains_tombstone_on_disk(store: &LatticeKVSCore, disk: &Disk, key: &Key, me: NodeId) -> bool {
        let recovered = apply_records(Journal::<_, _>::peek(disk));
        if recovered.dormant.keys().any(|deleted| deleted == key) {
            return true;
        }
        let value = recovered
            .lattice_values
            .get(key)
            .and_then(|stored| store.decoded(stored));
        let tombstone = value.as_ref().and_then(certificate_of);
        let keepers = tombstone.and_then(|tombstone| tombstone.retained_by.as_deref());
        keepers.is_some_and(|keepers| keepers.contains(&me))
    }
}
