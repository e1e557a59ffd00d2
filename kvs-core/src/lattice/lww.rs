//! Two meanings of "last write wins": last by timestamp ([`Lww`]), and last to arrive ([`LwwWrapper`]).

use core::cmp::Ordering;

use serde::{Deserialize, Serialize};

use super::{HybridTimestamp, Merge, ReplicaId};

/// Last write wins (LWW): the value with the latest timestamp wins. If the timestamps are equal, the greater replica ID
/// wins.
///
/// If a replica uses a timestamp twice, the greater value wins, which may be the older one. With wall-clock
/// timestamps, a replica whose clock is slow loses acknowledged writes: see Demers et al. 1987, section 1.2. With a
/// hybrid logical clock, a write wins over everything that its writer had seen: see [`HybridTimestamp`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lww<T> {
    /// The timestamp of the write.
    pub time: HybridTimestamp,
    /// The replica that made the write, which breaks ties between equal timestamps.
    pub replica: ReplicaId,
    /// The value that was written.
    pub value: T,
}

impl<T> Lww<T> {
    /// Returns the timestamp and the replica, which decide which value wins.
    pub fn rank(&self) -> (HybridTimestamp, ReplicaId) {
        (self.time, self.replica)
    }
}

impl<T: Ord + Clone> Merge for Lww<T> {
    fn merge(&mut self, other: &Self) -> bool {
        let order = self
            .rank()
            .cmp(&other.rank())
            .then_with(|| self.value.cmp(&other.value));
        let other_wins = order == Ordering::Less;
        if other_wins {
            self.clone_from(other);
        }
        other_wins
    }
}

/// Last arrival wins: each merge overwrites the value. **Not a lattice**: the result depends on the order of arrival,
/// so replicas can diverge permanently.
///
/// This is correct if there is only one copy, because there is then only one order of arrival. It is offered as a
/// replicated value type to show what goes wrong with several copies.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct LwwWrapper<T>(pub T);

impl<T: Clone + PartialEq> Merge for LwwWrapper<T> {
    fn merge(&mut self, other: &Self) -> bool {
        let is_different = self != other;
        if is_different {
            self.clone_from(other);
        }
        is_different
    }
}
