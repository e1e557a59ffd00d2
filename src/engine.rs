//! The door for storage engines: one server with [`Versioned`] values on your own files.
//!
//! Implement [`Storage`] and [`Engine`]. Then [`check_engine`] tests the contract, and [`OnDisk`] makes the engine the
//! backend of a store. [`Plan`] applies the rules for versions, so an engine only has to store its effect.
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

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::marker::PhantomData;
use std::ops::Bound;
use std::sync::Arc;

pub use kvs_core::storage::engine::{
    Batch, BatchEffect, Change, ExpectedVersion, Files, Incarnation, KeyRange, Plan, Storage, StorageError,
};
use kvs_core::storage::engine::{CustomEngine, OpenEngine};
use kvs_core::stores::versioned::ConditionalPuts;
use kvs_process::data::CustomPart;
use kvs_process::disk::{Disk, Honesty, StorageFault};
pub use kvs_process::model::Generation;
use kvs_process::model::{Key, Value};
use kvs_process::random::{Purpose, Stream};
use kvs_process::store::AnyProtocol;

use crate::backend::{Backend, FlatFile};
use crate::blueprint::ErasedStore;
use crate::values::{Version, Versioned};
use crate::{Error, Random};

/// A [`Storage`] that the simulator can open, copy and crash.
///
/// All of its state must be in the value and in its [`Files`], which are simulated. A reply leaves when what the engine
/// has synced is on the disk. A crash drops all other writes. With `option("crash-fate", "torn")` or `"reordered"`,
/// some of them survive.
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
    fn blueprint(&self) -> ErasedStore {
        // In place of an engine that keeps its values on the disk, so that the checks expect this.
        let mut blueprint = FlatFile.blueprint();
        let engine: CustomPart<dyn CustomEngine> = CustomPart(Arc::new(Opener::<E>(PhantomData)));
        let flat_file = blueprint.config.protocol.downcast_ref().cloned().unwrap_or_default();
        blueprint.config.protocol = AnyProtocol::new(ConditionalPuts { engine: Some(engine), ..flat_file });
        blueprint.config.custom.has_own_storage = true;
        blueprint
    }
}

struct Opener<E>(PhantomData<E>);

impl<E: Engine> CustomEngine for Opener<E> {
    fn open(
        &self,
        files: &mut dyn Files,
        incarnation: Incarnation,
    ) -> Result<CustomPart<dyn OpenEngine>, StorageFault> {
        Ok(CustomPart(Arc::new(Open(E::open(files, incarnation)?))))
    }
}

struct Open<E>(E);

impl<E: Engine> OpenEngine for Open<E> {
    fn duplicate(&self) -> Arc<dyn OpenEngine> {
        Arc::new(Self(self.0.clone()))
    }
}

impl<E: Engine> Storage for Open<E> {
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

/// Tests the contract of [`Storage`] with 500 random batches, reads and scans, against a map in memory.
///
/// `open` must return an empty store at first. Now and then the store is dropped, and `open` must return it with all
/// its data. An engine with real files of its own, such as one on redb, can ignore the simulated ones.
///
/// # Errors
///
/// Returns [`Error::Invalid`] with the first call whose result is wrong.
pub fn check_engine<S: Storage>(
    mut open: impl FnMut(&mut dyn Files, Incarnation) -> Result<S, StorageFault>,
) -> Result<(), Error> {
    let (mut files, mut source) = (Disk::new(Honesty::Honest), Stream::new(1, Purpose::Workload));
    let (mut model, mut generation) = (BTreeMap::<Key, Versioned>::new(), Generation::default());
    for incarnation in 0..50 {
        let opened = open(&mut files, Incarnation::counted(incarnation));
        let mut store = opened.map_err(|fault| Error::Invalid(format!("the store doesn't open: {fault}")))?;
        let all = store.scan(&files, &KeyRange::all());
        agree("a scan after opening the store", &all, &Ok(model.clone().into_iter().collect()))?;
        for _ in 0..10 {
            let random = &mut Random { source: &mut source, number: 0 };
            let batch = random_batch(&model, random)?;
            let plan = Plan::new(&batch, generation, true, |key| Ok(model.get(key).cloned()));
            let expected = plan.as_ref().map(|plan| plan.versions.clone()).map_err(Clone::clone);
            agree(&format!("{batch:?}"), &store.batch(&mut files, &batch), &expected)?;
            if let Ok(Plan { effect, .. }) = plan {
                generation = effect.generation;
                model.retain(|key, _| !effect.entries.contains_key(key));
                model.extend(effect.entries.into_iter().filter_map(|(key, entry)| Some((key, entry?))));
            }
            let key = Key::new(random.pick(&TEXTS))?;
            agree(&format!("get({key})"), &store.get(&files, &key), &Ok(model.get(&key).cloned()))?;
            let range = KeyRange { from: random_bound(random)?, to: random_bound(random)? };
            let within = model.clone().into_iter().filter(|(key, _)| range.contains(key)).collect();
            agree(&format!("a scan of {range:?}"), &store.scan(&files, &range), &Ok(within))?;
        }
    }
    Ok(())
}

/// Keys and values: few, so that changes meet, and some that a text format must escape.
const TEXTS: [&str; 7] = ["a", "ab", "b", "", "a,b c", "\"\\\n", "🦓"];

fn random_batch(model: &BTreeMap<Key, Versioned>, random: &mut Random<'_>) -> Result<Batch, Error> {
    let length = 1 + random.below(3);
    let change = |_| {
        let (key, value) = (Key::new(random.pick(&TEXTS))?, Value::new(random.pick(&TEXTS))?);
        // The first batch must succeed, so that the store has its generation in its files when it is opened again.
        if model.is_empty() {
            return Ok(Change::Put { key, value, expected: ExpectedVersion::Any });
        }
        let current = model.get(&key).map_or(Version::ABSENT, |entry| entry.version);
        let versions = [current, current, current, current.next(), Version::ABSENT];
        let expected = if random.below(2) == 0 { ExpectedVersion::Any } else { random.pick(&versions).into() };
        Ok(if random.below(4) == 0 { Change::Delete { key, expected } } else { Change::Put { key, value, expected } })
    };
    Ok(Batch { changes: (0..length).map(change).collect::<Result<_, Error>>()? })
}

fn random_bound(random: &mut Random<'_>) -> Result<Bound<Key>, Error> {
    let key = Key::new(random.pick(&TEXTS))?;
    Ok(random.pick(&[Bound::Unbounded, Bound::Included(key.clone()), Bound::Excluded(key)]))
}

fn agree<T: Debug + PartialEq>(call: &str, found: &T, expected: &T) -> Result<(), Error> {
    if found == expected {
        return Ok(());
    }
    Err(Error::Invalid(format!(
        "the engine breaks the contract in {call}\n  found:    {found:?}\n  expected: {expected:?}"
    )))
}
