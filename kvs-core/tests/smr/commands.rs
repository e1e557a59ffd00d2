//! The execution of commands, batches and slots.

use kvs_core::storage::smr::{Batches, KVStoreConfig, entry_size};
use kvs_process::model::{BatchData, BatchOperation, BatchResult, KVStoreError};
use kvs_process::time::Time;

use super::{at, key, names, set, set_for, store, subscribe, take_notifications, value};

#[test]
fn every_command_has_its_result() {
    let mut store = store(KVStoreConfig::default());
    store.begin_slot(1, at(5), Time::ZERO);
    assert_eq!(store.apply(&BatchOperation::Get(key("k"))), BatchResult::NotFound);
    assert_eq!(store.set(key("k"), value("x")), BatchResult::DONE);
    assert_eq!(
        store.apply(&BatchOperation::Get(key("k"))),
        BatchResult::success(value("x"))
    );
    assert_eq!(
        store.apply(&BatchOperation::Exists(key("k"))),
        BatchResult::success(true)
    );
    assert_eq!(
        store.apply(&BatchOperation::Exists(key("j"))),
        BatchResult::success(false)
    );
    assert_eq!(store.apply(&set("a", "")), BatchResult::DONE);

    let keys = BatchData::Keys([key("a"), key("k")].into());
    assert_eq!(store.apply(&BatchOperation::ListKeys), BatchResult::Success(keys));
    assert_eq!(store.apply(&BatchOperation::Size), BatchResult::success(2));
    assert_eq!(store.delete(key("k")), BatchResult::DONE);
    assert_eq!(store.delete(key("k")), BatchResult::NotFound);
    assert_eq!(store.apply(&BatchOperation::Clear), BatchResult::DONE);
    assert_eq!(store.size(), 0);
    assert_eq!(store.state().operation_count, 11, "each command above counts");
    assert_eq!(store.state().created_at, at(5));
    assert_eq!(store.state().last_modified, at(5));
}

#[test]
fn slots_execute_once_and_in_order() {
    let mut store = store(KVStoreConfig::default());
    assert!(store.begin_slot(3, at(50), Time::ZERO));
    assert!(!store.begin_slot(3, at(60), Time::ZERO));
    assert!(!store.begin_slot(2, at(60), Time::ZERO));
    assert_eq!(store.state().log_time, at(50), "a refused slot has no effect");
}

#[test]
fn log_time_never_decreases() {
    let mut store = store(KVStoreConfig::default());
    store.begin_slot(3, at(50), Time::ZERO);
    assert!(store.begin_slot(4, at(20), Time::ZERO));
    assert_eq!(store.state().log_time, at(50));
}

#[test]
fn batches_are_atomic() {
    let mut store = store(KVStoreConfig {
        max_entries: 3,
        max_value_bytes: 9,
        ..KVStoreConfig::default()
    });
    store.begin_slot(1, at(1), Time::ZERO);
    store.apply_commands(&[set("a", "1"), set_for("b", "1", 50)]);
    let before = store.serialize_state().expect("bytes");
    let all = subscribe(&mut store);
    let batch = [
        set("a", "2"),
        BatchOperation::Clear,
        set("c", "1"),
        BatchOperation::Delete(key("c")),
        BatchOperation::Get(key("a")),
        set("d", "too long a value"),
        set("e", "1"),
    ];
    let results = store.apply_commands(&batch);
    let mut expected = vec![BatchResult::Error(KVStoreError::RolledBack); batch.len()];
    let too_long = 5;
    expected[too_long] = BatchResult::Error(KVStoreError::ValueTooLarge);
    assert_eq!(results, expected);
    assert_eq!(store.serialize_state().expect("bytes"), before);
    assert_eq!(take_notifications(&mut store, all), []);
    assert_eq!(store.metrics().rolled_back, 1);
    assert_eq!(store.metrics().done, 2);

    // The rollback also restored derived data: expiration times and used space.
    assert_eq!(
        store.room(),
        entry_size(&key("a"), &value("1")) + entry_size(&key("b"), &value("1"))
    );

    store.begin_slot(2, at(60), Time::ZERO);
    assert_eq!(names(&store), ["a"]);
    assert_eq!(take_notifications(&mut store, all).len(), 1);
}

#[test]
fn stopping_at_an_error_keeps_earlier_commands() {
    let mut store = store(KVStoreConfig {
        batches: Batches::StopAtError,
        ..KVStoreConfig::default()
    });
    store.begin_slot(1, at(1), Time::ZERO);
    let results = store.apply_commands(&[set("a", "1"), set("", "1"), set("b", "1")]);
    let [invalid, not_run] = [KVStoreError::InvalidKey, KVStoreError::NotRun].map(BatchResult::Error);

    assert_eq!(results, [BatchResult::DONE, invalid, not_run]);
    assert_eq!(names(&store), ["a"]);
}
