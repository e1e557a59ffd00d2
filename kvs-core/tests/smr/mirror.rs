//! On random logs, notifications are complete: a subscriber gets each change, or learns that it has missed some.

use std::collections::BTreeMap;

use kvs_core::storage::smr::KVStoreSMR;
use kvs_process::model::{ChangeNotification, ChangePosition, Key, Queued, SubscriptionId, Value};
use proptest::prelude::*;

use super::strategies::{any_config, any_log};
use super::{begin_slot, store, subscribe, take_notifications};

fn values(store: &KVStoreSMR) -> BTreeMap<Key, Value> {
    let entries = store.state().data.iter();
    entries.map(|(key, entry)| (key.clone(), entry.value.clone())).collect()
}

/// A subscriber's copy of the store.
#[derive(Default)]
struct Mirror {
    values: BTreeMap<Key, Value>,
    last: Option<ChangePosition>,
}

impl Mirror {
    /// Applies the pending changes, which must all be from `slot`. If some were missed, copies the store instead.
    fn catch_up(&mut self, store: &mut KVStoreSMR, subscriber: SubscriptionId, slot: u64) {
        let mut has_lagged = false;
        for delivery in take_notifications(store, subscriber) {
            let Queued::Change(published) = delivery else {
                has_lagged = true;
                self.values = values(store);
                continue;
            };
            assert_eq!(published.position.slot, slot);
            if !has_lagged {
                assert_eq!(published.position.i, self.next_index(slot), "a change is missing");
                self.apply(&published.change);
            }
            self.last = Some(published.position);
        }
    }

    fn next_index(&self, slot: u64) -> u32 {
        match self.last {
            Some(last) if last.slot == slot => last.i + 1,
            _ => 0,
        }
    }

    /// Applies a change. Panics if the change is wrong about what it replaces.
    fn apply(&mut self, change: &ChangeNotification) {
        match change {
            ChangeNotification::KeySet { key, value, old_value } => {
                let replaced = self.values.insert(key.clone(), value.clone());
                assert_eq!(&replaced, old_value);
            }
            ChangeNotification::KeyDeleted { key, old_value } => {
                let removed = self.values.remove(key);
                assert_eq!(removed.as_ref(), Some(old_value));
            }
            ChangeNotification::StoreCleared { key_count } => {
                assert_eq!(self.values.len() as u64, *key_count);
                self.values.clear();
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn subscriber_can_rebuild_the_store_from_notifications(log in any_log(), config in any_config()) {
        let mut store = store(config);
        let subscriber = subscribe(&mut store);
        let mut mirror = Mirror::default();

        for (number, slot) in (1..).zip(&log) {
            // Entries expire when a slot begins.
            begin_slot(&mut store, number, slot.time);
            mirror.catch_up(&mut store, subscriber, number);
            prop_assert_eq!(&mirror.values, &values(&store));

            for batch in &slot.batches {
                store.apply_commands(batch);
                mirror.catch_up(&mut store, subscriber, number);
                prop_assert_eq!(&mirror.values, &values(&store));
            }
        }
    }

    #[test]
    fn each_change_is_buffered_or_counted_as_missed_for_a_slow_subscriber(log in any_log(), config in any_config()) {
        let mut store = store(config);
        let slow = subscribe(&mut store);
        let quick = subscribe(&mut store);

        let mut total = 0;
        for (number, slot) in (1..).zip(&log) {
            begin_slot(&mut store, number, slot.time);
            for batch in &slot.batches {
                store.apply_commands(batch);
                take_notifications(&mut store, quick);
            }
            total += u64::from(store.state().changes);
        }

        let deliveries = take_notifications(&mut store, slow);
        let missed = match deliveries.first() {
            Some(Queued::Lagged { n }) => *n,
            _ => 0,
        };
        let buffered = deliveries.iter().filter(|delivery| matches!(delivery, Queued::Change(_))).count() as u64;
        prop_assert_eq!(missed + buffered, total);
        prop_assert!(buffered <= u64::from(config.notification_buffer_size), "{} are buffered", buffered);
    }
}
