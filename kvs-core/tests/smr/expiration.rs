//! Entries with a time to live (TTL), which expire by the time of the log.

use kvs_core::storage::smr::{Expiry, KVStoreConfig};
use kvs_process::model::{BatchOperation, Cause, ChangeNotification, ChangePosition, PublishedChange};
use kvs_process::time::Time;

use super::{at, changes, key, names, set, set_for, store, subscribe, take_notifications, value};

#[test]
fn next_slot_removes_expired_entries_in_order() {
    let mut store = store(KVStoreConfig::default());
    store.begin_slot(1, at(100), Time::ZERO);
    store.apply_commands(&[
        set_for("b", "1", 50),
        set_for("a", "1", 50),
        set_for("c", "1", 20),
        set_for("d", "1", 90),
    ]);
    let all = subscribe(&mut store);

    // The first entry, c, expires at 120 ms of log time, whatever the replica's own clock says.
    assert_eq!(store.get(&key("c")), Some(&value("1")));
    store.begin_slot(2, at(119), at(9_000));
    assert_eq!(store.size(), 4);

    store.begin_slot(3, at(150), Time::ZERO);
    assert_eq!(names(&store), ["d"]);
    assert_eq!(store.metrics().expired, 3);

    let expected = [(0, "c"), (1, "a"), (2, "b")].map(|(i, name)| PublishedChange {
        position: ChangePosition { slot: 3, i },
        cause: Cause::Ttl,
        change: ChangeNotification::KeyDeleted {
            key: key(name),
            old_value: value("1"),
        },
    });
    assert_eq!(changes(&take_notifications(&mut store, all)), expected);
}

#[test]
fn write_without_a_ttl_removes_the_earlier_ttl() {
    let mut store = store(KVStoreConfig::default());
    store.begin_slot(1, at(100), Time::ZERO);
    store.apply(&set_for("d", "1", 90));

    store.begin_slot(2, at(150), Time::ZERO);
    store.apply(&set("d", "2"));
    store.begin_slot(3, at(9_000), Time::ZERO);

    assert_eq!(names(&store), ["d"]);
    assert_eq!(store.metrics().expired, 0);
}

#[test]
fn entry_with_a_ttl_of_zero_expires_with_the_next_slot() {
    let mut store = store(KVStoreConfig::default());
    store.begin_slot(1, at(9_000), Time::ZERO);
    store.apply(&set("d", "2"));
    store.apply(&set_for("e", "1", 0));
    assert_eq!(names(&store), ["d", "e"]);

    store.begin_slot(2, Time::ZERO, Time::ZERO);
    assert_eq!(names(&store), ["d"]);
    assert_eq!(store.metrics().expired, 1);
}

#[test]
fn without_expiration_values_stay() {
    let mut store = store(KVStoreConfig {
        key_expiration_enabled: false,
        ..KVStoreConfig::default()
    });
    store.begin_slot(1, at(1), Time::ZERO);
    store.apply(&set_for("k", "x", 1));
    store.begin_slot(2, at(9_000), at(9_000));

    assert_eq!(names(&store), ["k"]);
}

/// Two replicas with different clocks, and entries that expire.
#[test]
fn replicas_agree_only_if_entries_expire_by_log_time() {
    for (expiry, agree) in [(Expiry::Log, true), (Expiry::Local, false)] {
        let [mut one, mut other] = [(); 2].map(|()| {
            store(KVStoreConfig {
                expiry,
                ..KVStoreConfig::default()
            })
        });
        for (slot, command) in [(1, set_for("k", "x", 2_000)), (2, BatchOperation::Size)] {
            one.begin_slot(slot, at(slot), at(slot));
            other.begin_slot(slot, at(slot), at(5_000 + slot));
            one.apply(&command);
            other.apply(&command);
        }

        assert_eq!(one.state() == other.state(), agree, "{expiry:?}");
        assert_eq!(one.is_deterministic(), agree, "{expiry:?}");
    }
}
