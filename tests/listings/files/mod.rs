//! Stores that are one file. `backup.rs` and `student.rs` are the examples.

#[rustfmt::skip] // Tests edit this file as text.
mod backup;
#[rustfmt::skip] // Tests edit this file as text.
mod student;

mod chapters;
mod compiled;
mod errors;
mod hash_order;
mod language;
mod lattices;
mod pictures;

use kvs_interpreter::load;
use kvs_process::store::ClusterConfig;
use kvs_search::explore::CheckTarget;
use kvs_search::search::{Search, SearchVerdict, Shrinking};
use kvs_zoo::catalog::StoreInfo;

const BACKUP: &str = include_str!("backup.rs");
const STUDENT: &str = include_str!("student.rs");

/// Returns the store of `backup.rs`, first interpreted and then compiled.
fn backup_with(option: &str, value: &str) -> [ClusterConfig; 2] {
    [
        load("backup", BACKUP).unwrap(),
        backup::server().into_store(StoreInfo::named("backup")).unwrap(),
    ]
    .map(|store| {
        let mut store = store.config();
        store.set(option, value).unwrap();
        store
    })
}

/// Returns the seed of the first failure, and its sentence.
fn first_failure(config: ClusterConfig, runs: u32) -> Option<(u64, String)> {
    let search = Search {
        runs,
        shrinking: Shrinking::Off,
        ..Search::new(config, CheckTarget::Claims, &[])
    };
    match search.run(&mut |_| true) {
        SearchVerdict::Failed { run, seed, .. } => Some((seed, run.counterexample.summary())),
        verdict => {
            assert!(matches!(verdict, SearchVerdict::Passed { .. }), "{verdict:?}");
            None
        }
    }
}
