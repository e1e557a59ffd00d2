//! The seam between the epidemic algorithms and the two kinds of [`Delivery`].
//!
//! Mail, rumors and anti-entropy spread *changes*, and work the same whatever a change is. In Demers et al., it is the
//! newest value of a key. With [causal delivery](super::causal), it is a single write with its dependencies. Each
//! method here only chooses between the two.

use alloc::boxed::Box;
use alloc::sync::Arc;

use kvs_process::model::{Key, ReplicaId, StoredCrdt};
use kvs_process::process::{Context, Protocol};
use serde::Serialize;

use super::anti_entropy::{self, StoreDifference};
use super::{Delivery, Digest, EpidemicGossip, Item, RumorId, Rumors, Updates, Want};
use crate::storage::LatticeKVSCore;

/// The changes that a replica knows of, and which of them it still spreads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Changes {
    Eventual(Rumors),
    Causal(Box<Updates>),
}

impl Changes {
    pub(super) fn new(delivery: Delivery) -> Self {
        match delivery {
            Delivery::Eventual => Self::Eventual(Rumors::default()),
            Delivery::Causal => Self::Causal(Box::default()),
        }
    }

    /// Turns a write of this replica into a change that can be sent.
    pub(super) fn record(&mut self, me: ReplicaId, key: &Key, value: &StoredCrdt) -> Item {
        match self {
            Self::Eventual(_) => Item::new(key, value),
            Self::Causal(updates) => updates.record(me, key, value.clone()),
        }
    }

    pub(super) fn start_rumor(&mut self, id: &RumorId) {
        match self {
            Self::Eventual(rumors) => rumors.start_rumor(&id.key),
            Self::Causal(updates) => updates.start_rumor(id),
        }
    }

    pub(super) fn stop_rumor(&mut self, id: &RumorId) {
        match self {
            Self::Eventual(rumors) => rumors.stop_rumor(&id.key),
            Self::Causal(updates) => updates.stop_rumor(id),
        }
    }

    pub(super) fn hot_count(&self) -> usize {
        match self {
            Self::Eventual(rumors) => rumors.hot_count(),
            Self::Causal(updates) => updates.hot_count(),
        }
    }

    pub(super) fn is_hot(&self, key: &Key) -> bool {
        match self {
            Self::Eventual(rumors) => rumors.get(key).is_some_and(|rumor| !rumor.is_removed),
            Self::Causal(updates) => updates.hot_rumors().iter().any(|item| item.id.key == *key),
        }
    }

    pub(super) fn hot_rumors(&self, store: &LatticeKVSCore) -> Arc<[Item]> {
        match self {
            Self::Eventual(rumors) => rumors.hot_rumors(store),
            Self::Causal(updates) => updates.hot_rumors(),
        }
    }

    /// Returns how often in a row a rumor was sent needlessly. None unless the rumor is hot.
    pub(super) fn misses(&self, id: &RumorId) -> Option<u32> {
        match self {
            Self::Eventual(rumors) => rumors.misses(id),
            Self::Causal(updates) => updates.misses(id),
        }
    }

    /// Sets the [`misses`](Self::misses) of a rumor, if it is hot.
    pub(super) fn set_misses(&mut self, id: &RumorId, misses: u32) {
        match self {
            Self::Eventual(rumors) => rumors.set_misses(id, misses),
            Self::Causal(updates) => updates.set_misses(id, misses),
        }
    }

    pub(super) fn digest(&self, store: &LatticeKVSCore) -> Digest {
        match self {
            Self::Eventual(_) => anti_entropy::digest_keys(store),
            Self::Causal(updates) => Digest::Updates(updates.applied().clone()),
        }
    }

    /// Compares this replica with a peer's digest. None if the peer uses the other kind of delivery.
    pub(super) fn compare(&self, theirs: &Digest, store: &LatticeKVSCore) -> Option<StoreDifference> {
        match (self, theirs) {
            (Self::Eventual(_), Digest::Keys(theirs)) => Some(anti_entropy::compare_keys(store, theirs)),
            (Self::Causal(updates), Digest::Updates(theirs)) => Some(updates.compare(theirs)),
            _ => None,
        }
    }

    /// Returns the changes that a peer has asked for. Empty if the peer uses the other kind of delivery.
    pub(super) fn wanted(&self, want: &Want, store: &LatticeKVSCore) -> Arc<[Item]> {
        match (self, want) {
            (Self::Eventual(_), Want::Keys(keys)) => anti_entropy::read_keys(store, keys),
            (Self::Causal(updates), Want::Beyond(applied)) => updates.not_covered_by(applied),
            _ => Arc::default(),
        }
    }
}

impl EpidemicGossip {
    /// Handles a change from another replica. Returns true if it was new.
    pub(super) fn deliver<R: Protocol>(
        &mut self,
        item: &Item,
        store: &mut LatticeKVSCore,
        cx: &mut Context<'_, R>,
    ) -> bool {
        // A value from a real network arrives as bytes, and only the store knows its type.
        if let StoredCrdt::Encoded(_) = item.value {
            let Some(value) = store.decoded(&item.value) else {
                return false;
            };
            return self.deliver(&Item { value, ..item.clone() }, store, cx);
        }

        match &mut self.changes {
            Changes::Eventual(_) => self.apply_item(item, store, cx),
            Changes::Causal(updates) => updates.receive(item, &self.config, store, cx),
        }
    }

    /// Returns the rumors about keys. None with causal delivery.
    pub(crate) fn rumors(&self) -> Option<&Rumors> {
        match &self.changes {
            Changes::Eventual(rumors) => Some(rumors),
            Changes::Causal(_) => None,
        }
    }

    /// Returns the applied and the waiting updates. None unless delivery is causal.
    pub fn updates(&self) -> Option<&Updates> {
        match &self.changes {
            Changes::Eventual(_) => None,
            Changes::Causal(updates) => Some(updates),
        }
    }
}
