//! The storage of the replicated state machine: equal slots lead to equal states, serialized bytes and notifications,
//! and batches are atomic.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_core::storage::smr::{
    Batches, ENTRY_OVERHEAD, Eviction, Expiry, KVStoreConfig, KVStoreSMR, SnapshotError, Touch, entry_size,
};
use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, Cause, ChangeNotification, ChangePosition, KVStoreError, Key,
    PublishedChange, Queued, SubscriptionId, Value,
};
use kvs_process::time::{Span, Time};
use proptest::prelude::*;

fn key(name: &str) -> Key {
    Key::new(name).expect("short")
}

fn value(text: &str) -> Value {
    Value::new(text).expect("short")
}

fn set(name: &str, text: &str) -> BatchOperation {
    BatchOperation::Put(key(name), value(text))
}

fn set_for(name: &str, text: &str, ms: u64) -> BatchOperation {
    BatchOperation::PutFor(key(name), value(text), Span::from_ms(ms))
}

fn store(config: KVStoreConfig) -> KVStoreSMR {
    KVStoreSMR::new(config.into())
}

fn at(ms: u64) -> Time {
    Time::ZERO + Span::from_ms(ms)
}

fn names(store: &KVStoreSMR) -> Vec<&str> {
    store.state().data.keys().map(Key::as_str).collect()
}

/// Takes all pending notifications of a subscriber.
fn taken(store: &mut KVStoreSMR, id: SubscriptionId) -> Vec<Queued> {
    std::iter::from_fn(|| store.take_notification(id)).collect()
}

fn changes(deliveries: &[Queued]) -> Vec<PublishedChange> {
    let change = |delivery: &Queued| match delivery {
        Queued::Change(published) => (**published).clone(),
        other => panic!("{other:?} is no change"),
    };
    deliveries.iter().map(change).collect()
}

#[test]
fn every_command_has_its_result() {
    let mut store = store(KVStoreConfig::default());
    store.begin_slot(1, at(5), Time::ZERO);
    assert_eq!(store.apply(&BatchOperation::Get(key("k"))), BatchResult::NotFound);
    assert_eq!(store.set(key("k"), value("x")), BatchResult::DONE);
    assert_eq!(
        store.apply(&BatchOperation::Get(key("k"))),
        BatchResult::success(value("x"))
    );
    assert_eq!(
        store.apply(&BatchOperation::Exists(key("k"))),
        BatchResult::success(true)
    );
    assert_eq!(
        store.apply(&BatchOperation::Exists(key("j"))),
        BatchResult::success(false)
    );
    assert_eq!(store.apply(&set("a", "")), BatchResult::DONE);
    let keys = BatchData::Keys([key("a"), key("k")].into());
    assert_eq!(store.apply(&BatchOperation::ListKeys), BatchResult::Success(keys));
    assert_eq!(store.apply(&BatchOperation::Size), BatchResult::success(2));
    assert_eq!(store.delete(key("k")), BatchResult::DONE);
    assert_eq!(store.delete(key("k")), BatchResult::NotFound);
    assert_eq!(store.apply(&BatchOperation::Clear), BatchResult::DONE);
    assert_eq!(store.size(), 0);
    assert_eq!(store.state().operation_count, 11);
    assert_eq!((store.state().created_at, store.state().last_modified), (at(5), at(5)));
}

#[test]
fn slots_execute_once_and_log_time_never_decreases() {
    let mut store = store(KVStoreConfig::default());
    assert!(store.begin_slot(3, at(50), Time::ZERO));
    assert!(!store.begin_slot(3, at(60), Time::ZERO) && !store.begin_slot(2, at(60), Time::ZERO));
    assert!(store.begin_slot(4, at(20), Time::ZERO));
    assert_eq!(store.state().log_time, at(50));
}

