//! A model-based test for storage engines.
//!
//! The same random calls go to the engine and to an in-memory [`EngineModel`], and their results must be equal. The
//! engine is reopened regularly to check that it keeps its data, but it never crashes. Use a hunt to test crashes.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::ops::Bound;

use kvs_core::storage::engine::{
    Batch, Change, ExpectedVersion, Files, Incarnation, KeyRange, Plan, Storage, StorageError,
};
use kvs_process::disk::{Disk, Honesty, StorageFault};
use kvs_process::model::{Generation, Key, Value, Version, Versioned};
use kvs_process::random::{Stream, StreamPurpose};

use crate::{Error, Random};

const SEED: u64 = 1;
/// How many times the engine is opened.
const INCARNATIONS: u32 = 50;
/// How many rounds run each time the engine is opened. A round consists of a batch, a read and a scan.
const ROUNDS_PER_INCARNATION: u32 = 10;
const BATCH_LENGTH_MAX: u32 = 3;

/// The strings that serve as keys and values. There are few, so that changes often hit the same key, and some have
/// characters that a text format must escape.
const TEXTS: [&str; 7] = ["a", "ab", "b", "", "a,b c", "\"\\\n", "🦓"];

/// Tests the contract of [`Storage`] with 500 random batches, reads and scans, against a map in memory.
///
/// The first call to `open` must return an empty store. The test periodically drops the store and calls `open` again,
/// which must then return a store with all the earlier data. An engine that uses real files, such as one built on redb,
/// can ignore the simulated files that `open` is given.
///
/// # Errors
///
/// Returns [`Error::Invalid`] with the first call whose result is wrong.
pub fn check_engine<S: Storage>(
    mut open: impl FnMut(&mut dyn Files, Incarnation) -> Result<S, StorageFault>,
) -> Result<(), Error> {
    let mut files = Disk::new(Honesty::Honest);
    let mut source = Stream::new(SEED, StreamPurpose::Workload);
    let mut model = EngineModel::default();

    for incarnation in 0..INCARNATIONS {
        let mut store = open(&mut files, Incarnation::counted(incarnation))
            .map_err(|fault| Error::Invalid(format!("the store doesn't open: {fault}")))?;
        let all = KeyRange::all();
        check_equal(
            "a scan after opening the store",
            &store.scan(&files, &all),
            &Ok(model.scan(&all)),
        )?;

        for _ in 0..ROUNDS_PER_INCARNATION {
            let random = &mut Random {
                source: &mut source,
                number: 0,
            };
            check_round(&mut store, &mut files, &mut model, random)?;
        }
    }
    Ok(())
}

/// Applies a random batch, read and scan to both the engine and the model, and compares their results.
fn check_round(
    store: &mut impl Storage,
    files: &mut Disk,
    model: &mut EngineModel,
    random: &mut Random<'_>,
) -> Result<(), Error> {
    let batch = random_batch(model, random)?;
    check_equal(&format!("{batch:?}"), &store.batch(files, &batch), &model.batch(&batch))?;

    let key = Key::new(random.pick(&TEXTS))?;
    check_equal(&format!("get({key})"), &store.get(files, &key), &Ok(model.get(&key)))?;

    let range = KeyRange {
        from: random_bound(random)?,
        to: random_bound(random)?,
    };
    check_equal(
        &format!("a scan of {range:?}"),
        &store.scan(files, &range),
        &Ok(model.scan(&range)),
    )
}

/// The data that a correct engine would have. The methods mirror those of [`Storage`].
#[derive(Default)]
struct EngineModel {
    entries: BTreeMap<Key, Versioned>,
    generation: Generation,
}

impl EngineModel {
    fn get(&self, key: &Key) -> Option<Versioned> {
        self.entries.get(key).cloned()
    }

    fn scan(&self, range: &KeyRange) -> Vec<(Key, Versioned)> {
        self.entries
            .clone()
            .into_iter()
            .filter(|(key, _)| range.contains(key))
            .collect()
    }

    fn batch(&mut self, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        let counts_deletions = true;
        let Plan { effect, versions } = Plan::new(batch, self.generation, counts_deletions, |key| Ok(self.get(key)))?;

        self.generation = effect.generation;
        for (key, entry) in effect.entries {
            match entry {
                Some(entry) => self.entries.insert(key, entry),
                None => self.entries.remove(&key),
            };
        }
        Ok(versions)
    }
}

fn random_batch(model: &EngineModel, random: &mut Random<'_>) -> Result<Batch, Error> {
    let length = 1 + random.below(BATCH_LENGTH_MAX);
    let changes = (0..length)
        .map(|_| random_change(model, random))
        .collect::<Result<_, _>>()?;
    Ok(Batch { changes })
}

fn random_change(model: &EngineModel, random: &mut Random<'_>) -> Result<Change, Error> {
    let key = Key::new(random.pick(&TEXTS))?;
    let value = Value::new(random.pick(&TEXTS))?;
    // While the store is empty, use a put that can't fail, so that the engine writes its `Generation` to disk.
    // Otherwise, the engine would pick a new generation when it is reopened, and its versions would no longer match the
    // model's.
    if model.entries.is_empty() {
        return Ok(Change::Put {
            key,
            value,
            expected: ExpectedVersion::Any,
        });
    }

    // Half of the changes are conditional. Most of these expect the right version, as one mismatch fails the batch.
    let current = model.entries.get(&key).map_or(Version::ABSENT, |entry| entry.version);
    let versions = [current, current, current, current.next(), Version::ABSENT];
    let expected = if random.below(2) == 0 {
        ExpectedVersion::Any
    } else {
        random.pick(&versions).into()
    };

    let is_delete = random.below(4) == 0;
    Ok(if is_delete {
        Change::Delete { key, expected }
    } else {
        Change::Put { key, value, expected }
    })
}

fn random_bound(random: &mut Random<'_>) -> Result<Bound<Key>, Error> {
    let key = Key::new(random.pick(&TEXTS))?;
    Ok(random.pick(&[Bound::Unbounded, Bound::Included(key.clone()), Bound::Excluded(key)]))
}

fn check_equal<T: Debug + PartialEq>(call: &str, found: &T, expected: &T) -> Result<(), Error> {
    if found == expected {
        return Ok(());
    }
    Err(Error::Invalid(format!(
        "the engine breaks the contract in {call}\n  found:    {found:?}\n  expected: {expected:?}"
    )))
}
