//! The checks for a user's storage engine pass a correct one, and find each planted bug.

use kvs_core::storage::engine::{
    EmbeddedDbOptions, EmbeddedDbStorage, FlatFileMode, FlatFileOptions, FlatFileStorage, InMemoryStorage,
};
use kvs_zoo::Hunt;
use kvs_zoo::disk::StorageFault;
use kvs_zoo::engine::{Batch, Engine, Files, Incarnation, KeyRange, OnDisk, Storage, StorageError, check_engine};
use kvs_zoo::prelude::*;
use kvs_zoo::values::{Version, Versioned};

use crate::{assert_contains, assert_inputs_at_most, assert_passes, assert_starts_with, failure_of};

// The bugs of `File`. A const parameter can't be an enum.
const RIGHT: u8 = 0;
const NO_SYNC: u8 = 1;
const IGNORES_RANGES: u8 = 2;
const NOT_ATOMIC: u8 = 3;

/// The built-in flat file, as a user's engine.
#[derive(Clone)]
struct File<const BUG: u8> {
    inner: FlatFileStorage,
}

impl<const BUG: u8> Engine for File<BUG> {
    fn open(files: &mut dyn Files, incarnation: Incarnation) -> Result<Self, StorageFault> {
        let mode = if BUG == NO_SYNC {
            FlatFileMode::RewriteInPlace
        } else {
            FlatFileMode::AtomicReplace
        };
        let options = FlatFileOptions {
            mode,
            ..Default::default()
        };
        let inner = FlatFileStorage::open(options, files, incarnation)?;
        Ok(Self { inner })
    }
}

impl<const BUG: u8> Storage for File<BUG> {
    fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
        self.inner.get(files, key)
    }

    fn scan(&self, files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        if BUG == IGNORES_RANGES {
            return self.inner.scan(files, &KeyRange::all());
        }
        self.inner.scan(files, range)
    }

    fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        if BUG != NOT_ATOMIC {
            return self.inner.batch(files, batch);
        }
        let mut versions = Vec::new();
        for change in batch.changes.iter().cloned() {
            versions.extend(self.inner.batch(files, &change.into())?);
        }
        Ok(versions)
    }
}

#[test]
fn flat_file_keeps_the_contract() {
    assert_eq!(check_engine(File::<RIGHT>::open), Ok(()));
}

#[test]
fn embedded_database_keeps_the_contract() {
    let result =
        check_engine(|files, incarnation| EmbeddedDbStorage::open(EmbeddedDbOptions::SMALL, files, incarnation));

    assert_eq!(result, Ok(()));
}

#[test]
fn scan_must_keep_to_its_range() {
    let error = check_engine(File::<IGNORES_RANGES>::open).unwrap_err();

    assert_contains(&error.to_string(), "in a scan of KeyRange");
}

#[test]
fn batch_must_be_atomic() {
    let error = check_engine(File::<NOT_ATOMIC>::open).unwrap_err();

    assert_starts_with(&error.to_string(), "the engine breaks the contract");
}

#[test]
fn data_must_survive_reopening() {
    let error = check_engine(|_, incarnation| Ok(InMemoryStorage::new(incarnation))).unwrap_err();

    assert_contains(&error.to_string(), "in a scan after opening the store");
}

fn hunt_with_torn_writes<const BUG: u8>() -> Hunt {
    let store = KVSServer::new(OnDisk::<File<BUG>>::new(), Sticky).option("crash-fate", "torn");
    hunt(&store).runs(60)
}

#[test]
fn engine_that_syncs_survives_crashes() {
    let search = hunt_with_torn_writes::<RIGHT>();

    assert_passes(search.check(Guarantee::Durability));
    assert_passes(search.check(Guarantee::Linearizability));
}

#[test]
fn search_finds_a_missing_sync() {
    let failure = failure_of(hunt_with_torn_writes::<NO_SYNC>().check(Guarantee::Durability));

    assert_contains(failure.reason(), "is confirmed, but not on disk");
    assert_inputs_at_most(&failure, 1);
}
