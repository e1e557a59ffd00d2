//! What the chapter on Raft claims about its store. A rule is a safety check in the store's code that an option can
//! switch off.

use kvs_book::raft::{Rule, SmallRaft, server, store};
use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_process::options::SafetyRule;
use kvs_search::explore::RandomRuns;
use kvs_zoo::prelude::*;

use crate::claims::assert_says;
use crate::effort::effort;
use crate::runs::{first_failure, runs_without};

#[test]
fn raft_is_linearizable() {
    for replicas in [1, 3, 5] {
        let search = hunt(&server().replicas(replicas)).runs(100).with(Fault::EarlyTimer);

        assert_eq!(search.check(Guarantee::Linearizability).err(), None, "{replicas} servers");
    }
}

/// Tries a write until the client has found the leader. Returns the result of the last attempt.
fn put_with_retries(cluster: &mut Cluster<KeyValue, SmallRaft>) -> Result<(), Error> {
    const RETRIES: u32 = 5;
    let mut result = cluster.client("Alice").put("x", "1");
    for _ in 0..RETRIES {
        result = result.or_else(|_| cluster.client("Alice").put("x", "1"));
    }
    result
}

#[test]
fn client_finds_a_leader_whichever_server_crashes() {
    let time_to_elect = Duration::from_secs(2);
    let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
    cluster.run_for(time_to_elect).unwrap();

    for server in [NodeId(0), NodeId(1), NodeId(2)] {
        assert_eq!(put_with_retries(&mut cluster), Ok(()), "before {server} crashes");

        cluster.crash(server).unwrap();
        cluster.run_for(time_to_elect).unwrap();

        assert_eq!(put_with_retries(&mut cluster), Ok(()), "without {server}");
        cluster.restart(server).unwrap();
    }
}

#[test]
fn search_finds_each_missing_rule() {
    const SAFETY_PROPERTIES: [&str; 5] =
        ["election safety", "state machine safety", "commits stay", "leader completeness", "Linearizable"];
    assert_says("raft-proof.md", "sharp enough to notice the loss of any one of our rules");

    for rule in Rule::OPTIONS {
        let runs = runs_without(&store().unwrap(), &[rule.name]);

        let broken = first_failure(&runs, 500).expect(rule.name).violation.name();

        assert!(SAFETY_PROPERTIES.contains(&broken), "without {}, the search breaks {broken}", rule.name);
    }
}

#[test]
fn store_with_all_rules_passes_the_search_that_the_chapter_describes() {
    assert_says("raft-repair.md", "and then a thousand random runs");
    assert_says("raft-proof.md", "it has tried a thousand short runs");
    assert_eq!(SCENE_SEARCH_RUNS, 1_000);
    let search = RandomRuns::new(store().unwrap().config());
    let runs = u64::from(effort(200, SCENE_SEARCH_RUNS));

    let failure = first_failure(&search, runs);

    assert_eq!(failure.map(|found| found.violation), None);
}

/// This is the bug of figure 8 in the Raft paper.
#[test]
fn leader_that_commits_entries_of_older_terms_loses_one() {
    let error = hunt(&server().option("own-term", "off")).check(Guarantee::Linearizability).unwrap_err();

    assert!(error.failure().unwrap().reason().contains("without entry"), "{error}");
}
