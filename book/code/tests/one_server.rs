//! The single server is right with all its rules, and wrong without any one of them or with a faulty disk.

use kvs_book::one_server::{OneServer, Rule, server, server_with_cas};
use kvs_process::options::SafetyRule;
use kvs_sim::{History, Operation, explore};
use kvs_zoo::prelude::*;
use kvs_zoo::values::KVStoreError;

use crate::claims::{assert_says, failing_run};

#[test]
fn the_last_scene_passes_until_a_rule_is_switched_off() {
    assert_says("one-server.md", "With all six rules on, the search finds no failure in 1,000 runs.");
    assert_eq!(failing_run("one_server/all_rules", &[]), None);
    for rule in ["repeat-reply", "ignore-old-ids", "recover-ids", "cut-torn-end"] {
        assert!(failing_run("one_server/all_rules", &[rule]).is_some(), "no run fails without {rule}");
    }
}

#[test]
fn it_is_linearizable_whatever_a_crash_does_to_unsynced_writes() {
    for fate in ["dropped", "kept", "torn", "reordered"] {
        let store = server().option("crash-fate", fate).option("sync-latency", "200ms");
        hunt(&store).runs(40).check(Guarantee::Linearizability).unwrap();
    }
}

#[test]
fn the_search_finds_each_missing_rule() {
    for rule in Rule::OPTIONS {
        let store = server().option("crash-fate", "torn").option("sync-latency", "200ms").option(rule.name, "off");
        let result = hunt(&store).runs(1_000).check(Guarantee::Linearizability);
        assert!(matches!(result, Err(Error::Failed(_))), "{}: {result:?}", rule.name);
    }
}

#[test]
fn the_search_tears_writes_and_reports_a_run_that_replays() {
    let store = server().option("cut-torn-end", "off");
    let error = hunt(&store).check(Guarantee::Linearizability).unwrap_err();
    assert!(error.to_string().contains("The search chose `crash-fate="), "{error}");

    let saved = error.failure().unwrap().saved_run().unwrap();
    let result = hunt(&store).replay(saved).check(Guarantee::Linearizability);
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

#[test]
fn the_search_tears_no_writes_if_their_fate_is_fixed() {
    let store = server().option("cut-torn-end", "off");
    hunt(&store).without_varied_options().check(Guarantee::Linearizability).unwrap();
    hunt(&store.option("crash-fate", "dropped")).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn a_disk_that_ignores_syncs_breaks_it() {
    let result = hunt(&server().option("disk", "lying")).check(Guarantee::Linearizability);
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

#[test]
fn only_the_first_of_two_equal_compare_and_sets_succeeds() {
    let mut server = OneServer::default();
    let count = Key::new("count").unwrap();
    let number = |text| Value::new(text).unwrap();
    let cas = |from, to| KVSOperation::Cas(count.clone(), number(from), number(to));
    assert_eq!(server.execute(&cas("5", "6")), KVSResponse::Refused(KVStoreError::KeyNotFound));

    server.execute(&KVSOperation::Put(count.clone(), number("5")));
    assert_eq!(server.execute(&cas("5", "6")), KVSResponse::PutOk);
    assert_eq!(server.execute(&cas("5", "6")), KVSResponse::Refused(KVStoreError::ValueMismatch));
    assert_eq!(server.execute(&cas("6", "7")), KVSResponse::PutOk);
    assert_eq!(server.execute(&KVSOperation::Get(count.clone())), KVSResponse::found(Some(number("7"))));
}

#[test]
fn compare_and_set_is_linearizable() {
    let store = server_with_cas().option("crash-fate", "torn").option("sync-latency", "200ms");
    hunt(&store).runs(60).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn a_compare_and_set_that_is_executed_again_breaks_it() {
    let store = server_with_cas().option("crash-fate", "torn").option("sync-latency", "200ms");
    let result = hunt(&store.option("repeat-reply", "off")).check(Guarantee::Linearizability);
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

#[test]
fn only_a_store_that_takes_compare_and_set_gets_it_from_the_search() {
    for (store, takes_it) in [(kvs_book::one_server::store(), false), (kvs_book::one_server::store_with_cas(), true)] {
        let search = explore::RandomRuns::new(store.unwrap().config());
        let is_cas = |operation: &Operation| matches!(operation.op(), KVSOperation::Cas(..)) && operation.is_answered();
        let has_cas = |seed| {
            let mut history = History::default();
            assert!(search.run_with_observer(seed, &mut history).is_none(), "seed {seed} fails");
            history.operations().iter().any(is_cas)
        };
        assert_eq!((1..=5).any(has_cas), takes_it);
    }
}

#[test]
fn a_garbled_record_breaks_it() {
    let result = hunt(&server()).with(Fault::FlippedBit).check(Guarantee::Linearizability);
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}
