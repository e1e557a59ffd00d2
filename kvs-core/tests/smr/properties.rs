//! Properties that hold for random logs and configurations.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_core::storage::smr::{Eviction, KVStoreConfig, KVStoreSMR, entry_size};
use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, ChangeNotification, ChangePosition, KVStoreError, Key, Queued,
    SubscriptionId, Value,
};
use kvs_process::time::{Span, Time};
use proptest::prelude::*;

use super::{at, key, store, take_notifications, value};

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

/// A random log: each slot has a time and some batches.
fn any_log() -> impl Strategy<Value = Vec<(u64, Vec<Vec<BatchOperation>>)>> {
    let batch = proptest::collection::vec(any_command(), 1..5);
    proptest::collection::vec((0..200_u64, proptest::collection::vec(batch, 0..3)), 0..30)
}

fn any_config() -> impl Strategy<Value = KVStoreConfig> {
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

/// The reference model: a simple store with entries and expiration times. It behaves the same as long as nothing is
/// evicted.
#[derive(Default)]
struct Model {
    data: BTreeMap<Key, (Value, Option<Time>)>,
    log_time: Time,
}

impl Model {
    fn room(&self) -> u64 {
        self.data.iter().map(|(key, (value, _))| entry_size(key, value)).sum()
    }

    fn batch(&mut self, commands: &[BatchOperation], config: &KVStoreConfig) -> Vec<BatchResult> {
        let before = self.data.clone();
        let mut results = Vec::new();
        for command in commands {
            let result = match command {
                BatchOperation::Put(key, value) | BatchOperation::PutFor(key, value, _)
                    if key.as_str().is_empty() || value.as_str().len() > 100 =>
                {
                    let error = if key.as_str().is_empty() {
                        KVStoreError::InvalidKey
                    } else {
                        KVStoreError::ValueTooLarge
                    };
                    BatchResult::Error(error)
                }
                BatchOperation::Put(key, value) | BatchOperation::PutFor(key, value, _) => {
                    let due = match command {
                        BatchOperation::PutFor(.., ttl) => Some(self.log_time + *ttl),
                        _ => None,
                    };
                    let old = self.data.insert(key.clone(), (value.clone(), due));
                    if self.data.len() as u64 > config.max_entries || self.room() > config.max_memory_bytes {
                        match old {
                            Some(old) => self.data.insert(key.clone(), old),
                            None => self.data.remove(key),
                        };
                        BatchResult::Error(KVStoreError::StoreFull)
                    } else {
                        BatchResult::DONE
                    }
                }
                BatchOperation::Get(key) => {
                    let found = self.data.get(key).map(|(value, _)| value.clone());
                    found.map_or(BatchResult::NotFound, BatchResult::success)
                }
                BatchOperation::Delete(key) => match self.data.remove(key) {
                    Some(_) => BatchResult::DONE,
                    None => BatchResult::NotFound,
                },
                BatchOperation::Exists(key) => BatchResult::success(self.data.contains_key(key)),
                BatchOperation::ListKeys => BatchResult::Success(BatchData::Keys(self.data.keys().cloned().collect())),
                BatchOperation::Size => BatchResult::success(self.data.len() as u64),
                BatchOperation::Clear => {
                    self.data.clear();
                    BatchResult::DONE
                }
                _ => BatchResult::Error(KVStoreError::Unsupported),
            };
            if let BatchResult::Error(_) = result {
                self.data = before;
                let place = results.len();
                results = vec![BatchResult::Error(KVStoreError::RolledBack); commands.len()];
                results[place] = result;
                return results;
            }
            results.push(result);
        }
        results
    }
}

/// A subscriber's copy of the store, built from notifications alone.
#[derive(Default)]
struct Mirror {
    copy: BTreeMap<Key, Value>,
    last: Option<ChangePosition>,
}

impl Mirror {
    /// Applies the pending notifications, which must all be from `slot`, and compares the copy with the store.
    fn catch_up(&mut self, store: &mut KVStoreSMR, id: SubscriptionId, slot: u64) -> Result<(), TestCaseError> {
        let mut lagged = false;
        for delivery in take_notifications(store, id) {
            let Queued::Change(published) = delivery else {
                lagged = true;
                continue;
            };
            let position = published.position;
            prop_assert_eq!(position.slot, slot);
            let next = match self.last {
                Some(ChangePosition { slot: before, i }) if before == slot => i + 1,
                _ => 0,
            };
            prop_assert!(lagged || position.i == next);
            self.last = Some(position);
            match &published.change {
                ChangeNotification::KeySet { key, value, old_value } => {
                    prop_assert!(lagged || self.copy.get(key) == old_value.as_ref());
                    self.copy.insert(key.clone(), value.clone());
                }
                ChangeNotification::KeyDeleted { key, old_value } => {
                    prop_assert!(lagged || self.copy.get(key) == Some(old_value));
                    self.copy.remove(key);
                }
                ChangeNotification::StoreCleared { key_count } => {
                    prop_assert!(lagged || self.copy.len() as u64 == *key_count);
                    self.copy.clear();
                }
            }
        }
        let now: BTreeMap<Key, Value> = store
            .state()
            .data
            .iter()
            .map(|(key, entry)| (key.clone(), entry.value.clone()))
            .collect();
        if lagged {
            self.copy = now;
        } else {
            prop_assert_eq!(&self.copy, &now);
        }
        Ok(())
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    /// Equal slots lead to equal states, serialized bytes, results and changes, whatever the local clocks show. This
    /// also holds for a replica that starts from a snapshot, and for one that restores its state after every slot.
    #[test]
    fn equal_slots_lead_to_equal_states(log in any_log(), config in any_config(), snapshot_at in 0..30_usize) {
        let config = Arc::new(config);
        let [mut one, mut other, mut late] = [(); 3].map(|()| KVStoreSMR::new(config.clone()));
        let [watched, also_watched] = [&mut one, &mut other].map(|store| store.subscribe_to_changes(None).unwrap());
        for (number, (ms, batches)) in log.iter().enumerate() {
            let slot = number as u64 + 1;
            if number == snapshot_at {
                late.deserialize_state(&one.serialize_state().unwrap()).unwrap();
            }
            one.begin_slot(slot, at(*ms), Time::ZERO);
            other.begin_slot(slot, at(*ms), at(1_000_000));
            if number >= snapshot_at {
                late.begin_slot(slot, at(*ms), at(5));
            }
            for batch in batches {
                let results = one.apply_commands(batch);
                prop_assert_eq!(results.len(), batch.len());
                other.read_here(&key("k0"));
                prop_assert_eq!(&results, &other.apply_commands(batch));
                if number >= snapshot_at {
                    prop_assert_eq!(&results, &late.apply_commands(batch));
                }
            }
            prop_assert_eq!(one.state(), other.state());
            prop_assert_eq!(one.serialize_state().unwrap(), other.serialize_state().unwrap());
            if number >= snapshot_at {
                prop_assert_eq!(one.serialize_state().unwrap(), late.serialize_state().unwrap());
                let bytes = late.serialize_state().unwrap();
                late.deserialize_state(&bytes).unwrap();
            }
            prop_assert!(one.size() <= config.max_entries);
            prop_assert!(one.room() <= config.max_memory_bytes);
            let room_now: u64 = one.state().data.iter().map(|(key, entry)| entry_size(key, &entry.value)).sum();
            prop_assert_eq!(one.room(), room_now);
        }
        prop_assert_eq!(take_notifications(&mut one, watched), take_notifications(&mut other, also_watched));
    }

    /// Changes arrive in the order of (slot, i) without gaps, up to the size of the buffer. A client can rebuild the
    /// store from them alone.
    #[test]
    fn notifications_are_ordered_and_complete(log in any_log(), config in any_config()) {
        let mut store = KVStoreSMR::new(config.into());
        let slow = store.subscribe_to_changes(None).unwrap();
        let quick = store.subscribe_to_changes(None).unwrap();
        let mut mirror = Mirror::default();
        let mut all = 0;

        for (slot, (ms, batches)) in (1..).zip(&log) {
            store.begin_slot(slot, at(*ms), Time::ZERO);
            mirror.catch_up(&mut store, quick, slot)?;
            for batch in batches {
                store.apply_commands(batch);
                mirror.catch_up(&mut store, quick, slot)?;
            }
            all += u64::from(store.state().changes);
        }

        let deliveries = take_notifications(&mut store, slow);
        let lagged = match deliveries.first() {
            Some(Queued::Lagged { n }) => *n,
            _ => 0,
        };
        let rest = deliveries.iter().filter(|delivery| matches!(delivery, Queued::Change(_))).count() as u64;
        prop_assert_eq!(lagged + rest, all);
        prop_assert!(rest <= u64::from(config.notification_buffer_size));
    }

    /// The store behaves like the reference model, and each batch is atomic.
    #[test]
    fn behaves_like_the_reference_model(log in any_log(), config in any_config()) {
        let config = KVStoreConfig { eviction: Eviction::None, ..config };
        let mut store = KVStoreSMR::new(config.into());
        let mut model = Model::default();
        for (slot, (ms, batches)) in (1..).zip(&log) {
            store.begin_slot(slot, at(*ms), Time::ZERO);
            model.log_time = model.log_time.max(at(*ms));
            let now = model.log_time;
            model.data.retain(|_, (_, due)| due.is_none_or(|due| due > now));
            for batch in batches {
                let before = store.serialize_state().unwrap();
                let results = store.apply_commands(batch);
                prop_assert_eq!(&results, &model.batch(batch, &config));
                if results.iter().any(|result| result.error().is_some()) {
                    prop_assert_eq!(store.serialize_state().unwrap(), before);
                }
            }
            let kept: Vec<_> = store.state().data.iter().map(|(key, entry)| (key, &entry.value, entry.due)).collect();
            let expected: Vec<_> = model.data.iter().map(|(key, (value, due))| (key, value, *due)).collect();
            prop_assert_eq!(kept, expected);
        }
    }

    /// Any bytes are either refused or accepted as a snapshot, without a panic.
    #[test]
    fn random_bytes_are_refused_without_a_panic(
        mut bytes in proptest::collection::vec(any::<u8>(), 0..200),
        flag in 0..2_u8,
    ) {
        let mut store = store(KVStoreConfig::default());
        let _refused = store.deserialize_state(&bytes);
        bytes.splice(0..0, *b"KVS\x01");
        if bytes.len() > 4 {
            bytes[4] = flag;
        }
        prop_assert!(store.deserialize_state(&bytes).is_err());
    }
}
