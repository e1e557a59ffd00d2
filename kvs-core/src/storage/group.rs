//! The keys that a group of replicas owns.
//!
//! Each shard is replicated by one group of servers, and a shard map assigns each key to a shard. When a new map takes
//! effect, some keys change owners. To know which keys it may serve, a [`Group`] keeps the old and the new map, and
//! tracks the unfinished transfers. The steps of a transfer are in `moves.rs`.

use alloc::sync::Arc;

use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, Key};
use kvs_process::process::NodeId;
use kvs_process::routing::map::ShardMap;
use kvs_process::routing::view::{Shard, ShardName, ShardView};
use kvs_process::store::component::group::MoveRules;
use serde::{Deserialize, Serialize};

/// Tracks which keys a group of replicas owns, and which are moving to or from the group. This is a part of the
/// replicated [`Machine`](super::Machine), so all replicas of the group agree on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Group {
    #[serde(skip)]
    pub(super) rules: MoveRules,
    /// The number of servers in all groups. Servers have the node IDs below this number.
    #[serde(skip)]
    servers: u32,
    name: ShardName,
    map: Arc<ShardMap>,
    /// The previous shard map, which says where incoming keys come from.
    previous_map: Arc<ShardMap>,
    /// The groups that have not handed over their keys yet.
    pub(super) waiting_for: SortedSet<ShardName>,
    /// The groups that may not have received their keys from this one yet.
    pub(super) receivers: SortedSet<ShardName>,
}

/// A snapshot of a [`Group`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupSnapshot {
    view: Arc<ShardView>,
    before: Arc<ShardView>,
    waiting_for: SortedSet<ShardName>,
    leaving: SortedSet<ShardName>,
}

impl Group {
    /// Creates the group for the shard `name`. `map` is the initial shard map, which need not include that shard yet.
    /// `servers` is the number of servers in all groups.
    pub fn new(rules: MoveRules, servers: u32, name: ShardName, map: Arc<ShardMap>) -> Self {
        Self {
            rules,
            servers,
            name,
            previous_map: map.clone(),
            map,
            waiting_for: SortedSet::new(),
            receivers: SortedSet::new(),
        }
    }

    /// Returns the name of the group's shard.
    pub fn name(&self) -> &ShardName {
        &self.name
    }

    /// Returns the current shard map.
    pub fn map(&self) -> &Arc<ShardMap> {
        &self.map
    }

    /// Returns the servers that keep a shard now, or kept it in the previous shard map.
    pub fn servers_of(&self, shard: &ShardName) -> &[NodeId] {
        let shard = self
            .map
            .view()
            .shard(shard)
            .or_else(|| self.previous_map.view().shard(shard));
        shard.map_or(&[], |shard| &shard.nodes)
    }

    pub(crate) fn is_server(&self, node: NodeId) -> bool {
        node.0 < self.servers
    }

    /// Returns the epoch of the current shard map.
    pub fn epoch(&self) -> u32 {
        self.map.view().epoch
    }

    /// Returns the groups that have not handed over their keys yet.
    pub(crate) fn waiting_for(&self) -> &SortedSet<ShardName> {
        &self.waiting_for
    }

    /// Returns the groups that may not have received their keys from this one yet.
    pub fn leaving(&self) -> &SortedSet<ShardName> {
        &self.receivers
    }

    /// Whether all keys have moved. Only then can the group enter the next shard map.
    pub fn is_settled(&self) -> bool {
        self.waiting_for.is_empty() && self.receivers.is_empty()
    }

    /// Whether the group owns a key, even if it has not received it yet.
    pub fn owns(&self, key: &Key) -> bool {
        self.map.shard_of(key).name == self.name
    }

    /// Whether the group answers requests for a key now.
    pub(crate) fn serves(&self, key: &Key) -> bool {
        let owner = &self.map.shard_of(key).name;
        let previous_owner = &self.previous_map.shard_of(key).name;
        if *owner == self.name {
            return !self.waiting_for.contains(previous_owner);
        }

        // Without fencing, the previous owner keeps serving a key until it has been handed over. This is unsafe on
        // purpose: it shows how writes get lost during a move.
        !self.rules.fencing && *previous_owner == self.name && self.receivers.contains(owner)
    }

    /// Whether the group currently serves all keys of an operation.
    pub(super) fn accepts(&self, op: &KVSOperation) -> bool {
        match op {
            KVSOperation::GetAll => self.waiting_for.is_empty() && self.map.view().shard(&self.name).is_some(),
            _ => op.keys().iter().all(|key| self.serves(key)),
        }
    }

    /// Switches to the next shard map, and works out which groups this one must exchange keys with.
    pub(super) fn enter(&mut self, view: Arc<ShardView>) {
        let next = Arc::new(self.map.with_view(view));
        self.previous_map = core::mem::replace(&mut self.map, next);

        let view = self.map.view();
        self.waiting_for = view
            .shard(&self.name)
            .map(|shard| self.sources_of(shard))
            .unwrap_or_default();
        self.receivers = view
            .shards
            .iter()
            .filter(|shard| shard.name != self.name && self.sources_of(shard).contains(&self.name))
            .map(|shard| shard.name.clone())
            .collect();
    }

    /// Returns the shards of the previous map from which `shard` receives keys.
    fn sources_of(&self, shard: &Shard) -> SortedSet<ShardName> {
        // All servers of a shard own the same keys, so the first can stand for them all.
        match shard.nodes.first() {
            Some(node) => self.map.handoff_sources(&self.previous_map, *node),
            None => SortedSet::new(),
        }
    }

    pub(super) fn snapshot(&self) -> GroupSnapshot {
        GroupSnapshot {
            view: self.map.view().clone(),
            before: self.previous_map.view().clone(),
            waiting_for: self.waiting_for.clone(),
            leaving: self.receivers.clone(),
        }
    }

    pub(super) fn install(&mut self, snapshot: &GroupSnapshot) {
        let GroupSnapshot {
            view,
            before,
            waiting_for,
            leaving,
        } = snapshot.clone();
        self.previous_map = self.map.with_view(before).into();
        self.map = self.map.with_view(view).into();
        self.waiting_for = waiting_for;
        self.receivers = leaving;
    }
}
