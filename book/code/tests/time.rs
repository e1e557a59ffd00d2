//! The leaderless store loses no write and keeps causes first, and it fails without its rules.

use std::collections::BTreeSet;

use kvs_book::time::{server, store};
use kvs_sim::explore;
use kvs_sim::schedule::Schedule;
use kvs_zoo::prelude::*;

use crate::claims::{assert_says, failing_run};

#[test]
fn the_last_scene_passes_until_a_rule_is_switched_off() {
    assert_says("time.md", "With dots and causal delivery, the search finds no failure in 1,000 runs.");
    assert_eq!(failing_run("time/all_rules", &[]), None);
    for rule in ["dots", "causal-delivery"] {
        assert!(failing_run("time/all_rules", &[rule]).is_some(), "no run fails without {rule}");
    }
}

#[test]
fn it_keeps_its_invariants_and_converges() {
    hunt(&server()).runs(30).check(Guarantee::Convergence).unwrap();
}

#[test]
fn clients_that_stay_get_session_guarantees() {
    for guarantee in [Guarantee::ReadYourWrites, Guarantee::MonotonicReads] {
        hunt(&server()).runs(30).without(Fault::Roaming).check(guarantee).unwrap();
    }
}

#[test]
fn the_search_of_the_page_finds_each_missing_rule() {
    for (rules, words) in [
        (&["dots"][..], "replica dropped"),
        (&["dots", "vector-clocks"], "replica dropped"),
        (&["dots", "vector-clocks", "lamport"], "replica dropped"),
        (&["causal-delivery"], "was applied before"),
    ] {
        let mut config = store().unwrap().config();
        for rule in rules {
            config.set(rule, "off").unwrap();
        }
        let search = explore::RandomRuns::new(config);
        let found = (1..=50).find_map(|seed| search.run(seed)).map(|found| found.summary());
        assert!(found.as_ref().is_some_and(|what| what.contains(words)), "{rules:?}: {found:?}");
    }
}

/// The invariant trusts the contexts. This test knows what each client has really read and written.
#[test]
fn exactly_the_writes_stay_that_no_later_writer_had_seen() {
    use kvs_process::model::Outcome;
    use kvs_process::random::{Choose, Stream, StreamPurpose};

    for seed in 1..=20 {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let mut text = format!("zoo leaderless clients=3\nseed {seed}\n");
        for number in 0..30 {
            let client = 1 + random.choose(3);
            let server = 1 + random.choose(3);
            text += &match random.choose(6) {
                0 => format!("heal\nisolate S{server}\n"),
                1 | 2 => format!("C{client}: get k -> S{server}\nrun 200ms\n"),
                _ => format!("C{client}: put k=v{number} -> S{server} expect ok\n"),
            };
        }
        text += "heal\nrun 2s\nC1: get k -> S1\nrun 1s\n";
        let outcome = Schedule::parse(&text, crate::library().catalog()).unwrap().run(&mut ());
        assert_eq!(outcome.failure, None, "{text}");

        let mut unseen = BTreeSet::new();
        let mut last_read = BTreeSet::new();
        let mut known = BTreeMap::<NodeId, BTreeSet<Value>>::new();
        for operation in outcome.history.operations() {
            let known = known.entry(operation.client()).or_default();
            if let KVSOperation::Put(_, value) = operation.op() {
                unseen.retain(|old| !known.contains(old));
                unseen.insert(value.clone());
                known.insert(value.clone());
            } else if let Outcome::Ok(response) = &operation.ended.as_ref().unwrap().outcome {
                last_read = response.values().unwrap().iter().cloned().collect();
                known.extend(last_read.clone());
            }
        }
        assert_eq!(last_read, unseen, "{text}");
    }
}

/// The checker lets a write replace all that happened before it, also through other keys. So this needs one winner.
#[test]
fn with_causal_delivery_only_clients_that_stay_see_causes_first() {
    let mut config = store().unwrap().config();
    config.set("dots", "off").unwrap();
    config.set("vector-clocks", "off").unwrap();
    let roaming = explore::RandomRuns {
        target: Some(Guarantee::CausalConsistency).into(),
        checks_invariants: false,
        ..explore::RandomRuns::new(config)
    };
    let staying = explore::RandomRuns { faults: roaming.faults.without(&[Fault::Roaming]), ..roaming.clone() };
    assert_eq!((1..=30).find_map(|seed| staying.run(seed)).map(|found| found.summary()), None);
    assert!((1..=30).any(|seed| roaming.run(seed).is_some()), "no run with roaming clients fails");
}
