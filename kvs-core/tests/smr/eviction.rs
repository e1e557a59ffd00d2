//! Which entries a full store evicts. All replicas must choose the same ones, so only the log may decide.

use kvs_core::storage::smr::{Eviction, KVStoreConfig, KVStoreSMR, entry_size};
use kvs_process::model::{BatchOperation, BatchResult, Cause, KVSOperation, KVStoreError, StateMachine};

use super::{at_ms, begin_slot, changes, key, set, store, stored_keys, subscribe, take_notifications, value};

fn two_entries(eviction: Eviction) -> KVStoreConfig {
    KVStoreConfig {
        max_entries: 2,
        eviction,
        ..KVStoreConfig::default()
    }
}

/// Executes commands in the next slot of the log.
fn execute(store: &mut KVStoreSMR, commands: &[BatchOperation]) {
    let slot = store.state().slot.unwrap_or(0) + 1;
    begin_slot(store, slot, at_ms(slot));
    store.apply_commands(commands);
}

#[test]
fn first_key_is_evicted_among_equally_old_writes_even_if_it_was_read() {
    let mut store = store(two_entries(Eviction::OldestWrite));
    execute(&mut store, &[set("b", "1"), set("a", "1")]);

    execute(&mut store, &[BatchOperation::Get(key("a")), set("c", "1")]);

    assert_eq!(stored_keys(&store), ["b", "c"]);
}

#[test]
fn overwriting_a_key_postpones_its_eviction() {
    let mut store = store(two_entries(Eviction::OldestWrite));
    execute(&mut store, &[set("b", "1"), set("a", "1")]);
    execute(&mut store, &[set("c", "1")]);

    execute(&mut store, &[set("b", "2")]);
    execute(&mut store, &[set("d", "1")]);

    assert_eq!(stored_keys(&store), ["b", "d"]);
    assert_eq!(store.metrics().evicted, 2);
}

#[test]
fn lru_eviction_counts_only_reads_in_the_log() {
    for logged_read in [BatchOperation::Get(key("a")), BatchOperation::Exists(key("a"))] {
        let mut store = store(two_entries(Eviction::LruLogged));
        execute(&mut store, &[set("a", "1")]);
        execute(&mut store, &[set("b", "1")]);

        execute(&mut store, std::slice::from_ref(&logged_read));
        store.read_locally(&KVSOperation::Get(key("b")));
        execute(&mut store, &[set("c", "1")]);

        assert_eq!(stored_keys(&store), ["a", "c"], "{logged_read:?}");
    }
}

/// Returns a store whose memory is used up by the keys `a`, `b` and `c`, with empty values.
fn store_without_free_memory() -> KVStoreSMR {
    let mut store = store(KVStoreConfig {
        max_memory_bytes: 3 * entry_size(&key("a"), &value("")),
        eviction: Eviction::OldestWrite,
        ..KVStoreConfig::default()
    });
    execute(&mut store, &[set("a", ""), set("b", ""), set("c", "")]);
    begin_slot(&mut store, 2, at_ms(2));
    store
}

#[test]
fn large_value_evicts_as_many_other_keys_as_needed() {
    let mut store = store_without_free_memory();
    let subscriber = subscribe(&mut store);

    let result = store.apply(&set("a", &"x".repeat(50)));

    assert_eq!(result, BatchResult::DONE);
    assert_eq!(stored_keys(&store), ["a"]);
    let deliveries = take_notifications(&mut store, subscriber);
    let causes: Vec<Cause> = changes(&deliveries).iter().map(|published| published.cause).collect();
    assert_eq!(causes, [Cause::Evict, Cause::Evict, Cause::Client]);
}

#[test]
fn value_that_can_never_fit_evicts_nothing() {
    let mut store = store_without_free_memory();

    let result = store.apply(&set("d", &"x".repeat(200)));

    assert_eq!(result, BatchResult::Error(KVStoreError::StoreFull));
    assert_eq!(stored_keys(&store), ["a", "b", "c"]);
}

#[test]
fn replicas_agree_although_only_one_serves_local_reads() {
    let config = two_entries(Eviction::LruLogged);
    let mut idle = store(config);
    let mut reading = store(config);
    for batch in [
        [set("a", "1")],
        [set("b", "1")],
        [BatchOperation::Size],
        [set("c", "1")],
    ] {
        execute(&mut idle, &batch);
        execute(&mut reading, &batch);
        reading.read_locally(&KVSOperation::Get(key("a")));
    }

    assert_eq!(idle.state(), reading.state());
}
