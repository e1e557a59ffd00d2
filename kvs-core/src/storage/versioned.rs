//! A store of versioned values: an engine, and the mapping of its errors to client responses.

use serde::Serialize;

use super::engine::{
    CustomEngine, Engine, EngineOptions, ExpectedVersion, Files, Incarnation, KeyRange, Storage as _, StorageError,
    StorageFault, admit_put,
};
use crate::choice::Probability;
use crate::command::KVStoreError;
use crate::op::{KVSResponse, Key, Value};
use crate::options::{CLUSTER, SAFETY, choices, options};
use crate::rules::{RuleSet, rules};
use crate::sorted::SortedMap;
use crate::version::{Version, Versioned};

options! {
    /// The options of a server of versioned values.
    #[derive(Copy)]
    pub struct VersionedOptions {
        /// Memory loses everything in a crash. A flat file and an embedded database (a log and sorted tables) are on
        /// disk.
        #[option(CLUSTER.named("engine", "Storage engine"))]
        pub engine: EngineOptions = EngineOptions::Memory,
        /// How likely the server drops its reply after it has executed the request.
        #[option(CLUSTER.named("reply-loss", "Server reply loss"))]
        pub reply_loss: Probability = Probability::NEVER,
        /// On: a version also says how often the store has started over. Off: versions start from 1 again, so one
        /// version can mean two values.
        #[option(SAFETY.named("generations", "Versions count restarts"))]
        pub counts_generations: bool = true,
        /// In one step: no other put can come between. Checked first, inserted later: two puts can replace the same
        /// version.
        #[option(SAFETY.named("insert", "Check and insert"))]
        pub insert: Insert = Insert::AtOnce,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
    }
}

rules! {
    /// The safety rules of the versioned server.
    pub enum Rule {
        /// On: the server ignores copies of a message that the network made. Off: it executes them. After a restart it
        /// no longer knows old messages.
        DropCopies = ("drop-copies", "Server drops duplicates", "executed a duplicate or outdated message"),
    }
}

impl VersionedOptions {
    /// Whether acknowledged writes are meant to survive a crash. Some file modes fail to achieve that.
    pub fn is_to_survive(&self) -> bool {
        self.engine != EngineOptions::Memory
    }
}

choices! {
    /// When a put is inserted, relative to its version check.
    pub enum Insert {
        /// In the same step as the check.
        AtOnce = ("at-once", "In one step"),
        /// In a later step. Not safe: another put can pass its check in between.
        AfterCheck = ("after-check", "Checked first, inserted later"),
    }
}

/// The server of versioned values, on top of any engine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct KeyValueServer {
    /// None before the store is opened.
    engine: Option<Engine>,
    /// A copy of the values, for readers that have no access to the engine's files.
    shown: SortedMap<Key, Versioned>,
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
        let incarnation =
            if options.counts_generations { Incarnation::counted(incarnation) } else { Incarnation::UNCOUNTED };
        let engine = match custom {
            Some(custom) => Engine::Custom(custom.open(files, incarnation)?),
            None => Engine::open(options.engine, files, incarnation)?,
        };
        let shown = engine.scan(files, &KeyRange::all())?.into_iter().collect();
        Ok(Self { engine: Some(engine), shown })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.shown.is_empty()
    }

    /// Iterates over all keys and their values, in key order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&Key, &Versioned)> {
        self.shown.iter()
    }

    /// Returns the value of a key from the in-memory copy.
    pub fn shown(&self, key: &Key) -> Option<&Versioned> {
        self.shown.get(key)
    }

    /// Reads a key from the engine.
    pub fn get(&self, files: &dyn Files, key: &Key) -> KVSResponse {
        let Some(engine) = &self.engine else { return KVSResponse::Refused(KVStoreError::StorageError) };
        match engine.get(files, key) {
            Ok(Some(versioned)) => KVSResponse::GetAt(versioned),
            Ok(None) => KVSResponse::nothing(),
            // A read error does not mean that the key is absent.
            Err(_) => KVSResponse::Refused(KVStoreError::StorageError),
        }
    }

    /// Stores a value if the key has this version: read, check and write in one step.
    pub fn put(&mut self, files: &mut dyn Files, key: &Key, value: &Value, version: Version) -> KVSResponse {
        self.write(files, key, value, version.into())
    }

    /// Checks a put without executing it. Returns the refusal, or None if the put would succeed.
    pub fn check(&self, files: &dyn Files, key: &Key, version: Version) -> Option<KVSResponse> {
        let current = match self.get(files, key) {
            KVSResponse::GetAt(versioned) => Some(versioned.version),
            KVSResponse::Refused(error) => return Some(KVSResponse::Refused(error)),
            _ => None,
        };
        admit_put(current, version.into(), version.generation).err().as_ref().map(refusal)
    }

    /// Stores a value without a version check.
    pub fn insert(&mut self, files: &mut dyn Files, key: &Key, value: &Value) -> KVSResponse {
        self.write(files, key, value, ExpectedVersion::Any)
    }

    fn write(&mut self, files: &mut dyn Files, key: &Key, value: &Value, expected: ExpectedVersion) -> KVSResponse {
        let Some(engine) = &mut self.engine else { return KVSResponse::Refused(KVStoreError::StorageError) };
        match engine.put(files, key, value, expected) {
            Ok(version) => {
                self.shown.insert(key.clone(), Versioned { value: value.clone(), version });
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
