//! Besides its usual runs, the random search makes batches of very short ones, called tiny runs. They must inject only
//! the faults that the search allows.

use kvs_process::store::{Fault, Faults};
use kvs_search::explore::{Counterexample, RandomRuns};

use crate::helpers::config;

/// Returns the counterexamples that tiny runs find in a broken store, if only this fault is allowed.
fn counterexamples_with(fault: Fault) -> Vec<Counterexample> {
    /// Most seeds have no tiny runs.
    const SEEDS: u64 = 400;
    let search = RandomRuns {
        faults: Faults::new(&[fault]),
        checks_invariants: false,
        ..RandomRuns::new(config("abd", &[("ask-majority", "off")]))
    };
    (1..=SEEDS).filter_map(|seed| search.tiny_runs(seed)).collect()
}

#[test]
fn tiny_runs_inject_only_delays_if_no_other_fault_is_allowed() {
    let counterexamples = counterexamples_with(Fault::Delay);

    let inputs = counterexamples.iter().flat_map(|found| found.recording.inputs());
    let injected: Faults = inputs.filter_map(|(_, input)| input.fault()).collect();
    assert_eq!(injected, Faults::new(&[Fault::Delay]));
}

#[test]
fn tiny_runs_are_skipped_if_delays_are_not_allowed() {
    assert_eq!(counterexamples_with(Fault::Crash), []);
}
