//! The shard map: which shard owns which key.

use alloc::sync::Arc;

use serde::Serialize;

use super::hash::{HashOf, position_of};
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
        /// By hash modulo the number of shards (`ModuloRouter`). Not consistent hashing: if the number of shards
        /// changes, most keys move.
        Modulo = ("modulo", "Hash modulo shards"),
    }
}

/// A view with the rule that assigns keys to its shards. Equal views and options give equal maps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ShardMap {
    view: Arc<ShardView>,
    #[serde(skip)]
    placement: Placement,
    /// None with [`Placement::Modulo`], or with a single shard.
    #[serde(skip)]
    ring: Option<RingRouter>,
}

impl ShardMap {
    /// Creates the map of a view.
    pub fn new(placement: Placement, view: Arc<ShardView>) -> Self {
        let ring = match placement {
            Placement::Ring(options) if view.shards.len() > 1 => {
                Some(RingRouter::new(options, view.shards.iter().map(|shard| shard.name.as_str())))
            }
            Placement::Ring(_) | Placement::Modulo => None,
        };
        Self { view, placement, ring }
    }

    /// Creates the map of another view, with the same options.
    pub fn of(&self, view: Arc<ShardView>) -> Self {
        if self.has_shards_of(&view) {
            return Self { view, ..self.clone() };
        }
        Self::new(self.placement, view)
    }

    /// Whether a view has the same shards, with any servers. Then all keys stay where they are.
    fn has_shards_of(&self, view: &ShardView) -> bool {
        self.view.shards.iter().map(|shard| &shard.name).eq(view.shards.iter().map(|shard| &shard.name))
    }

    /// Returns the view.
    pub fn view(&self) -> &Arc<ShardView> {
        &self.view
    }

    /// Returns the index of the shard that owns a key.
    pub fn owner(&self, key: &Key) -> usize {
        self.owner_by(key, HashOf::Bytes)
    }

    /// Like [`owner`](Self::owner), for clients that may hash keys differently.
    pub fn owner_by(&self, key: &Key, hashed: HashOf) -> usize {
        let position = position_of(key, hashed);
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

    /// Returns the ring, if one divides the keys among several shards.
    pub fn ring(&self) -> Option<&RingRouter> {
        self.ring.as_ref()
    }

    /// Returns the shards of an earlier map from which `node` receives keys. Leaves out a shard that `node` belongs to
    /// in both maps.
    pub fn sources(&self, before: &Self, node: NodeId) -> SortedSet<ShardName> {
        let Some(mine) = self.view.shards.iter().position(|shard| shard.nodes.contains(&node)) else {
            return SortedSet::new();
        };
        let name = &self.view.shards[mine].name;
        let was_member = before.view.shard(name).is_some_and(|shard| shard.nodes.contains(&node));
        let mut sources = self.previous_owners(before, mine);
        if was_member {
            sources.remove(name);
        }
        sources
    }

    /// Returns the shards of an earlier map that owned some of the keys that shard `mine` owns now. Without a ring,
    /// the result may include more shards.
    fn previous_owners(&self, before: &Self, mine: usize) -> SortedSet<ShardName> {
        if before.has_shards_of(&self.view) {
            return SortedSet::from([self.view.shards[mine].name.clone()]);
        }
        let names = before.view.shards.iter().map(|shard| shard.name.clone());
        let (Some(now), Some(then)) = (self.ring(), before.ring()) else { return names.collect() };
        let givers: SortedSet<u32> =
            now.overlaps(then).filter(|(owner, _)| *owner as usize == mine).map(|(_, giver)| giver).collect();
        names.zip(0..).filter(|(_, shard)| givers.contains(shard)).map(|(name, _)| name).collect()
    }
}

/// Counts the keys that move to another shard between two maps.
pub fn moved<'a>(before: &ShardMap, after: &ShardMap, keys: impl IntoIterator<Item = &'a Key>) -> u32 {
    let moves = |key: &&Key| before.shard_of(key).name != after.shard_of(key).name;
    u32::try_from(keys.into_iter().filter(moves).count()).unwrap_or(u32::MAX)
}
