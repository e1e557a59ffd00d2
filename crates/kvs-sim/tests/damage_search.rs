//! The random search catches servers that don't check their disks for damage (`find-damage=off`).

use std::collections::BTreeSet;

use kvs_process::store::{Fault, Faults, Guarantee};
use kvs_search::explore::RandomRuns;
use kvs_sim::Input;

use crate::helpers::parse;

#[test]
fn search_finds_a_violation_with_each_kind_of_file_damage() {
    let search = RandomRuns {
        faults: Faults::new(&[Fault::DamagedFile, Fault::Roaming]),
        target: Some(Guarantee::Linearizability).into(),
        ..RandomRuns::new(parse("zoo local journal=on find-damage=off").config)
    };
    let mut missing = BTreeSet::from(["zero-file", "cut-file", "remove-file"]);

    for counterexample in (0..3_000).filter_map(|seed| search.run(seed)) {
        for (_, input) in counterexample.recording.inputs() {
            if let Input::DamageFile { how, .. } = input {
                missing.remove(how.name());
            }
        }
        if missing.is_empty() {
            break;
        }
    }

    assert!(missing.is_empty(), "no run was broken by {missing:?}");
}

#[test]
fn default_search_catches_a_raft_server_that_ignores_damage() {
    let search = RandomRuns::new(parse("zoo raft find-damage=off").config);

    let found = (0..1_000).find_map(|seed| search.run(seed));

    assert!(found.is_some(), "no violation in 1,000 runs");
}
