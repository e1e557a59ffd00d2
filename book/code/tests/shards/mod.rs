//! What keeps a store consistent when its keys are spread over shards. A rule is a safety check in the store's code
//! that an option can switch off.

mod ring;

use kvs_book::shards::{Rule, server, store};
use kvs_process::options::SafetyRule;
use kvs_zoo::prelude::*;

use crate::claims::{assert_says, failing_run};
use crate::runs::{assert_expectations_hold, first_failure, runs_without};

#[test]
fn sharded_store_is_linearizable() {
    for replicas in [2, 3] {
        let search = hunt(&server().replicas(replicas)).runs(50).with(Fault::EarlyTimer);

        assert_eq!(search.check(Guarantee::Linearizability).err(), None, "{replicas} servers");
    }
}

#[test]
fn search_finds_each_missing_rule() {
    for rule in Rule::OPTIONS {
        let runs = runs_without(&store().unwrap(), &[rule.name]);

        assert_ne!(first_failure(&runs, 300), None, "no run fails without {}", rule.name);
    }
}

#[test]
fn search_needs_dozens_of_runs_to_notice_that_a_shard_moves_without_its_request_ids() {
    assert_says("shards-resharding.md", "Dozens of runs pass before one fails");

    let run = failing_run("shards/all_rules", &["move-request-ids"]).expect("a failure");

    assert!((25..100).contains(&run), "run {run} fails");
}

#[test]
fn delayed_receipt_of_an_earlier_move_deletes_no_shard() {
    // Shard 4 has the cart. It moves from S2 via S3 and S1 back to S2. The next handover to S3 is cut off, and then
    // the receipt for the first one arrives.
    assert_expectations_hold(
        "zoo small-shards
        put cart=milk  expect ok
        hold Receipt S3->S2
        fire Move4 S2
        run 200ms
        fire Move4 S3
        run 200ms
        fire Move4 S1
        run 200ms
        cut S2 -> S3
        fire Move4 S2
        release Receipt S3->S2
        run 200ms
        expect S2 cart = milk
        expect S3 cart = none
        heal
        run 1s
        expect S2 cart = none
        get cart  expect milk",
    );
}

#[test]
fn check_of_dependencies_hides_a_write_until_its_cause_on_another_shard_has_arrived() {
    assert_says("shards-replicas.md", "The boss still gets an immediate answer: there is no photo yet.");
    // The scene lacks the check, so the boss reads the photo `party` too early.
    let scene = include_str!("../../../src/scenes/shards/cause_on_another_shard.kvs");
    let (up_to_the_read, _) = scene.split_once("expect party").unwrap();

    let with_check = up_to_the_read.replace("check-dependencies=off", "check-dependencies=on");

    assert_expectations_hold(&(with_check + "expect none"));
}
