//! Storage engines: in memory, in a flat file, or in an embedded database.
//!
//! An engine keeps a value and a [`Version`] under each key. A put names the version that it expects, and the engine
//! reads, checks and writes in one step. So of two puts that expect the same version, one is refused. Engines access
//! only [`Files`]: those of a simulated [`Disk`](kvs_process::disk::Disk), where a crash can tear and reorder writes,
//! or those of a real directory.
//!
//! ```
//! use kvs_process::disk::{Disk, Honesty};
//! use kvs_process::model::{Key, Value};
//! use kvs_core::storage::engine::{ExpectedVersion, InMemoryStorage, Incarnation, Storage, StorageError, Version};
//!
//! let mut disk = Disk::new(Honesty::Honest);
//! let mut store = InMemoryStorage::new(Incarnation::counted(0));
//! let key = Key::new("k")?;
//! let value = Value::new("x")?;
//!
//! let first = store.put(&mut disk, &key, &value, ExpectedVersion::ABSENT).expect("there is no such key yet");
//! assert_eq!(first, Version::new(1));
//! let again = store.put(&mut disk, &key, &value, ExpectedVersion::ABSENT);
//! assert_eq!(again, Err(StorageError::KeyAlreadyExists));
//! # Ok::<(), kvs_process::model::TooLong>(())
//! ```

mod any;
#[cfg(feature = "std")]
mod block_cache;
#[cfg(feature = "std")]
mod database;
#[cfg(feature = "std")]
mod directory;
mod embedded;
mod error;
mod files;
mod filter;
mod flat_file;
#[cfg(feature = "std")]
mod ledger;
mod lines;
#[cfg(feature = "std")]
mod lock;
mod memory;
mod options;
mod plan;
mod range;
mod table;
mod version;

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::Write as _;

pub use any::{AnyEngine, CustomEngine, OpenEngine};
#[cfg(feature = "std")]
pub use database::Database;
#[cfg(feature = "std")]
pub use directory::Directory;
pub use embedded::EmbeddedDbStorage;
pub use error::StorageError;
pub use files::Files;
pub use flat_file::{FlatFileStorage, STORE_FILE, unreadable_bytes};
use kvs_process::disk::StorageFault;
use kvs_process::model::{Key, Value};
pub use memory::InMemoryStorage;
pub use options::{EmbeddedDbOptions, EngineOptions, FlatFileMode, FlatFileOptions};
pub use plan::{BatchEffect, Plan};
pub use range::KeyRange;
use serde::{Deserialize, Serialize};
pub use version::{ExpectedVersion, Generation, Version, Versioned, admit_delete, admit_put};

/// Whether one of the built-in engines could have written a file of this name.
pub fn is_engine_file(name: &str) -> bool {
    embedded::is_own_file(name) || name == STORE_FILE || name == flat_file::REPLACEMENT
}

/// A change to one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Stores a value.
    Put {
        /// The key to create or overwrite.
        key: Key,
        /// The new value.
        value: Value,
        /// The version that the key must have before the change.
        expected: ExpectedVersion,
    },
    /// Deletes the key.
    Delete {
        /// The key to delete.
        key: Key,
        /// The version that the key must have before the change.
        expected: ExpectedVersion,
    },
}

impl Change {
    /// Returns the changed key.
    pub fn key(&self) -> &Key {
        match self {
            Self::Put { key, .. } | Self::Delete { key, .. } => key,
        }
    }
}

/// An atomic list of changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batch {
    /// The changes, in order. Each sees the effects of those before it.
    pub changes: Vec<Change>,
}

impl From<Change> for Batch {
    fn from(change: Change) -> Self {
        Self {
            changes: Vec::from([change]),
        }
    }
}

/// How often the server that opens a store has crashed before.
///
/// A store that starts empty derives its [`Generation`] from this count, so that its versions differ from those that
/// were handed out before the data was lost. A store that finds files continues with the generation saved there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Incarnation(Option<u32>);

