//! The isolation level that the book's database reaches with each of its rules. A rule is a safety check in the store's
//! code that an option can switch off.

mod display;
mod schedules;

use kvs_book::database::{Database, Rule, server};
use kvs_process::options::SafetyRule;
use kvs_zoo::Guarantee::{ReadCommitted, SnapshotIsolation, StrictSerializability};
use kvs_zoo::prelude::*;

use crate::claims::{assert_says, failing_run};
use crate::scenes::RUNS_TO_FAIL;

/// Returns the database with all other rules switched off.
fn with_only(rules: &[&str]) -> Servers<Database> {
    let others = Rule::OPTIONS.iter().filter(|rule| !rules.contains(&rule.name));
    others.fold(server(), |store, rule| store.option(rule.name, "off"))
}

/// Returns the report of a random run that violates an isolation level, if there is one.
fn violation(store: &Servers<Database>, level: Guarantee) -> Option<String> {
    match hunt(store).runs(60).without(Fault::Crash).check(level) {
        Ok(_) => None,
        Err(Error::Failed(failure)) => Some(failure.to_string()),
        Err(error) => panic!("the search can't run: {error}"),
    }
}

#[test]
fn database_without_rules_violates_read_committed() {
    let store = with_only(&[]);

    assert_ne!(violation(&store, ReadCommitted), None);
}

#[test]
fn private_writes_give_read_committed() {
    let store = with_only(&["private-writes"]);

    assert_eq!(violation(&store, ReadCommitted), None);
}

#[test]
fn snapshots_with_checked_writes_give_snapshot_isolation() {
    let store = with_only(&["private-writes", "snapshot", "check-writes"]);

    assert_eq!(violation(&store, SnapshotIsolation), None);
}

#[test]
fn snapshot_isolation_needs_checked_writes() {
    let store = with_only(&["private-writes", "snapshot"]);

    assert_ne!(violation(&store, SnapshotIsolation), None);
}

#[test]
fn snapshot_isolation_needs_snapshots() {
    let store = with_only(&["private-writes", "check-writes"]);

    assert_ne!(violation(&store, SnapshotIsolation), None);
}

#[test]
fn serializability_needs_checked_reads() {
    let store = with_only(&["private-writes", "snapshot", "check-writes"]);

    assert_ne!(violation(&store, StrictSerializability), None);
}

#[test]
fn all_rules_give_serializability() {
    let store = server();

    assert_eq!(violation(&store, StrictSerializability), None);
}

#[test]
fn locks_give_serializability_without_snapshots_or_checks() {
    let store = with_only(&["private-writes"]).option("locks", "on");

    assert_eq!(violation(&store, StrictSerializability), None);
}

#[test]
fn the_search_finds_each_missing_rule() {
    assert_says("transactions.md", "Switch off any rule, and it finds a failure.");
    for rule in Rule::OPTIONS {
        let run = failing_run("transactions/serializable", &[rule.name]).expect(rule.name);

        assert!(run <= RUNS_TO_FAIL, "without {}, only run {run} fails", rule.name);
    }
}
