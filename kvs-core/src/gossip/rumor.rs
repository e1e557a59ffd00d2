//! Rumor mongering: a replica pushes its recent changes to random peers. Demers et al. 1987, section 1.4.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::{Dot, Key};
use kvs_process::process::{NodeId, StoreContext};
use serde::{Deserialize, Serialize};

use super::{
    COOLED, Contacts, Cooling, Cx, EpidemicGossip, GossipConfig, Heard, Item, Message, RumorIdentity, Ticks, Timer,
};
use crate::lattice::{LwwWrapper, MapUnionWithTombstones};
use crate::storage::LatticeKVSCore;

/// The ID of a rumor at the replica that spreads it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RumorId {
    /// The key that changed.
    pub key: Key,
    /// The ID of the update, with [`Delivery::Causal`](super::Delivery::Causal).
    pub dot: Option<Dot>,
    /// The number of the key's changes at that replica, from 1.
    pub version: u32,
}

/// The change that a rumor is about; equal at all replicas that spread it.
pub(super) type Subject = (Key, Option<Dot>);

impl RumorId {
    fn subject(&self) -> Subject {
        (self.key.clone(), self.dot)
    }
}

/// The newest rumor about a key. A replica's rumors only grow in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rumor {
    /// The number of the key's changes at this replica.
    pub version: u32,
    /// Whether the replica has stopped spreading it.
    pub is_removed: bool,
}

/// The rumor store: the newest rumor about each key, by key and version. The values are in the lattice store.
///
/// The map has the rumors that the replica spreads ("infective"), with the number of contacts that count against each.
/// A rumor that goes cold ("removed") leaves a tombstone, so it never spreads from here again. That is why the version
/// is part of its ID.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Rumors(MapUnionWithTombstones<(Key, u32), LwwWrapper<u32>>);

impl Rumors {
    pub(crate) fn infective(&self) -> usize {
        self.0.map().len()
    }

    /// Iterates over the keys of all rumors.
    pub fn keys(&self) -> impl Iterator<Item = &Key> {
        self.0.map().keys().chain(self.0.tombstones()).map(|(key, _)| key)
    }

    /// Returns the rumor about a key.
    pub fn get(&self, key: &Key) -> Option<Rumor> {
        let versions = (key.clone(), 0)..=(key.clone(), u32::MAX);
        if let Some(((_, version), _)) = self.0.map().range(versions).next() {
            return Some(Rumor { version: *version, is_removed: false });
        }
        let removed = self.0.tombstones().iter().as_slice();
        let index = removed.binary_search_by(|(other, _)| other.cmp(key)).ok()?;
        Some(Rumor { version: removed[index].1, is_removed: true })
    }

    /// Starts a rumor about a key that has changed. It replaces the previous one.
    pub(super) fn start_rumor(&mut self, key: &Key, identity: RumorIdentity) {
        let version = match self.get(key) {
            None => 1,
            Some(Rumor { is_removed: true, .. }) if identity == RumorIdentity::KeyOnly => return,
            Some(Rumor { version, .. }) => {
                self.0.forget(&(key.clone(), version));
                version.wrapping_add(1)
            }
        };
        self.0.insert((key.clone(), version), LwwWrapper(0));
    }

    pub(super) fn stop_rumor(&mut self, key: &Key) {
        if let Some(Rumor { version, .. }) = self.get(key) {
            self.0.remove((key.clone(), version));
        }
    }

    /// Changes the number of contacts that count against a rumor, if it is the newest for its key and still spreading.
    /// If `next` returns None, the replica stops spreading it. Returns true in that case.
    fn update(&mut self, id: &RumorId, next: impl FnOnce(u32) -> Option<u32>) -> bool {
        let id = (id.key.clone(), id.version);
        let Some(LwwWrapper(misses)) = self.0.map().get(&id) else { return false };
        match next(*misses) {
            Some(misses) => {
                self.0.insert(id, LwwWrapper(misses));
                false
            }
            None => self.0.remove(id),
        }
    }
}

/// The maximum number of replicas to which a replica sends its rumors in one round.
pub(super) const FANOUT_MAX: u32 = 16;

