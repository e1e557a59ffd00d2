//! Two-phase commit needs each of its rules, and a crash of a single server can block transactions.

use kvs_book::two_phase::{Rule, server, store};
use kvs_process::options::SafetyRule;
use kvs_sim::explore;
use kvs_sim::schedule::Schedule;
use kvs_zoo::prelude::*;

use crate::claims::assert_says;

#[test]
fn it_is_atomic_and_linearizable() {
    for replicas in [3, 4] {
        let hunt = hunt(&server().replicas(replicas)).runs(75).with(Fault::EarlyTimer);
        hunt.check(Guarantee::Linearizability).unwrap();
    }
}

#[test]
fn the_search_of_the_page_finds_each_missing_rule() {
    for rule in Rule::OPTIONS {
        let mut config = store().unwrap().config();
        config.set(rule.name, "off").unwrap();
        let search = explore::RandomRuns::new(config);
        assert!((1..=1_000).any(|seed| search.run(seed).is_some()), "no run fails without {}", rule.name);
    }
}

#[test]
fn a_key_is_locked_until_the_coordinator_returns_and_aborts() {
    let scene = include_str!("../../src/scenes/transactions/in_doubt.kvs");
    let ending = "run 60s\nBob: get june -> Hotel  expect unavailable\nrestart Agency\nrun 1s\n\
                  Bob: get june -> Hotel  expect none\nBob: get june -> Airline  expect none\n";
    let schedule =
        Schedule::parse(&format!("{}\n{ending}", scene.split("\nask ").next().unwrap()), crate::library().catalog())
            .unwrap();
    assert_eq!(explore::verify(&schedule, &mut ()).failure, None);
}

#[test]
fn replicated_shards_still_depend_on_one_timestamp_server() {
    let text = "zoo transactions shards=2 replicas=3 spares=0
                run 2s
                C1: txn put ann=100, put bob=0  expect ok
                crash T1
                run 2s
                C2: begin  expect unavailable";
    let schedule = Schedule::parse(text, crate::library().catalog()).unwrap();

    assert_eq!(explore::verify(&schedule, &mut ()).failure, None);
    assert_says("two-phase-commit.md", "timestamps from a single server, and none can begin while it is down");
}
