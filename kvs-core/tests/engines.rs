//! Every storage engine behaves like an ordered map, on a simulated disk and in a real directory. A process that is
//! killed loses no acknowledged write.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use kvs_core::storage::engine::{
    AnyEngine, Batch, Change, Database, Directory, EmbeddedDbOptions, EmbeddedDbStorage, EngineOptions,
    ExpectedVersion, Files, FlatFileMode, FlatFileOptions, InMemoryStorage, Incarnation, KeyRange, LineFormat, Storage,
    StorageError,
};
use kvs_process::disk::{Disk, Honesty, StorageFault};
use kvs_process::model::{Generation, Key, Value, Version, Versioned};
use kvs_process::random::{Choose as _, Odometer};
use proptest::prelude::*;

const SMALL: EmbeddedDbOptions = EmbeddedDbOptions {
    log_bytes: 400,
    block_bytes: 100,
    buffer_bytes: 100,
    sync: true,
};

fn engines() -> [EngineOptions; 5] {
    let flat = |mode| {
        EngineOptions::FlatFile(FlatFileOptions {
            mode,
            format: LineFormat::Json,
            spare_changes: 3,
        })
    };
    [
        EngineOptions::Memory,
        flat(FlatFileMode::RewriteInPlace),
        flat(FlatFileMode::AtomicReplace),
        flat(FlatFileMode::Append),
        EngineOptions::Embedded(SMALL),
    ]
}

fn key(text: &str) -> Key {
    Key::new(text).expect("short")
}

fn value(text: &str) -> Value {
    Value::new(text).expect("short")
}

/// The reference model: an ordered map with versions.
#[derive(Clone, Default)]
struct Model {
    kept: BTreeMap<Key, Versioned>,
    generation: Generation,
}

impl Model {
    fn put(&mut self, key: &Key, value: &Value, expected: ExpectedVersion) -> Result<Version, StorageError> {
        let old = self.kept.get(key).map(|kept| kept.version);
        let version = match (old, expected) {
            (None, ExpectedVersion::Version(Version { number: 1.., .. })) => return Err(StorageError::KeyNotFound),
            (None, _) => Version {
                generation: self.generation,
                number: 1,
            },
            (Some(old), ExpectedVersion::Version(expected)) if expected != old => {
                let mismatch = StorageError::VersionMismatch { expected, actual: old };
                return Err(if expected.number == 0 {
                    StorageError::KeyAlreadyExists
                } else {
                    mismatch
                });
            }
            (Some(old), _) => Version {
                number: old.number + 1,
                ..old
            },
        };
        self.kept.insert(
            key.clone(),
            Versioned {
                value: value.clone(),
                version,
            },
        );
        Ok(version)
    }

    fn delete(&mut self, key: &Key, expected: ExpectedVersion) -> Result<Version, StorageError> {
        let old = self.kept.get(key).ok_or(StorageError::KeyNotFound)?.version;
        match expected {
            ExpectedVersion::Version(expected) if expected != old => {
                Err(StorageError::VersionMismatch { expected, actual: old })
            }
            _ => {
                self.kept.remove(key);
                self.generation.deletions += 1;
                Ok(old)
            }
        }
    }

    fn batch(&mut self, changes: &[Change]) -> Result<Vec<Version>, StorageError> {
        let mut after = self.clone();
        let versions = changes.iter().map(|change| match change {
            Change::Put { key, value, expected } => after.put(key, value, *expected),
            Change::Delete { key, expected } => after.delete(key, *expected),
        });
        let versions = versions.collect::<Result<_, _>>()?;
        *self = after;
        Ok(versions)
    }
}

#[derive(Clone, Debug)]
enum Act {
    Batch(Vec<Change>),
    Get(Key),
    Scan(KeyRange),
    /// Closes the store and opens it again, without a crash.
    Reopen,
}

fn keys() -> impl Strategy<Value = Key> {
    // Few keys, so that changes collide, and some that need escaping in a text file.
    prop_oneof!["[a-e]", "[,\n\"\\\\{} ]{0,2}"].prop_map(|text| key(&text))
}