#[test]
fn size_limits_are_enforced() {
    let two = entry_size(&key("a"), &value("1")) + entry_size(&key("bb"), &value("22"));
    assert_eq!(two, 2 + 4 + 2 * ENTRY_OVERHEAD);
    let mut store = store(KVStoreConfig {
        max_entries: 3,
        max_memory_bytes: two,
        max_value_bytes: 3,
        ..KVStoreConfig::default()
    });
    store.begin_slot(1, at(1), Time::ZERO);
    let refused = |error| BatchResult::Error(error);
    assert_eq!(store.apply(&set("a", "1")), BatchResult::DONE);
    assert_eq!(store.apply(&set("bb", "22")), BatchResult::DONE);
    assert_eq!(store.room(), two);
    assert_eq!(store.apply(&set("c", "")), refused(KVStoreError::StoreFull));
    assert_eq!(
        store.apply(&set("bb", "333")),
        refused(KVStoreError::StoreFull),
        "one byte too much"
    );
    assert_eq!(store.apply(&set("a", "")), BatchResult::DONE);
    assert_eq!(store.apply(&set("bb", "333")), BatchResult::DONE, "there is room now");
    assert_eq!(store.apply(&set("a", "4444")), refused(KVStoreError::ValueTooLarge));
    assert_eq!(store.apply(&set("", "x")), refused(KVStoreError::InvalidKey));
    assert_eq!(store.metrics().refused, 4);
    assert_eq!(names(&store), ["a", "bb"]);
}

#[test]
fn eviction_removes_the_oldest_write_then_the_first_key() {
    let mut store = store(KVStoreConfig {
        max_entries: 2,
        eviction: Eviction::OldestWrite,
        ..KVStoreConfig::default()
    });
    store.begin_slot(1, at(1), Time::ZERO);
    store.apply_commands(&[set("b", "1"), set("a", "1")]);
    store.begin_slot(2, at(2), Time::ZERO);
    store.apply_commands(&[BatchOperation::Get(key("a")), set("c", "1")]);
    assert_eq!(names(&store), ["b", "c"], "reads do not count, and a sorts before b");
    store.begin_slot(3, at(3), Time::ZERO);
    store.apply_commands(&[set("b", "2")]);
    store.begin_slot(4, at(4), Time::ZERO);
    store.apply_commands(&[set("d", "1")]);
    assert_eq!(names(&store), ["b", "d"]);
    assert_eq!(store.metrics().evicted, 2);
}

#[test]
fn lru_eviction_counts_only_reads_in_the_log() {
    let config = KVStoreConfig {
        max_entries: 2,
        eviction: Eviction::LruLogged,
        ..KVStoreConfig::default()
    };
    let mut store = store(config);
    for (slot, command) in (1..).zip([
        set("a", "1"),
        set("b", "1"),
        BatchOperation::Get(key("a")),
        set("c", "1"),
    ]) {
        store.begin_slot(slot, at(slot), Time::ZERO);
        store.read_here(&key("b"));
        store.apply(&command);
    }
    assert_eq!(names(&store), ["a", "c"], "a local read of b does not count as a use");
    store.begin_slot(5, at(5), Time::ZERO);
    store.apply_commands(&[BatchOperation::Exists(key("a"))]);
    store.begin_slot(6, at(6), Time::ZERO);
    store.apply_commands(&[set("d", "1")]);
    assert_eq!(names(&store), ["a", "d"]);
}

#[test]
fn eviction_frees_enough_space_and_keeps_the_written_key() {
    let small = entry_size(&key("a"), &value(""));
    let mut store = store(KVStoreConfig {
        max_memory_bytes: 3 * small,
        eviction: Eviction::OldestWrite,
        ..KVStoreConfig::default()
    });
    store.begin_slot(1, at(1), Time::ZERO);
    store.apply_commands(&[set("a", ""), set("b", ""), set("c", "")]);
    let all = store.subscribe_to_changes(None).expect("there are notifications");
    store.begin_slot(2, at(2), Time::ZERO);
    assert_eq!(store.apply(&set("a", &"x".repeat(50))), BatchResult::DONE);
    assert_eq!(names(&store), ["a"]);
    let deliveries = taken(&mut store, all);
    let causes: Vec<Cause> = changes(&deliveries).iter().map(|published| published.cause).collect();
    assert_eq!(causes, [Cause::Evict, Cause::Evict, Cause::Client]);
    assert_eq!(
        store.apply(&set("b", &"x".repeat(200))),
        BatchResult::Error(KVStoreError::StoreFull)
    );
    assert_eq!(
        names(&store),
        ["a"],
        "nothing is evicted for a value that can never fit"
    );
}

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
    let all = store.subscribe_to_changes(None).expect("there are notifications");
    // Expiration ignores the replica's own clock.
    assert_eq!(store.get(&key("c")), Some(&value("1")));
    store.begin_slot(2, at(119), at(9_000));
    assert_eq!(store.size(), 4);
    store.begin_slot(3, at(150), Time::ZERO);
    assert_eq!(names(&store), ["d"]);
    let deliveries = taken(&mut store, all);
    let gone: Vec<(u64, u32, String)> = changes(&deliveries)
        .into_iter()
        .map(
            |PublishedChange {
                 position,
                 cause,
                 change,
             }| {
                assert_eq!(cause, Cause::Ttl);
                let ChangeNotification::KeyDeleted { key, .. } = change else {
                    panic!("{change:?} is no deletion")
                };
                (position.slot, position.i, key.to_string())
            },
        )
        .collect();
    assert_eq!(gone, [(3, 0, "c".into()), (3, 1, "a".into()), (3, 2, "b".into())]);
    // A write without a TTL removes the earlier TTL.
    store.apply(&set("d", "2"));
    store.begin_slot(4, at(9_000), Time::ZERO);
    assert_eq!(names(&store), ["d"]);
    // An entry with a TTL of zero expires with the next slot.
    store.apply(&set_for("e", "1", 0));
    assert_eq!(names(&store), ["d", "e"]);
    store.begin_slot(5, Time::ZERO, Time::ZERO);
    assert_eq!(names(&store), ["d"]);
    assert_eq!(store.metrics().expired, 4);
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

