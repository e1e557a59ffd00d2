//! What the chapter "Quorums" claims about its store, in which a read waits for `r` replicas and a write for `w`. A
//! rule is a safety check in the store's code that an option can switch off.

use kvs_book::quorums::{SmallQuorums, server};
use kvs_zoo::prelude::*;

use crate::claims::{assert_says, failing_run};
use crate::runs::{first_failure, runs_without};

#[track_caller]
fn assert_not_linearizable(store: &Servers<SmallQuorums>) {
    let result = hunt(store).runs(2_000).check(Guarantee::Linearizability);

    assert!(matches!(result, Err(Error::Failed(_))), "{store:?}: {result:?}");
}

#[test]
fn store_is_linearizable_if_quorums_overlap() {
    for (n, r, w) in [(3, 2, 2), (3, 1, 3), (3, 3, 1), (5, 3, 3)] {
        let store = server().replicas(n).option("r", r).option("w", w);

        let result = hunt(&store).runs(100).check(Guarantee::Linearizability);

        assert_eq!(result.err(), None, "n={n}, r={r}, w={w}");
    }
}

#[test]
fn store_is_not_linearizable_if_quorums_do_not_overlap() {
    assert_not_linearizable(&server().option("r", 1));
}

#[test]
fn the_search_finds_each_missing_rule() {
    for rule in ["count-versions", "ask-first", "break-ties"] {
        assert_not_linearizable(&server().option(rule, "off"));
    }
    assert_not_linearizable(&server().option("r", 1).option("w", 3).option("write-back-reads", "off"));
}

#[test]
fn search_in_the_last_scene_passes_with_all_rules() {
    assert_says("quorums-abd.md", "The search finds no failure in 1,000 runs.");

    assert_eq!(failing_run("quorums/all_rules", &[]), None);
}

#[test]
fn search_in_the_last_scene_is_slow_to_find_a_missing_write_back() {
    assert_says("quorums-abd.md", "\"A read writes back\", more than a hundred runs pass before one fails");

    let passed = failing_run("quorums/all_rules", &["write-back-reads"]).expect("a failure") - 1;

    assert!(passed > 100, "only {passed} runs pass");
}

fn reading_from_all() -> Servers<SmallQuorums> {
    server().option("r", 3).option("read-repair", "off").option("write-back-reads", "off")
}

#[test]
fn reading_from_all_replicas_needs_no_write_back() {
    hunt(&reading_from_all()).runs(200).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn reading_from_all_replicas_still_needs_counted_versions() {
    assert_not_linearizable(&reading_from_all().option("count-versions", "off").option("ask-first", "off"));
}

#[test]
fn search_of_the_playground_soon_fails_if_versions_come_from_clocks() {
    let runs = runs_without(&kvs_book::quorums::store().unwrap(), &["count-versions"]);

    assert_ne!(first_failure(&runs, 300), None);
}

#[test]
fn store_does_not_survive_a_lost_disk() {
    let result = hunt(&server()).runs(2_000).with(Fault::Wipe).check(Guarantee::Linearizability);

    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

#[test]
fn store_stays_available_whichever_server_is_down() {
    let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
    for (down, up) in [(NodeId(0), NodeId(1)), (NodeId(1), NodeId(2)), (NodeId(2), NodeId(0))] {
        cluster.crash(down).unwrap();
        let value = down.to_string();

        assert_eq!(cluster.client("Alice").at(up).put("x", &value), Ok(()), "without {down}");
        assert_eq!(cluster.client("Bob").at(up).get("x"), Ok(Some(value)), "without {down}");

        cluster.restart(down).unwrap();
    }
}