fn changes() -> impl Strategy<Value = Change> {
    let expected = prop_oneof![
        2 => Just(ExpectedVersion::Any),
        1 => (0..4_u64, 0..3_u32).prop_map(|(number, deletions)| {
            ExpectedVersion::Version(Version { number, generation: Generation { incarnation: 0, deletions } })
        }),
    ];
    let values = "[a-z,\n\"\u{0}🦓=]{0,12}".prop_map(|text| value(&text));
    (
        keys(),
        prop_oneof![3 => values.prop_map(Some), 1 => Just(None)],
        expected,
    )
        .prop_map(|(key, value, expected)| match value {
            Some(value) => Change::Put { key, value, expected },
            None => Change::Delete { key, expected },
        })
}

fn acts() -> impl Strategy<Value = Act> {
    let bound = |end: Key, kind: u32| match kind {
        0 => Bound::Unbounded,
        1 => Bound::Included(end),
        _ => Bound::Excluded(end),
    };
    prop_oneof![
        6 => prop::collection::vec(changes(), 1..4).prop_map(Act::Batch),
        2 => keys().prop_map(Act::Get),
        2 => (keys(), keys(), 0..3_u32, 0..3_u32)
            .prop_map(move |(from, to, a, b)| Act::Scan(KeyRange { from: bound(from, a), to: bound(to, b) })),
        1 => Just(Act::Reopen),
    ]
}

