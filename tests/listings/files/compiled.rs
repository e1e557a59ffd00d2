//! A store that the interpreter loads from a file is the same store that rustc makes of that file, here `backup.rs`.

use kvs_process::store::{ClusterConfig, Testability};

use super::{backup_with, first_failure};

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
    // With `boasts`, the store claims to survive the loss of a server.
    for boasts in ["on", "off"] {
        let [interpreted, compiled] = backup_with("boasts", boasts).map(|store| properties(&store));

        for (interpreted, compiled) in interpreted.iter().zip(&compiled) {
            assert_eq!(interpreted, compiled, "boasts={boasts}");
        }
    }
}

#[test]
fn a_harmful_option_fails_in_the_same_way_interpreted_and_compiled() {
    let runs = 200;
    for (option, value) in [
        ("keep-longer", "off"),
        ("sync-first", "off"),
        ("boasts", "on"),
        ("limit", "2"),
    ] {
        let [interpreted, compiled] = backup_with(option, value).map(|store| first_failure(store, runs));

        assert!(compiled.is_some(), "the search passes {option}={value}");
        assert_eq!(interpreted, compiled, "{option}");
    }
}

#[test]
fn a_harmless_option_passes_both_interpreted_and_compiled() {
    let runs = 5;
    let [interpreted, compiled] = backup_with("resend", "300ms");

    assert_eq!(first_failure(interpreted, runs), None);
    assert_eq!(first_failure(compiled, runs), None);
}
