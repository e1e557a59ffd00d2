//! The store of "Quorums" is linearizable with all its rules, and not without one of them.

use kvs_book::quorums::{SmallQuorums, server};
use kvs_zoo::prelude::*;

use crate::claims::{assert_says, failing_run};

#[track_caller]
fn assert_broken(store: &Servers<SmallQuorums>) {
    let result = hunt(store).runs(2_000).check(Guarantee::Linearizability);
    assert!(matches!(result, Err(Error::Failed(_))), "{store:?}: {result:?}");
}

#[test]
fn it_is_linearizable_if_quorums_overlap() {
    for (n, r, w) in [(3, 2, 2), (3, 1, 3), (3, 3, 1), (5, 3, 3)] {
        let store = server().replicas(n).option("r", r).option("w", w);
        hunt(&store).runs(100).check(Guarantee::Linearizability).unwrap();
    }
}

#[test]
fn it_is_not_linearizable_if_quorums_do_not_overlap() {
    assert_broken(&server().option("r", 1));
}

#[test]
fn the_search_finds_each_missing_rule() {
    for rule in ["count-versions", "ask-first", "break-ties"] {
        assert_broken(&server().option(rule, "off"));
    }
    assert_broken(&server().option("r", 1).option("w", 3).option("write-back-reads", "off"));
}

#[test]
fn the_last_scene_passes() {
    assert_says("quorums.md", "The search finds no failure in 1,000 runs.");
    assert_eq!(failing_run("quorums/all_rules", &[]), None);
}

#[test]
fn the_last_scene_is_slow_to_find_a_missing_write_back() {
    assert_says("quorums.md", "\"A read writes back\", more than a hundred runs pass before one fails");
    let passed = failing_run("quorums/all_rules", &["write-back-reads"]).expect("a failure") - 1;
    assert!(passed > 100, "only {passed} runs pass");
}

#[test]
fn reading_from_all_replicas_replaces_only_the_write_back() {
    let store = server().option("r", 3).option("read-repair", "off").option("write-back-reads", "off");
    assert_broken(&store.clone().option("count-versions", "off").option("ask-first", "off"));
    hunt(&store).runs(200).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn the_search_of_the_page_finds_a_slow_clock() {
    let mut config = kvs_book::quorums::store().unwrap().config();
    config.set("count-versions", "off").unwrap();
    let search = kvs_sim::explore::RandomRuns::new(config);
    assert!((1..=300).any(|seed| search.run(seed).is_some()), "no run fails");
}

#[test]
fn it_does_not_survive_a_lost_disk() {
    let result = hunt(&server()).runs(2_000).with(Fault::Wipe).check(Guarantee::Linearizability);
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

#[test]
fn it_answers_at_once_without_any_one_server() {
    let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
    for (down, up) in [(NodeId(0), NodeId(1)), (NodeId(1), NodeId(2)), (NodeId(2), NodeId(0))] {
        cluster.crash(down).unwrap();
        cluster.client("Alice").at(up).put("x", &down.to_string()).unwrap();
        assert_eq!(cluster.client("Bob").at(up).get("x").unwrap(), Some(down.to_string()));
        cluster.restart(down).unwrap();
    }
}
