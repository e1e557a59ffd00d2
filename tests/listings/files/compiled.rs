//! A file has the runs, the options and the verdicts of its compiled store.

use kvs_interpreter::load;
use kvs_process::store::{ClusterConfig, Testability};
use kvs_sim::explore::CheckTarget;
use kvs_sim::search::{Search, SearchVerdict, Shrinking};

use super::backup_with;
use crate::{assert_same, compiled_programs, run};

/// Returns the seed of the first failure, and its sentence.
fn first_failure(config: ClusterConfig, runs: u32) -> Option<(u64, String)> {
    let search = Search {
        runs,
        shrinking: Shrinking::Off,
        ..Search::new(config, CheckTarget::Claims, &[])
    };
    match search.run(&mut |_| true) {
        SearchVerdict::Failed { run, seed, .. } => Some((seed, run.counterexample.summary())),
        verdict => {
            assert!(matches!(verdict, SearchVerdict::Passed { .. }), "{verdict:?}");
            None
        }
    }
}

#[test]
fn each_program_of_a_chapter_runs_as_it_does_compiled_and_passes() {
    for ((name, _, text), compiled) in kvs_book::programs().into_iter().zip(compiled_programs()) {
        let interpreted = load(name, &text)
            .unwrap_or_else(|error| panic!("{name}: {error}"))
            .config();

        for seed in 0..4 {
            assert_same(
                &run(&interpreted, seed),
                &run(&compiled.config(), seed),
                &format!("{name}, seed {seed}"),
            );
        }
        assert_eq!(first_failure(compiled.config(), 10), None, "{name}");
    }
}

#[test]
fn no_program_of_a_chapter_has_switches_or_anchors() {
    for (name, _, text) in kvs_book::programs() {
        for word in ["Rule", "ANCHOR"] {
            assert!(!text.contains(word), "{name} has `{word}`:\n{text}");
        }
    }
}

fn properties(store: &ClusterConfig) -> Vec<String> {
    // A file is slower, and its types can't be encoded.
    let testability = Testability {
        step_cost: 1,
        can_encode: false,
        ..store.protocol.testability()
    };
    vec![
        format!("options: {:?}", store.options().collect::<Vec<_>>()),
        format!("fixed options: {:?}", store.custom.fixed_options),
        format!("survives: {:?}", store.protocol.survives(store)),
        format!("claims: {:?}", store.strongest_claims()),
        format!("replication: {:?}", store.replication()),
        format!("vocabulary: {:?}", store.protocol.vocabulary()),
        format!("operations: {:?}", store.protocol.operations()),
        format!("testability: {testability:?}"),
    ]
}

#[test]
fn a_file_has_the_options_and_claims_of_its_compiled_store() {
    for boasts in ["on", "off"] {
        let [interpreted, compiled] = backup_with("boasts", boasts).map(|store| properties(&store));

        for (interpreted, compiled) in interpreted.iter().zip(&compiled) {
            assert_eq!(interpreted, compiled, "boasts={boasts}");
        }
    }
}

#[test]
fn the_search_gives_the_verdict_of_the_compiled_store() {
    for (option, value) in [
        ("keep-longer", "off"),
        ("sync-first", "off"),
        ("boasts", "on"),
        ("limit", "2"),
    ] {
        let [interpreted, compiled] = backup_with(option, value).map(|store| first_failure(store, 200));
        assert!(compiled.is_some(), "the search passes {option}={value}");
        assert_eq!(interpreted, compiled, "{option}");
    }
}

#[test]
fn a_harmless_option_passes_as_text_and_compiled() {
    assert_eq!(
        backup_with("resend", "300ms").map(|store| first_failure(store, 5)),
        [None, None]
    );
}
