//! What the chapter on Paxos claims about its store. A rule is a safety check in the store's code that an option can
//! switch off.

use kvs_book::paxos::{Rule, server, store};
use kvs_lesson::playthrough::SceneAction;
use kvs_lesson::puzzle::Turn;
use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_process::options::SafetyRule;
use kvs_search::explore::{RandomRuns, first_violation};
use kvs_zoo::prelude::*;
use kvs_zoo::values::KVStoreError;

use crate::claims::assert_says;
use crate::effort::effort;
use crate::known_seed;
use crate::runs::{first_failure, runs_without};
use crate::scenes::{open, text_of};

#[test]
fn paxos_is_linearizable() {
    for replicas in [1, 3, 5] {
        let search = hunt(&server().replicas(replicas)).runs(60).with(Fault::EarlyTimer);

        assert_eq!(search.check(Guarantee::Linearizability).err(), None, "{replicas} servers");
    }
}

/// This store lets the key `seat` be written only once.
#[test]
fn seat_stays_sold_whichever_server_is_down() {
    let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
    cluster.client("Alice").at(NodeId(0)).put("seat", "Alice").unwrap();

    for (down, up) in [(NodeId(0), NodeId(1)), (NodeId(1), NodeId(2)), (NodeId(2), NodeId(0))] {
        cluster.crash(down).unwrap();

        let second_sale = cluster.client("Bob").at(up).put("seat", "Bob");

        // Bob may give up before he is refused. Either way, the seat must remain hers.
        assert!(
            matches!(second_sale, Err(Error::Refused(KVStoreError::Declined) | Error::Unknown)),
            "without {down}: {second_sale:?}"
        );
        assert_eq!(cluster.client("Bob").at(up).get("seat").unwrap().as_deref(), Some("Alice"), "without {down}");
        cluster.restart(down).unwrap();
    }
}

#[test]
fn proposer_that_adopts_the_most_frequent_value_passes_with_three_servers() {
    let store = server().option("take-highest", "off").option("take-frequent", "on");

    hunt(&store).runs(100).check(Guarantee::Linearizability).unwrap();
}

/// Tiny runs use a single key, and continue from rare states that other runs have reached.
#[test]
fn tiny_runs_find_an_acceptor_that_goes_back_to_a_lower_ballot() {
    const KNOWN_FAILING_SEED: u64 = 79;
    let rule = "accepting-promises";
    let runs = runs_without(&store().unwrap(), &[rule]);

    let found = known_seed::find_from(rule, KNOWN_FAILING_SEED, 1..=1_000, |seed| runs.tiny_runs(seed)).unwrap();

    let checks_invariants = true;
    let replayed = first_violation(&found.recording, found.at, checks_invariants).unwrap();
    assert_eq!(replayed.violation, found.violation, "the recording should be complete");
}

#[test]
fn store_with_all_rules_passes_the_search_that_the_chapter_describes() {
    assert_says("paxos-store.md", "and then a thousand random runs");
    assert_says("paxos-proof.md", "The search tries a thousand runs");
    assert_eq!(SCENE_SEARCH_RUNS, 1_000);
    let search = RandomRuns::new(store().unwrap().config());
    let runs = u64::from(effort(100, SCENE_SEARCH_RUNS));

    let failure = first_failure(&search, runs);

    assert_eq!(failure.map(|found| found.violation), None);
}

#[test]
fn the_search_soon_finds_most_missing_rules() {
    assert_says("paxos-proof.md", "the same search finds most of our mistakes so quickly");
    let mut found = Vec::new();

    for rule in Rule::OPTIONS {
        let runs = runs_without(&store().unwrap(), &[rule.name]);
        if first_failure(&runs, 100).is_some() {
            found.push(rule.name);
        }
    }

    assert!(2 * found.len() > Rule::OPTIONS.len(), "too few rules are found: {found:?}");
}

#[test]
fn a_proposer_that_is_told_what_is_chosen_has_not_counted_a_majority() {
    let scene = text_of("paxos/promise");
    let (setup, _) = scene.split_once("puzzle ").unwrap();
    let moves = r#"puzzle "Let Tokyo learn of Alice's booking."
        goal Tokyo seat = Alice
        exchange Accept from Berlin to Lima
        exchange Accept from Tokyo to Berlin"#;
    let mut reader = open(&format!("{setup}{moves}"));

    reader.perform(SceneAction::Turn(Turn::ShowMe)).unwrap();

    let text = &reader.attempt().unwrap().story().steps.last().unwrap().text;
    assert!(text.contains("Chosen") && !text.contains("heard from"), "{text}");
    assert!(!text.contains("in slot: 2"), "{text}");
}
