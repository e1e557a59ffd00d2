//! An open database acknowledges no write that is lost because another program has tampered with its directory.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kvs_core::storage::engine::{Database, EngineOptions, ExpectedVersion, StorageError};
use kvs_process::model::Value;

use super::{MEDIUM, durable_engines, key, value};

/// Changes a directory that is in use. The second argument is a free path beside it.
type Tampering = fn(&Path, &Path) -> std::io::Result<()>;

fn for_each_file(folder: &Path, act: impl Fn(&Path) -> std::io::Result<()>) -> std::io::Result<()> {
    let files = fs::read_dir(folder)?.collect::<Result<Vec<_>, _>>()?;
    files.iter().try_for_each(|file| act(&file.path()))
}

/// Returns the bytes of each file. A missing folder has no files.
fn contents(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder)
        .into_iter()
        .flatten()
        .map(|file| file.expect("a file").path());
    paths
        .map(|path| (path.clone(), fs::read(path).expect("it is readable")))
        .collect()
}

const ON_THE_DIRECTORY: [(&str, Tampering); 3] = [
    ("directory removed", |folder, _| fs::remove_dir_all(folder)),
    ("directory moved", |folder, free| fs::rename(folder, free)),
    ("directory replaced by a copy", |folder, free| {
        fs::rename(folder, free).and_then(|()| fs::create_dir(folder))?;
        for_each_file(free, |file| {
            fs::copy(file, folder.join(file.file_name().expect("a name"))).map(drop)
        })
    }),
];

const ON_THE_FILES: [(&str, Tampering); 4] = [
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

/// The value of `b`. It is longer than all that the files had, so that their length doesn't reveal a loss.
fn long_value() -> Value {
    value(&"2".repeat(200))
}

/// Opens a new database, and puts the key `a`.
fn database_with_one_key(folder: &Path, options: EngineOptions) -> Database {
    let mut database = Database::open(folder, options).unwrap();
    database.put(&key("a"), &value("1"), ExpectedVersion::Any).unwrap();
    database
}

#[track_caller]
fn assert_both_keys_are_stored(folder: &Path, options: EngineOptions, case: &str) {
    let database = Database::open(folder, options).expect(case);
    for (name, expected) in [("a", value("1")), ("b", long_value())] {
        let found = database.get(&key(name)).expect(case);
        assert_eq!(found.map(|found| found.value), Some(expected), "{case}");
    }
}

#[test]
fn put_fails_or_is_durable_after_the_files_were_tampered_with() {
    for options in durable_engines(MEDIUM) {
        for (name, tamper) in ON_THE_FILES {
            let temp = tempfile::tempdir().unwrap();
            let folder = temp.path().join("data");
            let mut database = database_with_one_key(&folder, options);
            tamper(&folder, &temp.path().join("free")).unwrap();

            let result = database.put(&key("b"), &long_value(), ExpectedVersion::Any);
            drop(database);

            if result.is_ok() {
                assert_both_keys_are_stored(&folder, options, &format!("{options:?}, {name}"));
            }
        }
    }
}

/// The old path may belong to another process by now.
#[test]
fn put_fails_without_touching_the_old_path_after_the_directory_is_gone() {
    for options in durable_engines(MEDIUM) {
        for (name, tamper) in ON_THE_DIRECTORY {
            let temp = tempfile::tempdir().unwrap();
            let folder = temp.path().join("data");
            let mut database = database_with_one_key(&folder, options);
            tamper(&folder, &temp.path().join("free")).unwrap();
            let before = contents(&folder);

            let result = database.put(&key("b"), &long_value(), ExpectedVersion::Any);
            drop(database);

            assert!(
                matches!(result, Err(StorageError::Fault(_))),
                "{options:?}, {name}: {result:?}"
            );
            assert_eq!(contents(&folder), before, "{options:?}, {name}");
        }
    }
}
