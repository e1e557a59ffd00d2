//! A real directory: its lock, and what happens if someone else changes its files.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kvs_core::storage::engine::{Database, Directory, EmbeddedDbOptions, EngineOptions, ExpectedVersion, Files};
use kvs_process::disk::StorageFault;

use super::{MEDIUM, durable_engines, key, value};

#[test]
fn open_directory_is_locked() {
    let place = tempfile::tempdir().expect("a directory");
    let options = EngineOptions::Embedded(EmbeddedDbOptions::default());
    let _first = Database::open(place.path(), options).expect("it is not locked");
    let second = Database::open(place.path(), options).map(drop);
    assert!(matches!(second, Err(StorageFault::Io { .. })), "{second:?}");
}

#[test]
fn directory_that_lost_a_file_opens_only_when_wiped_as_a_new_generation() {
    let place = tempfile::tempdir().expect("a directory");
    let options = EngineOptions::Embedded(EmbeddedDbOptions::default());
    let mut database = Database::open(place.path(), options).expect("it is not locked");
    let first = database
        .put(&key("k"), &value("x"), ExpectedVersion::ABSENT)
        .expect("it is new");
    drop(database);
    fs::remove_file(place.path().join("wal-0")).expect("it was there");
    // The first refusal must not erase the evidence.
    for _ in 0..2 {
        let refusal = Database::open(place.path(), options)
            .map(drop)
            .expect_err("a synced file is missing");
        assert!(
            refusal.to_string().starts_with("wal-0: this file is missing"),
            "{refusal}"
        );
    }

    fs::remove_file(place.path().join("synced")).expect("it was there");
    let mut database = Database::open(place.path(), options).expect("it is unlocked again");
    assert_eq!(database.get(&key("k")), Ok(None));

    let second = database
        .put(&key("k"), &value("y"), ExpectedVersion::ABSENT)
        .expect("it is new again");
    assert!(second > first, "the new version {second} must be greater than {first}");
}

/// Changes a directory that is in use. The second argument is a free path beside it.
type Meddling = fn(&Path, &Path) -> std::io::Result<()>;

fn for_each_file(folder: &Path, act: impl Fn(&Path) -> std::io::Result<()>) -> std::io::Result<()> {
    let files = fs::read_dir(folder)?.collect::<Result<Vec<_>, _>>()?;
    files.iter().try_for_each(|file| act(&file.path()))
}

fn contents(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder)
        .into_iter()
        .flatten()
        .map(|file| file.expect("a file").path());
    paths
        .map(|path| (path.clone(), fs::read(path).expect("it is readable")))
        .collect()
}

const MEDDLINGS: [(&str, Meddling); 7] = [
    ("directory removed", |folder, _| fs::remove_dir_all(folder)),
    ("directory moved", |folder, free| fs::rename(folder, free)),
    ("directory replaced by a copy", |folder, free| {
        fs::rename(folder, free).and_then(|()| fs::create_dir(folder))?;
        for_each_file(free, |file| {
            fs::copy(file, folder.join(file.file_name().expect("a name"))).map(drop)
        })
    }),
    ("files removed", |folder, _| {
        for_each_file(folder, |file| fs::remove_file(file))
    }),
    ("files emptied", |folder, _| {
        for_each_file(folder, |file| fs::write(file, ""))
    }),
    ("files replaced by copies", |folder, free| {
        for_each_file(folder, |file| fs::copy(file, free).and_then(|_| fs::rename(free, file)))
    }),
    ("ledger removed", |folder, _| fs::remove_file(folder.join("synced"))),
];

#[test]
fn a_write_fails_or_is_found_again_whatever_happens_to_an_open_directory() {
    for options in durable_engines(MEDIUM) {
        for (name, meddle) in MEDDLINGS {
            let place = tempfile::tempdir().expect("a directory");
            let folder = place.path().join("data");
            let mut database = Database::open(&folder, options).expect("it is new");
            database
                .put(&key("a"), &value("1"), ExpectedVersion::Any)
                .expect("there is room");

            meddle(&folder, &place.path().join("free")).expect("the files are ours");
            let before = contents(&folder);
            // Longer than all that the files had, so that their length doesn't show a loss.
            let long = value(&"2".repeat(200));
            let result = database.put(&key("b"), &long, ExpectedVersion::Any);
            drop(database);

            if name.starts_with("directory") {
                assert_eq!(
                    contents(&folder),
                    before,
                    "{options:?}, {name}: another process may have these files"
                );
            }
            if result.is_ok() {
                let database = Database::open(&folder, options).expect("it has all its files");
                let found = ["a", "b"].map(|name| database.get(&key(name)).expect("it works").map(|kept| kept.value));
                assert_eq!(found, [Some(value("1")), Some(long)], "{options:?}, {name}");
            }
        }
    }
}

#[test]
fn a_directory_stays_locked_without_its_files_and_under_another_name() {
    let place = tempfile::tempdir().expect("a directory");
    let old = place.path().join("old");
    let new = place.path().join("new");
    let _first = Directory::open(&old).expect("it is new");
    for_each_file(&old, |file| fs::remove_file(file))
        .and_then(|()| fs::rename(&old, &new))
        .expect("they are ours");
    let refusal = Directory::open(&new).expect_err("it is in use");

    assert!(
        refusal.to_string().contains("another process is using this directory"),
        "{refusal}"
    );
}

/// A second name for the file shows all that is done to it in place, and so all that a kill could leave.
#[test]
fn the_record_of_syncs_is_never_rewritten_in_place() {
    let place = tempfile::tempdir().expect("a directory");
    let folder = place.path().join("data");
    let link = place.path().join("link");
    let mut directory = Directory::open(&folder).expect("it is new");
    let write = |directory: &mut Directory, file| {
        directory
            .append(file, b"text")
            .and_then(|()| directory.sync(file))
            .expect("there is room");
        directory.sync_directory().expect("it is there");
    };
    write(&mut directory, "old");
    fs::hard_link(folder.join("synced"), &link).expect("both are on one disk");
    let before = fs::read(&link).expect("it is there");
    directory.remove("old").expect("it is there");
    let after = fs::read(&link).expect("it is there");
    assert!(!before.is_empty(), "no sync was recorded");
    assert!(after.starts_with(&before), "{before:?} became {after:?}");
    write(&mut directory, "new");
    drop(directory);

    // What a kill during the next rewrite leaves, and a loss.
    fs::write(folder.join("synced.new"), "half")
        .and_then(|()| fs::write(folder.join("new"), "te"))
        .expect("room");
    let directory = Directory::open(&folder).expect("it is unlocked");
    assert!(!directory.has_lost_ledger());
    assert_eq!(directory.losses().keys().collect::<Vec<_>>(), ["new"]);
    assert_eq!(directory.list().expect("it is there"), ["new"]);
}
