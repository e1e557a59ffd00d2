//! The small sharded store is right with all its rules, and its ring has the properties that the chapter claims.

use kvs_book::shards::{Ring, Rule, server, store};
use kvs_process::options::SafetyRule;
use kvs_process::routing::hash::{HashInput, position_of};
use kvs_process::routing::ring::{RingOptions, RingRouter};
use kvs_sim::explore;
use kvs_sim::schedule::Schedule;
use kvs_zoo::prelude::*;

use crate::claims::{assert_says, failing_run};

const KEYS: usize = 10_000;

fn keys() -> impl Iterator<Item = String> {
    (0..KEYS).map(|number| format!("cart-{number}"))
}

fn ring(servers: u32, places: u32) -> Ring {
    Ring::new(&(0..servers).map(NodeId).collect::<Vec<_>>(), places)
}

#[test]
fn it_is_linearizable() {
    for replicas in [2, 3] {
        let hunt = hunt(&server().replicas(replicas)).runs(50).with(Fault::EarlyTimer);
        hunt.check(Guarantee::Linearizability).unwrap();
    }
}

/// Returns whether the playground's search breaks the store without this rule.
fn is_found(rule: &str, runs: u64) -> bool {
    let mut config = store().unwrap().config();
    config.set(rule, "off").unwrap();
    let search = explore::RandomRuns::new(config);
    (1..=runs).any(|seed| search.run(seed).is_some())
}

#[test]
fn the_search_finds_each_missing_rule() {
    for rule in Rule::OPTIONS {
        assert!(is_found(rule.name, 300), "no run fails without {}", rule.name);
    }
}

#[test]
fn without_request_ids_dozens_of_runs_pass() {
    let run = failing_run("shards/all_rules", &["move-request-ids"]).unwrap();
    assert!((25..100).contains(&run), "{run}");
    assert_says("shards.md", "Dozens of runs pass before one fails");
}

#[test]
fn an_old_receipt_deletes_no_shard() {
    let text = "zoo small-shards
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
        get cart  expect milk";
    assert_eq!(explore::verify(&Schedule::parse(text, crate::library().catalog()).unwrap(), &mut ()).failure, None);
}

#[test]
fn with_the_check_of_dependencies_the_boss_finds_no_photo() {
    let scene = include_str!("../../src/scenes/shards/cause_on_another_shard.kvs");
    let (attack, _) = scene.split_once("expect party").unwrap();
    let text = attack.replace("check-dependencies=off", "check-dependencies=on") + "expect none";
    assert_eq!(explore::verify(&Schedule::parse(&text, crate::library().catalog()).unwrap(), &mut ()).failure, None);
    assert_says("shards-replicas.md", "The boss still gets an immediate answer: there is no photo yet.");
}

#[test]
fn the_ring_places_keys_as_the_built_in_store_does() {
    for places in [1, 3, 10, 100] {
        let options = RingOptions { virtual_nodes: places, ..RingOptions::default() };
        let own = ring(4, places);
        let built_in = RingRouter::new(options, ["S1", "S2", "S3", "S4"]);
        for key in keys().take(500) {
            let position = position_of(&Key::new(&key).unwrap(), HashInput::Bytes);
            assert_eq!(Some(own.server_of(&key).0), built_in.owner(position), "{key}");
        }
    }
}

#[test]
fn keys_move_only_to_the_server_that_joins() {
    let before = ring(3, 3);
    let after = ring(4, 3);
    let newcomer = NodeId(3);

    let moved: Vec<String> = keys().filter(|key| before.server_of(key) != after.server_of(key)).collect();

    assert!(!moved.is_empty(), "no key moves");
    for key in moved {
        assert_eq!(after.server_of(&key), newcomer, "{key}");
    }
}

#[test]
fn many_places_even_out_the_shares() {
    let spread = |places| {
        let ring = ring(4, places);
        let mut shares = [0; 4];
        for key in keys() {
            shares[ring.server_of(&key).index()] += 1;
        }
        shares.sort_unstable();
        (shares[0], shares[3])
    };
    let (least, most) = spread(1);
    assert!(most > 2 * least, "{least} to {most}");
    let (least, most) = spread(100);
    assert!(least > KEYS / 5, "{least} to {most}");
    assert!(most < KEYS * 3 / 10, "{least} to {most}");
}
