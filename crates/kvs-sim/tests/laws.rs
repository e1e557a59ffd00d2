//! Which types of replicated values obey the lattice laws: a merge must be idempotent, commutative and associative.

use std::collections::BTreeMap;

use kvs_core::crdt::CRDTS;
use kvs_core::lattice::{DomPair, LwwWrapper, SetUnion};
use kvs_process::message::Traffic;
use kvs_process::model::{Key, Law, Merge, ReplicaId, StoredCrdt, VectorClock, check_laws};
use kvs_process::process::NodeId;
use kvs_process::status::StorageRef;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::world::World;
use kvs_sim::{Input, Recording, Replay};

use crate::helpers::config;

const RUNS: u64 = 12;

// Associativity is a law about triples, so the samples must stay small.
const STATES_PER_KEY_MAX: usize = 25;
const CLOCKS_MAX: usize = 40;

type StatesByKey = BTreeMap<Key, Vec<StoredCrdt>>;

/// Adds the new states that replicas have right now.
fn sample(world: &World, states: &mut StatesByKey) {
    for server in world.node_ids().filter_map(|node| world.node(node).as_server()) {
        let StorageRef::Lattice(store) = server.storage() else {
            continue;
        };
        for (key, stored) in store.iter() {
            let known = states.entry(key.clone()).or_default();
            if known.len() < STATES_PER_KEY_MAX && !known.contains(stored) {
                known.push(stored.clone());
            }
        }
    }
}

/// Samples the replicas after each step in six seconds of random traffic.
fn states_of_one_run(config: &ClusterConfig, seed: u64) -> StatesByKey {
    let mut recording = Recording::new(config.clone(), seed);
    let mut replay = Replay::new(&recording, &mut ());
    let traffic = Traffic {
        every: Span::from_ms(30),
        keys: 3,
        reads_percent: 40,
    };
    replay
        .act(&mut recording, Input::Traffic(Some(traffic)), &mut ())
        .expect("clients");

    let mut states = StatesByKey::new();
    while replay.moment().time < Time::from_us(6_000_000) && replay.step(&recording, &mut ()) {
        sample(replay.sim().world(), &mut states);
    }
    states
}

/// Returns the distinct states that replicas reach over slow links, with one list for each key and run.
fn reached_states(values: &str) -> Vec<Vec<StoredCrdt>> {
    let options = [
        ("values", values),
        ("clients", "3"),
        ("latency-max", "400ms"),
        ("loss", "10%"),
    ];
    let config = config("replicated", &options);
    let mut lists = BTreeMap::new();
    for seed in 0..RUNS {
        for (key, states) in states_of_one_run(&config, seed) {
            lists.insert(format!("{key} {seed}"), states);
        }
    }

    let count: usize = lists.values().map(Vec::len).sum();
    assert!(count > 200, "too few states of {values}: {count}");
    lists.into_values().collect()
}

fn first_broken_law(values: &str) -> Option<Law> {
    let broken = reached_states(values)
        .iter()
        .find_map(|states| check_laws(states).err())?;
    Some(broken.law)
}

#[test]
fn lattices_satisfy_the_laws_on_reached_states() {
    for crdt in CRDTS.iter().filter(|crdt| crdt.is_lattice) {
        for states in reached_states(crdt.name) {
            assert_eq!(check_laws(&states), Ok(()), "{}", crdt.name);
        }
    }
}

/// `check_laws` would stop at the law that such a type breaks on purpose.
#[test]
fn other_values_report_exactly_their_changes_on_reached_states() {
    for crdt in CRDTS.iter().filter(|crdt| !crdt.is_lattice) {
        for states in reached_states(crdt.name) {
            for before in &states {
                for other in &states {
                    let mut merged = before.clone();
                    let has_changed = merged.merge(other);
                    assert_eq!(has_changed, merged != *before, "{other:?} into {before:?}");
                }
            }
        }
    }
}

#[test]
fn vector_clocks_satisfy_the_laws_on_reached_states() {
    let clocks: Vec<VectorClock> = reached_states("mv-register")
        .into_iter()
        .flatten()
        .map(|state| state.context())
        .take(CLOCKS_MAX)
        .collect();

    assert_eq!(check_laws(&clocks), Ok(()));
}

#[test]
fn lww_wrapper_is_not_commutative_on_reached_states() {
    assert_eq!(first_broken_law("lww-wrapper"), Some(Law::Commutativity));
}

#[test]
fn dom_pair_is_not_associative_on_reached_states() {
    assert_eq!(first_broken_law("dom-pair"), Some(Law::Associativity));
}

/// An `LwwWrapper` keeps whichever value arrives last.
#[test]
fn lww_wrapper_is_not_commutative_on_two_different_values() {
    let states = [LwwWrapper(1), LwwWrapper(2)];

    let broken = check_laws(&states).unwrap_err();

    assert_eq!(broken.law, Law::Commutativity);
    assert_eq!(broken.operands, vec![LwwWrapper(1), LwwWrapper(2)]);
}

type Register = DomPair<VectorClock, SetUnion<char>>;

/// Returns a value whose clock counts one write for each entry of `writers`.
fn register(value: char, writers: &[NodeId]) -> Register {
    let mut clock = VectorClock::default();
    for &node in writers {
        clock.bump(ReplicaId {
            node,
            incarnation: 0,
            epoch: 0,
        });
    }
    DomPair {
        clock,
        value: SetUnion([value].into()),
    }
}

fn merged(first: &Register, second: &Register, third: &Register) -> Register {
    let mut state = first.clone();
    state.merge(second);
    state.merge(third);
    state
}

#[test]
fn dom_pair_keeps_a_replaced_value_in_one_merge_order() {
    const A: NodeId = NodeId(0);
    const B: NodeId = NodeId(1);
    // z replaces x, and y is concurrent with both.
    let x = register('x', &[A]);
    let y = register('y', &[B]);
    let z = register('z', &[A, A]);

    let z_last = merged(&x, &y, &z);
    let y_last = merged(&x, &z, &y);

    assert_eq!(z_last.clock, y_last.clock);
    assert_eq!(z_last.value, SetUnion(['x', 'y', 'z'].into()));
    assert_eq!(y_last.value, SetUnion(['y', 'z'].into()));
    assert_eq!(check_laws(&[x, y, z]).unwrap_err().law, Law::Associativity);
}
