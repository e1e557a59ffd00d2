//! The laws of lattices, checked on states that replicas really reach, and two types that violate them.

use std::collections::BTreeMap;

use kvs_core::lattice::{DomPair, LwwWrapper, SetUnion};
use kvs_process::message::Traffic;
use kvs_process::model::{Key, Law, Merge, ReplicaId, StoredCrdt, VectorClock, check_laws};
use kvs_process::process::NodeId;
use kvs_process::status::StorageRef;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Recording, Replay};

use crate::support::catalog;

// Associativity is a law about triples, so the samples must stay small.
const STATES_PER_KEY_MAX: usize = 25;
const CLOCKS_MAX: usize = 40;

/// Returns the distinct states of each key that replicas reach while clients write over slow links.
fn reached(values: &str) -> Vec<Vec<StoredCrdt>> {
    let mut config = catalog().find("replicated").expect("a store").config();
    for (name, value) in [
        ("values", values),
        ("clients", "3"),
        ("latency-max", "400ms"),
        ("loss", "10%"),
    ] {
        config.set(name, value).expect("an option");
    }

    let mut states: BTreeMap<Key, Vec<StoredCrdt>> = BTreeMap::new();
    for seed in 0..12 {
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
        while replay.moment().time < Time::from_us(6_000_000) && replay.step(&recording, &mut ()) {
            let world = replay.sim().world();
            let servers = world.node_ids().filter_map(|node| world.node(node).as_server());
            for (key, stored) in servers.flat_map(|server| match server.storage() {
                StorageRef::Lattice(store) => store.iter().collect::<Vec<_>>(),
                _ => Vec::new(),
            }) {
                let key = Key::new(&format!("{key} {seed}")).expect("short");
                let known = states.entry(key).or_default();
                if known.len() < STATES_PER_KEY_MAX && !known.contains(stored) {
                    known.push(stored.clone());
                }
            }
        }
    }

    let states: Vec<Vec<StoredCrdt>> = states.into_values().collect();
    let count: usize = states.iter().map(Vec::len).sum();
    assert!(count > 200, "too few states of {values}: {count}");
    states
}

#[test]
fn lattices_satisfy_the_laws_on_reached_states() {
    for values in ["mv-register", "lww"] {
        for states in reached(values) {
            assert_eq!(check_laws(&states), Ok(()), "{values}");
        }
    }

    let clocks: Vec<VectorClock> = reached("mv-register")
        .into_iter()
        .flatten()
        .map(|state| state.context())
        .take(CLOCKS_MAX)
        .collect();
    assert_eq!(check_laws(&clocks), Ok(()));
}

#[test]
fn set_union_satisfies_the_laws() {
    // All subsets of four elements.
    let sets: Vec<SetUnion<u8>> = (0..16_u8)
        .map(|bits| SetUnion((0..4).filter(|bit| bits >> bit & 1 == 1).collect()))
        .collect();
    assert_eq!(check_laws(&sets), Ok(()));
}

#[test]
fn broken_merges_violate_the_laws_on_reached_states() {
    let broken = |values: &str| {
        reached(values)
            .iter()
            .filter_map(|states| check_laws(states).err())
            .next()
    };
    assert_eq!(broken("lww-wrapper").unwrap().law, Law::Commutativity);
    assert_eq!(broken("dom-pair").unwrap().law, Law::Associativity);
}

#[test]
fn last_arrival_wins_is_not_commutative() {
    let states = [LwwWrapper(1), LwwWrapper(2)];
    let broken = check_laws(&states).unwrap_err();
    assert_eq!(broken.law, Law::Commutativity);
    assert_eq!(broken.operands, vec![LwwWrapper(1), LwwWrapper(2)]);
}

/// Three writes, each of which increments its own clock entry correctly: x at a; y at b, concurrent with x; z at a,
/// which replaces x.
#[test]
fn dom_pair_brings_back_a_replaced_value() {
    let [a, b] = [0, 1].map(|node| ReplicaId {
        node: NodeId(node),
        incarnation: 0,
        epoch: 0,
    });
    let pair = |bumps: &[ReplicaId], value: char| {
        let mut clock = VectorClock::default();
        for replica in bumps {
            clock.bump(*replica);
        }
        DomPair {
            clock,
            value: SetUnion([value].into()),
        }
    };
    let x = pair(&[a], 'x');
    let y = pair(&[b], 'y');
    let z = pair(&[a, a], 'z');
    let merged = |order: [&DomPair<VectorClock, SetUnion<char>>; 3]| {
        let mut state = order[0].clone();
        state.merge(order[1]);
        state.merge(order[2]);
        state
    };

    let one = merged([&x, &y, &z]);
    let other = merged([&x, &z, &y]);

    assert_eq!(one.clock, other.clock);
    assert_eq!(one.value.0, ['x', 'y', 'z'].into());
    assert_eq!(other.value.0, ['y', 'z'].into());
    assert_eq!(check_laws(&[x, y, z]).unwrap_err().law, Law::Associativity);
}