/// Runs the same script on an engine and on the model, and compares all results.
fn compare_with_model(options: EngineOptions, files: &mut dyn Files, acts: &[Act]) {
    let mut engine = AnyEngine::open(options, files, Incarnation::counted(0)).expect("the disk is empty");
    let mut model = Model::default();
    for act in acts {
        match act {
            Act::Batch(changes) => {
                let said = engine.batch(
                    files,
                    &Batch {
                        changes: changes.clone(),
                    },
                );
                assert_eq!(said, model.batch(changes), "{options:?}: {changes:?}");
            }
            Act::Get(key) => assert_eq!(engine.get(files, key), Ok(model.kept.get(key).cloned()), "{options:?}"),
            Act::Scan(range) => {
                let kept = model.kept.iter().filter(|(key, _)| range.contains(key));
                let kept: Vec<_> = kept.map(|(key, kept)| (key.clone(), kept.clone())).collect();
                assert_eq!(engine.scan(files, range), Ok(kept), "{options:?}: {range:?}");
            }
            Act::Reopen if options == EngineOptions::Memory => {}
            Act::Reopen => engine = AnyEngine::open(options, files, Incarnation::counted(0)).expect("it opens again"),
        }
    }
    let all: Vec<_> = model.kept.into_iter().collect();
    assert_eq!(engine.scan(files, &KeyRange::all()), Ok(all), "{options:?}");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    /// The same script gives the same results on all engines.
    #[test]
    fn engines_behave_like_an_ordered_map(acts in prop::collection::vec(acts(), 1..60)) {
        for options in engines() {
            compare_with_model(options, &mut Disk::new(Honesty::Honest), &acts);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 8, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn engines_behave_like_an_ordered_map_in_a_real_directory(acts in prop::collection::vec(acts(), 1..40)) {
        for options in engines() {
            let place = tempfile::tempdir().expect("a directory");
            compare_with_model(options, &mut Directory::open(place.path()).expect("it is not locked"), &acts);
        }
    }

    /// The JSON format keeps texts that the comma-separated format loses.
    #[test]
    fn flat_file_keeps_any_text(texts in prop::collection::vec(("\\PC{0,20}|[,\n\r\"]{0,3}", "(.|\n){0,40}"), 1..8)) {
        let mut disk = Disk::new(Honesty::Honest);
        let options = EngineOptions::FlatFile(FlatFileOptions::default());
        let mut engine = AnyEngine::open(options, &mut disk, Incarnation::counted(0)).expect("the disk is empty");
        for (name, text) in &texts {
            engine.put(&mut disk, &key(name), &value(text), ExpectedVersion::Any).expect("the put succeeds");
        }
        let again = AnyEngine::open(options, &mut disk, Incarnation::counted(0)).expect("it opens again");
        prop_assert_eq!(again.scan(&disk, &KeyRange::all()), engine.scan(&disk, &KeyRange::all()));
    }
}

#[test]
fn mutant_comma_format_loses_some_texts() {
    let mut disk = Disk::new(Honesty::Honest);
    let format = LineFormat::Commas;
    let options = EngineOptions::FlatFile(FlatFileOptions {
        format,
        ..FlatFileOptions::default()
    });
    let mut engine = AnyEngine::open(options, &mut disk, Incarnation::counted(0)).expect("the disk is empty");
    for text in ["plain", "a,b", "two\nlines"] {
        engine
            .put(&mut disk, &key(text), &value(text), ExpectedVersion::ABSENT)
            .expect("the put succeeds");
    }
    let again = AnyEngine::open(options, &mut disk, Incarnation::counted(0)).expect("it reports no error");
    assert_eq!(again.print_all(&disk).as_deref(), Ok("plain = plain v1\n"));
}

/// Two clients have read version 1 and try to replace it, in every order of their steps. With an atomic conditional
/// put, one of them is refused. With a separate check and put, both can succeed.
#[test]
fn mutant_separate_check_and_put_succeeds_twice() {
    for is_one_step in [true, false] {
        let mut most = 0;
        let mut order = Odometer::default();
        while order.next_run() {
            let mut disk = Disk::new(Honesty::Honest);
            let mut store = InMemoryStorage::new(Incarnation::counted(0));
            let (k, seen) = (key("k"), Version::new(1));
            store
                .put(&mut disk, &k, &value("0"), ExpectedVersion::ABSENT)
                .expect("it is new");
            let mut made = BTreeMap::<Version, u32>::new();
            let mut clients = [(0, false); 2];
            while clients.iter().any(|(step, _)| *step < 2) {
                let waiting: Vec<usize> = (0..2).filter(|client| clients[*client].0 < 2).collect();
                let client = waiting[order.choose(u32::try_from(waiting.len()).expect("two")) as usize];
                let (step, may) = &mut clients[client];
                match (*step, is_one_step) {
                    (0, true) => {}
                    (0, false) => {
                        *may = store
                            .get(&disk, &k)
                            .expect("it works")
                            .is_some_and(|kept| kept.version == seen);
                    }
                    (_, true) => {
                        let said = store.put(&mut disk, &k, &value("1"), seen.into());
                        said.iter().for_each(|_| *made.entry(seen.next()).or_default() += 1);
                    }
                    (_, false) if *may => {
                        store
                            .put(&mut disk, &k, &value("1"), ExpectedVersion::Any)
                            .expect("an unconditional put succeeds");
                        *made.entry(seen.next()).or_default() += 1;
                    }
                    (_, false) => {}
                }
                *step += 1;
            }
            most = most.max(made.values().copied().max().unwrap_or(0));
        }
        assert_eq!(
            most,
            if is_one_step { 1 } else { 2 },
            "at most one put may succeed for each version"
        );
    }
}

/// The files stay small even if keys are replaced and deleted often.
#[test]
fn space_of_old_values_is_reclaimed() {
    let live: usize = 20;
    for (options, name) in engines()
        .into_iter()
        .zip(["memory", "in place", "replaced", "appended", "embedded"])
    {
        let mut disk = Disk::new(Honesty::Honest);
        let mut engine = AnyEngine::open(options, &mut disk, Incarnation::counted(0)).expect("the disk is empty");
        let mut largest = 0;
        for round in 0..4_000_usize {
            let name = key(&format!("key-{}", round * 7 % (2 * live)));
            // The first twenty keys stay and are replaced. The others are added and deleted.
            if round % 3 == 2 && round * 7 % (2 * live) >= live {
                let _ = engine.delete(&mut disk, &name, ExpectedVersion::Any);
            } else {
                engine
                    .put(&mut disk, &name, &value("0123456789"), ExpectedVersion::Any)
                    .expect("the put succeeds");
            }
            disk.reach_medium(disk.last_write());
            let size: usize = disk
                .files()
                .map(|file| disk.read(file).expect("it is there").len())
                .sum();
            largest = largest.max(size);
            if let AnyEngine::Embedded(store) = &engine {
                let kept = engine.scan(&disk, &KeyRange::all()).expect("it works").len() as u64;
                assert!(
                    store.records() <= 3 * kept + 20,
                    "{} records for {kept} keys",
                    store.records()
                );
                assert!(store.tables() <= 6, "{} tables", store.tables());
            }
        }
        // One key takes about 70 bytes as a line. The embedded store's log has up to 400 bytes, and its tables three
        // times the live data.
        assert!(largest < 20_000, "{name}: {largest} bytes");
    }
}

/// A crash between writing a file and renaming it leaves a file that nothing refers to.
#[test]
fn leftover_files_are_removed_after_a_crash() {
    for (options, leftovers) in engines().into_iter().skip(2).zip([
        &["store.jsonl.new"][..],
        &["store.jsonl.new"],
        &["manifest.new", "table-777", "wal-999"],
    ]) {
        let mut disk = Disk::new(Honesty::Honest);
        let mut engine = AnyEngine::open(options, &mut disk, Incarnation::counted(0)).expect("the disk is empty");
        // Enough for a manifest. Without one, such files would show that it is lost.
        for _ in 0..40 {
            engine
                .put(&mut disk, &key("k"), &value("x"), ExpectedVersion::Any)
                .expect("it has room");
        }
        let files: Vec<String> = disk.files().map(str::to_owned).collect();
        leftovers
            .iter()
            .for_each(|file| disk.append(file, b"half of something"));
        let engine = AnyEngine::open(options, &mut disk, Incarnation::counted(0)).expect("it opens again");
        assert!(disk.files().eq(files.iter().map(String::as_str)), "{options:?}");
        assert!(engine.get(&disk, &key("k")).is_ok_and(|kept| kept.is_some()));
    }
}

#[test]
fn deleted_records_are_compacted_away() {
    let mut disk = Disk::new(Honesty::Honest);
    let mut store = EmbeddedDbStorage::open(SMALL, &mut disk, Incarnation::counted(0)).expect("the disk is empty");
    for number in 0..60 {
        store
            .put(
                &mut disk,
                &key(&format!("{number}")),
                &value("x"),
                ExpectedVersion::ABSENT,
            )
            .expect("it is new");
    }
    assert!(store.tables() > 0);
    for number in 0..60 {
        store
            .delete(&mut disk, &key(&format!("{number}")), ExpectedVersion::Any)
            .expect("it is there");
    }
    for _ in 0..60 {
        store
            .put(&mut disk, &key("last"), &value("x"), ExpectedVersion::Any)
            .expect("the put succeeds");
    }
    assert!(store.records() < 20, "{} records for one key", store.records());
}

/// Files that fail after some calls, as on a full disk.
struct Failing {
    disk: Disk,
    /// The number of calls that still work.
    left: u32,
}

impl Failing {
    fn count(&mut self) -> Result<&mut Disk, StorageFault> {
        let why = "no space left on device".to_owned();
        self.left = self.left.checked_sub(1).ok_or(StorageFault::Io {
            file: "disk".into(),
            why,
        })?;
        Ok(&mut self.disk)
    }
}

impl Files for Failing {
    fn list(&self) -> Result<Vec<String>, StorageFault> {
        self.disk.list()
    }
    fn read(&self, file: &str) -> Result<Option<std::borrow::Cow<'_, [u8]>>, StorageFault> {
        Files::read(&self.disk, file)
    }
    fn length(&self, file: &str) -> Result<Option<u64>, StorageFault> {
        self.disk.length(file)
    }
    fn read_at(
        &self,
        file: &str,
        position: u64,
        length: u32,
    ) -> Result<Option<std::borrow::Cow<'_, [u8]>>, StorageFault> {
        self.disk.read_at(file, position, length)
    }
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), StorageFault> {
        // The write that fills the disk is written by half.
        if self.left == 0 {
            Files::append(&mut self.disk, file, &bytes[..bytes.len() / 2])?;
        }
        Files::append(self.count()?, file, bytes)
    }
    fn truncate(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::truncate(self.count()?, file)
    }
    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageFault> {
        Files::rename(self.count()?, from, to)
    }
    fn remove(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::remove(self.count()?, file)
    }
    fn sync(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::sync(self.count()?, file)
    }
    fn sync_directory(&mut self) -> Result<(), StorageFault> {
        Files::sync_directory(self.count()?)
    }
}

