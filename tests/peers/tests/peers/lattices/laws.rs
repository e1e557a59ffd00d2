//! Merging random states obeys the lattice laws (it is idempotent, commutative and associative), and loses no update.

use kvs_core::lattice::{GrowOnlyCounter, MapUnionWithTombstones, Max, Min, Pair, SetUnion, UpDownCounter};
use kvs_process::model::{Merge, ReplicaId, check_laws};
use proptest::collection::vec;
use proptest::prelude::*;

use super::runs::{Step, run, steps};
use super::{maps, our_map, our_set, sets};

#[derive(Clone, Copy, Debug)]
enum MapOp {
    Insert { key: u8, element: u8 },
    Remove { key: u8 },
}

fn map_op() -> impl Strategy<Value = MapOp> {
    prop_oneof![
        (0..4_u8, 0..4_u8).prop_map(|(key, element)| MapOp::Insert { key, element }),
        (0..4_u8).prop_map(|key| MapOp::Remove { key }),
    ]
}

fn update_map(map: &mut MapUnionWithTombstones<u8, SetUnion<u8>>, _: ReplicaId, op: MapOp) {
    match op {
        MapOp::Insert { key, element } => map.insert(key, SetUnion([element].into())),
        MapOp::Remove { key } => map.remove(key),
    };
}

fn count_up(counter: &mut GrowOnlyCounter, replica: ReplicaId, amount: u64) {
    assert!(counter.add(replica, amount), "the counter overflowed");
}

fn count_up_or_down(counter: &mut UpDownCounter, replica: ReplicaId, amount: i64) {
    assert!(counter.add(replica, amount), "the counter overflowed");
}

fn total_amount(steps: &[Step<i64>]) -> i128 {
    let amounts = steps.iter().map(|step| match *step {
        Step::Apply { op: amount, .. } => i128::from(amount),
        Step::Merge { .. } => 0,
    });
    amounts.sum()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn nested_pairs_of_lattices_obey_the_laws(parts in vec((any::<u8>(), any::<i8>(), sets(), maps()), 1..7)) {
        let states: Vec<_> = parts
            .into_iter()
            .map(|(max, min, set, map)| Pair(Pair(Max(max), Min(min)), Pair(our_set(&set), our_map(&map))))
            .collect();

        prop_assert_eq!(check_laws(&states), Ok(()));
    }

    #[test]
    fn map_with_tombstones_obeys_the_laws(steps in steps(map_op())) {
        let states = run(&steps, update_map).samples;

        prop_assert_eq!(check_laws(&states), Ok(()));
    }

    #[test]
    fn grow_only_counter_obeys_the_laws(steps in steps(0..6_u64)) {
        let states = run(&steps, count_up).samples;

        prop_assert_eq!(check_laws(&states), Ok(()));
    }

    #[test]
    fn up_down_counter_obeys_the_laws(steps in steps(-5..6_i64)) {
        let states = run(&steps, count_up_or_down).samples;

        prop_assert_eq!(check_laws(&states), Ok(()));
    }

    #[test]
    fn no_key_has_both_a_value_and_a_tombstone(steps in steps(map_op())) {
        let states = run(&steps, update_map).samples;

        for state in &states {
            for key in state.map().keys() {
                prop_assert!(!state.tombstones().contains(key), "key {} is back in {:?}", key, state);
            }
        }
    }

    #[test]
    fn merge_of_all_counters_counts_each_amount_once(steps in steps(-5..6_i64)) {
        let counters = run(&steps, count_up_or_down).replicas;

        let mut merged = UpDownCounter::default();
        for counter in &counters {
            merged.merge(counter);
        }

        prop_assert_eq!(merged.sum(), total_amount(&steps));
    }
}
