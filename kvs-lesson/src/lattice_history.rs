//! Tracks which updates have reached a replica of a lattice, and which of them were concurrent.
//!
//! The lattice's own code never sees this bookkeeping. A scene's checks use it to work out what a replica should
//! contain: for example, a multi-value register should hold exactly the [latest updates](latest_updates).

use std::iter::zip;
use std::sync::Arc;
use std::{array, cmp};

use kvs_sim::schedule::LatticeScene;
use serde::{Deserialize, Serialize};

/// For each replica, how many of its updates are known.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct VersionVector(pub(crate) [u32; LatticeScene::REPLICAS_MAX]);

impl VersionVector {
    pub(crate) fn is_empty(self) -> bool {
        self == Self::default()
    }

    /// Whether `self` covers every update that `other` covers.
    pub(crate) fn includes(self, other: Self) -> bool {
        zip(self.0, other.0).all(|(own, theirs)| own >= theirs)
    }

    pub(crate) fn join(self, other: Self) -> Self {
        Self(array::from_fn(|replica| self.0[replica].max(other.0[replica])))
    }
}

/// An update that a replica has applied for its client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct UpdateEvent {
    /// The replica's version vector just after the update.
    pub(crate) version: VersionVector,
    /// An index into the list that the lattice's `updates` function returns.
    pub(crate) update: usize,
}

/// Returns the `update` index of each event that no other event in `events` causally follows. These updates are all
/// concurrent with each other.
pub(crate) fn latest_updates<'a>(events: impl Iterator<Item = &'a UpdateEvent>) -> Vec<usize> {
    let mut latest: Vec<&UpdateEvent> = Vec::new();
    for event in events {
        let is_superseded = latest.iter().any(|other| other.version.includes(event.version));
        if !is_superseded {
            latest.retain(|other| !event.version.includes(other.version));
            latest.push(event);
        }
    }
    latest.into_iter().map(|event| event.update).collect()
}

/// The updates that have reached a value, grouped by the replica that made them, oldest first.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct UpdateHistory([Arc<Vec<UpdateEvent>>; LatticeScene::REPLICAS_MAX]);

impl UpdateHistory {
    pub(crate) fn version(&self) -> VersionVector {
        let last_events = self.0.iter().filter_map(|events| events.last());
        last_events.fold(VersionVector::default(), |version, event| version.join(event.version))
    }

    /// Records an update that `replica` makes after having seen this whole history.
    pub(crate) fn add(&mut self, replica: usize, update: usize) {
        let mut version = self.version();
        version.0[replica] += 1;
        Arc::make_mut(&mut self.0[replica]).push(UpdateEvent { version, update });
    }

    /// Returns the union of two histories.
    pub(crate) fn join(&self, other: &Self) -> Self {
        // Each history has a prefix of a replica's updates, so the longer list contains the shorter one.
        Self(array::from_fn(|replica| {
            cmp::max_by_key(&self.0[replica], &other.0[replica], |events| events.len()).clone()
        }))
    }

    pub(crate) fn events(&self) -> impl Iterator<Item = &UpdateEvent> {
        self.0.iter().flat_map(|events| events.iter())
    }
}
