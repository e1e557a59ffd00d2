//! Every storage engine behaves like an ordered map.

use kvs_core::storage::engine::{Batch, Directory, EngineOptions, Files, KeyRange, Storage};
use kvs_process::disk::{Disk, Honesty};
use proptest::prelude::*;

use super::model::Model;
use super::strategies::{Action, actions};
use super::{engines, open};

/// Runs the same script on an engine and on the model, and compares all results.
fn assert_matches_model(options: EngineOptions, files: &mut dyn Files, actions: &[Action]) {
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
            Action::Get(key) => assert_eq!(
                engine.get(files, key),
                Ok(model.entries.get(key).cloned()),
                "{options:?}"
            ),
            Action::Scan(range) => {
                assert_eq!(
                    engine.scan(files, range),
                    Ok(model.scan(range)),
                    "{options:?}: {range:?}"
                );
            }
            Action::Reopen if options == EngineOptions::Memory => {}
            Action::Reopen => engine = open(options, files).expect("it opens again"),
        }
    }
    let all: Vec<_> = model.entries.into_iter().collect();
    assert_eq!(engine.scan(files, &KeyRange::all()), Ok(all), "{options:?}");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn engines_behave_like_an_ordered_map(actions in prop::collection::vec(actions(), 1..60)) {
        for options in engines() {
            assert_matches_model(options, &mut Disk::new(Honesty::Honest), &actions);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 8, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn engines_behave_like_an_ordered_map_in_a_real_directory(actions in prop::collection::vec(actions(), 1..40)) {
        for options in engines() {
            let place = tempfile::tempdir().expect("a directory");
            assert_matches_model(options, &mut Directory::open(place.path()).expect("it is not locked"), &actions);
        }
    }
}
