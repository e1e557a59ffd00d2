//! A store stays within its size limits.

use kvs_core::storage::smr::{ENTRY_OVERHEAD, KVStoreConfig, KVStoreSMR, entry_size};
use kvs_process::model::{BatchResult, KVStoreError};
use proptest::prelude::*;

use super::strategies::{any_config, any_log};
use super::{at_ms, begin_slot, key, set, store, stored_keys, value};

/// Just enough for the entries `a=1` and `bb=22`.
const MEMORY_BYTES: u64 = 2 + 4 + 2 * ENTRY_OVERHEAD;

fn full_store() -> KVStoreSMR {
    let mut store = store(KVStoreConfig {
        max_entries: 3,
        max_memory_bytes: MEMORY_BYTES,
        max_value_bytes: 3,
        ..KVStoreConfig::default()
    });
    begin_slot(&mut store, 1, at_ms(1));
    assert_eq!(store.apply(&set("a", "1")), BatchResult::DONE);
    assert_eq!(store.apply(&set("bb", "22")), BatchResult::DONE);
    store
}

#[test]
fn entry_takes_its_bytes_plus_a_fixed_overhead() {
    assert_eq!(entry_size(&key("a"), &value("1")), 2 + ENTRY_OVERHEAD);
    assert_eq!(entry_size(&key("bb"), &value("22")), 4 + ENTRY_OVERHEAD);
    assert_eq!(full_store().room(), MEMORY_BYTES);
}

#[test]
fn write_beyond_a_limit_is_refused() {
    let mut store = full_store();

    for (command, error) in [
        (set("c", ""), KVStoreError::StoreFull),
        (set("bb", "333"), KVStoreError::StoreFull),
        (set("a", "4444"), KVStoreError::ValueTooLarge),
        (set("", "x"), KVStoreError::InvalidKey),
    ] {
        assert_eq!(store.apply(&command), BatchResult::Error(error), "{command:?}");
    }

    assert_eq!(store.metrics().refused, 4);
    assert_eq!(stored_keys(&store), ["a", "bb"]);
}

#[test]
fn shortening_one_value_makes_room_for_another() {
    let mut store = full_store();

    assert_eq!(store.apply(&set("a", "")), BatchResult::DONE);
    assert_eq!(store.apply(&set("bb", "333")), BatchResult::DONE);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_log_makes_a_store_exceed_its_limits(log in any_log(), config in any_config()) {
        let mut store = store(config);

        for (number, slot) in (1..).zip(&log) {
            begin_slot(&mut store, number, slot.time);
            for batch in &slot.batches {
                let results = store.apply_commands(batch);
                prop_assert_eq!(results.len(), batch.len());
            }

            let bytes: u64 = store.state().data.iter().map(|(key, entry)| entry_size(key, &entry.value)).sum();
            prop_assert_eq!(store.room(), bytes);
            prop_assert!(bytes <= config.max_memory_bytes, "{} bytes", bytes);
            prop_assert!(store.size() <= config.max_entries, "{} entries", store.size());
        }
    }
}
