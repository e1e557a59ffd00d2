//! The part of the store that is identical on all replicas, and that snapshots contain.

use kvs_process::data::SortedMap;
use kvs_process::model::{Key, Value};
use kvs_process::time::Time;
use serde::{Deserialize, Serialize};

/// The replicated state. It depends only on the decided slots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KVStoreState {
    /// The entries, in key order.
    pub data: SortedMap<Key, ValueEntry>,
    /// The number of executed commands.
    pub operation_count: u64,
    /// The log time at the first slot.
    pub created_at: Time,
    /// The log time at the last change.
    pub last_modified: Time,
    /// The log time: the latest time recorded in any slot so far. It never decreases.
    pub log_time: Time,
    /// The last slot that was begun; None before the first.
    pub slot: Option<u64>,
    /// The number of changes made so far in the current slot. It is used to number the slot's notifications.
    pub changes: u32,
}

/// A value with its metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ValueEntry {
    /// The value that the client stored.
    pub value: Value,
    /// The slot in which the value was written.
    pub written: u64,
    /// The last slot that used the entry, for [`Eviction::LruLogged`](super::Eviction::LruLogged).
    pub touched: u64,
    /// When the entry expires, in log time.
    pub due: Option<Time>,
}