#[test]
fn batches_are_atomic() {
    let mut store = store(KVStoreConfig {
        max_entries: 3,
        max_value_bytes: 9,
        ..KVStoreConfig::default()
    });
    store.begin_slot(1, at(1), Time::ZERO);
    store.apply_commands(&[set("a", "1"), set_for("b", "1", 50)]);
    let before = store.serialize_state().expect("bytes");
    let all = store.subscribe_to_changes(None).expect("there are notifications");
    let batch = [
        set("a", "2"),
        BatchOperation::Clear,
        set("c", "1"),
        BatchOperation::Delete(key("c")),
        BatchOperation::Get(key("a")),
        set("d", "too long a value"),
        set("e", "1"),
    ];
    let results = store.apply_commands(&batch);
    let mut expected = vec![BatchResult::Error(KVStoreError::RolledBack); 7];
    expected[5] = BatchResult::Error(KVStoreError::ValueTooLarge);
    assert_eq!(results, expected);
    assert_eq!(store.serialize_state().expect("bytes"), before);
    assert_eq!(taken(&mut store, all), []);
    assert_eq!((store.metrics().rolled_back, store.metrics().done), (1, 2));
    // The rollback also restored derived data: expiration times and used space.
    assert_eq!(
        store.room(),
        entry_size(&key("a"), &value("1")) + entry_size(&key("b"), &value("1"))
    );
    store.begin_slot(2, at(60), Time::ZERO);
    assert_eq!(names(&store), ["a"]);
    assert_eq!(taken(&mut store, all).len(), 1);
}

#[test]
fn stopping_at_an_error_keeps_earlier_commands() {
    let mut store = store(KVStoreConfig {
        batches: Batches::StopAtError,
        ..KVStoreConfig::default()
    });
    store.begin_slot(1, at(1), Time::ZERO);
    let results = store.apply_commands(&[set("a", "1"), set("", "1"), set("b", "1")]);
    let [invalid, not_run] = [KVStoreError::InvalidKey, KVStoreError::NotRun].map(BatchResult::Error);
    assert_eq!(results, [BatchResult::DONE, invalid, not_run]);
    assert_eq!(names(&store), ["a"]);
}

#[test]
fn notifications_contain_old_values_and_skip_no_ops() {
    let mut store = store(KVStoreConfig::default());
    let all = store.subscribe_to_changes(None).expect("there are notifications");
    let some = store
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
    let deliveries = taken(&mut store, all);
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
        changes(&taken(&mut store, some))
            .iter()
            .map(|c| c.position.i)
            .collect::<Vec<_>>(),
        [0, 1, 3, 4]
    );
    assert!(store.unsubscribe(all) && !store.unsubscribe(all));
    store.apply(&set("z", "1"));
    assert_eq!(store.take_notification(all), None);
}

