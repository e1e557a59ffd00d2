//! Compare-and-set on the book's single server: a write that takes effect only if the key has an expected value.

use kvs_book::one_server::{OneServer, server_with_cas, store, store_with_cas};
use kvs_search::explore::RandomRuns;
use kvs_sim::{History, Operation};
use kvs_zoo::catalog::Store;
use kvs_zoo::prelude::*;
use kvs_zoo::values::KVStoreError;

fn key() -> Key {
    Key::new("count").unwrap()
}

fn value(text: &str) -> Value {
    Value::new(text).unwrap()
}

fn cas(expected: &str, new: &str) -> KVSOperation {
    KVSOperation::Cas(key(), value(expected), value(new))
}

#[test]
fn compare_and_set_of_a_missing_key_is_refused() {
    let mut server = OneServer::default();

    assert_eq!(server.execute(&cas("5", "6")), KVSResponse::Refused(KVStoreError::KeyNotFound));
}

#[test]
fn compare_and_set_succeeds_only_if_it_expects_the_current_value() {
    let mut server = OneServer::default();
    server.execute(&KVSOperation::Put(key(), value("5")));

    assert_eq!(server.execute(&cas("5", "6")), KVSResponse::PutOk);
    assert_eq!(server.execute(&cas("5", "6")), KVSResponse::Refused(KVStoreError::ValueMismatch));
    assert_eq!(server.execute(&cas("6", "7")), KVSResponse::PutOk);

    assert_eq!(server.execute(&KVSOperation::Get(key())), KVSResponse::found(Some(value("7"))));
}

#[test]
fn compare_and_set_is_linearizable() {
    let store = server_with_cas().option("crash-fate", "torn").option("sync-latency", "200ms");

    hunt(&store).runs(60).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn executing_a_retry_again_breaks_linearizability() {
    let store = server_with_cas().option("crash-fate", "torn").option("sync-latency", "200ms");

    let result = hunt(&store.option("repeat-reply", "off")).check(Guarantee::Linearizability);

    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

/// Returns the first of a few seeds in whose random run the store answers a compare-and-set.
fn first_seed_with_cas(store: &Store) -> Option<u64> {
    let runs = RandomRuns::new(store.config());
    (1..=5).find(|&seed| {
        let mut history = History::default();
        assert_eq!(runs.run_with_observer(seed, &mut history), None, "seed {seed} fails");
        history.operations().iter().any(is_answered_cas)
    })
}

fn is_answered_cas(operation: &Operation) -> bool {
    matches!(operation.op(), KVSOperation::Cas(..)) && operation.is_answered()
}

#[test]
fn random_runs_use_compare_and_set_only_if_the_store_supports_it() {
    assert_eq!(first_seed_with_cas(&store().unwrap()), None);
    assert_ne!(first_seed_with_cas(&store_with_cas().unwrap()), None);
}
