//! A CRDT can have a reading: what clients see of its state. Readings must converge, but they need not grow.

use std::collections::BTreeSet;

use kvs_zoo::backend::Gossip;
use kvs_zoo::lattice::Max;
use kvs_zoo::prelude::*;

use crate::{assert_contains, assert_inputs_at_most, assert_passes, failure_of};

/// Reads "off" and "on" in turns.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Switch {
    flips: Max<u32>,
}

impl Merge for Switch {
    fn merge(&mut self, other: &Self) -> bool {
        self.flips.merge(&other.flips)
    }
}

impl Crdt for Switch {
    type Update = ();

    fn update(&mut self, (): &(), _: Replica) {
        let Max(flips) = &mut self.flips;
        *flips += 1;
    }

    fn random_update(_: &mut Random<'_>) {}

    fn strings(&self) -> Option<Vec<Value>> {
        let Max(flips) = self.flips;
        let position = if flips.is_multiple_of(2) { "off" } else { "on" };
        Some(vec![Value::abridged(position)])
    }
}

#[test]
fn value_may_return_to_an_earlier_reading() {
    let store = KVSServer::<Switch, _, _>::new(Gossip::default(), RoundRobin);

    assert_passes(hunt(&store).runs(10).check(Guarantee::Convergence));
}

type SortedList = List<true>;
type UnsortedList = List<false>;

/// A list whose order depends on the order of merges. Its reading hides that order if it `SORTS`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct List<const SORTS: bool>(Vec<u32>);

impl<const SORTS: bool> Merge for List<SORTS> {
    fn merge(&mut self, other: &Self) -> bool {
        let new: Vec<u32> = other.0.iter().copied().filter(|item| !self.0.contains(item)).collect();
        self.0.extend(&new);
        !new.is_empty()
    }
}

impl<const SORTS: bool> Crdt for List<SORTS> {
    type Update = u32;

    fn update(&mut self, item: &u32, _replica: Replica) {
        self.merge(&Self(vec![*item]));
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.unique()
    }

    fn reading(&self) -> Option<String> {
        let sorted: BTreeSet<_> = self.0.iter().collect();
        Some(if SORTS {
            format!("{sorted:?}")
        } else {
            format!("reads {:?}", self.0)
        })
    }
}

#[test]
fn different_states_with_equal_readings_converge() {
    let store = KVSServer::<SortedList, _, _>::new(Gossip::default(), Sticky);

    assert_passes(hunt(&store).runs(10).check(Guarantee::Convergence));
}

#[test]
fn different_readings_fail_the_run() {
    let store = KVSServer::<UnsortedList, _, _>::new(Gossip::default(), Sticky);

    let failure = failure_of(hunt(&store).runs(10).check(Guarantee::Convergence));

    assert_contains(failure.reason(), "= reads [");
    assert_inputs_at_most(&failure, 2);
}