impl Incarnation {
    /// The incarnation after this many crashes: see
    /// [`Context::incarnation`](kvs_process::process::Context::incarnation).
    pub const fn counted(crashes: u32) -> Self {
        Self(Some(crashes))
    }

    /// Makes the store leave its counts of crashes and deletions (the [`Generation`]) out of its versions. If a key is
    /// deleted or lost and then recreated, it starts over at version 1, so one version can stand for two different
    /// values.
    pub const UNCOUNTED: Self = Self(None);

    /// Returns the generation of a store that begins empty.
    pub fn generation(self) -> Generation {
        Generation::of_incarnation(self.0.unwrap_or(0))
    }

    /// Whether the store counts its crashes and deletions, and includes those counts in each version. That keeps a
    /// recreated key from repeating its old versions.
    pub fn is_counted(self) -> bool {
        self.0.is_some()
    }
}

/// An ordered store of versioned values. It doesn't own its [`Files`], so each call must pass the ones that it was
/// opened with.
pub trait Storage {
    /// Returns the value of a key.
    ///
    /// # Errors
    ///
    /// Returns [`StorageError::Fault`] if a file is damaged or can't be read.
    fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError>;

    /// Returns the values of all keys in a range, in key order.
    ///
    /// # Errors
    ///
    /// Returns [`StorageError::Fault`] if a file is damaged or can't be read.
    fn scan(&self, files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError>;

    /// Executes all changes, or none if one is refused. Returns the version that each change has created or deleted.
    ///
    /// # Errors
    ///
    /// Returns the error of the first change that is refused, as for [`put`](Self::put) and [`delete`](Self::delete).
    /// After a [`StorageError::Fault`], either all changes were written or none.
    fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError>;

    /// Stores a value and returns its new version.
    ///
    /// # Errors
    ///
    /// - [`StorageError::KeyNotFound`] if a version is expected, but the key doesn't exist.
    /// - [`StorageError::KeyAlreadyExists`] if [`Version::ABSENT`] is expected, but the key exists.
    /// - [`StorageError::VersionMismatch`] if the key has a different version than expected.
    /// - [`StorageError::Fault`] if a file is damaged, or can't be read or written.
    fn put(
        &mut self,
        files: &mut dyn Files,
        key: &Key,
        value: &Value,
        expected: ExpectedVersion,
    ) -> Result<Version, StorageError> {
        let change = Change::Put {
            key: key.clone(),
            value: value.clone(),
            expected,
        };
        let versions = self.batch(files, &change.into())?;
        Ok(single_version(&versions))
    }

    /// Deletes a key and returns the deleted version.
    ///
    /// # Errors
    ///
    /// - [`StorageError::KeyNotFound`] if the key doesn't exist.
    /// - [`StorageError::VersionMismatch`] if the key has a different version than expected.
    /// - [`StorageError::Fault`] if a file is damaged, or can't be read or written.
    fn delete(&mut self, files: &mut dyn Files, key: &Key, expected: ExpectedVersion) -> Result<Version, StorageError> {
        let change = Change::Delete {
            key: key.clone(),
            expected,
        };
        let versions = self.batch(files, &change.into())?;
        Ok(single_version(&versions))
    }

    /// Returns all entries as text, one per line.
    ///
    /// # Errors
    ///
    /// Returns [`StorageError::Fault`] if a file is damaged or can't be read.
    fn print_all(&self, files: &dyn Files) -> Result<String, StorageError> {
        let mut text = String::new();
        for (key, versioned) in self.scan(files, &KeyRange::all())? {
            // Writing into a string does not fail.
            let _ = writeln!(text, "{key} = {versioned}");
        }
        Ok(text)
    }
}

/// Returns the result of a batch that has exactly one change.
fn single_version(versions: &[Version]) -> Version {
    versions.first().copied().unwrap_or(Version::ABSENT)
}
