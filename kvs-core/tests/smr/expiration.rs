//! Entries with a time to live (TTL). They expire by the timestamps of the log's slots, not by a replica's own clock.

use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR};
use kvs_process::model::{BatchOperation, Cause, ChangeNotification, ChangePosition, PublishedChange};
use kvs_process::time::Time;

use super::{
    at_ms, begin_slot, changes, key, set, set_with_ttl, store, stored_keys, subscribe, take_notifications, value,
};

/// Returns a store in which `c` expires at 120 ms, `a` and `b` at 150 ms, and `d` at 190 ms.
fn store_with_expiring_entries() -> KVStoreSMR {
    let mut store = store(KVStoreConfig::default());
    begin_slot(&mut store, 1, at_ms(100));
    store.apply_commands(&[
        set_with_ttl("b", "1", 50),
        set_with_ttl("a", "1", 50),
        set_with_ttl("c", "1", 20),
        set_with_ttl("d", "1", 90),
    ]);
    store
}

#[test]
fn local_clock_expires_no_entry() {
    let mut store = store_with_expiring_entries();

    let local_time = at_ms(9_000);
    store.begin_slot(2, at_ms(119), local_time);

    assert_eq!(store.get(&key("c")), Some(&value("1")));
    assert_eq!(store.size(), 4);
}

#[test]
fn next_slot_removes_expired_entries() {
    let mut store = store_with_expiring_entries();

    begin_slot(&mut store, 2, at_ms(150));

    assert_eq!(stored_keys(&store), ["d"]);
    assert_eq!(store.metrics().expired, 3);
}

#[test]
fn expirations_are_published_in_order_of_time_then_key() {
    let mut store = store_with_expiring_entries();
    let subscriber = subscribe(&mut store);

    begin_slot(&mut store, 3, at_ms(150));

    let expected = [(0, "c"), (1, "a"), (2, "b")].map(|(i, name)| PublishedChange {
        position: ChangePosition { slot: 3, i },
        cause: Cause::Ttl,
        change: ChangeNotification::KeyDeleted {
            key: key(name),
            old_value: value("1"),
        },
    });
    assert_eq!(changes(&take_notifications(&mut store, subscriber)), expected);
}

#[test]
fn write_without_a_ttl_removes_the_earlier_ttl() {
    let mut store = store(KVStoreConfig::default());
    begin_slot(&mut store, 1, at_ms(100));
    store.apply(&set_with_ttl("d", "1", 90));

    begin_slot(&mut store, 2, at_ms(150));
    store.apply(&set("d", "2"));
    begin_slot(&mut store, 3, at_ms(9_000));

    assert_eq!(stored_keys(&store), ["d"]);
    assert_eq!(store.metrics().expired, 0);
}

#[test]
fn entry_with_a_ttl_of_zero_expires_with_the_next_slot() {
    let mut store = store(KVStoreConfig::default());
    begin_slot(&mut store, 1, at_ms(9_000));
    store.apply(&set("d", "2"));
    store.apply(&set_with_ttl("e", "1", 0));
    assert_eq!(stored_keys(&store), ["d", "e"]);

    begin_slot(&mut store, 2, Time::ZERO);
    assert_eq!(stored_keys(&store), ["d"]);
    assert_eq!(store.metrics().expired, 1);
}

#[test]
fn ttl_is_ignored_if_expiration_is_disabled() {
    let mut store = store(KVStoreConfig {
        key_expiration_enabled: false,
        ..KVStoreConfig::default()
    });
    begin_slot(&mut store, 1, at_ms(1));
    store.apply(&set_with_ttl("k", "x", 1));
    store.begin_slot(2, at_ms(9_000), at_ms(9_000));

    assert_eq!(stored_keys(&store), ["k"]);
}

/// Returns a replica that has just stored an entry with a TTL of 2 s, and whose clock is ahead of the log's.
fn replica_with_clock_ahead(ahead_ms: u64) -> KVStoreSMR {
    let mut replica = store(KVStoreConfig::default());
    for (slot, command) in [(1, set_with_ttl("k", "x", 2_000)), (2, BatchOperation::Size)] {
        replica.begin_slot(slot, at_ms(slot), at_ms(slot + ahead_ms));
        replica.apply(&command);
    }
    replica
}

#[test]
fn replicas_agree_although_their_clocks_differ() {
    let on_time = replica_with_clock_ahead(0);
    let ahead = replica_with_clock_ahead(5_000);

    assert_eq!(on_time.state(), ahead.state());
    assert!(on_time.is_deterministic());
}
