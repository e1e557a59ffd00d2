//! Every storage engine behaves like an ordered map.

use std::collections::BTreeMap;
use std::ops::Bound;

use kvs_core::storage::engine::{
    Batch, Change, Directory, EngineOptions, ExpectedVersion, Files, FlatFileOptions, KeyRange, LineFormat, Storage,
    StorageError,
};
use kvs_process::disk::{Disk, Honesty};
use kvs_process::model::{Generation, Key, Value, Version, Versioned};
use proptest::prelude::*;

use super::{engines, key, open, value};

/// The reference model: an ordered map with versions.
#[derive(Clone, Default)]
struct Model {
    kept: BTreeMap<Key, Versioned>,
    generation: Generation,
}

impl Model {
    fn put(&mut self, key: &Key, value: &Value, expected: ExpectedVersion) -> Result<Version, StorageError> {
        let old = self.kept.get(key).map(|kept| kept.version);
        let version = match (old, expected) {
            (None, ExpectedVersion::Version(Version { number: 1.., .. })) => return Err(StorageError::KeyNotFound),
            (None, _) => Version {
                generation: self.generation,
                number: 1,
            },
            (Some(old), ExpectedVersion::Version(expected)) if expected != old => {
                let mismatch = StorageError::VersionMismatch { expected, actual: old };
                return Err(if expected.number == 0 {
                    StorageError::KeyAlreadyExists
                } else {
                    mismatch
                });
            }
            (Some(old), _) => Version {
                number: old.number + 1,
                ..old
            },
        };
        self.kept.insert(
            key.clone(),
            Versioned {
                value: value.clone(),
                version,
            },
        );
        Ok(version)
    }

    fn delete(&mut self, key: &Key, expected: ExpectedVersion) -> Result<Version, StorageError> {
        let old = self.kept.get(key).ok_or(StorageError::KeyNotFound)?.version;
        match expected {
            ExpectedVersion::Version(expected) if expected != old => {
                Err(StorageError::VersionMismatch { expected, actual: old })
            }
            _ => {
                self.kept.remove(key);
                self.generation.deletions += 1;
                Ok(old)
            }
        }
    }

    fn batch(&mut self, changes: &[Change]) -> Result<Vec<Version>, StorageError> {
        let mut after = self.clone();
        let versions = changes.iter().map(|change| match change {
            Change::Put { key, value, expected } => after.put(key, value, *expected),
            Change::Delete { key, expected } => after.delete(key, *expected),
        });
        let versions = versions.collect::<Result<_, _>>()?;
        *self = after;
        Ok(versions)
    }
}

#[derive(Clone, Debug)]
enum Action {
    Batch(Vec<Change>),
    Get(Key),
    Scan(KeyRange),
    /// Closes the store and opens it again, without a crash.
    Reopen,
}

fn keys() -> impl Strategy<Value = Key> {
    // Few keys, so that changes collide, and some that need escaping in a text file.
    prop_oneof!["[a-e]", "[,\n\"\\\\{} ]{0,2}"].prop_map(|text| key(&text))
}

fn changes() -> impl Strategy<Value = Change> {
    let expected = prop_oneof![
        2 => Just(ExpectedVersion::Any),
        1 => (0..4_u64, 0..3_u32).prop_map(|(number, deletions)| {
            ExpectedVersion::Version(Version { number, generation: Generation { incarnation: 0, deletions } })
        }),
    ];
    let values = "[a-z,\n\"\u{0}🦓=]{0,12}".prop_map(|text| value(&text));
    (
        keys(),
        prop_oneof![3 => values.prop_map(Some), 1 => Just(None)],
        expected,
    )
        .prop_map(|(key, value, expected)| match value {
            Some(value) => Change::Put { key, value, expected },
            None => Change::Delete { key, expected },
        })
}

