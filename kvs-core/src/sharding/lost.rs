//! Lost shards: how the others go on after an administrator has declared a shard gone for good.
//!
//! The keys that a lost shard has acknowledged are gone with it. Those that were only on their way are still with their
//! old owners, who pass them on in the next view. The next owner can't tell who those are. So unless values can be
//! merged, it serves none of the lost shard's keys until every server of an earlier view has sent it a handoff.

use kvs_process::data::SortedSet;
use kvs_process::process::NodeId;
use kvs_process::routing::view::ShardName;

use super::{HostState, Sharding};

impl Sharding {
    /// Records that an administrator has declared `shard` lost up to the epoch `until`.
    pub(super) fn on_lost(&mut self, shard: &ShardName, until: u32, host: &mut HostState<'_>) {
        let lost_until = self.lost.entry(shard.clone()).or_default();
        *lost_until = until.max(*lost_until);
        host.needs_checkpoint = true;
    }

    /// Stops waiting for lost shards, unless another server may still have some of their keys.
    pub(super) fn give_up_lost_sources(&mut self, host: &mut HostState<'_>) {
        if !self.waits_for_lost_source() || !self.possible_holders().is_empty() {
            return;
        }
        let mut waiting_for = core::mem::take(&mut self.waiting_for);
        waiting_for.retain(|shard| !self.is_lost_source(shard));
        self.waiting_for = waiting_for;
        host.needs_checkpoint = true;
    }

    /// Returns the servers that may have keys of a lost shard for this server, and haven't sent a handoff yet.
    pub(super) fn possible_holders(&self) -> SortedSet<NodeId> {
        let mut holders = SortedSet::new();
        if self.can_merge || !self.waits_for_lost_source() {
            return holders;
        }
        let views = self.known_maps.iter().map(|map| map.view());
        for view in views.filter(|view| view.epoch < self.epoch()) {
            for shard in view.shards.iter() {
                for node in shard.nodes.iter() {
                    if self.is_lost(&shard.name, view.epoch) {
                        holders.remove(node);
                    } else {
                        holders.insert(*node);
                    }
                }
            }
        }
        holders.retain(|node| *node != self.me && !self.heard_from.contains(node));
        holders
    }

    pub(super) fn waits_for_lost_source(&self) -> bool {
        self.waiting_for.iter().any(|shard| self.is_lost_source(shard))
    }

    /// Whether the servers that formed `shard` in the previous view were declared lost.
    pub(super) fn is_lost_source(&self, shard: &ShardName) -> bool {
        self.is_lost(shard, self.epoch().saturating_sub(1))
    }

    /// Whether the servers that formed `shard` in `epoch` were declared lost.
    pub(super) fn is_lost(&self, shard: &ShardName, epoch: u32) -> bool {
        self.lost.get(shard).is_some_and(|until| epoch <= *until)
    }

    /// Whether `node` currently belongs to a shard that was declared lost.
    pub(super) fn is_in_lost_shard(&self, node: NodeId) -> bool {
        let shard = self.map.view().shard_of(node);
        !self.lost.is_empty() && shard.is_some_and(|shard| self.is_lost(&shard.name, self.epoch()))
    }
}
