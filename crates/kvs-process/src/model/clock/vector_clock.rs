//! Vector clocks, which track the causal order of writes.
//!
//! Each replica numbers its own writes, so a [`ReplicaId`] and a number identify a write. This pair is called a
//! [`Dot`]. A [`VectorClock`] summarizes a set of writes by the highest number from each replica.

use core::cmp::Ordering;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::data::SortedMap;
use crate::model::Merge;
use crate::node_id::NodeId;

/// Identifies a replica as the author of writes.
///
/// A replica that loses its state in a crash must write under a new ID. Otherwise it would give a new write the ID of
/// an old one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ReplicaId {
    /// The replica's node.
    pub node: NodeId,
    /// The incarnation: how many times the node had crashed before.
    pub incarnation: u32,
    /// The epoch of the replica's shard map, or 0 without sharding. It ensures that write IDs aren't reused if a key
    /// moves to another shard and later comes back.
    pub epoch: u32,
}

/// Writes `n0`, or `n0.1.2` with an incarnation and an epoch. The form is compact because a printed state contains many
/// IDs.
impl fmt::Debug for ReplicaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.incarnation, self.epoch) {
            (0, 0) => write!(f, "{}", self.node),
            (incarnation, 0) => write!(f, "{}.{incarnation}", self.node),
            (incarnation, epoch) => write!(f, "{}.{incarnation}.{epoch}", self.node),
        }
    }
}

impl Default for ReplicaId {
    fn default() -> Self {
        Self {
            node: NodeId(0),
            incarnation: 0,
            epoch: 0,
        }
    }
}

impl fmt::Display for ReplicaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.node)?;
        if self.incarnation > 0 {
            write!(f, " incarnation {}", self.incarnation + 1)?;
        }
        Ok(())
    }
}

/// The unique ID of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Dot {
    /// The replica that coordinated the write.
    pub replica: ReplicaId,
    /// The write's sequence number at that replica, starting at 1.
    pub count: u64,
}

/// A vector clock: for each replica, the number of its writes that have been seen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct VectorClock(SortedMap<ReplicaId, u64>);

impl VectorClock {
    /// Returns the number of writes seen from this replica.
    pub fn get(&self, replica: ReplicaId) -> u64 {
        self.0.get(&replica).copied().unwrap_or(0)
    }

    /// Counts one more write of a replica and returns the write's number.
    pub fn bump(&mut self, replica: ReplicaId) -> u64 {
        let count = self.0.entry(replica).or_insert(0);
        *count += 1;
        *count
    }

    /// Raises a replica's count to `count`. Returns false if it was already at least that high.
    pub fn raise(&mut self, replica: ReplicaId, count: u64) -> bool {
        let is_new = count > self.get(replica);
        if is_new {
            self.0.insert(replica, count);
        }
        is_new
    }

    /// Whether the clock includes this write.
    pub fn covers(&self, dot: Dot) -> bool {
        dot.count <= self.get(dot.replica)
    }

    /// Whether the clock includes no writes.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the replicas with their counts, in order.
    pub fn iter(&self) -> impl Iterator<Item = (ReplicaId, u64)> {
        self.0.iter().map(|(replica, count)| (*replica, *count))
    }

    /// Whether `other` includes all writes of this clock, and more.
    pub fn happened_before(&self, other: &Self) -> bool {
        self.partial_cmp(other) == Some(Ordering::Less)
    }

    /// Whether each clock includes a write that the other lacks.
    pub fn is_concurrent(&self, other: &Self) -> bool {
        self.partial_cmp(other).is_none()
    }

    /// Returns a copy of the clock with only the replicas for which `keep` returns true.
    pub fn only(&self, keep: impl Fn(ReplicaId) -> bool) -> Self {
        Self(self.iter().filter(|(replica, _)| keep(*replica)).collect())
    }

    /// Whether this clock includes all writes of `other`.
    pub fn has_seen(&self, other: &Self) -> bool {
        self.0.includes(&other.0, |mine, theirs| mine >= theirs)
    }
}

impl Merge for VectorClock {
    fn merge(&mut self, other: &Self) -> bool {
        // Without a new write, the clock goes on sharing its memory with its clones.
        !self.has_seen(other) && self.0.keep_greater(&other.0)
    }
}

impl PartialOrd for VectorClock {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        match (self.has_seen(other), other.has_seen(self)) {
            (true, true) => Some(Ordering::Equal),
            (true, false) => Some(Ordering::Greater),
            (false, true) => Some(Ordering::Less),
            (false, false) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinguishes_happened_before_from_concurrent() {
        let r1 = ReplicaId {
            node: NodeId(0),
            incarnation: 0,
            epoch: 0,
        };
        let r2 = ReplicaId { node: NodeId(1), ..r1 };

        let mut a = VectorClock::default();
        assert_eq!(a.bump(r1), 1);
        let mut b = a.clone();
        b.bump(r2);
        assert!(a.happened_before(&b));
        assert!(!b.happened_before(&a));

        a.bump(r1);
        assert!(a.is_concurrent(&b));

        assert!(a.merge(&b));
        assert!(b.happened_before(&a));
        assert!(!a.merge(&b));
    }
}
