//! The state machine executes the log slot by slot. Each slot has a number and a timestamp, the log time.

use kvs_core::storage::smr::KVStoreConfig;
use kvs_process::time::Time;

use super::{at_ms, set, store};

/// The replica's own clock, which must not matter.
const LOCAL_TIME: Time = Time::ZERO;

#[test]
fn repeated_or_earlier_slot_is_refused() {
    let mut store = store(KVStoreConfig::default());
    assert!(store.begin_slot(3, at_ms(50), LOCAL_TIME));

    assert!(!store.begin_slot(3, at_ms(60), LOCAL_TIME));
    assert!(!store.begin_slot(2, at_ms(60), LOCAL_TIME));

    assert_eq!(store.state().log_time, at_ms(50), "a refused slot has no effect");
}

#[test]
fn log_time_never_decreases() {
    let mut store = store(KVStoreConfig::default());
    store.begin_slot(3, at_ms(50), LOCAL_TIME);

    assert!(store.begin_slot(4, at_ms(20), LOCAL_TIME));

    assert_eq!(store.state().log_time, at_ms(50));
}

#[test]
fn timestamps_of_the_store_come_from_the_log() {
    let mut store = store(KVStoreConfig::default());

    store.begin_slot(1, at_ms(5), LOCAL_TIME);
    store.apply(&set("k", "x"));

    assert_eq!(store.state().created_at, at_ms(5));
    assert_eq!(store.state().last_modified, at_ms(5));
}
