//! Anti-entropy: two replicas compare their whole stores and resolve all differences. Demers et al. 1987, section 1.3.
//!
//! An exchange takes up to three messages. A replica sends a `Digest` of its store to a random peer. If the stores
//! differ, the peer's `DigestReply` carries its own values and asks for the replica's, which follow as `MissingData`.

use alloc::boxed::Box;
use alloc::sync::Arc;

use kvs_process::model::Key;
use kvs_process::process::{NodeId, StoreContext};

use super::message::{Digest, Item, Message, Timer, Want};
use super::{Cx, DIFFERENCE_FOUND, EpidemicGossip};
use crate::storage::LatticeKVSCore;

impl EpidemicGossip {
    /// Starts an exchange by sending a digest to a random peer.
    pub(super) fn on_anti_entropy_tick(&mut self, store: &LatticeKVSCore, cx: &mut Cx<'_>) {
        cx.set_timer(Timer::AntiEntropyTick, self.config.anti_entropy_interval);
        let peers = self.peers.count();
        if peers == 0 {
            return;
        }

        let peer = self.peers.at(cx.random_below(peers));
        let digest = self.changes.digest(store);
        cx.send(peer, Message::Digest { digest });
    }

    /// Compares a digest with this store. Replies with this store's values that differ or are missing at the sender,
    /// and asks for the sender's values that differ or are missing here.
    pub(super) fn on_digest(&mut self, from: NodeId, theirs: &Digest, store: &LatticeKVSCore, cx: &mut Cx<'_>) {
        let Some(difference) = self.changes.compare(theirs, store) else {
            return;
        };
        let StoreDifference {
            items,
            want,
            wanted_count,
        } = difference;
        if items.is_empty() && wanted_count == 0 {
            return;
        }

        cx.mark(DIFFERENCE_FOUND, items.len().max(wanted_count) as u64);
        cx.send(from, Message::DigestReply { items, want });
    }

    /// Handles the reply to our digest: merges the peer's `items`, and sends back the values that the peer asked for in
    /// `want`.
    pub(super) fn on_digest_reply(
        &mut self,
        from: NodeId,
        items: &[Item],
        want: &Want,
        store: &mut LatticeKVSCore,
        cx: &mut Cx<'_>,
    ) {
        // Read the requested values before merging. If the value type is not a lattice, the merge could overwrite them,
        // and the peer would just get its own values back.
        let wanted = self.changes.wanted(want, store);
        self.merge(items, store, cx);
        if !wanted.is_empty() {
            cx.send(from, Message::MissingData { items: wanted });
        }
    }
}

/// How this replica's store differs from a peer's digest.
pub(super) struct StoreDifference {
    /// The values to send to the peer.
    pub(super) items: Arc<[Item]>,
    /// The values to request from the peer.
    pub(super) want: Want,
    /// A lower bound on the number of values that `want` asks for. It is 0 only if there are none.
    pub(super) wanted_count: usize,
}

/// Returns a fingerprint of each value in the store.
pub(super) fn digest_keys(store: &LatticeKVSCore) -> Digest {
    Digest::Keys(store.digests().map(|(key, digest)| (key.clone(), digest)).collect())
}

/// Compares the store with a peer's fingerprints, which are sorted by key. Fingerprints don't show which value is
/// newer, so a key with two different values is both sent and requested.
pub(super) fn compare_keys(store: &LatticeKVSCore, theirs: &[(Key, u64)]) -> StoreDifference {
    let their_digest = |key: &Key| {
        let index = theirs.binary_search_by(|(other, _)| other.cmp(key)).ok()?;
        Some(theirs[index].1)
    };
    let items = store
        .digests()
        .filter(|(key, digest)| their_digest(key) != Some(*digest))
        .filter_map(|(key, _)| Item::from_store(key, store))
        .collect();
    let keys: Box<[Key]> = theirs
        .iter()
        .filter(|(key, digest)| store.digest(key) != Some(*digest))
        .map(|(key, _)| key.clone())
        .collect();
    StoreDifference {
        items,
        wanted_count: keys.len(),
        want: Want::Keys(keys),
    }
}

/// Returns the values of the keys that a peer has asked for.
pub(super) fn read_keys(store: &LatticeKVSCore, keys: &[Key]) -> Arc<[Item]> {
    keys.iter().filter_map(|key| Item::from_store(key, store)).collect()
}
