//! Checks that a server keeps the keys that move to another shard until that shard has them.
//!
//! The former owner sends the moving keys to each server of the new shard in a *handoff*. An acknowledgment has only a
//! [`digest`] of the handoff, not the keys. To learn which values were acknowledged, the check matches each
//! acknowledgment with its handoff.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::message::sharding::{Message as ShardingMessage, Parcel};
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{InvariantResult, WorldEvent, violated};

use crate::sharding::{Ownership, Sharding, digest};

type Parcels = Arc<[(Key, Parcel)]>;

#[derive(Clone, Default)]
pub(super) struct HandoffChecks {
    /// The content of each handoff that has arrived but is not yet acknowledged, by route and digest.
    delivered: SortedMap<(HandoffRoute, u64), Parcels>,
    /// The values of each key that the receiver has acknowledged. A key can get a newer value while it is leaving.
    acknowledged: SortedMap<(HandoffRoute, Key), Vec<Parcel>>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct HandoffRoute {
    sender: NodeId,
    receiver: NodeId,
    epoch: u32,
}

impl HandoffChecks {
    pub(super) fn on_event(&mut self, event: &WorldEvent<'_>) {
        match event {
            WorldEvent::Delivered {
                from,
                to,
                message: Message::Sharding(ShardingMessage::Handoff { epoch, parcels, .. }),
                ..
            } => {
                let route = HandoffRoute {
                    sender: *from,
                    receiver: *to,
                    epoch: *epoch,
                };
                self.delivered.insert((route, digest(parcels)), parcels.clone());
            }
            WorldEvent::Sent {
                from,
                to,
                message: Message::Sharding(ShardingMessage::HandoffAck { epoch, digest }),
                ..
            } => {
                let route = HandoffRoute {
                    sender: *to,
                    receiver: *from,
                    epoch: *epoch,
                };
                let parcels = self.delivered.remove(&(route, *digest)).unwrap_or_default();
                for (key, parcel) in parcels.iter().cloned() {
                    self.acknowledged.entry((route, key)).or_default().push(parcel);
                }
            }
            _ => {}
        }
    }

    /// Checks that a server deletes a key that it does not own only after all owners have acknowledged its value.
    pub(super) fn check_deletions(&self, node: NodeId, before: &Sharding, now: &Sharding) -> InvariantResult {
        let map = before.map();
        let still_leaving = now.leaving();
        let is_deleted = |key: &Key| !still_leaving.contains_key(key) && now.ownership(key) == Ownership::Elsewhere;
        for (key, parcel) in before.parcels::<Vec<_>>(is_deleted) {
            let has_acknowledged = |owner: &NodeId| {
                let route = HandoffRoute {
                    sender: node,
                    receiver: *owner,
                    epoch: map.view().epoch,
                };
                let values = self.acknowledged.get(&(route, key.clone()));
                *owner == node || values.is_some_and(|values| values.contains(&parcel))
            };
            if let Some(owner) = map.shard_of(&key).nodes.iter().find(|owner| !has_acknowledged(owner)) {
                return violated(
                    "handoff before deletion",
                    format!("it has deleted {key}, which {owner} has not acknowledged"),
                );
            }
        }
        Ok(())
    }
}
