//! The state machine notifies subscribers of changes. The position of a change is its log slot and its index in that
//! slot.

use std::ops::RangeInclusive;

use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR};
use kvs_process::model::{
    BatchOperation, Cause, ChangeNotification, ChangePosition, PublishedChange, Queued, SubscriptionId,
};

use super::{at_ms, begin_slot, changes, key, set, store, subscribe, take_notifications, value};

const SLOT: u64 = 7;

/// Executes seven commands. The first two change nothing, because the store is empty.
fn make_five_changes(store: &mut KVStoreSMR) {
    begin_slot(store, SLOT, at_ms(1));
    store.apply_commands(&[
        BatchOperation::Delete(key("user:1")),
        BatchOperation::Clear,
        set("user:1", "x"),
        set("user:1", "x"),
        set("other", "y"),
        BatchOperation::Delete(key("user:1")),
        BatchOperation::Clear,
    ]);
}

fn key_set(name: &str, text: &str, old: Option<&str>) -> ChangeNotification {
    ChangeNotification::KeySet {
        key: key(name),
        value: value(text),
        old_value: old.map(value),
    }
}

fn published(index: u32, change: ChangeNotification) -> PublishedChange {
    PublishedChange {
        position: ChangePosition { slot: SLOT, i: index },
        cause: Cause::Client,
        change,
    }
}

#[test]
fn subscriber_gets_each_actual_change_with_the_old_value() {
    let mut store = store(KVStoreConfig::default());
    let subscriber = subscribe(&mut store);

    make_five_changes(&mut store);

    let deleted = ChangeNotification::KeyDeleted {
        key: key("user:1"),
        old_value: value("x"),
    };
    let expected = [
        published(0, key_set("user:1", "x", None)),
        published(1, key_set("user:1", "x", Some("x"))),
        published(2, key_set("other", "y", None)),
        published(3, deleted),
        published(4, ChangeNotification::StoreCleared { key_count: 1 }),
    ];
    assert_eq!(changes(&take_notifications(&mut store, subscriber)), expected);
}

#[test]
fn subscriber_to_a_prefix_gets_no_changes_of_other_keys() {
    let mut store = store(KVStoreConfig::default());
    let subscriber = store.subscribe_to_prefix("user:", None).unwrap();

    make_five_changes(&mut store);

    let received = changes(&take_notifications(&mut store, subscriber));
    let indices: Vec<u32> = received.iter().map(|change| change.position.i).collect();
    assert_eq!(indices, [0, 1, 3, 4], "change 2 is that of the key `other`");
}

#[test]
fn unsubscribing_ends_notifications() {
    let mut store = store(KVStoreConfig::default());
    let subscriber = subscribe(&mut store);
    begin_slot(&mut store, SLOT, at_ms(1));

    assert!(store.unsubscribe(subscriber));
    assert!(!store.unsubscribe(subscriber), "the subscription has already ended");

    store.apply(&set("z", "1"));
    assert_eq!(store.take_notification(subscriber), None);
}

fn store_that_buffers_three_changes() -> KVStoreSMR {
    store(KVStoreConfig {
        notification_buffer_size: 3,
        ..KVStoreConfig::default()
    })
}

fn write_in_each_slot(store: &mut KVStoreSMR, slots: RangeInclusive<u64>) {
    for slot in slots {
        begin_slot(store, slot, at_ms(slot));
        store.apply(&set("k", "x"));
    }
}

fn resubscribe_after_slot(store: &mut KVStoreSMR, slot: u64) -> SubscriptionId {
    store.subscribe_to_changes(Some(ChangePosition { slot, i: 0 })).unwrap()
}

/// Takes a subscriber's pending changes, and returns their slots.
fn take_slots(store: &mut KVStoreSMR, subscriber: SubscriptionId) -> Vec<u64> {
    let received = changes(&take_notifications(store, subscriber));
    received.iter().map(|change| change.position.slot).collect()
}

#[test]
fn slow_subscriber_learns_how_many_changes_it_missed() {
    let mut store = store_that_buffers_three_changes();
    let subscriber = subscribe(&mut store);

    write_in_each_slot(&mut store, 1..=8);

    assert_eq!(store.take_notification(subscriber), Some(Queued::Lagged { n: 5 }));
    assert_eq!(take_slots(&mut store, subscriber), [6, 7, 8]);
    assert_eq!(store.metrics().lagged, 5);
}

#[test]
fn returning_subscriber_continues_where_it_left_off() {
    let mut store = store_that_buffers_three_changes();
    write_in_each_slot(&mut store, 1..=5);

    let subscriber = resubscribe_after_slot(&mut store, 3);

    assert_eq!(take_slots(&mut store, subscriber), [4, 5]);
}

#[test]
fn returning_subscriber_must_resync_if_its_next_change_has_left_the_buffer() {
    let mut store = store_that_buffers_three_changes();
    write_in_each_slot(&mut store, 1..=5);

    let subscriber = resubscribe_after_slot(&mut store, 1);

    assert_eq!(store.take_notification(subscriber), Some(Queued::Resync { slot: 2 }));
    assert_eq!(take_slots(&mut store, subscriber), [3, 4, 5]);
}

#[test]
fn subscriber_from_a_replica_that_was_ahead_gets_no_change_twice() {
    let mut store = store_that_buffers_three_changes();
    write_in_each_slot(&mut store, 1..=5);

    let subscriber = resubscribe_after_slot(&mut store, 6);
    write_in_each_slot(&mut store, 6..=7);

    assert_eq!(take_slots(&mut store, subscriber), [7]);
}
