//! Stores that are one file. `backup.rs` and `student.rs` are the examples.

#[rustfmt::skip] // Tests edit this file as text.
mod backup;
#[rustfmt::skip] // Tests edit this file as text.
mod student;

mod compiled;
mod errors;
mod language;
mod pictures;

use kvs_interpreter::load;
use kvs_process::store::ClusterConfig;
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