#[test]
fn slow_subscribers_learn_how_many_changes_they_missed() {
    let mut store = store(KVStoreConfig {
        notification_buffer_size: 3,
        ..KVStoreConfig::default()
    });
    let slow = store.subscribe_to_changes(None).expect("there are notifications");
    for slot in 1..=8 {
        store.begin_slot(slot, at(slot), Time::ZERO);
        store.apply(&set("k", "x"));
    }
    let deliveries = taken(&mut store, slow);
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
    let slots = |deliveries: &[Queued]| changes(deliveries).iter().map(|c| c.position.slot).collect::<Vec<_>>();
    let known = store
        .subscribe_to_changes(Some(ChangePosition { slot: 3, i: 0 }))
        .expect("there are notifications");
    assert_eq!(slots(&taken(&mut store, known)), [4, 5]);
    let gap = store
        .subscribe_to_changes(Some(ChangePosition { slot: 1, i: 0 }))
        .expect("there are notifications");
    let deliveries = taken(&mut store, gap);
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
    assert_eq!(slots(&taken(&mut store, ahead)), [7]);
}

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
    let watcher = other.subscribe_to_changes(None).expect("there are notifications");
    other.apply(&set("gone", "z"));
    other
        .deserialize_state(&one.serialize_state().expect("bytes"))
        .expect("a snapshot");
    assert_eq!(other.state(), one.state());
    assert_eq!(other.room(), one.room());
    assert_eq!(taken(&mut other, watcher), [Queued::Resync { slot: 4 }]);
    for store in [&mut one, &mut other] {
        store.begin_slot(5, at(200), Time::ZERO);
    }
    assert_eq!(names(&other), ["k"]);
    assert_eq!(other.state(), one.state());
    assert_eq!(changes(&taken(&mut other, watcher)).len(), 1);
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
            assert!(store.deserialize_state(&bytes[..place]).is_err());
        }
        assert_eq!(store.deserialize_state(b"KVS?"), Err(SnapshotError::NoSnapshot));
        assert_eq!(store, before);
        let longer = [bytes.clone(), vec![0]].concat();
        assert!(snapshot_compression || store.deserialize_state(&longer).is_err());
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
    let (long, short) = (
        plain.serialize_state().expect("bytes"),
        compressed.serialize_state().expect("bytes"),
    );
    assert!(short.len() * 2 < long.len(), "{} and {}", short.len(), long.len());
    plain.deserialize_state(&short).expect("a snapshot");
    compressed.deserialize_state(&long).expect("a snapshot");
    assert_eq!(plain.state(), compressed.state());
}

/// M34: two replicas with different clocks, and entries that expire.
#[test]
fn expiration_by_local_clocks_makes_replicas_diverge() {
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
        assert_eq!(one.state() == other.state(), agree);
        assert_eq!(one.is_deterministic(), agree);
    }
}

/// M34: two replicas, one of which serves reads outside the log.
#[test]
fn lru_with_local_reads_makes_replicas_diverge() {
    for (touch, agree) in [(Touch::Logged, true), (Touch::Local, false)] {
        let config = KVStoreConfig {
            max_entries: 2,
            eviction: Eviction::LruLogged,
            touch,
            ..KVStoreConfig::default()
        };
        let [mut one, mut other] = [(); 2].map(|()| store(config));
        for (slot, command) in (1..).zip([set("a", "1"), set("b", "1"), BatchOperation::Size, set("c", "1")]) {
            for store in [&mut one, &mut other] {
                store.begin_slot(slot, at(slot), Time::ZERO);
                store.apply(&command);
            }
            other.read_here(&key("a"));
        }
        assert_eq!(one.state() == other.state(), agree);
        assert_eq!(names(&one) == names(&other), agree);
        assert_eq!(one.is_deterministic(), agree);
    }
}

// ---- random commands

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
struct Plain {
    data: BTreeMap<Key, (Value, Option<Time>)>,
    log_time: Time,
}

