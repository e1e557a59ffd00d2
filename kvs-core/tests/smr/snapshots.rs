//! Serializing the state as a snapshot, and restoring it.

use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR, SnapshotError};
use kvs_process::model::Queued;
use proptest::prelude::*;

use super::{at_ms, begin_slot, changes, set, set_with_ttl, store, stored_keys, subscribe, take_notifications};

/// The first bytes of each snapshot.
const MAGIC: &[u8] = b"KVS\x01";

/// Returns a replica at slot 4 with the keys `k` and `t`. The latter expires at 104 ms.
fn current_replica() -> KVStoreSMR {
    let mut replica = store(KVStoreConfig::default());
    for slot in 1..=4 {
        begin_slot(&mut replica, slot, at_ms(slot));
        replica.apply_commands(&[set("k", "x"), set_with_ttl("t", "y", 100)]);
    }
    replica
}

/// Returns a replica at slot 1 with two other keys, one of which expires.
fn stale_replica() -> KVStoreSMR {
    let mut replica = store(KVStoreConfig::default());
    begin_slot(&mut replica, 1, at_ms(1));
    replica.apply_commands(&[set("gone", "z"), set_with_ttl("gone too", "z", 1)]);
    replica
}

fn snapshot(store: &KVStoreSMR) -> Vec<u8> {
    store.serialize_state().unwrap()
}

#[test]
fn snapshot_replaces_the_state() {
    let current = current_replica();
    let mut replica = stale_replica();

    replica.deserialize_state(&snapshot(&current)).unwrap();

    assert_eq!(replica.state(), current.state());
    assert_eq!(replica.room(), current.room());
}

#[test]
fn snapshot_replaces_pending_notifications_with_a_resync() {
    let mut replica = stale_replica();
    let subscriber = subscribe(&mut replica);
    replica.apply(&set("gone", "z"));

    replica.deserialize_state(&snapshot(&current_replica())).unwrap();

    assert_eq!(
        take_notifications(&mut replica, subscriber),
        [Queued::Resync { slot: 4 }]
    );
}

#[test]
fn only_the_entries_of_the_snapshot_expire_afterward() {
    let mut current = current_replica();
    let mut replica = stale_replica();
    let subscriber = subscribe(&mut replica);
    replica.deserialize_state(&snapshot(&current)).unwrap();
    let _resync = take_notifications(&mut replica, subscriber);

    begin_slot(&mut current, 5, at_ms(200));
    begin_slot(&mut replica, 5, at_ms(200));

    assert_eq!(stored_keys(&replica), ["k"]);
    assert_eq!(replica.state(), current.state());
    let expirations = changes(&take_notifications(&mut replica, subscriber));
    assert_eq!(expirations.len(), 1, "{expirations:?}");
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Format {
    Plain,
    Compressed,
}

fn empty_store(format: Format) -> KVStoreSMR {
    let mut store = store(KVStoreConfig {
        snapshot_compression: format == Format::Compressed,
        ..KVStoreConfig::default()
    });
    begin_slot(&mut store, 1, at_ms(1));
    store
}

fn small_store(format: Format) -> KVStoreSMR {
    let mut store = empty_store(format);
    store.apply_commands(&[set("a", &"1".repeat(200)), set("b", "2")]);
    store
}

fn repetitive_store(format: Format) -> KVStoreSMR {
    let mut store = empty_store(format);
    for number in 0..50 {
        store.apply(&set(&format!("key {number}"), "one and the same value"));
    }
    store
}

/// Whether a snapshot has failed a check of its header, its length or its checksum.
fn is_corrupt(result: Result<(), SnapshotError>) -> bool {
    matches!(
        result,
        Err(SnapshotError::NoSnapshot | SnapshotError::Length | SnapshotError::Damaged)
    )
}

#[test]
fn snapshot_with_a_flipped_bit_is_refused_without_effect() {
    for format in [Format::Plain, Format::Compressed] {
        let mut store = small_store(format);
        let intact = snapshot(&store);

        for index in 0..intact.len() {
            let mut damaged = intact.clone();
            damaged[index] ^= 0x10;
            let result = store.deserialize_state(&damaged);
            assert!(is_corrupt(result), "{format:?}, byte {index}: {result:?}");
        }

        assert_eq!(store, small_store(format));
        assert_eq!(store.deserialize_state(&intact), Ok(()), "{format:?}");
    }
}

#[test]
fn truncated_snapshot_is_refused_without_effect() {
    for format in [Format::Plain, Format::Compressed] {
        let mut store = small_store(format);
        let intact = snapshot(&store);

        for length in 0..intact.len() {
            let result = store.deserialize_state(&intact[..length]);
            assert!(is_corrupt(result), "{format:?}, {length} bytes: {result:?}");
        }

        assert_eq!(store, small_store(format));
    }
}

#[test]
fn unknown_format_version_is_refused_without_effect() {
    for format in [Format::Plain, Format::Compressed] {
        let mut store = small_store(format);

        let result = store.deserialize_state(b"KVS?");

        assert_eq!(result, Err(SnapshotError::NoSnapshot), "{format:?}");
        assert_eq!(store, small_store(format));
    }
}

#[test]
fn plain_snapshot_with_a_trailing_byte_is_refused() {
    let mut store = small_store(Format::Plain);
    let mut bytes = snapshot(&store);
    bytes.push(0);

    assert_eq!(store.deserialize_state(&bytes), Err(SnapshotError::Length));
}

#[test]
fn compression_halves_a_repetitive_snapshot() {
    let plain = snapshot(&repetitive_store(Format::Plain)).len();
    let compressed = snapshot(&repetitive_store(Format::Compressed)).len();

    assert!(compressed * 2 < plain, "{compressed} of {plain} bytes");
}

#[test]
fn store_reads_snapshots_of_the_other_format() {
    for (from, to) in [(Format::Plain, Format::Compressed), (Format::Compressed, Format::Plain)] {
        let sender = repetitive_store(from);
        let mut receiver = empty_store(to);

        receiver.deserialize_state(&snapshot(&sender)).unwrap();

        assert_eq!(receiver.state(), sender.state(), "from {from:?} to {to:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn random_bytes_are_refused(noise in prop::collection::vec(any::<u8>(), 0..200), compression_flag in 0..2_u8) {
        let mut store = store(KVStoreConfig::default());
        let mut with_valid_start = MAGIC.to_vec();
        with_valid_start.push(compression_flag);
        with_valid_start.extend(&noise);

        for bytes in [noise, with_valid_start] {
            let result = store.deserialize_state(&bytes);
            prop_assert!(is_corrupt(result), "{:?}", result);
        }
    }
}
