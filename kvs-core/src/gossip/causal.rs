//! Causal delivery: a replica applies an update only after the updates it depends on.
//!
//! Each write is an *update* with an ID (a [`Dot`]: the replica that took the write, and a number that it counts up)
//! and its *dependencies*: all updates that this replica had applied before. A replica applies an update when it is the
//! next one of its origin and all dependencies are applied; until then the update waits. Rumors and mail can deliver
//! updates out of order. Anti-entropy exchanges logs and fills the gaps. After Ladin et al., *Providing high
//! availability using lazy replication*, 1992.
//!
//! **Guarantee**: a replica that has applied an update has also applied its dependencies. For causal consistency with
//! convergence, clients also send the updates they have seen, and servers delay a request until they have applied
//! those. Not guaranteed: an update that only one replica has is lost if that replica crashes, and updates that depend
//! on it then wait forever.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{Dot, Key, Merge, ReplicaId, Stored, VectorClock};
use kvs_process::options::choices;
use kvs_process::process::{Context, Protocol};
use serde::Serialize;

use super::{Item, Rule, RumorId};
use crate::storage::LatticeKVSCore;

choices! {
    /// When a replica applies updates from others.
    pub enum Delivery {
        /// At once.
        Eventual = ("eventual", "Eventual"),
        /// After all updates that they depend on.
        Causal = ("causal", "Causal"),
    }
}

/// The updates of a replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Updates {
    /// How many updates of each origin are applied.
    applied: VectorClock,
    log: SortedMap<Dot, Item>,
    /// The updates that this replica spreads as rumors, with the number of contacts that count against each.
    hot: SortedMap<Dot, u32>,
    /// The updates whose dependencies have not all arrived.
    waiting: SortedMap<Dot, Item>,
}

impl Updates {
    /// Returns how many updates of each origin are applied.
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

    pub(crate) fn hot(&self) -> usize {
        self.hot.len()
    }

    /// Returns the causal context of a key for a session that has seen these updates.
    pub fn context_of(&self, key: &Key, seen: &VectorClock) -> VectorClock {
        let mut context = VectorClock::default();
        for (dot, item) in self.log.iter().filter(|(_, item)| item.id.key == *key) {
            if seen.covers(*dot) {
                context.merge(&item.value.context());
            }
        }
        context
    }

    /// Records a write of this replica as an update.
    pub(super) fn record(&mut self, me: ReplicaId, key: &Key, value: Stored) -> Item {
        let deps = Arc::new(self.applied.clone());
        let dot = Dot { replica: me, count: self.applied.bump(me) };
        let item = Item { id: RumorId { key: key.clone(), dot: Some(dot), version: 0 }, value, deps: Some(deps) };
        self.log.insert(dot, item.clone());
        item
    }

    pub(super) fn start_rumor(&mut self, dot: Dot) {
        self.hot.insert(dot, 0);
    }

    pub(super) fn hot_items(&self) -> Vec<Item> {
        self.hot.keys().filter_map(|dot| self.log.get(dot)).cloned().collect()
    }

    /// Changes the number of contacts that count against an update; if `next` returns None, the replica stops spreading
    /// it. Returns true in that case.
    pub(super) fn update(&mut self, dot: Dot, next: impl FnOnce(u32) -> Option<u32>) -> bool {
        let Some(misses) = self.hot.get_mut(&dot) else { return false };
        match next(*misses) {
            Some(more) => {
                *misses = more;
                false
            }
            None => self.hot.remove(&dot).is_some(),
        }
    }

    /// Adds an update to the waiting ones, until it is [delivered](Self::deliver). Returns true if it is new here.
    pub(super) fn take_in(&mut self, item: &Item) -> bool {
        let Some(dot) = item.id.dot else { return false };
        let is_known = self.applied.covers(dot) || self.waiting.contains_key(&dot);
        if !is_known {
            self.waiting.insert(dot, item.clone());
        }
        !is_known
    }

    /// Removes a waiting update that is the next one of its origin, and whose dependencies are applied.
    fn take_ready<R: Protocol>(&mut self, cx: &mut Context<'_, R>) -> Option<(Dot, Item)> {
        for (dot, item) in &self.waiting {
            if dot.count != self.applied.get(dot.replica) + 1 {
                continue;
            }
            if !cx.rule(Rule::HeedCauses, item.deps.as_ref().is_some_and(|causes| !self.applied.has_seen(causes))) {
                let dot = *dot;
                return Some((dot, self.waiting.remove(&dot)?));
            }
        }
        None
    }

    pub(super) fn deliver<R: Protocol>(&mut self, store: &mut LatticeKVSCore, cx: &mut Context<'_, R>) -> Vec<Dot> {
        let mut delivered = Vec::new();
        while let Some((dot, item)) = self.take_ready(cx) {
            self.applied.bump(dot.replica);
            store.observe(&item.value);
            store.merge(&item.id.key, &item.value);
            self.log.insert(dot, item);
            delivered.push(dot);
        }
        delivered
    }

    pub(super) fn not_covered_by(&self, applied: &VectorClock) -> Arc<[Item]> {
        let is_lacked = |(dot, _): &(&Dot, &Item)| !applied.covers(**dot);
        self.log.iter().filter(is_lacked).map(|(_, item)| item.clone()).collect()
    }
}
