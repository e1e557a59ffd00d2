//! A store of versioned values: an engine, and the mapping of its errors to client responses.

use kvs_process::data::SortedMap;
use kvs_process::disk::StorageFault;
use kvs_process::model::{KVSResponse, KVStoreError, Key, Value, Version, Versioned};
use serde::Serialize;

use crate::storage::engine::{AnyEngine, CustomEngine, Files, Incarnation, KeyRange, Storage as _, StorageError};
use crate::stores::versioned::VersionedOptions;

/// Executes gets and conditional puts on any storage engine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct KeyValueServer {
    /// The storage engine, or `None` until the store has been opened successfully.
    engine: Option<AnyEngine>,
    /// A copy of all values for the simulator, which displays and checks them without access to the engine's files.
    values: SortedMap<Key, Versioned>,
}

impl KeyValueServer {
    /// Opens the store in these files. `incarnation` is the number of earlier crashes. Fails if the files can't be read
    /// or are damaged.
    pub fn open(options: &VersionedOptions, files: &mut dyn Files, incarnation: u32) -> Result<Self, StorageFault> {
        Self::open_with(None, options, files, incarnation)
    }

    /// Like [`open`](Self::open), with a user's engine if there is one.
    pub fn open_with(
        custom: Option<&dyn CustomEngine>,
        options: &VersionedOptions,
        files: &mut dyn Files,
        incarnation: u32,
    ) -> Result<Self, StorageFault> {
        files.verify()?;
        let incarnation = if options.counts_generations {
            Incarnation::counted(incarnation)
        } else {
            Incarnation::UNCOUNTED
        };
        let engine = match custom {
            Some(custom) => AnyEngine::Custom(custom.open(files, incarnation)?),
            None => AnyEngine::open(options.engine, files, incarnation)?,
        };
        let values = engine.scan(files, &KeyRange::all())?.into_iter().collect();
        Ok(Self {
            engine: Some(engine),
            values,
        })
    }

    /// Returns all keys and their values, from the in-memory copy.
    pub fn values(&self) -> &SortedMap<Key, Versioned> {
        &self.values
    }

    /// Reads a key from the engine.
    pub fn get(&self, files: &dyn Files, key: &Key) -> KVSResponse {
        let Some(engine) = &self.engine else {
            return KVSResponse::Refused(KVStoreError::StorageError);
        };
        match engine.get(files, key) {
            Ok(Some(versioned)) => KVSResponse::GetAt(versioned),
            Ok(None) => KVSResponse::nothing(),
            // A read error does not mean that the key is absent.
            Err(_) => KVSResponse::Refused(KVStoreError::StorageError),
        }
    }

    /// Stores `value` if the key's current version is `version`. The check and the write happen in one atomic step.
    pub fn put(&mut self, files: &mut dyn Files, key: &Key, value: &Value, version: Version) -> KVSResponse {
        let Some(engine) = &mut self.engine else {
            return KVSResponse::Refused(KVStoreError::StorageError);
        };
        match engine.put(files, key, value, version.into()) {
            Ok(version) => {
                self.values.insert(
                    key.clone(),
                    Versioned {
                        value: value.clone(),
                        version,
                    },
                );
                KVSResponse::PutAt(version)
            }
            Err(error) => refusal(&error),
        }
    }
}

fn refusal(error: &StorageError) -> KVSResponse {
    KVSResponse::Refused(match *error {
        StorageError::KeyNotFound => KVStoreError::KeyNotFound,
        StorageError::KeyAlreadyExists => KVStoreError::KeyAlreadyExists,
        StorageError::VersionMismatch { expected, actual } => KVStoreError::VersionMismatch { expected, actual },
        StorageError::Fault(_) => KVStoreError::StorageError,
    })
}
