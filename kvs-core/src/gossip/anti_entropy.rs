//! Anti-entropy: two replicas compare their whole stores and resolve all differences. Demers et al. 1987, section 1.3.

use alloc::boxed::Box;
use alloc::sync::Arc;

use kvs_process::model::{Key, VectorClock};
use kvs_process::process::{NodeId, StoreContext};
use serde::{Deserialize, Serialize};

use super::{Cx, DIFFERENCE_FOUND, EpidemicGossip, Item, Message, Timer, item};
use crate::storage::LatticeKVSCore;

/// A summary of a replica's store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Digest {
    /// A fingerprint of each value, sorted by key.
    Keys(Arc<[(Key, u64)]>),
    /// How many updates of each origin are applied, with [`Delivery::Causal`](super::Delivery::Causal).
    Updates(VectorClock),
}

impl Digest {
    /// Returns the number of keys or updates in the summary.
    pub fn count(&self) -> u64 {
        match self {
            Self::Keys(keys) => keys.len() as u64,
            Self::Updates(applied) => applied.iter().map(|(_, count)| count).sum(),
        }
    }
}

/// A request for another replica's values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Want {
    /// The values of these keys.
    Keys(Box<[Key]>),
    /// All updates that this clock does not cover.
    Beyond(VectorClock),
}

impl EpidemicGossip {
    pub(super) fn on_anti_entropy_tick(&mut self, store: &LatticeKVSCore, cx: &mut Cx<'_>) {
        cx.set_timer(Timer::AntiEntropyTick, self.config.anti_entropy_interval);
        let peers = self.peers.count();
        if peers == 0 {
            return;
        }
        let peer = self.peers.at(cx.random_below(peers));
        let digest = match &self.updates {
            Some(updates) => Digest::Updates(updates.applied().clone()),
            None => Digest::Keys(store.digests().map(|(key, digest)| (key.clone(), digest)).collect()),
        };
        cx.send(peer, Message::Digest { digest });
    }

    /// Compares a digest with this store. Replies with this store's values that differ or are missing at the sender,
    /// and asks for the sender's values that differ or are missing here.
    pub(super) fn on_digest(&mut self, from: NodeId, theirs: &Digest, store: &LatticeKVSCore, cx: &mut Cx<'_>) {
        let (items, want, wanted) = match (theirs, &self.updates) {
            (Digest::Keys(theirs), _) => {
                let (items, keys) = differences(store, theirs);
                let wanted = keys.len();
                (items, Want::Keys(keys), wanted)
            }
            (Digest::Updates(theirs), Some(updates)) => {
                let wanted = usize::from(!updates.applied().has_seen(theirs));
                (updates.not_covered_by(theirs), Want::Beyond(updates.applied().clone()), wanted)
            }
            // Digests of updates are only meant for replicas with causal delivery.
            (Digest::Updates(_), None) => return,
        };
        if items.is_empty() && wanted == 0 {
            return;
        }
        cx.mark(DIFFERENCE_FOUND, items.len().max(wanted) as u64);
        cx.send(from, Message::DigestReply { items, want });
    }

    /// Merges the values that differ, and sends the requested ones.
    pub(super) fn on_digest_reply(
        &mut self,
        from: NodeId,
        items: &[Item],
        want: &Want,
        store: &mut LatticeKVSCore,
        cx: &mut Cx<'_>,
    ) {
        // Read these before merging. If values are not a lattice, the merge would overwrite them, and the sender would
        // get its own values back.
        let wanted: Arc<[Item]> = match (want, &self.updates) {
            (Want::Keys(keys), _) => keys.iter().filter_map(|key| item(key, store)).collect(),
            (Want::Beyond(applied), Some(updates)) => updates.not_covered_by(applied),
            (Want::Beyond(_), None) => Arc::default(),
        };
        self.merge(items, store, cx);
        if !wanted.is_empty() {
            cx.send(from, Message::MissingData { items: wanted });
        }
    }
}

/// Compares this store with the fingerprints of another one. Returns the items that the other replica needs, and the
/// keys whose values this replica needs.
fn differences(store: &LatticeKVSCore, theirs: &[(Key, u64)]) -> (Arc<[Item]>, Box<[Key]>) {
    let their_digest = |key: &Key| {
        let index = theirs.binary_search_by(|(other, _)| other.cmp(key)).ok()?;
        Some(theirs[index].1)
    };
    let mine = store.digests().filter(|(key, digest)| their_digest(key) != Some(*digest));
    let items = mine.filter_map(|(key, _)| item(key, store)).collect();
    let keys = theirs.iter().filter(|(key, digest)| store.digest(key) != Some(*digest)).map(|(key, _)| key.clone());
    let keys = keys.collect();
    (items, keys)
}
