//! Rumor mongering: a replica pushes its recent changes to random peers. Demers et al. 1987, section 1.4.
//!
//! A change starts as a *hot* rumor, which the replica sends in every round. Sending it to one peer is a *contact*. A
//! contact is a *miss* if the peer already knew the rumor; without feedback, every contact is. Misses make a rumor go
//! *cold*, after a fixed number or by chance, and the replica then stops spreading it.
//!
//! This file has the table of [`Rumors`], and the methods of [`EpidemicGossip`] that send and receive them. With
//! [causal delivery](super::causal), each rumor is about one update instead of a key, and [`Updates`](super::Updates)
//! keeps it.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::{Dot, Key};
use kvs_process::process::{NodeId, StoreContext};
use serde::Serialize;

use super::message::{Heard, Item, Message, RumorId, Timer};
use super::options::{Contacts, Cooling, GossipConfig, Ticks};
use super::{COOLED, Cx, EpidemicGossip};
use crate::lattice::{LwwWrapper, MapUnionWithTombstones};
use crate::storage::LatticeKVSCore;

/// The maximum number of replicas to which a replica sends its rumors in one round.
const FANOUT_MAX: u32 = 16;

/// A probability of 1, in parts per million.
const CERTAIN_PPM: u32 = 1_000_000;

/// The change that a rumor is about. Unlike a [`RumorId`], it is the same at all replicas that spread the rumor.
pub(super) type Subject = (Key, Option<Dot>);

impl RumorId {
    fn subject(&self) -> Subject {
        (self.key.clone(), self.dot)
    }
}

/// The state of the newest rumor about a key. States are ordered by time: a higher version is greater, and within one
/// version, a removed rumor is greater than one that is still spreading.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rumor {
    /// How many times the key has changed at this replica.
    pub version: u32,
    /// Whether the replica has stopped spreading it.
    pub is_removed: bool,
}

/// The newest rumor about each key, identified by `(key, version)`. A rumor holds no value: that is read from the
/// replica's store whenever the rumor is sent.
///
/// The map holds the rumors that are still being spread ("infective" in Demers et al.), each with a count of how often
/// it was sent needlessly. A rumor that goes cold ("removed") leaves a tombstone, so this replica never spreads it
/// again. The version is part of the ID so that a later change of the same key can still spread.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Rumors(MapUnionWithTombstones<(Key, u32), LwwWrapper<u32>>);

impl Rumors {
    pub(crate) fn hot_count(&self) -> usize {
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
            return Some(Rumor {
                version: *version,
                is_removed: false,
            });
        }

