//! What the chapter on two-phase commit claims about its stores. A rule is a safety check in the store's code that an
//! option can switch off.

use kvs_book::two_phase::{Rule, server, store};
use kvs_process::options::SafetyRule;
use kvs_zoo::prelude::*;

use crate::claims::assert_says;
use crate::runs::{assert_expectations_hold, first_failure, runs_without};

#[test]
fn two_phase_commit_is_linearizable() {
    for replicas in [3, 4] {
        let search = hunt(&server().replicas(replicas)).runs(75).with(Fault::EarlyTimer);

        assert_eq!(search.check(Guarantee::Linearizability).err(), None, "{replicas} servers");
    }
}

#[test]
fn search_finds_each_missing_rule() {
    for rule in Rule::OPTIONS {
        let runs = runs_without(&store().unwrap(), &[rule.name]);

        assert_ne!(first_failure(&runs, 1_000), None, "no run fails without {}", rule.name);
    }
}

#[test]
fn a_key_is_locked_until_the_coordinator_returns_and_aborts() {
    // Up to its question, this scene crashes the coordinator, Agency, in the middle of a transaction.
    let scene = include_str!("../../src/scenes/transactions/in_doubt.kvs");
    let coordinator_crashes = scene.split("\nask ").next().unwrap();

    assert_expectations_hold(&format!(
        "{coordinator_crashes}
        run 60s
        Bob: get june -> Hotel  expect unavailable

        restart Agency
        run 1s
        Bob: get june -> Hotel  expect none
        Bob: get june -> Airline  expect none"
    ));
}

#[test]
fn replicated_shards_still_depend_on_one_timestamp_server() {
    assert_says("two-phase-commit.md", "timestamps from a single server, and none can begin while it is down");

    // T1 is the timestamp server.
    assert_expectations_hold(
        "zoo transactions shards=2 replicas=3 spares=0
        run 2s
        C1: txn put ann=100, put bob=0  expect ok
        crash T1
        run 2s
        C2: begin  expect unavailable",
    );
}
