//! An engine whose type is chosen at run time: one of the built-in engines, or one that a user has written.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::CustomPart;
use kvs_process::model::Key;
use serde::Serialize;

use super::{
    Batch, EmbeddedDbStorage, EngineOptions, Files, FlatFileStorage, InMemoryStorage, Incarnation, KeyRange, Storage,
    StorageError, StorageFault, Version, Versioned,
};

/// A factory for a user-defined storage engine.
pub trait CustomEngine: Send + Sync {
    /// Opens the store in `files`, or starts an empty store if there is none.
    fn open(&self, files: &mut dyn Files, incarnation: Incarnation)
    -> Result<CustomPart<dyn OpenEngine>, StorageFault>;
}

/// An open instance of a user-defined storage engine.
pub trait OpenEngine: Storage + Send + Sync {
    /// Clones the engine. Copies of a simulation share an engine until one of them writes to it.
    fn duplicate(&self) -> Arc<dyn OpenEngine>;
}

/// An open storage engine of any type.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum AnyEngine {
    /// In memory.
    Memory(InMemoryStorage),
    /// In a flat file.
    FlatFile(FlatFileStorage),
    /// In an embedded database.
    Embedded(EmbeddedDbStorage),
    /// A user's engine.
    Custom(CustomPart<dyn OpenEngine>),
}

impl AnyEngine {
    /// Opens the store in `files`, or starts an empty store if there is none.
    pub fn open(options: EngineOptions, files: &mut dyn Files, incarnation: Incarnation) -> Result<Self, StorageFault> {
        Ok(match options {
            EngineOptions::Memory => Self::Memory(InMemoryStorage::new(incarnation)),
            EngineOptions::FlatFile(options) => Self::FlatFile(FlatFileStorage::open(options, files, incarnation)?),
            EngineOptions::Embedded(options) => Self::Embedded(EmbeddedDbStorage::open(options, files, incarnation)?),
        })
    }

    fn as_storage(&self) -> &dyn Storage {
        match self {
            Self::Memory(store) => store,
            Self::FlatFile(store) => store,
            Self::Embedded(store) => store,
            Self::Custom(store) => &**store,
        }
    }
}

impl Storage for AnyEngine {
    fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
        self.as_storage().get(files, key)
    }

    fn scan(&self, files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        self.as_storage().scan(files, range)
    }

    fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        match self {
            Self::Memory(store) => store.batch(files, batch),
            Self::FlatFile(store) => store.batch(files, batch),
            Self::Embedded(store) => store.batch(files, batch),
            Self::Custom(store) => store.make_mut(OpenEngine::duplicate).batch(files, batch),
        }
    }
}
