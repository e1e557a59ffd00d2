//! The acknowledgments that a [`PrimaryBackup`](super::PrimaryBackup) server has received in its current view.

use kvs_process::data::SortedMap;
use kvs_process::process::NodeId;
use serde::Serialize;

/// The number of the last operation that each peer has acknowledged. An acknowledgment also covers all earlier
/// operations.
///
/// A peer acknowledges an operation once it has applied it, and so has every server that it forwards operations to:
///
/// - A backup acknowledges to its primary at once.
/// - A server in a chain acknowledges to its predecessor when the operation has reached the tail.
/// - If clients can subscribe to changes, a primary acknowledges to its backups when all of them have the operation.
///
/// A backup or a successor has an entry only once it is known to have the state with which the view starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(super) struct Acks(SortedMap<NodeId, u64>);

impl Acks {
    /// Adds a peer that has the view's state, and counts the operations up to `opn` as acknowledged.
    pub(super) fn start_at(&mut self, peer: NodeId, opn: u64) {
        self.0.insert(peer, opn);
    }

    /// Records an acknowledgment, unless a later one from the same peer has overtaken it.
    pub(super) fn record(&mut self, peer: NodeId, opn: u64) {
        let last = self.0.entry(peer).or_insert(opn);
        *last = opn.max(*last);
    }

    pub(super) fn contains(&self, peer: NodeId) -> bool {
        self.0.contains_key(&peer)
    }

    pub(super) fn get(&self, peer: NodeId) -> Option<u64> {
        self.0.get(&peer).copied()
    }

    /// Returns the last operation that all peers have acknowledged, or `None` if there are no peers.
    pub(super) fn lowest(&self) -> Option<u64> {
        self.0.values().min().copied()
    }

    pub(super) fn peer_count(&self) -> usize {
        self.0.len()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (NodeId, u64)> {
        self.0.iter().map(|(peer, opn)| (*peer, *opn))
    }
}