fn actions() -> impl Strategy<Value = Action> {
    let bound = |end: Key, kind: u32| match kind {
        0 => Bound::Unbounded,
        1 => Bound::Included(end),
        _ => Bound::Excluded(end),
    };
    prop_oneof![
        6 => prop::collection::vec(changes(), 1..4).prop_map(Action::Batch),
        2 => keys().prop_map(Action::Get),
        2 => (keys(), keys(), 0..3_u32, 0..3_u32)
            .prop_map(move |(from, to, a, b)| Action::Scan(KeyRange { from: bound(from, a), to: bound(to, b) })),
        1 => Just(Action::Reopen),
    ]
}

/// Runs the same script on an engine and on the model, and compares all results.
fn compare_with_model(options: EngineOptions, files: &mut dyn Files, actions: &[Action]) {
    let mut engine = open(options, files).expect("the disk is empty");
    let mut model = Model::default();
    for action in actions {
        match action {
            Action::Batch(changes) => {
                let result = engine.batch(
                    files,
                    &Batch {
                        changes: changes.clone(),
                    },
                );
                assert_eq!(result, model.batch(changes), "{options:?}: {changes:?}");
            }
            Action::Get(key) => assert_eq!(engine.get(files, key), Ok(model.kept.get(key).cloned()), "{options:?}"),
            Action::Scan(range) => {
                let kept = model.kept.iter().filter(|(key, _)| range.contains(key));
                let kept: Vec<_> = kept.map(|(key, kept)| (key.clone(), kept.clone())).collect();
                assert_eq!(engine.scan(files, range), Ok(kept), "{options:?}: {range:?}");
            }
            Action::Reopen if options == EngineOptions::Memory => {}
            Action::Reopen => engine = open(options, files).expect("it opens again"),
        }
    }
    let all: Vec<_> = model.kept.into_iter().collect();
    assert_eq!(engine.scan(files, &KeyRange::all()), Ok(all), "{options:?}");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    /// The same script gives the same results on all engines.
    #[test]
    fn engines_behave_like_an_ordered_map(actions in prop::collection::vec(actions(), 1..60)) {
        for options in engines() {
            compare_with_model(options, &mut Disk::new(Honesty::Honest), &actions);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 8, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn engines_behave_like_an_ordered_map_in_a_real_directory(actions in prop::collection::vec(actions(), 1..40)) {
        for options in engines() {
            let place = tempfile::tempdir().expect("a directory");
            compare_with_model(options, &mut Directory::open(place.path()).expect("it is not locked"), &actions);
        }
    }

    /// The JSON format keeps texts that the comma-separated format loses.
    #[test]
    fn flat_file_keeps_any_text(texts in prop::collection::vec(("\\PC{0,20}|[,\n\r\"]{0,3}", "(.|\n){0,40}"), 1..8)) {
        let mut disk = Disk::new(Honesty::Honest);
        let options = EngineOptions::FlatFile(FlatFileOptions::default());
        let mut engine = open(options, &mut disk).expect("the disk is empty");
        for (name, text) in &texts {
            engine.put(&mut disk, &key(name), &value(text), ExpectedVersion::Any).expect("the put succeeds");
        }
        let again = open(options, &mut disk).expect("it opens again");
        prop_assert_eq!(again.scan(&disk, &KeyRange::all()), engine.scan(&disk, &KeyRange::all()));
    }
}

#[test]
fn mutant_comma_format_loses_some_texts() {
    let mut disk = Disk::new(Honesty::Honest);
    let format = LineFormat::Commas;
    let options = EngineOptions::FlatFile(FlatFileOptions {
        format,
        ..FlatFileOptions::default()
    });
    let mut engine = open(options, &mut disk).expect("the disk is empty");
    for text in ["plain", "a,b", "two\nlines"] {
        engine
            .put(&mut disk, &key(text), &value(text), ExpectedVersion::ABSENT)
            .expect("the put succeeds");
    }

    let again = open(options, &mut disk).expect("it reports no error");
    assert_eq!(again.print_all(&disk).as_deref(), Ok("plain = plain v1\n"));
}
