//! The small Paxos is right with all its rules, and the search finds most missing ones.

use kvs_book::paxos::{Rule, server, store};
use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_process::options::SafetyRule;
use kvs_sim::explore::{RandomRuns, first_violation};
use kvs_zoo::prelude::*;

use crate::claims::assert_says;
use crate::effort::effort;

#[test]
fn it_is_linearizable() {
    for replicas in [1, 3, 5] {
        let hunt = hunt(&server().replicas(replicas)).runs(60).with(Fault::EarlyTimer);
        hunt.check(Guarantee::Linearizability).unwrap();
    }
}

#[test]
fn any_two_servers_go_on_and_the_seat_stays_sold() {
    let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
    cluster.client("Alice").at(NodeId(0)).put("seat", "Alice").unwrap();
    for (down, up) in [(NodeId(0), NodeId(1)), (NodeId(1), NodeId(2)), (NodeId(2), NodeId(0))] {
        cluster.crash(down).unwrap();
        assert!(cluster.client("Bob").at(up).put("seat", "Bob").is_err(), "sold twice without {down}");
        assert_eq!(cluster.client("Bob").at(up).get("seat").unwrap().as_deref(), Some("Alice"), "without {down}");
        cluster.restart(down).unwrap();
    }
}

#[test]
fn the_most_frequent_value_passes_with_three_servers() {
    let store = server().option("take-highest", "off").option("take-frequent", "on");
    hunt(&store).runs(100).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn tiny_runs_find_an_acceptor_that_goes_back_to_a_lower_ballot() {
    let mut config = store().unwrap().config();
    config.set("accepting-promises", "off").unwrap();
    let search = RandomRuns::new(config);
    let known_seed = 79;
    let found =
        crate::known_seed::find_from("accepting-promises", known_seed, 1..=1_000, |seed| search.tiny_runs(seed))
            .unwrap();
    // The run may have gone on from the states of others, but its recording is complete.
    assert_eq!(first_violation(&found.recording, found.at, true).unwrap().violation, found.violation);
}

#[test]
fn the_search_passes_the_finished_store() {
    assert_says("paxos-store.md", "and then a thousand random runs");
    assert_says("paxos-proof.md", "The search tries a thousand runs");
    assert_eq!(SCENE_SEARCH_RUNS, 1_000);
    let search = RandomRuns::new(store().unwrap().config());
    let runs = u64::from(effort(100, SCENE_SEARCH_RUNS));
    assert_eq!((1..=runs).find_map(|seed| search.run(seed)).map(|found| found.violation), None);
}

#[test]
fn the_search_soon_finds_most_missing_rules() {
    assert_says("paxos-proof.md", "the same search finds most of our mistakes so quickly");
    let is_found = |rule: &str| {
        let mut config = store().unwrap().config();
        config.set(rule, "off").unwrap();
        let search = RandomRuns::new(config);
        (1..=100).any(|seed| search.run(seed).is_some())
    };
    let found: Vec<_> = Rule::OPTIONS.iter().map(|rule| rule.name).filter(|rule| is_found(rule)).collect();
    assert!(2 * found.len() > Rule::OPTIONS.len(), "too few rules are found: {found:?}");
}
