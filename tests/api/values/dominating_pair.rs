//! The search finds that a dominating pair, the `DomPair<VectorClock, SetUnion>` of the original KVS Zoo, is not a
//! lattice.

use std::collections::BTreeSet;

use kvs_zoo::prelude::*;

use super::check_convergence;
use crate::{assert_contains, assert_inputs_at_most, failure_of};

/// A merge keeps the values with the later clock, or all values if neither clock is later.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Pair {
    clock: VectorClock,
    values: BTreeSet<u32>,
}

impl Merge for Pair {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.clone();
        if self.clock.happened_before(&other.clock) {
            self.values.clear();
        }
        if !other.clock.happened_before(&self.clock) {
            self.values.extend(&other.values);
        }
        self.clock.merge(&other.clock);
        *self != before
    }
}

impl Crdt for Pair {
    type Update = u32;

    fn update(&mut self, value: &u32, replica: Replica) {
        self.clock.bump(replica.id);
        self.values = [*value].into();
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.unique()
    }
}

#[test]
fn merge_of_dominating_pairs_is_not_associative() {
    let failure = failure_of(check_convergence::<Pair>());

    assert_contains(failure.reason(), "merge is not associative");
    assert_inputs_at_most(&failure, 3);
}
