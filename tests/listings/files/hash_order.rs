//! In an interpreted store, the seed of a run decides the order in which each server iterates over a hash map.

use std::collections::BTreeSet;

use kvs_interpreter::load;
use kvs_process::store::ClusterConfig;
use kvs_sim::{Recording, Runner};
use kvs_zoo::Seed;

use super::STUDENT;

/// Enough for the timer of each server to fire.
const STEPS: usize = 20;

/// Returns the store of `student.rs`, with a timer that only records the order of a hash map in a new field.
fn store_that_records_its_order() -> ClusterConfig {
    let record = "self.order = (0..9).map(|key| (key, ())).collect::<Map<u8, ()>>().into_keys().collect();";
    let text = STUDENT
        .replace("    table: Table,\n}", "    order: Vec<u8>,\n    table: Table,\n}")
        .replace(
            "Node { table: table(\"b\", 1) }",
            "Node { table: table(\"b\", 1), order: vec![] }",
        )
        .replace("cx.broadcast(self.table.clone());", record);
    load("student", &text).unwrap().config()
}

/// Returns the distinct states of the servers in a run. They differ only in the recorded order.
fn orders(store: &ClusterConfig, Seed(seed): Seed) -> BTreeSet<String> {
    let mut runner = Runner::new(Recording::new(store.clone(), seed), &mut ());
    let mut states = BTreeSet::new();
    for _ in 0..STEPS {
        runner.step(&mut ());
        for id in store.server_ids() {
            states.insert(format!("{:?}", runner.world().node(id).as_server().unwrap()));
        }
    }
    states.retain(|state| !state.contains("order: []"));
    assert!(!states.is_empty(), "no server has recorded an order");
    states
}

#[test]
fn each_of_three_servers_keeps_an_order_of_its_own() {
    let orders = orders(&store_that_records_its_order(), Seed(1));

    assert_eq!(orders.len(), 3, "{orders:#?}");
}

#[test]
fn equal_seeds_give_equal_orders() {
    let store = store_that_records_its_order();

    assert_eq!(orders(&store, Seed(1)), orders(&store, Seed(1)));
}

#[test]
fn different_seeds_give_different_orders() {
    let store = store_that_records_its_order();

    let first = orders(&store, Seed(1));
    let second = orders(&store, Seed(2));

    assert!(first.is_disjoint(&second), "{first:#?} overlaps {second:#?}");
}
