//! View changes: how a server learns new versions of the shard map (*views*), and enters them.
//!
//! An administrator announces views, and a server that has missed some asks its peers for them. Knowing a view is not
//! the same as being in it: a server enters the views one at a time, each after the handoffs of keys in the previous
//! view are done.
//!
//! This file adds these steps to [`Sharding`]. The [handoffs](super::handoff) themselves have their own module.

use alloc::sync::Arc;

use kvs_process::data::SortedSet;
use kvs_process::message::sharding::Message;
use kvs_process::model::Key;
use kvs_process::process::{NodeId, StoreContext};
use kvs_process::routing::map::ShardMap;
use kvs_process::routing::view::{ShardName, ShardView};

use super::handoff::MissingHandoffs;
use super::{Cx, HostState, INSTALLED, Sharding};
use crate::storage::Entries;

impl Sharding {
    /// Adds announced views to the known ones. If this server has missed earlier views, it asks the sender for them
    /// instead.
    pub(super) fn on_views(
        &mut self,
        from: NodeId,
        views: &[Arc<ShardView>],
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) {
        let has_learned = self.learn_views(views);
        if has_learned {
            host.needs_checkpoint = true;
        } else if let Some(last) = views.last() {
            self.ask_if_newer(from, last.epoch, cx);
        }
    }

    /// Replies with all known views after `epoch`.
    pub(super) fn on_view_request(&self, from: NodeId, epoch: u32, cx: &mut Cx<'_>) {
        let views = self
            .known_maps
            .iter()
            .map(|map| map.view())
            .filter(|view| view.epoch > epoch)
            .cloned()
            .collect();
        cx.send_common(from, Message::View { views });
        self.ask_if_newer(from, epoch, cx);
    }

    /// Asks `node` for newer views if it has mentioned an unknown epoch. The administrator is never asked, because it
    /// is outside the cluster and can't answer.
    pub(super) fn ask_if_newer(&self, node: NodeId, epoch: u32, cx: &mut Cx<'_>) {
        let newest = self.newest_map().view().epoch;
        if epoch > newest && node != NodeId::OUTSIDE {
            cx.send_common(node, Message::ViewRequest { epoch: newest });
        }
    }

    /// Adds the views that follow the newest known one. Returns true if there were any.
    pub(super) fn learn_views(&mut self, views: &[Arc<ShardView>]) -> bool {
        let count = self.known_maps.len();
        for view in views {
            if view.epoch == self.newest_map().view().epoch + 1 {
                self.known_maps.push(self.map.with_view(view.clone()).into());
            }
        }
        self.known_maps.len() > count
    }

    /// Enters the following views one by one, until the current view has unfinished handoffs.
    pub(super) fn enter_next_views(&mut self, host: &mut HostState<'_>, cx: &mut Cx<'_>) {
        while let Some(next) = self.map_of(self.epoch() + 1).cloned()
            && self.is_settled()
        {
            cx.mark(INSTALLED, u64::from(next.view().epoch));
            self.enter(next, host);
            self.limit_gossip(host);
            host.needs_checkpoint = true;
            // Don't ask for handoffs yet: the old owners send them by themselves.
            self.send_handoffs(MissingHandoffs::Await, cx);
        }
    }

    /// Enters the next view, and works out which handoffs this server must receive and send.
    fn enter(&mut self, next: Arc<ShardMap>, host: &mut HostState<'_>) {
        let before = core::mem::replace(&mut self.map, next);
        self.waiting_for = self.sources();
        self.heard_from.clear();
        self.give_up_lost_sources(host);

        // Each server that takes over a part of this server's old shard waits for a handoff, even if that turns out to
        // hold no keys.
        self.unacknowledged.clear();
        if let Some(old_shard) = before.view().shard_of(self.me) {
            for node in self.map.view().nodes() {
                if node != self.me && self.map.handoff_sources(&before, node).contains(&old_shard.name) {
                    self.unacknowledged.insert(node);
                }
            }
        }
        self.repartition_keys(host);
    }

    /// Moves the keys that this server no longer owns from the store to `leaving`, and takes back any it owns again.
    fn repartition_keys(&mut self, host: &mut HostState<'_>) {
        let entries = &mut *host.entries;
        // Move the dormant tombstones of the departing keys back into the store, so that they are handed over, too.
        if let Entries::Lattice(store) = entries
            && let Some(gossip) = &mut host.gossip
        {
            gossip.awaken_if(|key| !self.map.owns(self.me, key), store);
        }

        for key in entries.as_storage().keys() {
            if !self.map.owns(self.me, &key) {
                transfer(&key, entries, &mut self.leaving);
            }
        }
        for key in self.leaving().keys() {
            if self.map.owns(self.me, &key) {
                transfer(&key, &mut self.leaving, entries);
            } else {
                self.queue_handoff(&key);
            }
        }
    }

    /// Returns the shards that hand over keys to this server in the current view.
    pub(super) fn sources(&self) -> SortedSet<ShardName> {
        let Some(before) = self.previous_map() else {
            return SortedSet::new();
        };
        let mut sources = self.map.handoff_sources(before, self.me);
        // A server that changes its shard brings the old shard's keys along. There may be no other server to send them.
        if let Some(old_shard) = before.view().shard_of(self.me) {
            sources.remove(&old_shard.name);
        }
        sources
    }

    /// Restricts gossip to the servers of this server's shard.
    pub(super) fn limit_gossip(&self, host: &mut HostState<'_>) {
        if let Some(gossip) = &mut host.gossip {
            gossip.set_replicas(self.members(), self.me);
        }
    }
}

fn transfer(key: &Key, from: &mut Entries, to: &mut Entries) {
    if let Some(parcel) = from.pack(key) {
        to.unpack(key, &parcel);
        from.forget(key);
    }
}
