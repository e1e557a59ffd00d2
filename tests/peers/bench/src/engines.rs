//! Compares our LSM tree with the B-tree of `redb`, in real files. Both sync each batch to disk before they return.

use std::fs;
use std::path::Path;

use kvs_core::storage::engine::{Batch, Change, Database, EmbeddedDbOptions, EngineOptions, ExpectedVersion, KeyRange};
use kvs_process::model::{Key, Value};
use redb::{ReadableDatabase as _, TableDefinition};
use tempfile::TempDir;

use crate::table::{Figures, Row};
use crate::timing::{compare, elapsed_time, processor_time};

const KEYS: usize = 100_000;
const BATCH_KEYS: usize = 1_000;
const SCAN_KEYS: usize = 100;
const PUTS: usize = 200;
const TABLE: TableDefinition<'_, &str, &str> = TableDefinition::new("entries");

type Entry = (Key, Value);

pub fn rows() -> Vec<Row> {
    let sorted: Vec<Entry> = (0..KEYS).map(entry).collect();
    // The factor is prime, so each number occurs once.
    let shuffled: Vec<Entry> = (0..KEYS).map(|turn| entry(turn * 35_759 % KEYS)).collect();
    let batches = compare(
        KEYS / BATCH_KEYS,
        || Store::<Database>::new().write(&shuffled, BATCH_KEYS),
        || Store::<redb::Database>::new().write(&shuffled, BATCH_KEYS),
    );

    let (mut ours, mut theirs) = (Store::<Database>::new(), Store::<redb::Database>::new());
    ours.write(&shuffled, BATCH_KEYS);
    theirs.write(&shuffled, BATCH_KEYS);
    let sizes = Figures::Bytes(size(ours.folder.path()), size(theirs.folder.path()));
    let puts = compare(
        PUTS,
        || ours.write(&shuffled[..PUTS], 1),
        || theirs.write(&shuffled[..PUTS], 1),
    );
    let gets = compare(KEYS, || ours.get(&shuffled), || theirs.get(&shuffled));
    let scans = compare(KEYS / (SCAN_KEYS + 1), || ours.scan(&sorted), || theirs.scan(&sorted));
    vec![
        Row::new("write a batch of 1,000 keys", "redb", batches),
        Row::new("write one key", "redb", puts),
        Row::new("read one key", "redb", gets),
        Row::new("scan 100 keys", "redb", scans),
        Row::new("size of the files", "redb", sizes),
    ]
}

/// Returns a key of 14 bytes with a value of 100.
fn entry(number: usize) -> Entry {
    let (key, value) = (format!("key-{number:010}"), format!("{number:0100}"));
    (
        Key::new(&key).expect("it is short"),
        Value::new(&value).expect("it is short"),
    )
}

fn size(path: &Path) -> u64 {
    if path.is_file() {
        return path.metadata().expect("the file exists").len();
    }
    fs::read_dir(path)
        .expect("the folder exists")
        .map(|entry| size(&entry.expect("it is readable").path()))
        .sum()
}

/// An engine in a folder of its own. The methods measure it.
struct Store<E> {
    engine: E,
    folder: TempDir,
}

impl<E: Engine> Store<E> {
    fn new() -> Self {
        // The system's temporary folder may be in memory.
        let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).expect("the build's folder is writable");
        Self {
            engine: E::create_in(folder.path()),
            folder,
        }
    }

    fn write(&mut self, entries: &[Entry], batch_keys: usize) -> (f64, ()) {
        elapsed_time(|| entries.chunks(batch_keys).for_each(|batch| self.engine.write(batch)))
    }

    fn get(&self, entries: &[Entry]) -> (f64, ()) {
        processor_time(|| assert!(entries.iter().all(|entry| self.engine.has(entry))))
    }

    fn scan(&self, sorted: &[Entry]) -> (f64, ()) {
        let mut ranges = sorted.chunks_exact(SCAN_KEYS + 1).filter_map(<[Entry]>::split_last);
        processor_time(|| assert!(ranges.all(|((end, _), entries)| self.engine.has_range(entries, end))))
    }
}

trait Engine {
    fn create_in(folder: &Path) -> Self;

    fn write(&mut self, batch: &[Entry]);

    /// Whether a read of the key returns the value.
    fn has(&self, entry: &Entry) -> bool;

    /// Whether a scan from the first of these entries up to `end` returns exactly their values.
    fn has_range(&self, entries: &[Entry], end: &Key) -> bool;
}

impl Engine for Database {
    fn create_in(folder: &Path) -> Self {
        Self::open(folder, EngineOptions::Embedded(EmbeddedDbOptions::default())).expect("the folder is empty")
    }

    fn write(&mut self, batch: &[Entry]) {
        let puts = batch.iter().cloned().map(|(key, value)| Change::Put {
            key,
            value,
            expected: ExpectedVersion::Any,
        });
        self.batch(&Batch {
            changes: puts.collect(),
        })
        .expect("the disk works");
    }

    fn has(&self, (key, value): &Entry) -> bool {
        self.get(key)
            .expect("the disk works")
            .is_some_and(|found| found.value == *value)
    }

    fn has_range(&self, entries: &[Entry], end: &Key) -> bool {
        let found = self.scan(&KeyRange::new(&entries[0].0, end)).expect("the disk works");
        found
            .iter()
            .map(|(_, found)| &found.value)
            .eq(entries.iter().map(|(_, value)| value))
    }
}

impl Engine for redb::Database {
    fn create_in(folder: &Path) -> Self {
        Self::create(folder.join("redb")).expect("the folder is empty")
    }

    fn write(&mut self, batch: &[Entry]) {
        let transaction = self.begin_write().expect("there is no other writer");
        let mut table = transaction.open_table(TABLE).expect("the disk works");
        for (key, value) in batch {
            table.insert(key.as_str(), value.as_str()).expect("the disk works");
        }
        drop(table);
        transaction.commit().expect("the disk works");
    }

    fn has(&self, (key, value): &Entry) -> bool {
        let table = self
            .begin_read()
            .expect("the disk works")
            .open_table(TABLE)
            .expect("the table exists");
        table
            .get(key.as_str())
            .expect("the disk works")
            .is_some_and(|found| found.value() == value.as_str())
    }

    fn has_range(&self, entries: &[Entry], end: &Key) -> bool {
        let table = self
            .begin_read()
            .expect("the disk works")
            .open_table(TABLE)
            .expect("the table exists");
        let range = table
            .range(entries[0].0.as_str()..end.as_str())
            .expect("the disk works");
        let mut found = range.map(|entry| entry.expect("the disk works").1);
        entries
            .iter()
            .all(|(_, value)| found.next().is_some_and(|found| found.value() == value.as_str()))
            && found.next().is_none()
    }
}
