//! Engines on a disk that runs out of space.

use kvs_core::storage::engine::{AnyEngine, EngineOptions, ExpectedVersion, KeyRange, Storage, StorageError};
use kvs_process::disk::{Disk, Honesty, StorageFault};

use super::filling_disk::FillingDisk;
use super::{SMALL, durable_engines, key, open, value};

/// An engine whose last put has failed for lack of space.
struct FullStore {
    /// Names the case in failure messages.
    case: String,
    options: EngineOptions,
    engine: AnyEngine,
    files: FillingDisk,
    successful_puts: usize,
    error: StorageError,
}

/// Puts the keys 0, 1, 2, … on a disk that is full after `calls` calls. Returns None if the engine can't even open.
fn fill(options: EngineOptions, calls: u32) -> Option<FullStore> {
    let mut files = FillingDisk {
        disk: Disk::new(Honesty::Honest),
        calls_left: calls,
    };
    let mut engine = open(options, &mut files).ok()?;

    let mut successful_puts = 0;
    let error = loop {
        let text = format!("{successful_puts}");
        match engine.put(&mut files, &key(&text), &value(&text), ExpectedVersion::ABSENT) {
            Ok(_) => successful_puts += 1,
            Err(error) => break error,
        }
    };
    let case = format!("{options:?}, full after {calls} calls");
    Some(FullStore {
        case,
        options,
        engine,
        files,
        successful_puts,
        error,
    })
}

/// Lets each engine run out of space at each of its first 60 calls.
fn full_stores() -> Vec<FullStore> {
    let mut stores = Vec::new();
    for options in durable_engines(SMALL) {
        stores.extend((0..60).filter_map(|calls| fill(options, calls)));
    }
    assert!(!stores.is_empty(), "no engine could be opened");
    stores
}

#[test]
fn put_on_a_full_disk_reports_an_io_fault() {
    for FullStore { case, error, .. } in full_stores() {
        assert!(
            matches!(error, StorageError::Fault(StorageFault::Io { .. })),
            "{case}: {error}"
        );
    }
}

#[test]
fn get_after_a_failed_put_reports_a_fault_instead_of_a_missing_key() {
    for store in full_stores() {
        let read = store.engine.get(&store.files, &key("0"));

        assert!(matches!(read, Err(StorageError::Fault(_))), "{}: {read:?}", store.case);
    }
}

#[test]
fn earlier_puts_survive_a_full_disk() {
    for mut store in full_stores() {
        store.files.calls_left = u32::MAX;

        let reopened = open(store.options, &mut store.files).expect(&store.case);

        // The failed put may have been stored, too.
        let expected = store.successful_puts..=store.successful_puts + 1;
        let keys = reopened.scan(&store.files, &KeyRange::all()).unwrap().len();
        assert!(
            expected.contains(&keys),
            "{}: {keys} keys, not {expected:?}",
            store.case
        );
    }
}
