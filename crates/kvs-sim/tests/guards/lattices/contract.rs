//! Each lattice obeys the whole contract of `Merge` on small states: a merge is idempotent, commutative and
//! associative, and reports a change exactly if there is one. `laws` checks the values of stores on the states of runs.

use std::fmt::Debug;

use kvs_core::lattice::{
    CausalWrapper, DomPair, GrowOnlyCounter, Lww, MapUnion, MapUnionWithTombstones, Max, Min, MvRegister, Pair,
    SetUnion, UpDownCounter,
};
use kvs_process::model::{CausalVersion, Dependencies, Merge, VectorClock, check_laws, numbered_key};

use super::{assert_join, replica};

/// Checks the states that two replicas reach, each by three updates, and the merges of those states. `update` gets the
/// replica (0 or 1) and the number of the update (1 to 3).
#[track_caller]
fn assert_lattice<T: Merge + Clone + PartialEq + Debug>(initial: &T, update: fn(&mut T, u32, u32)) {
    let mut states = vec![initial.clone()];
    for node in 0..2 {
        let mut state = initial.clone();
        for number in 1..=3 {
            let before = state.clone();
            update(&mut state, node, number);
            assert_join(&before, &state, &state);
            states.push(state.clone());
        }
    }

    let updated = states.clone();
    for left in &updated {
        for right in &updated {
            let mut join = left.clone();
            join.merge(right);
            if !states.contains(&join) {
                states.push(join);
            }
        }
    }
    if let Err(broken) = check_laws(&states) {
        panic!("{broken}");
    }
}

fn version(node: u32, number: u32) -> CausalVersion {
    CausalVersion {
        lamport: number.into(),
        replica: replica(node),
    }
}

#[test]
fn max_and_min_are_lattices() {
    assert_lattice(&Max(0), |max, node, _| max.0 += node + 1);
    assert_lattice(&Min(9), |min, node, _| min.0 -= node + 1);
}

#[test]
fn pair_is_a_lattice() {
    assert_lattice(&Pair(Max(0), Max(0)), |pair, node, number| match node {
        0 => pair.0 = Max(number),
        _ => pair.1 = Max(number),
    });
}

#[test]
fn set_union_is_a_lattice() {
    assert_lattice(&SetUnion::default(), |set, node, number| {
        set.0.insert(node + number);
    });
}

#[test]
fn map_union_is_a_lattice() {
    assert_lattice(&MapUnion::default(), |map, node, number| {
        map.0.insert((node + number) % 2, Max(number));
    });
}

#[test]
fn map_with_tombstones_is_a_lattice() {
    assert_lattice(&MapUnionWithTombstones::default(), |map, node, number| {
        match number {
            2 => map.remove(1 - node),
            _ => map.insert(node, Max(number)),
        };
    });
}

#[test]
fn vector_clock_is_a_lattice() {
    assert_lattice(&VectorClock::default(), |clock, node, _| {
        clock.bump(replica(node));
    });
}

#[test]
fn counters_are_lattices() {
    assert_lattice(&GrowOnlyCounter::default(), |counter, node, _| {
        assert!(counter.add(replica(node), 1));
    });
    assert_lattice(&UpDownCounter::default(), |counter, node, number| {
        assert!(counter.add(replica(node), if number == 2 { -1 } else { 1 }));
    });
}

#[test]
fn multi_value_register_is_a_lattice() {
    assert_lattice(&MvRegister::default(), |register, node, number| {
        let read = register.context().clone();
        match number {
            3 => register.delete(&read, None),
            _ => register.put(replica(node), number, &read, None),
        }
    });
}

#[test]
fn last_write_wins_is_a_lattice_even_if_timestamps_tie() {
    assert_lattice(&Lww::default(), |register, node, number| {
        register.time.count = number / 2;
        register.replica = replica(node);
        register.value = number;
    });
}

#[test]
fn causal_wrapper_is_a_lattice() {
    assert_lattice(&CausalWrapper::default(), |register, node, number| {
        register.version = version(node, number);
        register.value = (node, number);
    });
}

#[test]
fn dependencies_are_a_lattice() {
    assert_lattice(&Dependencies::default(), |dependencies, node, number| {
        let key = numbered_key((node + number) % 2);
        dependencies.0.insert(key, version(node, number));
    });
}

#[test]
fn dom_pair_is_a_lattice_if_its_clocks_are_totally_ordered() {
    assert_lattice(&DomPair::<Max<u32>, SetUnion<u32>>::default(), |pair, node, number| {
        pair.clock = Max(number);
        pair.value = SetUnion([node].into());
    });
}