/// A failed write is reported as a fault and not as a missing key. Earlier writes are still there when the store is
/// opened again.
#[test]
fn disk_failures_are_not_reported_as_missing_keys() {
    for options in engines().into_iter().skip(2) {
        for calls in 0..60 {
            let mut files = Failing {
                disk: Disk::new(Honesty::Honest),
                left: calls,
            };
            let Ok(mut engine) = AnyEngine::open(options, &mut files, Incarnation::counted(0)) else {
                continue;
            };
            let mut kept = 0;
            let fault = loop {
                let text = format!("{kept}");
                match engine.put(&mut files, &key(&text), &value(&text), ExpectedVersion::ABSENT) {
                    Ok(_) => kept += 1,
                    Err(fault) => break fault,
                }
            };
            assert!(
                matches!(fault, StorageError::Fault(StorageFault::Io { .. })),
                "{options:?}: {fault}"
            );
            let read = engine.get(&files, &key("0"));
            assert!(matches!(read, Err(StorageError::Fault(_))), "{options:?}: {read:?}");
            files.left = u32::MAX;
            let again =
                AnyEngine::open(options, &mut files, Incarnation::counted(0)).expect("what is there can be read");
            let found = again.scan(&files, &KeyRange::all()).expect("it works").len();
            assert!(
                (kept..=kept + 1).contains(&found),
                "{options:?}, {calls} calls: {kept} were kept, {found} are there"
            );
        }
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn directory_is_locked_and_starts_a_new_generation_when_wiped() {
    let place = tempfile::tempdir().expect("a directory");
    let options = EngineOptions::Embedded(EmbeddedDbOptions::default());
    let mut database = Database::open(place.path(), options).expect("it is not locked");
    let second = Database::open(place.path(), options).map(drop);
    assert!(matches!(second, Err(StorageFault::Io { .. })), "{second:?}");
    let first = database
        .put(&key("k"), &value("x"), ExpectedVersion::ABSENT)
        .expect("it is new");
    drop(database);
    fs::remove_file(place.path().join("wal-0")).expect("it was there");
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
    for options in killable() {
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
#[ignore = "slow: the second tier runs it"]
fn a_directory_stays_locked_without_its_files_and_under_another_name() {
    let place = tempfile::tempdir().expect("a directory");
    let (old, new) = (place.path().join("old"), place.path().join("new"));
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
    let (folder, link) = (place.path().join("data"), place.path().join("link"));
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
    assert!(!before.is_empty() && fs::read(&link).expect("it is there").starts_with(&before));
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

/// The simulated disk doesn't know that the manifest is gone, so this tests the engine's own check.
#[test]
fn embedded_database_without_its_manifest_keeps_its_tables() {
    let options = EngineOptions::Embedded(EmbeddedDbOptions::SMALL);
    let mut disk = Disk::new(Honesty::Honest);
    let mut engine = AnyEngine::open(options, &mut disk, Incarnation::counted(0)).expect("the disk is empty");
    for number in 0..100 {
        engine
            .put(
                &mut disk,
                &key(&format!("k{number}")),
                &value("x"),
                ExpectedVersion::Any,
            )
            .expect("it has room");
        let mut damaged = disk.clone();
        damaged.remove("manifest");
        let before = damaged.clone();
        let opened = AnyEngine::open(options, &mut damaged, Incarnation::counted(1));
        assert_eq!(opened.is_err(), disk.read("manifest").is_some(), "after {number} puts");
        assert!(damaged.files().eq(before.files()), "after {number} puts");
    }
    assert!(disk.read("manifest").is_some());
}

const PLACE: &str = "KVS_TO_BE_KILLED_IN";
const ENGINE: &str = "KVS_TO_BE_KILLED_WITH";

/// Puts one key after another, and reports each one once it is saved.
fn write_until_killed(place: &str) {
    let number: usize = std::env::var(ENGINE)
        .expect("it is set, too")
        .parse()
        .expect("a number");
    let mut database = Database::open(place, killable()[number]).expect("it is not locked");
    let mut out = std::io::stdout().lock();
    for number in 0_u64.. {
        let name = key(&format!("key-{}", number % 50));
        database
            .put(&name, &value(&format!("{number}")), ExpectedVersion::Any)
            .expect("there is room");
        writeln!(out, "kept {number}")
            .and_then(|()| out.flush())
            .expect("the pipe is open");
    }
}

fn killable() -> [EngineOptions; 3] {
    let flat = |mode| {
        EngineOptions::FlatFile(FlatFileOptions {
            mode,
            format: LineFormat::Json,
            spare_changes: 3,
        })
    };
    let embedded = EmbeddedDbOptions {
        log_bytes: 2_000,
        block_bytes: 200,
        buffer_bytes: 100,
        sync: true,
    };
    [
        flat(FlatFileMode::AtomicReplace),
        flat(FlatFileMode::Append),
        EngineOptions::Embedded(embedded),
    ]
}

#[test]
fn killed_process_loses_no_acknowledged_write() {
    // The test starts itself as the process that it kills.
    if let Ok(place) = std::env::var(PLACE) {
        return write_until_killed(&place);
    }
    for (number, options) in killable().into_iter().enumerate() {
        let place = tempfile::tempdir().expect("a directory");
        let mut answered = None;
        for stop_after in [1, 40, 173] {
            let mut child = Command::new(std::env::current_exe().expect("this test"))
                .args([
                    "--exact",
                    "engines::killed_process_loses_no_acknowledged_write",
                    "--nocapture",
                ])
                .env(PLACE, place.path())
                .env(ENGINE, number.to_string())
                .stdout(Stdio::piped())
                .spawn()
                .expect("it starts");
            let mut lines = BufReader::new(child.stdout.take().expect("it is piped"))
                .lines()
                .map_while(Result::ok);
            let mut kept = lines
                .by_ref()
                .filter_map(|line| line.strip_prefix("kept ")?.parse::<u64>().ok());
            kept.by_ref().take(stop_after).last().expect("it reports a write");
            // SIGKILL, at any point of its work. All writes that it reported until then must survive.
            child.kill().expect("it runs");
            child.wait().expect("it was ours");
            let last = kept.last().unwrap_or(stop_after as u64 - 1).max(stop_after as u64 - 1);
            answered = Some(last);

            let database = Database::open(place.path(), options).expect("it recovers");
            let found = database
                .get(&key(&format!("key-{}", last % 50)))
                .expect("it works")
                .expect("it was kept");
            let found: u64 = found.value.as_str().parse().expect("a number");
            assert!(
                found == last || found == last + 50,
                "{options:?}: {last} was kept, and there is {found}"
            );
            for before in last.saturating_sub(49)..last {
                let name = key(&format!("key-{}", before % 50));
                let found = database.get(&name).expect("it works").expect("it was kept");
                let found: u64 = found.value.as_str().parse().expect("a number");
                assert!(
                    found == before || found == before + 50,
                    "{options:?}: {before} was kept, and there is {found}"
                );
            }
        }
        assert!(answered.is_some());
    }
}