        let removed = self.0.tombstones().iter().as_slice();
        let index = removed.binary_search_by(|(other, _)| other.cmp(key)).ok()?;
        Some(Rumor {
            version: removed[index].1,
            is_removed: true,
        })
    }

    /// Starts a rumor about a key that has changed. It replaces the previous one.
    pub(super) fn start_rumor(&mut self, key: &Key) {
        let version = match self.get(key) {
            None => 1,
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

    /// Updates a rumor's miss count (how often it was sent needlessly) by applying `next` to it. If `next` returns
    /// None, stops spreading the rumor and returns true. Does nothing if the rumor was already stopped or replaced by a
    /// newer one.
    fn update_misses(&mut self, id: &RumorId, next: impl FnOnce(u32) -> Option<u32>) -> bool {
        let id = (id.key.clone(), id.version);
        let Some(LwwWrapper(misses)) = self.0.map().get(&id) else {
            return false;
        };
        match next(*misses) {
            Some(misses) => {
                self.0.insert(id, LwwWrapper(misses));
                false
            }
            None => self.0.remove(id),
        }
    }
}

impl EpidemicGossip {
    /// Starts the next gossip round, and sends every rumor that is still being spread to random peers.
    pub(super) fn on_gossip_tick(&mut self, store: &LatticeKVSCore, cx: &mut Cx<'_>) {
        cx.set_timer(Timer::GossipTick, self.config.gossip_interval);
        self.round = self.round.wrapping_add(1);
        self.new_this_round.clear();

        if self.hot_count() == 0 {
            return;
        }
        let items: Arc<[Item]> = self.hot_items(store).into();
        if items.is_empty() {
            return;
        }

        self.for_distinct_peers(cx, |peer, cx| {
            let rumor = Message::Rumor {
                round: self.round,
                items: items.clone(),
            };
            cx.send(peer, rumor);
        });

        // In blind mode, peers don't report whether a rumor was new to them, so every send immediately counts toward
        // stopping the rumor.
        if self.config.contacts == Contacts::Blind {
            for _ in 0..self.fanout() {
                for item in items.iter() {
                    self.count_miss(&item.id, cx);
                }
            }
        }
    }

    fn hot_items(&self, store: &LatticeKVSCore) -> Vec<Item> {
        if let Some(updates) = &self.updates {
            return updates.hot_items();
        }

        let mut items = Vec::with_capacity(self.rumors.hot_count());
        for (key, version) in self.rumors.0.map().keys() {
            if let Some(value) = store.get(key) {
                let id = RumorId {
                    key: key.clone(),
                    dot: None,
                    version: *version,
                };
                items.push(Item {
                    id,
                    value: value.clone(),
                    deps: None,
                });
            }
        }
        items
    }

    /// Applies the rumors that a peer has sent. With [`Contacts::Feedback`], also tells the peer which of them were
    /// new.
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
                let mut heard = Vec::with_capacity(items.len());
                for item in items {
                    let needed = self.apply_rumor(item, store, cx);
                    heard.push(Heard {
                        id: item.id.clone(),
                        needed,
                    });
                }
                let heard = heard.into();
                cx.send(from, Message::RumorAck { round, heard });
            }
        }
    }

    /// Applies a rumor, and returns true if this replica needed it. With [`Ticks::Together`], a rumor counts as needed
    /// for the whole round in which it first arrives.
    fn apply_rumor(&mut self, item: &Item, store: &mut LatticeKVSCore, cx: &mut Cx<'_>) -> bool {
        let is_new = self.apply_item(item, store, cx);
        if self.config.ticks == Ticks::Apart {
            return is_new;
        }
        let subject = item.id.subject();
        if is_new {
            self.new_this_round.insert(subject)
        } else {
            self.new_this_round.contains(&subject)
        }
    }

    /// Handles a peer's feedback on our rumors. A rumor that the peer already knew counts as a miss, which may stop it
    /// from spreading. A rumor that was new to the peer has its miss count reset.
    pub(super) fn on_rumor_ack(&mut self, heard: &[Heard], cx: &mut Cx<'_>) {
        for Heard { id, needed } in heard {
            if *needed {
                self.update_misses(id, |_| Some(0));
            } else {
                self.count_miss(id, cx);
            }
        }
    }

    /// Records that a rumor was sent needlessly (a miss), which may make this replica stop spreading it.
    fn count_miss(&mut self, id: &RumorId, cx: &mut Cx<'_>) {
        let GossipConfig {
            cooling,
            counter_limit,
            tombstone_prob,
            ..
        } = *self.config;
        let went_cold = self.update_misses(id, |misses| match cooling {
            Cooling::Counter => (misses + 1 < counter_limit).then_some(misses + 1),
            Cooling::Coin => {
                let stays_hot = cx.random_below(CERTAIN_PPM) >= tombstone_prob.as_ppm();
                stays_hot.then_some(misses)
            }
        });
        if went_cold {
            cx.mark(COOLED, u64::from(id.version));
        }
    }

    /// Applies `next` to a rumor's miss count, which is kept in `updates` with causal delivery and in `rumors`
    /// otherwise. Returns true if this stopped the rumor.
    fn update_misses(&mut self, id: &RumorId, next: impl FnOnce(u32) -> Option<u32>) -> bool {
        match (&mut self.updates, id.dot) {
            (Some(updates), Some(dot)) => updates.update_misses(dot, next),
            _ => self.rumors.update_misses(id, next),
        }
    }

    /// Returns how many peers the replica contacts in each round.
    fn fanout(&self) -> u32 {
        self.config.gossip_fanout.min(self.peers.count()).min(FANOUT_MAX)
    }

    /// Calls `send` for [`fanout`](Self::fanout) different random peers.
    ///
    /// This is Floyd's sampling, which makes all sets of peers equally likely. Each draw is from a range that is one
    /// larger than the previous one. If it hits a peer that is already chosen, the peer that has just joined the range
    /// is taken instead.
    fn for_distinct_peers(&self, cx: &mut Cx<'_>, mut send: impl FnMut(NodeId, &mut Cx<'_>)) {
        let peers = self.peers.count();
        let fanout = self.fanout();
        let mut chosen = [u32::MAX; FANOUT_MAX as usize];
        for (index, last) in (peers - fanout..peers).enumerate() {
            let draw = cx.random_below(last + 1);
            chosen[index] = if chosen[..index].contains(&draw) { last } else { draw };
            send(self.peers.at(chosen[index]), cx);
        }
    }
}
