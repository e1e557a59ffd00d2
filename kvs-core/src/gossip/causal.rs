//! Causal delivery: a replica applies an update only after the updates it depends on.
//!
//! Each write is an *update*. Its ID is a [`Dot`], made of its *origin* (the replica that accepted the write) and a
//! sequence number. Its *dependencies* are all updates that the origin had applied before. A replica holds an update
//! back until it has applied the update's dependencies and all earlier updates from the same origin.
//!
//! Rumors and mail can deliver updates out of order. Anti-entropy exchanges logs and fills the gaps. After Ladin et
//! al., *Providing high availability using lazy replication*, 1992.
//!
//! **Guarantee**: a replica that has applied an update has also applied its dependencies. For causal consistency with
//! convergence, clients also send the updates they have seen, and servers delay a request until they have applied
//! those. Not guaranteed: an update that only one replica has is lost if that replica crashes, and updates that depend
//! on it then wait forever.

use alloc::sync::Arc;

use kvs_process::data::SortedMap;
use kvs_process::model::{Dot, Key, Merge, ReplicaId, StoredCrdt, VectorClock};
use kvs_process::process::{Context, Mark, Protocol, StoreContext};
use serde::Serialize;

use super::anti_entropy::StoreDifference;
use super::message::{Item, RumorId, Want};
use super::options::{GossipConfig, Rule};
use crate::storage::LatticeKVSCore;

/// An update has arrived before its dependencies.
pub const WAITING: Mark = Mark("holds the write back, because an earlier write is missing");

/// The updates that a replica has applied, and the ones that still wait for their dependencies.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Updates {
    /// For each replica, how many of the updates that originated there have been applied here.
    applied: VectorClock,
    /// All applied updates, kept so that they can be sent to replicas that lack them.
    log: SortedMap<Dot, Item>,
    /// The updates that this replica spreads as rumors, each with its number of *misses*: how often it was sent to a
    /// peer that, as far as this replica can tell, had no need for it. Too many misses end the [rumor](super::rumor).
    hot: SortedMap<Dot, u32>,
    /// The updates whose dependencies have not all arrived.
    waiting: SortedMap<Dot, Item>,
}

impl Updates {
    /// Returns, for each replica, how many of the updates that originated there have been applied here.
    pub fn applied(&self) -> &VectorClock {
        &self.applied
    }

    /// Returns an applied update.
    pub fn get(&self, dot: Dot) -> Option<&Item> {
        self.log.get(&dot)
    }

    /// Returns how many updates wait for their dependencies.
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Returns the key of each update that waits for its dependencies.
    pub(crate) fn waiting_keys(&self) -> impl Iterator<Item = &Key> {
        self.waiting.values().map(|item| &item.id.key)
    }

    /// Returns how many updates this replica spreads as rumors.
    pub(super) fn hot_count(&self) -> usize {
        self.hot.len()
    }

    /// Returns the versions of `key` that a client knows of if it has seen the updates in `seen`. The client's next
    /// write to the key replaces these versions.
    pub fn context_of(&self, key: &Key, seen: &VectorClock) -> VectorClock {
        let mut context = VectorClock::default();
        for (dot, item) in &self.log {
            if item.id.key == *key && seen.covers(*dot) {
                context.merge(&item.value.context());
            }
        }
        context
    }

    /// Records a write of this replica as an update.
    pub(super) fn record(&mut self, me: ReplicaId, key: &Key, value: StoredCrdt) -> Item {
        let deps = Arc::new(self.applied.clone());
        let count = self.applied.bump(me);
        let dot = Dot { replica: me, count };
        let item = Item {
            id: RumorId {
                key: key.clone(),
                dot: Some(dot),
                version: 0,
            },
            value,
            deps: Some(deps),
        };
        self.log.insert(dot, item.clone());
        item
    }

    /// Handles an update from another replica, and applies and spreads all updates that are now ready. Returns true if
    /// the update was new.
    pub(super) fn receive<R: Protocol>(
        &mut self,
        item: &Item,
        config: &GossipConfig,
        store: &mut LatticeKVSCore,
        cx: &mut Context<'_, R>,
    ) -> bool {
        let is_new = cx.changed(self.enqueue(item));
        if !is_new {
            return false;
        }

        let waiting = self.waiting();
        while let Some((dot, ready)) = self.take_ready(cx) {
            self.applied.bump(dot.replica);
            store.advance_timestamp_past(&ready.value);
            super::merge_item(&ready, store, cx);
            if config.rumor_mongering {
                self.start_rumor(&ready.id);
            }
            self.log.insert(dot, ready);
        }
        if self.waiting() == waiting {
            cx.mark(WAITING, waiting as u64);
        }
        true
    }

    /// Queues an update until it is ready. Returns true if it is new to this replica.
    fn enqueue(&mut self, item: &Item) -> bool {
        let Some(dot) = item.id.dot else { return false };
        let is_known = self.applied.covers(dot) || self.waiting.contains_key(&dot);
        if !is_known {
            self.waiting.insert(dot, item.clone());
        }
        !is_known
    }

    /// Removes and returns a waiting update that can be applied now: its dependencies and all earlier updates from the
    /// same replica have been applied.
    fn take_ready<R: Protocol>(&mut self, cx: &mut Context<'_, R>) -> Option<(Dot, Item)> {
        for (dot, item) in &self.waiting {
            if dot.count != self.applied.get(dot.replica) + 1 {
                continue;
            }
            let lacks_dependencies = item.deps.as_ref().is_some_and(|deps| !self.applied.has_seen(deps));
            let must_wait = cx.rule(Rule::HeedCauses, lacks_dependencies);
            if !must_wait {
                let dot = *dot;
                return Some((dot, self.waiting.remove(&dot)?));
            }
        }
        None
    }

    pub(super) fn start_rumor(&mut self, id: &RumorId) {
        if let Some(dot) = id.dot {
            self.hot.insert(dot, 0);
        }
    }

    pub(super) fn stop_rumor(&mut self, id: &RumorId) {
        if let Some(dot) = id.dot {
            self.hot.remove(&dot);
        }
    }

    pub(super) fn hot_rumors(&self) -> Arc<[Item]> {
        self.hot.keys().filter_map(|dot| self.log.get(dot)).cloned().collect()
    }

    pub(super) fn misses(&self, id: &RumorId) -> Option<u32> {
        self.hot.get(&id.dot?).copied()
    }

    pub(super) fn set_misses(&mut self, id: &RumorId, misses: u32) {
        if let Some(count) = id.dot.and_then(|dot| self.hot.get_mut(&dot)) {
            *count = misses;
        }
    }

    /// Compares the updates that are applied here with the ones that a peer has applied, for anti-entropy.
    pub(super) fn compare(&self, theirs: &VectorClock) -> StoreDifference {
        StoreDifference {
            items: self.not_covered_by(theirs),
            want: Want::Beyond(self.applied.clone()),
            wanted_count: if self.applied.has_seen(theirs) { 0 } else { 1 },
        }
    }

    /// Returns the updates that a replica with the clock `applied` lacks.
    pub(super) fn not_covered_by(&self, applied: &VectorClock) -> Arc<[Item]> {
        self.log
            .iter()
            .filter(|(dot, _)| !applied.covers(**dot))
            .map(|(_, item)| item.clone())
            .collect()
    }
}
