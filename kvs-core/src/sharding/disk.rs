//! Saves and restores the state of sharding, as a part of the server's checkpoint.
//!
//! Even a server that keeps its values only in memory saves its epoch and its shard maps. Otherwise it would restart
//! with the first shard map, and serve keys that it has already handed over to another shard.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::sharding::Parcel;
use kvs_process::model::{ClientId, Key};
use kvs_process::process::NodeId;
use kvs_process::routing::view::{ShardName, ShardView};
use serde::{Deserialize, Serialize};

use super::{Forwarded, Sharding};

/// The state that survives a crash. See [`Sharding`] for the fields of the same names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Durable {
    /// The epoch of the shard map that the server has entered.
    epoch: u32,
    /// All versions of the shard map that the server knows.
    known: Vec<Arc<ShardView>>,
    waiting_for: SortedSet<ShardName>,
    unacknowledged: SortedSet<NodeId>,
    leaving: Vec<(Key, Parcel)>,
    lost: SortedMap<ShardName, u32>,
    forwarded: SortedMap<ClientId, Forwarded>,
}

impl Durable {
    /// Adds a request that was forwarded after the checkpoint was written.
    pub(crate) fn remember(&mut self, forwarded: Forwarded) {
        self.forwarded.insert(forwarded.request.id.client, forwarded);
    }
}

impl Sharding {
    /// Returns the state that must survive a crash. The keys to hand over and the forwarded requests are included only
    /// if the server has a journal, and so keeps its values on disk, too.
    pub fn durable(&self, has_journal: bool) -> Durable {
        Durable {
            epoch: self.epoch(),
            known: self.known_maps.iter().map(|map| map.view().clone()).collect(),
            waiting_for: self.waiting_for.clone(),
            unacknowledged: self.unacknowledged.clone(),
            leaving: if has_journal {
                self.parcels(|_| true)
            } else {
                Vec::new()
            },
            lost: self.lost.clone(),
            forwarded: if has_journal {
                self.forwarded.clone()
            } else {
                SortedMap::new()
            },
        }
    }

    /// Restores the state after a crash. A server without a journal has lost its values, so it will ask the previous
    /// owners to hand over their keys again.
    pub fn recover(&mut self, durable: Durable, has_journal: bool) {
        self.forwarded = durable.forwarded;
        self.learn_views(&durable.known);

        let Some(map) = self.map_of(durable.epoch) else { return };
        self.map = map.clone();
        self.lost = durable.lost;
        self.waiting_for = if has_journal {
            durable.waiting_for
        } else {
            self.sources()
        };
        self.unacknowledged = durable.unacknowledged;
        for (key, parcel) in &durable.leaving {
            self.leaving.unpack(key, parcel);
        }
    }
}
