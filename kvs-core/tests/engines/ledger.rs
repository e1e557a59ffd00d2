//! A real directory notices lost data with its ledger, a file that records how much of each other file was synced.

use std::fs;
use std::path::Path;

use kvs_core::storage::engine::{Database, Directory, EmbeddedDbOptions, EngineOptions, ExpectedVersion, Files};
use kvs_process::model::Version;

use super::{key, value};

const LEDGER: &str = "synced";

fn embedded() -> EngineOptions {
    EngineOptions::Embedded(EmbeddedDbOptions::default())
}

/// Creates a database with the key `k`, and deletes its log. Returns the version that the key had.
fn lose_a_write(folder: &Path) -> Version {
    let mut database = Database::open(folder, embedded()).unwrap();
    let version = database.put(&key("k"), &value("x"), ExpectedVersion::ABSENT).unwrap();
    drop(database);
    fs::remove_file(folder.join("wal-0")).unwrap();
    version
}

fn write_synced(directory: &mut Directory, file: &str) {
    directory.append(file, b"text").unwrap();
    directory.sync(file).unwrap();
    directory.sync_directory().unwrap();
}

#[test]
fn database_that_lost_a_synced_file_refuses_to_open() {
    let temp = tempfile::tempdir().unwrap();
    lose_a_write(temp.path());

    // The first refusal must not erase the evidence.
    for attempt in ["first attempt", "second attempt"] {
        let error = Database::open(temp.path(), embedded()).map(drop).expect_err(attempt);
        let message = error.to_string();
        assert!(
            message.starts_with("wal-0: this file is missing"),
            "{attempt}: {message}"
        );
    }
}

#[test]
fn wiped_database_starts_over_with_higher_versions() {
    let temp = tempfile::tempdir().unwrap();
    let old = lose_a_write(temp.path());

    fs::remove_file(temp.path().join(LEDGER)).unwrap();
    let mut database = Database::open(temp.path(), embedded()).unwrap();

    assert_eq!(database.get(&key("k")), Ok(None));
    let new = database.put(&key("k"), &value("y"), ExpectedVersion::ABSENT).unwrap();
    assert!(new > old, "the new version {new} must be greater than {old}");
}

#[test]
fn ledger_is_never_rewritten_in_place() {
    let temp = tempfile::tempdir().unwrap();
    let folder = temp.path().join("data");
    let mut directory = Directory::open(&folder).unwrap();
    write_synced(&mut directory, "old");

    // A hard link sees changes in place, but not a replacement of the file.
    let link = temp.path().join("link");
    fs::hard_link(folder.join(LEDGER), &link).unwrap();
    let before = fs::read(&link).unwrap();
    assert!(!before.is_empty(), "no sync was recorded");

    // Removing a file rewrites the ledger.
    directory.remove("old").unwrap();

    let after = fs::read(&link).unwrap();
    assert!(after.starts_with(&before), "{before:?} became {after:?}");
}

#[test]
fn loss_is_noticed_after_an_interrupted_rewrite_of_the_ledger() {
    let temp = tempfile::tempdir().unwrap();
    let mut directory = Directory::open(temp.path()).unwrap();
    write_synced(&mut directory, "removed");
    directory.remove("removed").unwrap();
    write_synced(&mut directory, "shortened");
    drop(directory);

    fs::write(temp.path().join(format!("{LEDGER}.new")), "half").unwrap();
    fs::write(temp.path().join("shortened"), "te").unwrap();
    let directory = Directory::open(temp.path()).unwrap();

    assert!(!directory.has_lost_ledger());
    assert_eq!(directory.losses().keys().collect::<Vec<_>>(), ["shortened"]);
    assert_eq!(directory.list().unwrap(), ["shortened"]);
}
