//! A batch in which one command fails. The whole batch is rolled back.

use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR, entry_size};
use kvs_process::model::{BatchOperation, BatchResult, KVStoreError};

use super::{at_ms, begin_slot, key, set, set_with_ttl, store, stored_keys, subscribe, take_notifications, value};

/// Returns a store with the keys `a` and `b`. The latter expires at 51 ms.
fn store_with_two_keys() -> KVStoreSMR {
    let mut store = store(KVStoreConfig {
        max_entries: 3,
        max_value_bytes: 9,
        ..KVStoreConfig::default()
    });
    begin_slot(&mut store, 1, at_ms(1));
    store.apply_commands(&[set("a", "1"), set_with_ttl("b", "1", 50)]);
    store
}

/// The index of the command in `failing_batch` whose value is too long.
const FAILING_COMMAND: usize = 5;

fn failing_batch() -> [BatchOperation; 7] {
    [
        set("a", "2"),
        BatchOperation::Clear,
        set("c", "1"),
        BatchOperation::Delete(key("c")),
        BatchOperation::Get(key("a")),
        set("d", "too long a value"),
        set("e", "1"),
    ]
}

#[test]
fn all_commands_but_the_failing_one_report_the_rollback() {
    let mut store = store_with_two_keys();

    let results = store.apply_commands(&failing_batch());

    let mut expected = vec![BatchResult::Error(KVStoreError::RolledBack); failing_batch().len()];
    expected[FAILING_COMMAND] = BatchResult::Error(KVStoreError::ValueTooLarge);
    assert_eq!(results, expected);
}

#[test]
fn rollback_restores_the_state() {
    let mut store = store_with_two_keys();
    let before = store.serialize_state().unwrap();

    store.apply_commands(&failing_batch());

    assert_eq!(store.serialize_state().unwrap(), before);
    let used_bytes = entry_size(&key("a"), &value("1")) + entry_size(&key("b"), &value("1"));
    assert_eq!(store.room(), used_bytes);
}

#[test]
fn subscribers_hear_nothing_of_a_failed_batch() {
    let mut store = store_with_two_keys();
    let subscriber = subscribe(&mut store);

    store.apply_commands(&failing_batch());

    assert_eq!(take_notifications(&mut store, subscriber), []);
}

#[test]
fn metrics_count_the_rollback_instead_of_its_commands() {
    let mut store = store_with_two_keys();

    store.apply_commands(&failing_batch());

    assert_eq!(store.metrics().rolled_back, 1);
    assert_eq!(store.metrics().done, 2, "only the two puts of the setup");
}

#[test]
fn restored_entry_still_expires() {
    let mut store = store_with_two_keys();
    let subscriber = subscribe(&mut store);
    store.apply_commands(&failing_batch());

    begin_slot(&mut store, 2, at_ms(60));

    assert_eq!(stored_keys(&store), ["a"]);
    assert_eq!(take_notifications(&mut store, subscriber).len(), 1);
}