impl Plain {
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

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    /// Equal slots lead to equal states, serialized bytes, results and changes, whatever the local clocks show. This
    /// also holds for a replica that starts from a snapshot, and for one that restores its state after every slot.
    #[test]
    fn equal_slots_lead_to_equal_states(log in any_log(), config in any_config(), half in 0..30_usize) {
        let config = Arc::new(config);
        let [mut one, mut other, mut late] = [(); 3].map(|()| KVStoreSMR::new(config.clone()));
        let [watched, also_watched] = [&mut one, &mut other].map(|store| store.subscribe_to_changes(None).unwrap());
        for (number, (ms, batches)) in log.iter().enumerate() {
            let slot = number as u64 + 1;
            if number == half {
                late.deserialize_state(&one.serialize_state().unwrap()).unwrap();
            }
            one.begin_slot(slot, at(*ms), Time::ZERO);
            other.begin_slot(slot, at(*ms), at(1_000_000));
            if number >= half {
                late.begin_slot(slot, at(*ms), at(5));
            }
            for batch in batches {
                let results = one.apply_commands(batch);
                prop_assert_eq!(results.len(), batch.len());
                other.read_here(&key("k0"));
                prop_assert_eq!(&results, &other.apply_commands(batch));
                if number >= half {
                    prop_assert_eq!(&results, &late.apply_commands(batch));
                }
            }
            prop_assert_eq!(one.state(), other.state());
            prop_assert_eq!(one.serialize_state().unwrap(), other.serialize_state().unwrap());
            if number >= half {
                prop_assert_eq!(one.serialize_state().unwrap(), late.serialize_state().unwrap());
                let bytes = late.serialize_state().unwrap();
                late.deserialize_state(&bytes).unwrap();
            }
            prop_assert!(one.size() <= config.max_entries && one.room() <= config.max_memory_bytes);
            let room_now: u64 = one.state().data.iter().map(|(key, entry)| entry_size(key, &entry.value)).sum();
            prop_assert_eq!(one.room(), room_now);
        }
        prop_assert_eq!(taken(&mut one, watched), taken(&mut other, also_watched));
    }

    /// Changes arrive in the order of (slot, i) without gaps, up to the size of the buffer. A client can rebuild the
    /// store from them alone.
    #[test]
    fn notifications_are_ordered_and_complete(log in any_log(), config in any_config()) {
        let mut store = KVStoreSMR::new(config.into());
        let slow = store.subscribe_to_changes(None).unwrap();
        let quick = store.subscribe_to_changes(None).unwrap();
        let mut copy: BTreeMap<Key, Value> = BTreeMap::new();
        let (mut all, mut last) = (0, None);
        for (slot, (ms, batches)) in (1..).zip(&log) {
            let mut follow = |store: &mut KVStoreSMR| -> Result<(), TestCaseError> {
                let mut lagged = false;
                for delivery in taken(store, quick) {
                    let Queued::Change(published) = delivery else {
                        lagged = true;
                        continue;
                    };
                    let position = published.position;
                    prop_assert_eq!(position.slot, slot);
                    let next = match last {
                        Some(ChangePosition { slot: before, i }) if before == slot => i + 1,
                        _ => 0,
                    };
                    prop_assert!(lagged || position.i == next);
                    last = Some(position);
                    match &published.change {
                        ChangeNotification::KeySet { key, value, old_value } => {
                            prop_assert!(lagged || copy.get(key) == old_value.as_ref());
                            copy.insert(key.clone(), value.clone());
                        }
                        ChangeNotification::KeyDeleted { key, old_value } => {
                            prop_assert!(lagged || copy.get(key) == Some(old_value));
                            copy.remove(key);
                        }
                        ChangeNotification::StoreCleared { key_count } => {
                            prop_assert!(lagged || copy.len() as u64 == *key_count);
                            copy.clear();
                        }
                    }
                }
                let now: BTreeMap<Key, Value> =
                    store.state().data.iter().map(|(key, entry)| (key.clone(), entry.value.clone())).collect();
                if lagged {
                    copy = now;
                } else {
                    prop_assert_eq!(&copy, &now);
                }
                Ok(())
            };
            store.begin_slot(slot, at(*ms), Time::ZERO);
            follow(&mut store)?;
            for batch in batches {
                store.apply_commands(batch);
                follow(&mut store)?;
            }
            all += u64::from(store.state().changes);
        }
        let deliveries = taken(&mut store, slow);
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
        let mut plain = Plain::default();
        for (slot, (ms, batches)) in (1..).zip(&log) {
            store.begin_slot(slot, at(*ms), Time::ZERO);
            plain.log_time = plain.log_time.max(at(*ms));
            let now = plain.log_time;
            plain.data.retain(|_, (_, due)| due.is_none_or(|due| due > now));
            for batch in batches {
                let before = store.serialize_state().unwrap();
                let results = store.apply_commands(batch);
                prop_assert_eq!(&results, &plain.batch(batch, &config));
                if results.iter().any(|result| result.error().is_some()) {
                    prop_assert_eq!(store.serialize_state().unwrap(), before);
                }
            }
            let kept: Vec<_> = store.state().data.iter().map(|(key, entry)| (key, &entry.value, entry.due)).collect();
            let expected: Vec<_> = plain.data.iter().map(|(key, (value, due))| (key, value, *due)).collect();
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
