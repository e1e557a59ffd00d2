//! A user's storage engine is checked against the contract of `Storage`, and under crashes.

use kvs_core::storage::engine::{
    EmbeddedDbOptions, EmbeddedDbStorage, FlatFileMode, FlatFileOptions, FlatFileStorage, InMemoryStorage,
};
use kvs_zoo::Summary;
use kvs_zoo::disk::StorageFault;
use kvs_zoo::engine::{Batch, Engine, Files, Incarnation, KeyRange, OnDisk, Storage, StorageError, check_engine};
use kvs_zoo::prelude::*;
use kvs_zoo::values::{Version, Versioned};

use crate::{assert_contains, assert_starts_with, fails, passes};

const RIGHT: u8 = 0;
const NO_SYNC: u8 = 1;
const IGNORES_RANGES: u8 = 2;
const NOT_ATOMIC: u8 = 3;

/// The built-in flat file, as a user's engine.
#[derive(Clone)]
struct File<const BUG: u8>(FlatFileStorage);

impl<const BUG: u8> Engine for File<BUG> {
    fn open(files: &mut dyn Files, incarnation: Incarnation) -> Result<Self, StorageFault> {
        let mode = if BUG == NO_SYNC {
            FlatFileMode::RewriteInPlace
        } else {
            FlatFileMode::AtomicReplace
        };
        FlatFileStorage::open(
            FlatFileOptions {
                mode,
                ..Default::default()
            },
            files,
            incarnation,
        )
        .map(Self)
    }
}

impl<const BUG: u8> Storage for File<BUG> {
    fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
        self.0.get(files, key)
    }

    fn scan(&self, files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        if BUG == IGNORES_RANGES {
            return self.0.scan(files, &KeyRange::all());
        }
        self.0.scan(files, range)
    }

    fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        if BUG != NOT_ATOMIC {
            return self.0.batch(files, batch);
        }
        batch
            .changes
            .iter()
            .map(|change| Ok(self.0.batch(files, &change.clone().into())?[0]))
            .collect()
    }
}

#[test]
fn built_in_engines_keep_the_contract() {
    assert_eq!(check_engine(File::<RIGHT>::open), Ok(()));
    assert_eq!(
        check_engine(|files, incarnation| EmbeddedDbStorage::open(EmbeddedDbOptions::SMALL, files, incarnation)),
        Ok(())
    );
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

fn check<const BUG: u8>(guarantee: Guarantee) -> Result<Summary, Error> {
    let store = KVSServer::new(OnDisk::<File<BUG>>::new(), Sticky).option("crash-fate", "torn");
    hunt(&store).runs(60).check(guarantee)
}

#[test]
fn engine_that_syncs_survives_crashes() {
    passes(check::<RIGHT>(Guarantee::Durability));
    passes(check::<RIGHT>(Guarantee::Linearizability));
}

#[test]
fn crashes_find_a_missing_sync() {
    fails(
        check::<NO_SYNC>(Guarantee::Durability),
        "is confirmed, but not on disk",
        1,
    );
}
