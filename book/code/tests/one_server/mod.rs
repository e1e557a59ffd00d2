//! What the book's single server needs to stay linearizable.
//!
//! A rule is a safety check in the store's code that an option can switch off. The option `crash-fate` says what a
//! crash does to unsynced writes.

mod compare_and_set;

use kvs_book::one_server::{Rule, server};
use kvs_process::options::SafetyRule;
use kvs_zoo::prelude::*;

use crate::claims::{assert_says, failing_run};

#[test]
fn search_in_the_last_scene_passes_with_all_rules() {
    assert_says("one-server-crashes.md", "With all six rules on, the search finds no failure in 1,000 runs.");

    assert_eq!(failing_run("one_server/all_rules", &[]), None);
}

#[test]
fn search_in_the_last_scene_fails_if_the_reader_switches_a_rule_off() {
    for rule in ["repeat-reply", "ignore-old-ids", "recover-ids", "cut-torn-end"] {
        assert_ne!(failing_run("one_server/all_rules", &[rule]), None, "no run fails without {rule}");
    }
}

#[test]
fn server_is_linearizable_whatever_a_crash_does_to_unsynced_writes() {
    for fate in ["dropped", "kept", "torn", "reordered"] {
        let store = server().option("crash-fate", fate).option("sync-latency", "200ms");

        hunt(&store).runs(40).check(Guarantee::Linearizability).expect(fate);
    }
}

#[test]
fn the_search_finds_each_missing_rule() {
    for rule in Rule::OPTIONS {
        let store = server().option("crash-fate", "torn").option("sync-latency", "200ms").option(rule.name, "off");

        let result = hunt(&store).runs(1_000).check(Guarantee::Linearizability);

        assert!(matches!(result, Err(Error::Failed(_))), "{}: {result:?}", rule.name);
    }
}

#[test]
fn saved_run_replays_with_the_crash_fate_that_the_search_chose() {
    let store = server().option("cut-torn-end", "off");
    let error = hunt(&store).check(Guarantee::Linearizability).unwrap_err();

    assert!(error.to_string().contains("The search chose `crash-fate="), "{error}");

    let saved = error.failure().unwrap().saved_run().unwrap();
    let result = hunt(&store).replay(saved).check(Guarantee::Linearizability);

    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

#[test]
fn search_tears_no_writes_if_it_may_not_choose_the_crash_fate() {
    let store = server().option("cut-torn-end", "off");

    hunt(&store).without_varied_options().check(Guarantee::Linearizability).unwrap();
    hunt(&store.option("crash-fate", "dropped")).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn a_disk_that_ignores_syncs_breaks_linearizability() {
    let result = hunt(&server().option("disk", "lying")).check(Guarantee::Linearizability);

    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

#[test]
fn a_garbled_record_breaks_linearizability() {
    let result = hunt(&server()).with(Fault::FlippedBit).check(Guarantee::Linearizability);

    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}
