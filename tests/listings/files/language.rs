//! A file can use everyday Rust: generic types, hash maps and tests.

use std::collections::BTreeSet;

use kvs_interpreter::{Lattice, load};
use kvs_sim::explore::CheckTarget;
use kvs_sim::search::{Search, SearchVerdict};
use kvs_sim::{Recording, Runner};
use kvs_zoo::NodeId;

use super::STUDENT;
use crate::{assert_same, line_of, run};

#[test]
fn a_students_store_passes_and_the_verdict_names_its_tests_and_hash_maps() {
    let config = load("student", STUDENT).unwrap().config();
    let search = Search {
        runs: 5,
        ..Search::new(config, CheckTarget::Claims, &[])
    };

    let verdict = search.run(&mut |_| true);

    let SearchVerdict::Passed(summary) = verdict else {
        panic!("{verdict:?}")
    };
    let summary = summary.to_string();
    for words in [
        "2 tests of the file passed",
        "a compiled test needs `BTreeMap`",
        "the test `the_compiled_store_c",
        "doesn't cover `hunt`",
    ] {
        assert!(summary.contains(words), "no {words:?} in: {summary}");
    }
}

#[test]
fn the_function_server_chooses_the_types_of_a_generic_process() {
    let text = STUDENT
        .replace(
            "impl Process for Node {",
            "type Node = Of<Table>; impl<T: Merge> Process for Of<T> {",
        )
        .replace("struct Node {\n    table: Table,", "struct Of<T> {\n    table: T,")
        .replace("type Message = Table;", "type Message = T;");

    let [generic, plain] = [&text[..], STUDENT].map(|text| run(&load("student", text).unwrap().config(), 1));
    assert_same(&generic, &plain, "generic");
}

#[test]
fn the_order_of_a_hash_map_repeats_with_its_seed_and_differs_between_runs_and_servers() {
    let keys = "self.order = (0..9).map(|key| (key, ())).collect::<Map<u8, ()>>().into_keys().collect();";
    let text = STUDENT
        .replace("    table: Table,\n}", "    order: Vec<u8>,\n    table: Table,\n}")
        .replace(
            "Node { table: table(\"b\", 1) }",
            "Node { table: table(\"b\", 1), order: vec![] }",
        )
        .replace("cx.broadcast(self.table.clone());", keys);
    let config = load("student", &text).unwrap().config();
    let orders = |seed| {
        let mut runner = Runner::new(Recording::new(config.clone(), seed), &mut ());
        let mut states = BTreeSet::new();
        for _ in 0..20 {
            runner.step(&mut ());
            states.extend((0..3).map(|node| format!("{:?}", runner.world().node(NodeId(node)).as_server().unwrap())));
        }
        states.retain(|state| !state.contains("order: []"));
        states
    };

    let first = orders(1);
    let second = orders(2);

    assert_eq!(first.len(), 3, "each server keeps an order of its own: {first:#?}");
    assert_eq!(orders(1), first);
    assert!(first.is_disjoint(&second), "{first:#?} overlaps {second:#?}");
}

const LATTICE: &str = "use kvs_zoo::prelude::*;
    type ReplicaId = u32;
    type Result<T> = std::result::Result<T, ReplicaId>;
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    pub struct Top<T>(T);
    impl Default for Top<u8> { fn default() -> Self { Top(7) } }
    impl<T: Ord + Copy> Merge for Top<T> {
        fn merge(&mut self, other: &Self) -> bool { other.0 > self.0 && { self.0 = other.0; true } }
    }
    impl Crdt for Top<u8> {
        type Update = u8;
        fn update(&mut self, new: &u8, _: Replica<'_>) { self.0 = self.0.max(*new) }
        fn random_update(_: &mut Random<'_>) -> u8 { 9 }
    }
    impl Top<u8> {
        fn merge(&self) -> Result<()> { Err(0) }
        fn updates() -> Vec<(String, u8)> { vec![(\"9\".into(), 9)] }
        fn label(&self) -> String { self.0.to_string() }
    }
    #[test] fn starts_at_7() { assert_eq!(Top::<u8>::default().0, 7) }";

#[test]
fn a_lattice_file_takes_the_same_rust_as_a_store() {
    let lattice = Lattice::from_file(LATTICE, &[]).unwrap();

    assert_eq!(lattice.label(&lattice.bottom().unwrap()).unwrap(), "7");
    assert_eq!(lattice.notes().passed_tests, 1);
}

#[test]
fn a_lattice_file_with_a_context_is_an_error_at_that_line() {
    let with_context = LATTICE.replace(
        "type Update = u8;",
        "type Update = u8; fn context(&self) -> VectorClock { todo!() }",
    );
    assert_eq!(
        Lattice::from_file(&with_context, &[]).err().unwrap().line,
        line_of(LATTICE, "type Update")
    );
}
