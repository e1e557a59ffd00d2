//! The keys that a group of replicas owns.

use alloc::sync::Arc;

use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, Key};
use kvs_process::process::NodeId;
use kvs_process::routing::map::ShardMap;
use kvs_process::routing::view::{Shard, ShardName, ShardView};
use kvs_process::store::component::group::MoveRules;
use serde::{Deserialize, Serialize};

/// The keys that a group of replicas owns, and those that move to or from it. A part of the
/// [`Machine`](super::Machine): all replicas of the group agree on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Group {
    #[serde(skip)]
    pub(super) rules: MoveRules,
    /// The number of servers in all groups. They are the first nodes.
    #[serde(skip)]
    servers: u32,
    name: ShardName,
    map: Arc<ShardMap>,
    before: Arc<ShardMap>,
    /// The groups that have not handed over their keys yet.
    pub(super) waiting_for: SortedSet<ShardName>,
    /// The groups that may not have received their keys from this one yet.
    pub(super) leaving: SortedSet<ShardName>,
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
    /// Creates the group that keeps the shard `name`, in the first shard map. It may have no shard there. `servers`:
    /// the number of servers in all groups.
    pub fn new(rules: MoveRules, servers: u32, name: ShardName, map: Arc<ShardMap>) -> Self {
        let (waiting_for, leaving) = (SortedSet::new(), SortedSet::new());
        Self { rules, servers, name, before: map.clone(), map, waiting_for, leaving }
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
        let mut maps = [&self.map, &self.before].into_iter();
        maps.find_map(|map| map.view().shard(shard)).map_or(&[], |shard| &shard.nodes)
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
        &self.leaving
    }

    /// Whether all keys have moved. Only then can the group enter the next shard map.
    pub fn is_settled(&self) -> bool {
        self.waiting_for.is_empty() && self.leaving.is_empty()
    }

    /// Whether the group owns a key, even if it has not received it yet.
    pub fn owns(&self, key: &Key) -> bool {
        self.map.shard_of(key).name == self.name
    }

    /// Whether the group answers requests for a key now.
    pub(crate) fn serves(&self, key: &Key) -> bool {
        let (owner, giver) = (&self.map.shard_of(key).name, &self.before.shard_of(key).name);
        if *owner == self.name {
            return !self.waiting_for.contains(giver);
        }
        !self.rules.fencing && *giver == self.name && self.leaving.contains(owner)
    }

    pub(super) fn accepts(&self, op: &KVSOperation) -> bool {
        match op {
            KVSOperation::GetAll => self.waiting_for.is_empty() && self.map.view().shard(&self.name).is_some(),
            _ => op.keys().iter().all(|key| self.serves(key)),
        }
    }

    pub(super) fn enter(&mut self, view: Arc<ShardView>) {
        let next = Arc::new(self.map.of(view));
        self.before = core::mem::replace(&mut self.map, next);
        let sources =
            |shard: &Shard| shard.nodes.first().map(|node| self.map.sources(&self.before, *node)).unwrap_or_default();
        let view = self.map.view();
        self.waiting_for = view.shard(&self.name).map(sources).unwrap_or_default();
        let receives = |shard: &&Shard| shard.name != self.name && sources(shard).contains(&self.name);
        self.leaving = view.shards.iter().filter(receives).map(|shard| shard.name.clone()).collect();
    }

    pub(super) fn snapshot(&self) -> GroupSnapshot {
        let Self { map, before, waiting_for, leaving, .. } = self.clone();
        GroupSnapshot { view: map.view().clone(), before: before.view().clone(), waiting_for, leaving }
    }

    pub(super) fn install(&mut self, snapshot: &GroupSnapshot) {
        let GroupSnapshot { view, before, waiting_for, leaving } = snapshot.clone();
        (self.map, self.before) = (self.map.of(view).into(), self.map.of(before).into());
        (self.waiting_for, self.leaving) = (waiting_for, leaving);
    }
}
