//! The result of each command of the replicated state machine.

use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR};
use kvs_process::model::{BatchData, BatchOperation, BatchResult};

use super::{at_ms, begin_slot, key, set, store, value};

/// Returns a store that has executed one command, at 5 ms: it has set `k` to `x`.
fn store_with_one_key() -> KVStoreSMR {
    let mut store = store(KVStoreConfig::default());
    begin_slot(&mut store, 1, at_ms(5));
    assert_eq!(store.set(key("k"), value("x")), BatchResult::DONE);
    store
}

#[test]
fn get_finds_only_a_stored_key() {
    let mut store = store_with_one_key();

    let stored = store.apply(&BatchOperation::Get(key("k")));
    let missing = store.apply(&BatchOperation::Get(key("j")));

    assert_eq!(stored, BatchResult::success(value("x")));
    assert_eq!(missing, BatchResult::NotFound);
}

#[test]
fn exists_tells_whether_a_key_is_stored() {
    let mut store = store_with_one_key();

    let stored = store.apply(&BatchOperation::Exists(key("k")));
    let missing = store.apply(&BatchOperation::Exists(key("j")));

    assert_eq!(stored, BatchResult::success(true));
    assert_eq!(missing, BatchResult::success(false));
}

#[test]
fn keys_are_listed_in_sorted_order() {
    let mut store = store_with_one_key();
    store.apply(&set("a", ""));

    let keys = BatchData::Keys([key("a"), key("k")].into());
    assert_eq!(store.apply(&BatchOperation::ListKeys), BatchResult::Success(keys));
}

#[test]
fn size_counts_a_key_with_an_empty_value() {
    let mut store = store_with_one_key();

    assert_eq!(store.apply(&set("a", "")), BatchResult::DONE);
    assert_eq!(store.apply(&BatchOperation::Size), BatchResult::success(2));
}

#[test]
fn second_delete_finds_nothing() {
    let mut store = store_with_one_key();

    assert_eq!(store.delete(key("k")), BatchResult::DONE);
    assert_eq!(store.delete(key("k")), BatchResult::NotFound);
}

#[test]
fn clear_empties_the_store() {
    let mut store = store_with_one_key();

    assert_eq!(store.apply(&BatchOperation::Clear), BatchResult::DONE);
    assert_eq!(store.size(), 0);
}

#[test]
fn each_command_counts_as_one_operation_whatever_it_finds() {
    for command in [
        set("a", ""),
        BatchOperation::Get(key("k")),
        BatchOperation::Get(key("missing")),
        BatchOperation::Exists(key("k")),
        BatchOperation::Exists(key("missing")),
        BatchOperation::Delete(key("k")),
        BatchOperation::Delete(key("missing")),
        BatchOperation::ListKeys,
        BatchOperation::Size,
        BatchOperation::Clear,
    ] {
        let mut store = store_with_one_key();

        store.apply(&command);

        assert_eq!(store.state().operation_count, 2, "{command:?}");
    }
}