impl EpidemicGossip {
    pub(super) fn on_gossip_tick(&mut self, store: &LatticeKVSCore, cx: &mut Cx<'_>) {
        cx.set_timer(Timer::GossipTick, self.config.gossip_interval);
        self.round = self.round.wrapping_add(1);
        self.heard.clear();
        if self.hot() == 0 {
            return;
        }
        let items: Arc<[Item]> = self.hot_items(store).into();
        if items.is_empty() {
            return;
        }
        let mut contacts = 0;
        self.for_distinct_peers(cx, |peer, cx| {
            cx.send(peer, Message::Rumor { round: self.round, items: items.clone() });
            contacts += 1;
        });
        if self.config.contacts == Contacts::Blind {
            for _ in 0..contacts {
                for item in items.iter() {
                    self.count_against(&item.id, cx);
                }
            }
        }
    }

    fn hot_items(&self, store: &LatticeKVSCore) -> Vec<Item> {
        if let Some(updates) = &self.updates {
            return updates.hot_items();
        }
        let mut items = Vec::with_capacity(self.rumors.infective());
        for (key, version) in self.rumors.0.map().keys() {
            if let Some(value) = store.get(key) {
                let id = RumorId { key: key.clone(), dot: None, version: *version };
                items.push(Item { id, value: value.clone(), deps: None });
            }
        }
        items
    }

    /// Applies rumors. With [`Contacts::Feedback`], replies which of them were new.
    pub(super) fn on_rumor(
        &mut self,
        from: NodeId,
        round: u32,
        items: &[Item],
        store: &mut LatticeKVSCore,
        cx: &mut Cx<'_>,
    ) {
        match self.config.contacts {
            Contacts::Blind => self.merge(items, store, cx),
            Contacts::Feedback => {
                let hear = |item: &Item| Heard { id: item.id.clone(), needed: self.apply_rumor(item, store, cx) };
                let heard = items.iter().map(hear).collect();
                cx.send(from, Message::RumorAck { round, heard });
            }
        }
    }

    /// Applies a rumor. Returns true if it was new; with synchronized rounds, also if it was new in this cycle.
    fn apply_rumor(&mut self, item: &Item, store: &mut LatticeKVSCore, cx: &mut Cx<'_>) -> bool {
        let is_news = self.take_in(item, store, cx);
        if self.config.ticks == Ticks::Apart {
            return is_news;
        }
        let subject = item.id.subject();
        if is_news { self.heard.insert(subject) } else { self.heard.contains(&subject) }
    }

    /// Handles feedback. A contact that needed the rumor resets its count; one that did not counts against it.
    pub(super) fn on_rumor_ack(&mut self, heard: &[Heard], cx: &mut Cx<'_>) {
        for Heard { id, needed } in heard {
            if *needed {
                self.update(id, |_| Some(0));
            } else {
                self.count_against(id, cx);
            }
        }
    }

    fn count_against(&mut self, id: &RumorId, cx: &mut Cx<'_>) {
        let GossipConfig { cooling, counter_limit, tombstone_prob, .. } = *self.config;
        let went_cold = self.update(id, |misses| match cooling {
            Cooling::Counter => Some(misses + 1).filter(|&misses| misses < counter_limit),
            Cooling::Coin => (cx.random_below(1_000_000) >= tombstone_prob.as_ppm()).then_some(misses),
        });
        if went_cold {
            cx.mark(COOLED, u64::from(id.version));
        }
    }

    fn update(&mut self, id: &RumorId, next: impl FnOnce(u32) -> Option<u32>) -> bool {
        match (&mut self.updates, id.dot) {
            (Some(updates), Some(dot)) => updates.update(dot, next),
            _ => self.rumors.update(id, next),
        }
    }

    /// Calls `send` for `gossip_fanout` different peers. All sets of peers are equally likely (Floyd's sampling).
    fn for_distinct_peers(&self, cx: &mut Cx<'_>, mut send: impl FnMut(NodeId, &mut Cx<'_>)) {
        let peers = self.peers.count();
        let fanout = self.config.gossip_fanout.min(peers).min(FANOUT_MAX);
        let mut chosen = [u32::MAX; FANOUT_MAX as usize];
        for (index, last) in (peers - fanout..peers).enumerate() {
            let draw = cx.random_below(last + 1);
            chosen[index] = if chosen[..index].contains(&draw) { last } else { draw };
            send(self.peers.at(chosen[index]), cx);
        }
    }
}
