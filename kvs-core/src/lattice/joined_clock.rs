//! A deliberately flawed way to resolve concurrent writes with vector clocks.

use core::cmp::Ordering;

use serde::{Deserialize, Serialize};

use super::{Merge, VectorClock};

/// A value with a vector clock. Of two concurrent values, the one with the lexicographically greater clock wins, but it
/// gets the join of both clocks. **Not a lattice**: the joined clock covers writes that the winning value doesn't
/// actually include.
///
/// Example: p has the clock {a: 1}, q has {b: 5} and r has {a: 1, b: 3, c: 1}, so r has overwritten p. Merging in the
/// order p, q, r gives p, but p, r, q gives r. Both have the clock {a: 1, b: 5, c: 1}, so the replicas can't detect the
/// difference. Included to show this mistake; [`CausalWrapper`](super::CausalWrapper) keeps the winner's own version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinedClock<T> {
    /// The join of the clocks of all merged writes, including the writes that lost.
    pub clock: VectorClock,
    /// The value of the winning write.
    pub value: T,
}

impl<T: Clone> Merge for JoinedClock<T> {
    fn merge(&mut self, other: &Self) -> bool {
        let other_wins = match self.clock.partial_cmp(&other.clock) {
            // The clock claims that `other` is already included, which may be wrong.
            Some(Ordering::Greater | Ordering::Equal) => return false,
            Some(Ordering::Less) => true,
            None => self.clock.lexicographic_cmp(&other.clock) == Ordering::Less,
        };
        if other_wins {
            self.value = other.value.clone();
        }

        let clock_changed = self.clock.merge(&other.clock);
        clock_changed || other_wins
    }
}

#[cfg(test)]
mod tests {
    use kvs_process::process::NodeId;

    use super::super::ReplicaId;
    use super::*;

    fn with_clock(counts: &[u64], value: &'static str) -> JoinedClock<&'static str> {
        let mut clock = VectorClock::default();
        for (node, count) in (0..).zip(counts) {
            clock.raise(
                ReplicaId {
                    node: NodeId(node),
                    incarnation: 0,
                    epoch: 0,
                },
                *count,
            );
        }
        JoinedClock { clock, value }
    }

    #[test]
    fn merge_order_changes_the_value_but_not_the_clock() {
        let p = with_clock(&[1], "p");
        let q = with_clock(&[0, 5], "q");
        let r = with_clock(&[1, 3, 1], "r");
        let merged = |values: [&JoinedClock<&'static str>; 3]| {
            let mut state = values[0].clone();
            for value in &values[1..] {
                state.merge(value);
            }
            state
        };

        let q_before_r = merged([&p, &q, &r]);
        let r_before_q = merged([&p, &r, &q]);
        assert_eq!(q_before_r.value, "p");
        assert_eq!(r_before_q.value, "r");
        assert_eq!(q_before_r.clock, r_before_q.clock);
    }
}
