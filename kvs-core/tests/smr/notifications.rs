//! The state machine notifies subscribers of changes.

use kvs_core::storage::smr::KVStoreConfig;
use kvs_process::model::{BatchOperation, Cause, ChangeNotification, ChangePosition, PublishedChange, Queued};
use kvs_process::time::Time;

use super::{at, changes, key, set, store, subscribe, take_notifications, value};

#[test]
fn subscribers_get_each_actual_change_of_their_keys_with_the_old_value() {
    let mut store = store(KVStoreConfig::default());
    let all = subscribe(&mut store);
    let users = store
        .subscribe_to_prefix("user:", None)
        .expect("there are notifications");

    store.begin_slot(7, at(1), Time::ZERO);
    store.apply_commands(&[
        BatchOperation::Delete(key("user:1")),
        BatchOperation::Clear,
        set("user:1", "x"),
        set("user:1", "x"),
        set("other", "y"),
        BatchOperation::Delete(key("user:1")),
        BatchOperation::Clear,
    ]);

    let deliveries = take_notifications(&mut store, all);
    let is_set = |name: &str, text: &str, old: Option<&str>| ChangeNotification::KeySet {
        key: key(name),
        value: value(text),
        old_value: old.map(value),
    };
    let expected = [
        is_set("user:1", "x", None),
        is_set("user:1", "x", Some("x")),
        is_set("other", "y", None),
        ChangeNotification::KeyDeleted {
            key: key("user:1"),
            old_value: value("x"),
        },
        ChangeNotification::StoreCleared { key_count: 1 },
    ];
    assert_eq!(deliveries.len(), expected.len(), "{deliveries:?}");
    for (i, (published, expected)) in (0..).zip(changes(&deliveries).into_iter().zip(expected)) {
        let position = ChangePosition { slot: 7, i };
        assert_eq!(
            published,
            PublishedChange {
                position,
                cause: Cause::Client,
                change: expected
            }
        );
    }

    assert_eq!(
        changes(&take_notifications(&mut store, users))
            .iter()
            .map(|change| change.position.i)
            .collect::<Vec<_>>(),
        [0, 1, 3, 4],
        "a subscriber to the prefix gets all changes but that of `other`"
    );
}

#[test]
fn unsubscribing_ends_notifications() {
    let mut store = store(KVStoreConfig::default());
    let all = subscribe(&mut store);
    store.begin_slot(7, at(1), Time::ZERO);

    assert!(store.unsubscribe(all));
    assert!(!store.unsubscribe(all), "the subscription has already ended");

    store.apply(&set("z", "1"));
    assert_eq!(store.take_notification(all), None);
}

#[test]
fn slow_subscribers_learn_how_many_changes_they_missed() {
    let mut store = store(KVStoreConfig {
        notification_buffer_size: 3,
        ..KVStoreConfig::default()
    });
    let slow = subscribe(&mut store);
    for slot in 1..=8 {
        store.begin_slot(slot, at(slot), Time::ZERO);
        store.apply(&set("k", "x"));
    }

    let deliveries = take_notifications(&mut store, slow);
    assert_eq!(deliveries[0], Queued::Lagged { n: 5 });
    assert_eq!(
        changes(&deliveries[1..])
            .iter()
            .map(|change| change.position.slot)
            .collect::<Vec<_>>(),
        [6, 7, 8]
    );
    assert_eq!(store.metrics().lagged, 5);
}

#[test]
fn returning_subscribers_continue_or_resync() {
    let mut store = store(KVStoreConfig {
        notification_buffer_size: 3,
        ..KVStoreConfig::default()
    });
    for slot in 1..=5 {
        store.begin_slot(slot, at(slot), Time::ZERO);
        store.apply_commands(&[set("k", "x")]);
    }

    let slots = |deliveries: &[Queued]| {
        changes(deliveries)
            .iter()
            .map(|change| change.position.slot)
            .collect::<Vec<_>>()
    };
    let known = store
        .subscribe_to_changes(Some(ChangePosition { slot: 3, i: 0 }))
        .expect("there are notifications");
    assert_eq!(slots(&take_notifications(&mut store, known)), [4, 5]);

    let gap = store
        .subscribe_to_changes(Some(ChangePosition { slot: 1, i: 0 }))
        .expect("there are notifications");
    let deliveries = take_notifications(&mut store, gap);
    assert_eq!(deliveries[0], Queued::Resync { slot: 2 });
    assert_eq!(slots(&deliveries[1..]), [3, 4, 5]);

    // The subscriber last heard from a replica that was ahead. It must not get the same changes again.
    let ahead = store
        .subscribe_to_changes(Some(ChangePosition { slot: 6, i: 0 }))
        .expect("there are notifications");
    for slot in 6..=7 {
        store.begin_slot(slot, at(slot), Time::ZERO);
        store.apply_commands(&[set("k", "x")]);
    }

    assert_eq!(slots(&take_notifications(&mut store, ahead)), [7]);
}
