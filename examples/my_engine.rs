//! A storage engine of your own, on the embedded database redb. It passes the test of the contract, with a real file.
//!
//! The simulator can't crash real files. For an engine on simulated files, see the docs of `kvs_zoo::engine`.
//! `kvs-cli/examples/serve_my_engine.rs` runs this engine as a real server.

// `wasm-pack test` builds the examples, too, and this one needs files.
#![cfg_attr(target_arch = "wasm32", no_main)]
#![cfg(not(target_arch = "wasm32"))]

use std::path::Path;
use std::sync::Arc;

use kvs_zoo::disk::StorageFault;
use kvs_zoo::engine::{
    Batch, BatchEffect, Files, Generation, Incarnation, KeyRange, Plan, Storage, StorageError, check_engine,
};
use kvs_zoo::prelude::*;
use kvs_zoo::values::{Version, Versioned};
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};

/// For each key: its value, the two parts of its generation, and the number of its version.
const ENTRIES: TableDefinition<'_, &str, (&str, u32, u32, u64)> = TableDefinition::new("entries");
/// The generation of keys that are created from now on.
const GENERATION: TableDefinition<'_, (), (u32, u32)> = TableDefinition::new("generation");

type Fallible<T> = Result<T, Box<dyn std::error::Error>>;

#[derive(Clone)]
pub(crate) struct Redb {
    database: Arc<Database>,
    generation: Generation,
}

impl Redb {
    pub(crate) fn open(path: &Path, incarnation: Incarnation) -> Fallible<Self> {
        let database = Arc::new(Database::create(path)?);
        let transaction = database.begin_write()?;
        transaction.open_table(ENTRIES)?;
        let stored = transaction.open_table(GENERATION)?.get(())?.map(|row| row.value());
        transaction.commit()?;
        let stored = stored.map(|(incarnation, deletions)| Generation { incarnation, deletions });
        Ok(Self {
            database,
            generation: stored.unwrap_or(incarnation.generation()),
        })
    }

    fn read(&self, range: &KeyRange) -> Fallible<Vec<(Key, Versioned)>> {
        let bounds = (range.from.as_ref().map(Key::as_str), range.to.as_ref().map(Key::as_str));
        let mut entries = Vec::new();
        for row in self.database.begin_read()?.open_table(ENTRIES)?.range::<&str>(bounds)? {
            let (key, entry) = row?;
            let (value, incarnation, deletions, number) = entry.value();
            let version = Version {
                generation: Generation { incarnation, deletions },
                number,
            };
            entries.push((
                Key::new(key.value())?,
                Versioned {
                    value: Value::new(value)?,
                    version,
                },
            ));
        }
        Ok(entries)
    }

    fn write(&mut self, BatchEffect { entries, generation }: BatchEffect) -> Fallible<()> {
        let transaction = self.database.begin_write()?;
        for (key, entry) in entries {
            let mut table = transaction.open_table(ENTRIES)?;
            match entry {
                Some(Versioned {
                    value,
                    version:
                        Version {
                            generation: made,
                            number,
                        },
                }) => table.insert(key.as_str(), (value.as_str(), made.incarnation, made.deletions, number))?,
                None => table.remove(key.as_str())?,
            };
        }
        transaction
            .open_table(GENERATION)?
            .insert((), (generation.incarnation, generation.deletions))?;
        transaction.commit()?;
        self.generation = generation;
        Ok(())
    }
}

impl Storage for Redb {
    fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
        let only = std::ops::Bound::Included(key.clone());
        let mut found = self.scan(
            files,
            &KeyRange {
                from: only.clone(),
                to: only,
            },
        )?;
        Ok(found.pop().map(|(_, entry)| entry))
    }

    fn scan(&self, _files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        Ok(self.read(range).map_err(fault)?)
    }

    fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        let counts_deletions = true;
        let Plan { effect, versions } =
            Plan::new(batch, self.generation, counts_deletions, |key| self.get(files, key))?;
        self.write(effect).map_err(fault)?;
        Ok(versions)
    }
}

pub(crate) fn fault(why: impl std::fmt::Display) -> StorageFault {
    StorageFault::Io {
        file: "redb".into(),
        why: why.to_string(),
    }
}

fn main() -> Fallible<()> {
    let path = std::env::temp_dir().join(format!("kvs-zoo-{}.redb", std::process::id()));
    let result = check_engine(|_files, incarnation| Redb::open(&path, incarnation).map_err(fault));
    std::fs::remove_file(&path)?;
    result?;
    println!("The engine on redb keeps the contract: batches, versions, scans, and its data when it is opened again.");
    Ok(())
}
