//! "Copy as Rust" on the zoo's page gives a program that compiles, and builds the store of the page.
//!
//! `KVS_BLESS=1 cargo test -p kvs-book zoo::` writes the programs into the file that this module includes.

use std::fmt::Write as _;
use std::path::Path;

use kvs_lesson::share;
use kvs_process::store::ClusterConfig;
use kvs_web::model::zoo::parts::{StoreType, TypeSlot};

include!("snapshots/copied_programs.rs");

/// Links to stores that together have each part, and options of each kind.
const LINKS: [&str; 22] = [
    "local?journal=on",
    "replicated?routing=round-robin&replicas=5&delivery=causal",
    "replicated?values=set",
    "replicated?values=counter",
    "replicated?values=dom-pair",
    "sharded?routing=proxy&spares=0&router=modulo",
    "sharded-replicated?values=lww&shards=2",
    "sharded-causal?routing=proxy",
    "linearizable?roles=together",
    "raft?reads=local&latency-max=90ms",
    "raft?replicas=5",
    "smr?seed=1",
    "primary-backup?seed=1",
    "primary-backup?form=chain",
    "abd?seed=1",
    "versioned?engine=memory",
    "versioned?engine=flat-file",
    "versioned?engine=embedded",
    "sharded-raft?replicas=5",
    "sharded-raft?ordering=multi-paxos",
    "sharded-raft?ordering=rabia",
    "sharded-raft?ordering=chain",
];

fn stores_on_page() -> [ClusterConfig; LINKS.len()] {
    LINKS.map(|link| {
        let (recording, _) = share::decode(link, crate::library().catalog()).expect(link);
        recording.config
    })
}

fn type_of(store: &ClusterConfig) -> StoreType<'_> {
    StoreType::from_config(store, crate::library().catalog()).unwrap()
}

/// Returns a module with the program of each link, and a function `compiled` that builds all their stores.
fn generate_programs() -> String {
    let allow = "#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = \"it is a whole program\")]";
    let mut modules = String::new();
    let mut calls = String::new();
    for (index, store) in stores_on_page().iter().enumerate() {
        writeln!(modules, "\n{allow}\nmod program_{index} {{\n{}}}", type_of(store).program()).unwrap();
        writeln!(calls, "        program_{index}::store().try_into(),").unwrap();
    }

    format!(
        "// `zoo.rs` has generated this file.
{modules}
fn compiled() -> Vec<Result<ClusterConfig, kvs_zoo::Error>> {{
    vec![
{calls}    ]
}}
"
    )
}

#[test]
fn included_programs_are_up_to_date() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/snapshots/copied_programs.rs");

    let text = generate_programs();

    if std::env::var_os("KVS_BLESS").is_some() {
        std::fs::write(&file, &text).unwrap();
    }
    assert!(std::fs::read_to_string(&file).unwrap() == text, "{} is out of date: set KVS_BLESS=1", file.display());
}

#[test]
fn links_cover_each_choice_of_values_storage_and_router() {
    let stores = stores_on_page();
    let [any_store, ..] = &stores;

    for slot in [TypeSlot::Values, TypeSlot::Storage, TypeSlot::Router] {
        let covered: Vec<String> = stores.iter().map(|store| type_of(store).name(slot)).collect();

        for choice in type_of(any_store).choices(slot) {
            assert!(covered.contains(&choice.name), "no link has {}: {covered:?}", choice.name);
        }
    }
}

#[test]
fn each_program_builds_the_store_of_the_page() {
    let shown = stores_on_page();
    let compiled = compiled();
    assert_eq!(shown.len(), compiled.len());

    for ((link, shown), built) in LINKS.into_iter().zip(shown).zip(compiled) {
        let mut built = built.expect(link);
        if !shown.workload().has_keys() {
            // In Rust, each key has a set or a counter of its own, as with the `Crdt` of a user.
            assert!(built.has_custom_crdt(), "{link}");
            built.values = shown.values.clone();
        }

        // Compare all but these three fields.
        let ClusterConfig { store, clients, custom, .. } = shown.clone();
        assert_eq!(ClusterConfig { store, clients, custom, ..built }, shown, "{link}");
    }
}
