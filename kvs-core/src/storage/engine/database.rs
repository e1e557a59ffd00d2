//! A storage engine on real files, for use outside the simulator.
//!
//! ```no_run
//! use kvs_process::model::{Key, Value};
//! use kvs_core::storage::engine::{Database, EmbeddedDbOptions, EngineOptions, ExpectedVersion, StorageError};
//!
//! let options = EngineOptions::Embedded(EmbeddedDbOptions::default());
//! let mut database = Database::open("data", options)?;
//! let key = Key::new("k").expect("short");
//! let value = Value::new("x").expect("short");
//!
//! // When this returns, the value survives a power failure.
//! let version = database.put(&key, &value, ExpectedVersion::ABSENT)?;
//! assert_eq!(database.get(&key)?.map(|stored| stored.version), Some(version));
//! # Ok::<(), StorageError>(())
//! ```

use alloc::string::String;
use alloc::vec::Vec;
use std::path::Path;

use kvs_process::model::{Key, Value};

use super::{
    AnyEngine, Batch, Directory, EngineOptions, ExpectedVersion, Files, Incarnation, KeyRange, Storage, StorageError,
    StorageFault, Version, Versioned,
};

/// An engine together with its directory, which stays locked until the database is dropped.
#[derive(Debug)]
pub struct Database {
    directory: Directory,
    engine: AnyEngine,
}

impl Database {
    /// Opens the store in a directory, and creates the directory if necessary. Fails if a file is damaged or has lost
    /// synced data.
    pub fn open(path: impl AsRef<Path>, options: EngineOptions) -> Result<Self, StorageFault> {
        let mut directory = Directory::open(path)?;
        directory.verify()?;
        let incarnation = Incarnation::counted(directory.incarnation());
        let engine = AnyEngine::open(options, &mut directory, incarnation)?;
        Ok(Self { directory, engine })
    }

    /// Returns the value and version of a key. See [`Storage::get`] for the errors.
    pub fn get(&self, key: &Key) -> Result<Option<Versioned>, StorageError> {
        self.engine.get(&self.directory, key)
    }

    /// Stores a value and returns its new version. See [`Storage::put`] for the errors.
    pub fn put(&mut self, key: &Key, value: &Value, expected: ExpectedVersion) -> Result<Version, StorageError> {
        self.engine.put(&mut self.directory, key, value, expected)
    }

    /// Deletes a key and returns the deleted version. See [`Storage::delete`] for the errors.
    pub fn delete(&mut self, key: &Key, expected: ExpectedVersion) -> Result<Version, StorageError> {
        self.engine.delete(&mut self.directory, key, expected)
    }

    /// Returns the entries in a range, in key order. See [`Storage::scan`] for the errors.
    pub fn scan(&self, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        self.engine.scan(&self.directory, range)
    }

    /// Executes several changes atomically. See [`Storage::batch`] for the errors.
    pub fn batch(&mut self, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        self.engine.batch(&mut self.directory, batch)
    }

    /// Returns all entries as text. See [`Storage::print_all`] for the errors.
    pub fn print_all(&self) -> Result<String, StorageError> {
        self.engine.print_all(&self.directory)
    }
}
