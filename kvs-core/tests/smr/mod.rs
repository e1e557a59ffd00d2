//! The storage of the replicated state machine: equal slots lead to equal states, serialized bytes and notifications,
//! and batches are atomic.

mod batches;
mod commands;
mod determinism;
mod eviction;
mod expiration;
mod limits;
mod mirror;
mod model;
mod notifications;
mod reference_model;
mod slots;
mod snapshots;
mod strategies;

use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR};
use kvs_process::model::{BatchOperation, Key, PublishedChange, Queued, SubscriptionId, Value};
use kvs_process::time::{Span, Time};

fn key(name: &str) -> Key {
    Key::new(name).expect("short")
}

fn value(text: &str) -> Value {
    Value::new(text).expect("short")
}

fn set(name: &str, text: &str) -> BatchOperation {
    BatchOperation::Put(key(name), value(text))
}

fn set_with_ttl(name: &str, text: &str, ms: u64) -> BatchOperation {
    BatchOperation::PutFor(key(name), value(text), Span::from_ms(ms))
}

fn store(config: KVStoreConfig) -> KVStoreSMR {
    KVStoreSMR::new(config.into())
}

fn at_ms(ms: u64) -> Time {
    Time::ZERO + Span::from_ms(ms)
}

/// Begins a slot of the log on a replica whose own clock stands still.
fn begin_slot(store: &mut KVStoreSMR, slot: u64, log_time: Time) {
    store.begin_slot(slot, log_time, Time::ZERO);
}

fn stored_keys(store: &KVStoreSMR) -> Vec<&str> {
    store.state().data.keys().map(Key::as_str).collect()
}

fn subscribe(store: &mut KVStoreSMR) -> SubscriptionId {
    store.subscribe_to_changes(None).expect("there are notifications")
}

/// Takes all pending notifications of a subscriber.
fn take_notifications(store: &mut KVStoreSMR, id: SubscriptionId) -> Vec<Queued> {
    std::iter::from_fn(|| store.take_notification(id)).collect()
}

fn changes(deliveries: &[Queued]) -> Vec<PublishedChange> {
    let change = |delivery: &Queued| match delivery {
        Queued::Change(published) => (**published).clone(),
        other => panic!("{other:?} is no change"),
    };
    deliveries.iter().map(change).collect()
}
