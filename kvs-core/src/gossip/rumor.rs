//! Rumor mongering: a replica pushes its recent changes to random peers. Demers et al. 1987, section 1.4.
//!
//! A change starts as a *hot* rumor, which the replica sends in every round. Sending it to one peer is a *contact*. A
//! contact is a *miss* if the peer already knew the rumor; without feedback, every contact is. Misses make a rumor go
//! *cold*, after a fixed number or by chance, and the replica then stops spreading it.
//!
//! This file has a round of rumors, then the paper's variants of it, and then the table of [`Rumors`].

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::Key;
use kvs_process::process::{NodeId, StoreContext};
use kvs_process::random::Probability;
use serde::Serialize;

use super::message::{Heard, Item, Message, RumorId, Timer};
use super::options::{Contacts, Cooling, Ticks};
use super::{COOLED, Cx, EpidemicGossip};
use crate::lattice::{LwwWrapper, MapUnionWithTombstones};
use crate::storage::LatticeKVSCore;

// ANCHOR: round
impl EpidemicGossip {
    /// Sends the hot rumors to a few random peers. A timer calls this once in each round.
    fn spread_rumors(&self, store: &LatticeKVSCore, cx: &mut Cx<'_>) {
        let hot = self.changes.hot_rumors(store);
        if hot.is_empty() {
            return;
        }
        let round = self.round;
        for peer in self.peers.sample(self.fanout(), cx) {
            let items = hot.clone();
            cx.send(peer, Message::Rumor { round, items });
        }
    }

    /// Merges a peer's rumors, and tells it which of them were new.
    pub(super) fn on_rumor(
        &mut self,
        from: NodeId,
        round: u32,
        items: &[Item],
        store: &mut LatticeKVSCore,
        cx: &mut Cx<'_>,
    ) {
        let mut heard = Vec::new();
        for item in items {
            let id = item.id.clone();
            // This calls `store.merge`, and starts a rumor here if that changes anything.
            let needed = self.merge_rumor(item, store, cx);
            heard.push(Heard { id, needed });
        }
        cx.send(from, Message::RumorAck { round, heard });
    }

    /// A rumor stays hot if the peer needed it, and cools if the peer already knew it.
    pub(super) fn on_rumor_ack(&mut self, heard: &[Heard], cx: &mut Cx<'_>) {
        for Heard { id, needed } in heard {
            if *needed {
                self.changes.set_misses(id, 0);
            } else {
                self.cool(id, cx);
            }
        }
    }

    /// Counts a miss: a rumor was sent needlessly, which suggests that most replicas know it.
    fn cool(&mut self, id: &RumorId, cx: &mut Cx<'_>) {
        // The rumor may have gone cold since it was sent, or a newer write may have replaced it.
        let Some(misses) = self.changes.misses(id) else { return };
        let goes_cold = match self.config.cooling {
            Cooling::Counter => misses + 1 >= self.config.counter_limit,
            Cooling::Coin => toss_coin(self.config.tombstone_prob, cx),
        };
        if goes_cold {
            self.changes.stop_rumor(id);
            cx.mark(COOLED, u64::from(id.version));
        } else {
            self.changes.set_misses(id, misses + 1);
        }
    }
}
// ANCHOR_END: round

impl EpidemicGossip {
    /// Starts the next round.
    pub(super) fn on_gossip_tick(&mut self, store: &LatticeKVSCore, cx: &mut Cx<'_>) {
        cx.set_timer(Timer::GossipTick, self.config.gossip_interval);
        self.round = self.round.wrapping_add(1);
        self.new_this_round.clear();
        if self.changes.hot_count() == 0 {
            return;
        }

        self.spread_rumors(store, cx);
        // In blind mode, peers send no feedback, so every contact counts as a miss.
        if self.config.contacts == Contacts::Blind {
            let sent = self.changes.hot_rumors(store);
            for _ in 0..self.fanout() {
                for item in sent.iter() {
                    self.cool(&item.id, cx);
                }
            }
        }
    }

    /// Merges a rumor, and returns true if this replica needed it. With [`Ticks::Together`], a rumor counts as needed
    /// for the whole round in which it first arrives.
    fn merge_rumor(&mut self, item: &Item, store: &mut LatticeKVSCore, cx: &mut Cx<'_>) -> bool {
        let is_new = self.deliver(item, store, cx);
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

    /// Returns how many peers the replica contacts in each round.
    fn fanout(&self) -> u32 {
        self.config.gossip_fanout.min(self.peers.count())
    }
}

/// Returns true with the given probability.
fn toss_coin(probability: Probability, cx: &mut Cx<'_>) -> bool {
    const CERTAIN_PPM: u32 = 1_000_000;
    cx.random_below(CERTAIN_PPM) < probability.as_ppm()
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
    pub(super) fn hot_count(&self) -> usize {
        self.0.map().len()
    }

    /// Iterates over the keys of all hot rumors here and in `later`, and of the removed ones that `later` lacks.
    pub(crate) fn keys_that_may_differ<'a>(&'a self, later: &'a Self) -> impl Iterator<Item = &'a Key> {
        let mut kept = later.0.tombstones().iter().peekable();
        let replaced = self.0.tombstones().iter().filter(move |removed| {
            while kept.next_if(|other| other < removed).is_some() {}
            kept.next_if_eq(removed).is_none()
        });
        let hot = self.0.map().keys().chain(later.0.map().keys());
        hot.chain(replaced).map(|(key, _)| key)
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

    /// Returns the hot rumors, each with the current value of its key.
    pub(super) fn hot_rumors(&self, store: &LatticeKVSCore) -> Arc<[Item]> {
        let mut items = Vec::with_capacity(self.hot_count());
        for (key, version) in self.0.map().keys() {
            if let Some(mut item) = Item::from_store(key, store) {
                item.id.version = *version;
                items.push(item);
            }
        }
        items.into()
    }

    pub(super) fn misses(&self, id: &RumorId) -> Option<u32> {
        let LwwWrapper(misses) = self.0.map().get(&(id.key.clone(), id.version))?;
        Some(*misses)
    }

    pub(super) fn set_misses(&mut self, id: &RumorId, misses: u32) {
        let id = (id.key.clone(), id.version);
        if self.0.map().contains_key(&id) {
            self.0.insert(id, LwwWrapper(misses));
        }
    }
}
