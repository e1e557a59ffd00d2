//! Test your own storage engine, in a single server that keeps [`Versioned`] values.
//!
//! Implement [`Storage`] and [`Engine`]. Then [`check_engine`] tests the contract, and [`OnDisk`] makes the engine the
//! backend of a store. [`Plan`] checks the versions in a batch and computes the resulting changes, so an engine only
//! has to store those changes.
//!
//! ```
//! use kvs_zoo::disk::StorageFault;
//! use kvs_zoo::engine::*;
//! use kvs_zoo::prelude::*;
//! use kvs_zoo::values::{Version, Versioned};
//!
//! /// Keeps everything in one file, and writes it again for each change.
//! #[derive(Clone, Serialize, Deserialize)]
//! struct OneFile { entries: std::collections::BTreeMap<Key, Versioned>, generation: Generation }
//!
//! impl Engine for OneFile {
//!     fn open(files: &mut dyn Files, incarnation: Incarnation) -> Result<Self, StorageFault> {
//!         let new = Self { entries: Default::default(), generation: incarnation.generation() };
//!         // A file that can't be read counts as empty. With the bug below, that loses data.
//!         Ok(files.read("data")?.and_then(|bytes| postcard::from_bytes(&bytes).ok()).unwrap_or(new))
//!     }
//! }
//!
//! impl Storage for OneFile {
//!     fn get(&self, _: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
//!         Ok(self.entries.get(key).cloned())
//!     }
//!
//!     fn scan(&self, _: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
//!         Ok(self.entries.clone().into_iter().filter(|(key, _)| range.contains(key)).collect())
//!     }
//!
//!     fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
//!         let Plan { effect, versions } = Plan::new(batch, self.generation, true, |key| self.get(files, key))?;
//!         self.generation = effect.generation;
//!         for (key, entry) in effect.entries {
//!             match entry {
//!                 Some(entry) => self.entries.insert(key, entry),
//!                 None => self.entries.remove(&key),
//!             };
//!         }
//!         // The fix: write a second file, sync it, rename it, and sync the directory.
//!         files.truncate("data")?;
//!         files.append("data", &postcard::to_allocvec(self).unwrap())?;
//!         Ok(versions)
//!     }
//! }
//!
//! check_engine(OneFile::open)?; // Without crashes, it is correct.
//!
//! let store = KVSServer::<Versioned, _, _>::new(OnDisk::<OneFile>::new(), Sticky);
//! let error = hunt(&store).check(Guarantee::Linearizability).unwrap_err();
//! assert!(error.to_string().contains("is confirmed, but not on disk"));
//! # Ok::<(), Error>(())
//! ```

mod contract;

use std::marker::PhantomData;
use std::sync::Arc;

pub use kvs_core::storage::engine::{
    Batch, BatchEffect, Change, ExpectedVersion, Files, Incarnation, KeyRange, Plan, Storage, StorageError,
};
use kvs_core::storage::engine::{CustomEngine, OpenEngine};
use kvs_core::stores::versioned::ConditionalPuts;
use kvs_process::data::CustomPart;
use kvs_process::disk::StorageFault;
pub use kvs_process::model::Generation;
use kvs_process::model::{Key, Value};
use kvs_process::store::AnyProtocol;

pub use self::contract::check_engine;
use crate::backend::{Backend, FlatFile};
use crate::erased_store::ErasedStore;
use crate::values::{Version, Versioned};

/// A [`Storage`] that the simulator can open, copy and crash.
///
/// The engine must keep all of its state in `Self` and in its simulated [`Files`]. The server holds back each reply
/// until the writes that the engine has synced have reached the disk. By default, a crash loses all unsynced writes.
/// With `option("crash-fate", "torn")` or `"reordered"`, some of them survive.
pub trait Engine: Storage + Clone + Send + Sync + 'static {
    /// Opens the store in these files, after a crash or for the first time.
    ///
    /// # Errors
    ///
    /// Fails if the files are damaged. The server then refuses to start.
    fn open(files: &mut dyn Files, incarnation: Incarnation) -> Result<Self, StorageFault>;
}

/// The backend whose single server `S1` keeps [`Versioned`] values in your [`Engine`] `E`.
pub struct OnDisk<E>(PhantomData<fn() -> E>);

impl<E> OnDisk<E> {
    /// Creates the backend.
    pub fn new() -> Self {
        Self(PhantomData)
    }
}

impl<E> Clone for OnDisk<E> {
    fn clone(&self) -> Self {
        Self::new()
    }
}

impl<E> Default for OnDisk<E> {
    fn default() -> Self {
        Self::new()
    }
}

impl<E: Engine> Backend<Versioned> for OnDisk<E> {
    fn erase(&self) -> ErasedStore {
        // Start from `FlatFile` and replace its engine, so that the checks expect values to survive a crash.
        let mut store = FlatFile.erase();
        let engine: CustomPart<dyn CustomEngine> = CustomPart(Arc::new(EngineOpener::<E>(PhantomData)));
        let flat_file = store.config.protocol.downcast_ref().cloned().unwrap_or_default();
        store.config.protocol = AnyProtocol::new(ConditionalPuts {
            engine: Some(engine),
            ..flat_file
        });
        store.config.custom.has_own_storage = true;
        store
    }
}

/// Lets the server open an `E` without knowing its type.
struct EngineOpener<E>(PhantomData<E>);

impl<E: Engine> CustomEngine for EngineOpener<E> {
    fn open(
        &self,
        files: &mut dyn Files,
        incarnation: Incarnation,
    ) -> Result<CustomPart<dyn OpenEngine>, StorageFault> {
        let engine = E::open(files, incarnation)?;
        Ok(CustomPart(Arc::new(OpenedEngine(engine))))
    }
}

/// Wraps a user's engine, so that the simulator can use and clone it as a trait object.
struct OpenedEngine<E>(E);

impl<E: Engine> OpenEngine for OpenedEngine<E> {
    fn duplicate(&self) -> Arc<dyn OpenEngine> {
        Arc::new(Self(self.0.clone()))
    }
}

impl<E: Engine> Storage for OpenedEngine<E> {
    fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
        self.0.get(files, key)
    }

    fn scan(&self, files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        self.0.scan(files, range)
    }

    fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        self.0.batch(files, batch)
    }

    fn put(
        &mut self,
        files: &mut dyn Files,
        key: &Key,
        value: &Value,
        expected: ExpectedVersion,
    ) -> Result<Version, StorageError> {
        self.0.put(files, key, value, expected)
    }
}
