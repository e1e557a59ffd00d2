//! The shard map: which shard owns which key.
//!
//! A [`ShardMap`] combines a [`ShardView`], which lists the shards and their servers, with a [`Placement`] rule. Nodes
//! exchange only views, and each node computes the same map from them. Comparing two maps tells a server which shards
//! have to hand keys over to it.

use alloc::sync::Arc;

use serde::Serialize;

use super::hash::position_of;
use super::ring::{RingOptions, RingRouter};
use super::view::{Shard, ShardName, ShardView};
use crate::data::SortedSet;
use crate::model::Key;
use crate::node_id::NodeId;
use crate::options::choices;

choices! {
    /// How keys are assigned to shards.
    pub enum Placement {
        /// By consistent hashing on a ring of virtual nodes.
        Ring(RingOptions = RingOptions::default()) = ("ring", "Hash ring"),
        /// By hash modulo the number of shards. If the number of shards changes, most keys move.
        Modulo = ("modulo", "Hash modulo shards"),
    }
}

/// Maps each key to its shard. It combines a list of shards (the view) with a placement rule. The same view and rule
/// always give the same map.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ShardMap {
    view: Arc<ShardView>,
    #[serde(skip)]
    placement: Placement,
    /// The hash ring. `None` if the placement is [`Placement::Modulo`], or if there is only one shard.
    #[serde(skip)]
    ring: Option<RingRouter>,
}

impl ShardMap {
    /// Creates the map of a view.
    pub fn new(placement: Placement, view: Arc<ShardView>) -> Self {
        let ring = match placement {
            Placement::Ring(options) if view.shards.len() > 1 => Some(RingRouter::new(
                options,
                view.shards.iter().map(|shard| shard.name.as_str()),
            )),
            Placement::Ring(_) | Placement::Modulo => None,
        };
        Self { view, placement, ring }
    }

    /// Creates the map of another view, with the same options.
    pub fn with_view(&self, view: Arc<ShardView>) -> Self {
        if self.has_same_shards(&view) {
            // The ring doesn't depend on the servers, so it can be reused.
            return Self { view, ..self.clone() };
        }
        Self::new(self.placement, view)
    }

    /// Whether `view` lists the same shard names in the same order. If so, every key stays in its shard, even if the
    /// servers differ.
    fn has_same_shards(&self, view: &ShardView) -> bool {
        let names = self.view.shards.iter().map(|shard| &shard.name);
        let other_names = view.shards.iter().map(|shard| &shard.name);
        names.eq(other_names)
    }

    /// Returns the view.
    pub fn view(&self) -> &Arc<ShardView> {
        &self.view
    }

    /// Returns the index of the shard that owns a key.
    pub fn owner(&self, key: &Key) -> usize {
        let position = position_of(key);
        let owner = match &self.ring {
            Some(ring) => ring.owner(position).map(u64::from),
            None => position.checked_rem(self.view.shards.len() as u64),
        };
        owner.and_then(|owner| usize::try_from(owner).ok()).unwrap_or(0)
    }

    /// Returns the shard that owns a key.
    pub fn shard_of(&self, key: &Key) -> &Shard {
        &self.view.shards[self.owner(key)]
    }

    /// Whether a server owns a key.
    pub fn owns(&self, node: NodeId, key: &Key) -> bool {
        self.shard_of(key).nodes.contains(&node)
    }

    /// Returns the hash ring, or `None` if there is only one shard or the placement is [`Placement::Modulo`].
    pub fn ring(&self) -> Option<&RingRouter> {
        self.ring.as_ref()
    }

    /// Returns the shards that must hand keys over to `node` when this map replaces `before`. If `node` stays in its
    /// shard, that shard is left out, because `node` already has its keys.
    pub fn handoff_sources(&self, before: &Self, node: NodeId) -> SortedSet<ShardName> {
        let Some(index) = self.view.shards.iter().position(|shard| shard.nodes.contains(&node)) else {
            return SortedSet::new();
        };
        let name = &self.view.shards[index].name;
        let was_member = before.view.shard(name).is_some_and(|shard| shard.nodes.contains(&node));

        let mut sources = self.previous_owners(before, index);
        if was_member {
            sources.remove(name);
        }
        sources
    }

    /// Returns the shards of `before` that owned keys which now belong to the shard at `index`. Unless both maps have a
    /// ring, the result may include more shards than necessary.
    fn previous_owners(&self, before: &Self, index: usize) -> SortedSet<ShardName> {
        if before.has_same_shards(&self.view) {
            return SortedSet::from([self.view.shards[index].name.clone()]);
        }

        let names = before.view.shards.iter().map(|shard| shard.name.clone());
        let Some(new_ring) = self.ring() else {
            return names.collect();
        };
        let Some(old_ring) = before.ring() else {
            return names.collect();
        };

        let old_owners: SortedSet<u32> = new_ring
            .overlaps(old_ring)
            .filter(|(new_owner, _)| *new_owner as usize == index)
            .map(|(_, old_owner)| old_owner)
            .collect();
        names
            .zip(0..)
            .filter(|(_, old_index)| old_owners.contains(old_index))
            .map(|(name, _)| name)
            .collect()
    }
}

/// Counts the keys that move to another shard between two maps.
pub fn count_moved_keys<'a>(before: &ShardMap, after: &ShardMap, keys: impl IntoIterator<Item = &'a Key>) -> u32 {
    let count = keys
        .into_iter()
        .filter(|key| before.shard_of(key).name != after.shard_of(key).name)
        .count();
    u32::try_from(count).unwrap_or(u32::MAX)
}
