//! Random logs and configurations for property tests.

use kvs_core::storage::smr::{Eviction, KVStoreConfig};
use kvs_process::model::{BatchOperation, Key};
use kvs_process::time::{Span, Time};
use proptest::prelude::*;

use super::{at_ms, key, value};

fn any_key() -> impl Strategy<Value = Key> {
    prop_oneof![8 => (0..6_u8).prop_map(|number| key(&format!("k{number}"))), 1 => Just(key(""))]
}

fn any_command() -> impl Strategy<Value = BatchOperation> {
    let ttl = proptest::option::weighted(0.3, (0..40_u64).prop_map(Span::from_ms));
    let a_value = prop_oneof![9 => "[a-c]{0,6}".prop_map(|text| value(&text)), 1 => Just(value(&"x".repeat(120)))];
    prop_oneof![
        6 => (any_key(), a_value, ttl).prop_map(|(key, value, ttl)| BatchOperation::put(key, value, ttl)),
        2 => any_key().prop_map(BatchOperation::Get),
        2 => any_key().prop_map(BatchOperation::Delete),
        1 => any_key().prop_map(BatchOperation::Exists),
        1 => Just(BatchOperation::ListKeys),
        1 => Just(BatchOperation::Size),
        1 => Just(BatchOperation::Clear),
    ]
}

/// One entry of a log.
#[derive(Clone, Debug)]
pub(super) struct Slot {
    pub(super) time: Time,
    pub(super) batches: Vec<Vec<BatchOperation>>,
}

pub(super) fn any_log() -> impl Strategy<Value = Vec<Slot>> {
    let batch = proptest::collection::vec(any_command(), 1..5);
    let batches = proptest::collection::vec(batch, 0..3);
    let slot = (0..200_u64, batches).prop_map(|(ms, batches)| Slot {
        time: at_ms(ms),
        batches,
    });
    proptest::collection::vec(slot, 0..30)
}

pub(super) fn any_config() -> impl Strategy<Value = KVStoreConfig> {
    let eviction = prop_oneof![
        Just(Eviction::None),
        Just(Eviction::OldestWrite),
        Just(Eviction::LruLogged)
    ];
    (1..6_u64, 100..400_u64, eviction, 1..9_u32, any::<bool>()).prop_map(
        |(max_entries, max_memory_bytes, eviction, notification_buffer_size, snapshot_compression)| KVStoreConfig {
            max_entries,
            max_memory_bytes,
            max_value_bytes: 100,
            eviction,
            notification_buffer_size,
            snapshot_compression,
            ..KVStoreConfig::default()
        },
    )
}
