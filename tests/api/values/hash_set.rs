//! A CRDT must not contain a `HashSet`, because equal sets can serialize their items in different orders.

use std::collections::HashSet;

use kvs_zoo::prelude::*;

use super::check_convergence;
use crate::{assert_contains, assert_inputs_at_most, failure_of};

#[derive(Clone, Debug, Default, PartialEq)]
struct Set(HashSet<u32>);

impl Serialize for Set {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(&self.0)
    }
}

impl<'de> Deserialize<'de> for Set {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self(Vec::deserialize(deserializer)?.into_iter().collect()))
    }
}

impl Merge for Set {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.0.len();
        self.0.extend(&other.0);
        self.0.len() > before
    }
}

impl Crdt for Set {
    type Update = ();

    fn update(&mut self, (): &(), _replica: Replica) {
        // With so many items, two sets are all but certain to differ in their order.
        self.0.extend(0..50);
    }

    fn random_update(_random: &mut Random<'_>) {}
}

#[test]
fn failure_suggests_ordered_collections() {
    let failure = failure_of(check_convergence::<Set>());

    assert_contains(failure.reason(), "use `BTreeMap` and `BTreeSet`");
    assert_inputs_at_most(&failure, 1);
}
