//! The small Raft is right with all its rules, and wrong without any one of them.

use kvs_book::raft::{Rule, server, store};
use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_process::options::SafetyRule;
use kvs_sim::explore;
use kvs_zoo::prelude::*;

use crate::claims::assert_says;
use crate::effort::effort;

#[test]
fn it_is_linearizable() {
    for replicas in [1, 3, 5] {
        let hunt = hunt(&server().replicas(replicas)).runs(100).with(Fault::EarlyTimer);
        hunt.check(Guarantee::Linearizability).unwrap();
    }
}

#[test]
fn clients_find_a_new_leader() {
    const ATTEMPTS: u32 = 6;
    let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
    let put = |cluster: &mut Cluster<KeyValue, _>| (0..ATTEMPTS).any(|_| cluster.client("Alice").put("x", "1").is_ok());
    cluster.run_for(Duration::from_secs(2)).unwrap();
    for server in [NodeId(0), NodeId(1), NodeId(2)] {
        assert!(put(&mut cluster), "no write succeeds before {server} crashes");
        cluster.crash(server).unwrap();
        cluster.run_for(Duration::from_secs(2)).unwrap();
        assert!(put(&mut cluster), "no write succeeds without {server}");
        cluster.restart(server).unwrap();
    }
}

#[test]
fn the_search_of_the_page_finds_each_missing_rule() {
    const CHECKS: [&str; 5] =
        ["election safety", "state machine safety", "commits stay", "leader completeness", "Linearizable"];
    assert_says("raft-proof.md", "sharp enough to notice the loss of any one of our rules");
    for rule in Rule::OPTIONS {
        let mut config = store().unwrap().config();
        config.set(rule.name, "off").unwrap();
        let search = explore::RandomRuns::new(config);
        let found = (1..=500).find_map(|seed| search.run(seed)).map(|found| found.violation.name());
        assert!(found.is_some_and(|name| CHECKS.contains(&name)), "{}: {found:?}", rule.name);
    }
}

#[test]
fn the_search_passes_the_finished_store() {
    assert_says("raft-repair.md", "and then a thousand random runs");
    assert_says("raft-proof.md", "it has tried a thousand short runs");
    assert_eq!(SCENE_SEARCH_RUNS, 1_000);
    let search = explore::RandomRuns::new(store().unwrap().config());
    let runs = u64::from(effort(200, SCENE_SEARCH_RUNS));
    assert_eq!((1..=runs).find_map(|seed| search.run(seed)).map(|found| found.violation), None);
}

#[test]
fn the_usual_hunt_finds_figure_8() {
    let error = hunt(&server().option("own-term", "off")).check(Guarantee::Linearizability).unwrap_err();
    assert!(error.failure().unwrap().reason().contains("without entry"), "{error}");
}
