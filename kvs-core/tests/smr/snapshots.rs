//! Serializing the state and restoring it.

use kvs_core::storage::smr::{KVStoreConfig, SnapshotError};
use kvs_process::model::Queued;
use kvs_process::time::Time;

use super::{at, changes, names, set, set_for, store, subscribe, take_notifications};

#[test]
fn snapshot_replaces_the_state_and_resyncs_subscribers() {
    let mut one = store(KVStoreConfig::default());
    let mut other = store(KVStoreConfig::default());
    for slot in 1..=4 {
        one.begin_slot(slot, at(slot), Time::ZERO);
        one.apply_commands(&[set("k", "x"), set_for("t", "y", 100)]);
    }

    other.begin_slot(1, at(1), Time::ZERO);
    other.apply_commands(&[set("gone", "z"), set_for("gone too", "z", 1)]);
    let watcher = subscribe(&mut other);
    other.apply(&set("gone", "z"));
    other
        .deserialize_state(&one.serialize_state().expect("bytes"))
        .expect("a snapshot");
    assert_eq!(other.state(), one.state());
    assert_eq!(other.room(), one.room());
    assert_eq!(take_notifications(&mut other, watcher), [Queued::Resync { slot: 4 }]);

    for store in [&mut one, &mut other] {
        store.begin_slot(5, at(200), Time::ZERO);
    }

    assert_eq!(names(&other), ["k"]);
    assert_eq!(other.state(), one.state());
    assert_eq!(
        changes(&take_notifications(&mut other, watcher)).len(),
        1,
        "only t expires"
    );
}

#[test]
fn damaged_snapshot_is_refused_without_effect() {
    for snapshot_compression in [false, true] {
        let mut store = store(KVStoreConfig {
            snapshot_compression,
            ..KVStoreConfig::default()
        });
        store.begin_slot(1, at(1), Time::ZERO);
        store.apply_commands(&[set("a", &"1".repeat(200)), set("b", "2")]);
        let bytes = store.serialize_state().expect("bytes");
        let before = store.clone();
        for place in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[place] ^= 0x10;
            let error = store.deserialize_state(&damaged);
            assert!(
                error.is_err(),
                "damage to byte {place} of {} goes unnoticed",
                bytes.len()
            );
            assert!(
                store.deserialize_state(&bytes[..place]).is_err(),
                "truncated to {place} bytes"
            );
        }

        assert_eq!(store.deserialize_state(b"KVS?"), Err(SnapshotError::NoSnapshot));
        assert_eq!(store, before);

        let longer = [bytes.clone(), vec![0]].concat();
        if !snapshot_compression {
            assert!(
                store.deserialize_state(&longer).is_err(),
                "a trailing byte goes unnoticed"
            );
        }
        assert_eq!(store.deserialize_state(&bytes), Ok(()));
    }
}

#[test]
fn compressed_snapshots_are_shorter_and_compatible() {
    let [mut plain, mut compressed] = [false, true].map(|snapshot_compression| {
        store(KVStoreConfig {
            snapshot_compression,
            ..KVStoreConfig::default()
        })
    });
    for store in [&mut plain, &mut compressed] {
        store.begin_slot(1, at(1), Time::ZERO);
        for number in 0..50 {
            store.apply(&set(&format!("key {number}"), "one and the same value"));
        }
    }

    let long = plain.serialize_state().expect("bytes");
    let short = compressed.serialize_state().expect("bytes");
    assert!(
        short.len() * 2 < long.len(),
        "too little compression: {} of {} bytes",
        short.len(),
        long.len()
    );

    plain.deserialize_state(&short).expect("a snapshot");
    compressed.deserialize_state(&long).expect("a snapshot");
    assert_eq!(plain.state(), compressed.state());
}
