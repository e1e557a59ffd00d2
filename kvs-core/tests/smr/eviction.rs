//! Size limits, and the entries that a full store evicts.

use kvs_core::storage::smr::{ENTRY_OVERHEAD, Eviction, KVStoreConfig, Touch, entry_size};
use kvs_process::model::{BatchOperation, BatchResult, Cause, KVStoreError};
use kvs_process::time::Time;

use super::{at, changes, key, names, set, store, subscribe, take_notifications, value};

#[test]
fn size_limits_are_enforced() {
    let two = entry_size(&key("a"), &value("1")) + entry_size(&key("bb"), &value("22"));
    assert_eq!(two, 2 + 4 + 2 * ENTRY_OVERHEAD, "keys and values count by their bytes");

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
    let all = subscribe(&mut store);
    store.begin_slot(2, at(2), Time::ZERO);
    assert_eq!(store.apply(&set("a", &"x".repeat(50))), BatchResult::DONE);
    assert_eq!(names(&store), ["a"]);

    let deliveries = take_notifications(&mut store, all);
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

/// Two replicas, one of which serves reads outside the log.
#[test]
fn replicas_agree_only_if_lru_ignores_local_reads() {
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

        assert_eq!(one.state() == other.state(), agree, "{touch:?}");
        assert_eq!(names(&one) == names(&other), agree, "{touch:?}");
        assert_eq!(one.is_deterministic(), agree, "{touch:?}");
    }
}
