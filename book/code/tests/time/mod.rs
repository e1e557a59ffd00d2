//! The guarantees of the leaderless store in the chapter on time.
//!
//! A rule is a safety check in the store's code that an option can switch off. A roaming client changes its replica
//! between requests, and a sticky one doesn't.

mod siblings;

use kvs_book::time::{server, store};
use kvs_search::explore::RandomRuns;
use kvs_zoo::prelude::*;

use crate::claims::{assert_says, failing_run};
use crate::runs::{first_failure, runs_without};

#[test]
fn search_in_the_last_scene_passes_with_all_rules() {
    assert_says("time-vectors.md", "With dots and causal delivery, the search finds no failure in 1,000 runs.");

    assert_eq!(failing_run("time/all_rules", &[]), None);
}

#[test]
fn search_in_the_last_scene_fails_if_the_reader_switches_a_rule_off() {
    for rule in ["dots", "causal-delivery"] {
        assert_ne!(failing_run("time/all_rules", &[rule]), None, "no run fails without {rule}");
    }
}

#[test]
fn replicas_converge() {
    hunt(&server()).runs(30).check(Guarantee::Convergence).unwrap();
}

#[test]
fn sticky_clients_get_session_guarantees() {
    for guarantee in [Guarantee::ReadYourWrites, Guarantee::MonotonicReads] {
        hunt(&server())
            .runs(30)
            .without(Fault::Roaming)
            .check(guarantee)
            .unwrap_or_else(|error| panic!("{guarantee:?}: {error}"));
    }
}

#[test]
fn search_reports_the_harm_of_each_missing_rule() {
    for (rules, harm) in [
        (&["dots"][..], "replica dropped"),
        (&["dots", "vector-clocks"], "replica dropped"),
        (&["dots", "vector-clocks", "lamport"], "replica dropped"),
        (&["causal-delivery"], "was applied before"),
    ] {
        let runs = runs_without(&store().unwrap(), rules);

        let failure = first_failure(&runs, 50).unwrap_or_else(|| panic!("no run fails without {rules:?}"));

        assert!(failure.summary().contains(harm), "without {rules:?}: {}", failure.summary());
    }
}

/// Returns runs that check only causal consistency. That checker lets a write replace all that happened before it, even
/// through other keys. So the store has to pick one winner among concurrent writes, instead of keeping them all.
fn causal_runs() -> RandomRuns {
    RandomRuns {
        target: Some(Guarantee::CausalConsistency).into(),
        checks_invariants: false,
        ..runs_without(&store().unwrap(), &["dots", "vector-clocks"])
    }
}

#[test]
fn sticky_clients_get_causal_consistency() {
    let mut runs = causal_runs();
    runs.faults = runs.faults.without(&[Fault::Roaming]);

    assert_eq!(first_failure(&runs, 30).map(|failure| failure.summary()), None);
}

#[test]
fn roaming_clients_do_not_get_causal_consistency() {
    assert_ne!(first_failure(&causal_runs(), 30), None);
}
