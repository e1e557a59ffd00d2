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
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{Dot, Key, Merge, ReplicaId, StoredCrdt, VectorClock};
use kvs_process::process::{Context, Protocol};
use serde::Serialize;

use super::message::{Item, RumorId};
use super::options::Rule;
use crate::storage::LatticeKVSCore;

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
    pub(crate) fn hot_count(&self) -> usize {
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

    pub(super) fn start_rumor(&mut self, dot: Dot) {
        self.hot.insert(dot, 0);
    }

    pub(super) fn hot_items(&self) -> Vec<Item> {
        self.hot.keys().filter_map(|dot| self.log.get(dot)).cloned().collect()
    }

    /// Updates a rumor's miss count (how often it was sent needlessly) by applying `next` to it. If `next` returns
    /// None, stops spreading the rumor and returns true.
    pub(super) fn update_misses(&mut self, dot: Dot, next: impl FnOnce(u32) -> Option<u32>) -> bool {
        let Some(misses) = self.hot.get_mut(&dot) else {
            return false;
        };
        match next(*misses) {
            Some(count) => {
                *misses = count;
                false
            }
            None => self.hot.remove(&dot).is_some(),
        }
    }

    /// Queues an update until it can be [delivered](Self::deliver). Returns true if it is new to this replica.
    pub(super) fn enqueue(&mut self, item: &Item) -> bool {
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

    /// Applies waiting updates to the store until none is ready. Returns their IDs in the order of application.
    pub(super) fn deliver<R: Protocol>(&mut self, store: &mut LatticeKVSCore, cx: &mut Context<'_, R>) -> Vec<Dot> {
        let mut delivered = Vec::new();
        while let Some((dot, item)) = self.take_ready(cx) {
            self.applied.bump(dot.replica);
            store.observe(&item.value);
            super::merge_item(&item, store, cx);
            self.log.insert(dot, item);
            delivered.push(dot);
        }
        delivered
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
