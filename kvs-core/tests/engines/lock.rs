//! Only one database at a time can use a real directory.

use std::fs;

use kvs_core::storage::engine::{Database, Directory, EmbeddedDbOptions, EngineOptions};
use kvs_process::disk::StorageFault;

const IN_USE: &str = "another process is using this directory";

#[test]
fn directory_of_an_open_database_is_locked() {
    let temp = tempfile::tempdir().unwrap();
    let options = EngineOptions::Embedded(EmbeddedDbOptions::default());
    let _first = Database::open(temp.path(), options).unwrap();

    let error = Database::open(temp.path(), options).map(drop).unwrap_err();

    assert!(matches!(error, StorageFault::Io { .. }), "{error:?}");
    assert!(error.to_string().contains(IN_USE), "{error}");
}

#[test]
fn directory_stays_locked_after_it_is_emptied_and_renamed() {
    let temp = tempfile::tempdir().unwrap();
    let old = temp.path().join("old");
    let new = temp.path().join("new");
    let _first = Directory::open(&old).unwrap();

    for file in fs::read_dir(&old).unwrap() {
        fs::remove_file(file.unwrap().path()).unwrap();
    }
    fs::rename(&old, &new).unwrap();

    let error = Directory::open(&new).unwrap_err();
    assert!(error.to_string().contains(IN_USE), "{error}");
}
