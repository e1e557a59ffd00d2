//! Storage engines.

use kvs_core::storage::engine::{
    EmbeddedDbOptions, EmbeddedDbStorage, FlatFileMode, FlatFileOptions, FlatFileStorage, InMemoryStorage,
};
use kvs_zoo::Summary;
use kvs_zoo::disk::StorageFault;
use kvs_zoo::engine::{Batch, Engine, Files, Incarnation, KeyRange, OnDisk, Storage, StorageError, check_engine};
use kvs_zoo::prelude::*;
use kvs_zoo::values::{Version, Versioned};

use crate::{fails, passes};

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
        self.0.scan(
            files,
            &if BUG == IGNORES_RANGES {
                KeyRange::all()
            } else {
                range.clone()
            },
        )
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
        check_engine(|files, it| EmbeddedDbStorage::open(EmbeddedDbOptions::SMALL, files, it)),
        Ok(())
    );
}

#[test]
fn broken_contracts_are_named() {
    let why = |result: Result<(), Error>| result.unwrap_err().to_string();
    assert!(why(check_engine(File::<IGNORES_RANGES>::open)).contains("in a scan of KeyRange"));
    assert!(why(check_engine(File::<NOT_ATOMIC>::open)).starts_with("the engine breaks the contract"));
    assert!(why(check_engine(|_, it| Ok(InMemoryStorage::new(it)))).contains("in a scan after opening the store"));
}

#[test]
fn crashes_find_a_missing_sync() {
    fn check<const BUG: u8>(guarantee: Guarantee) -> Result<Summary, Error> {
        let store = KVSServer::new(OnDisk::<File<BUG>>::new(), Sticky).option("crash-fate", "torn");
        hunt(&store).runs(60).check(guarantee)
    }
    passes(check::<RIGHT>(Guarantee::Durability));
    passes(check::<RIGHT>(Guarantee::Linearizability));
    fails(
        check::<NO_SYNC>(Guarantee::Durability),
        "is confirmed, but not on disk",
        1,
    );
}
