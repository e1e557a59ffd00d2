//! The limits of a store, and its eviction order. Memory use is computed by a formula, not measured, so that all
//! replicas refuse the same writes.

use super::state::{KVStoreState, ValueEntry};
use crate::command::KVStoreError;
use crate::op::{Key, Value};
use crate::options::{Condition, SAFETY, STORE, choices, options};
use crate::sorted::SortedSet;
use crate::time::Time;

/// The memory that an entry uses in addition to its key and value, in bytes.
pub const ENTRY_OVERHEAD: u64 = 48;

const NOTIFICATIONS: &[Condition] = &[Condition::Is("notifications", "on")];
const EXPIRATION: &[Condition] = &[Condition::Is("expiration", "on")];
const LOCAL_USES: &[Condition] = &[Condition::Is("eviction", "lru"), Condition::Is("reads", "local")];

options! {
    /// The configuration of a replicated store. All replicas must have the same.
    #[derive(Copy)]
    pub struct KVStoreConfig {
        /// How many keys the store can hold. When it is full, it refuses new keys or drops old ones.
        #[option(STORE.named("max-entries", "Maximum keys").between(1, 1_000_000))]
        pub max_entries: u64 = 10_000,
        /// How much space all entries may take: the bytes of key and value, plus 48 for each entry.
        // See `room`.
        #[option(STORE.named("max-memory", "Maximum bytes").between(64, 16_777_216))]
        pub max_memory_bytes: u64 = 1 << 20,
        /// How many bytes a value may have.
        #[option(STORE.named("max-value", "Maximum value size").between(1, 1_024))]
        pub max_value_bytes: u64 = 1_024,
        /// It refuses new values, or drops old ones to make room. All replicas drop the same ones.
        #[option(STORE.named("eviction", "When the store is full"))]
        pub eviction: Eviction = Eviction::None,
        /// On: a put can say how long its value is kept. Off: values never expire.
        #[option(STORE.named("expiration", "Expiration"))]
        pub key_expiration_enabled: bool = true,
        /// On: clients can subscribe to changes.
        #[option(STORE.named("notifications", "Notifications"))]
        pub enable_notifications: bool = true,
        /// How many changes are kept for a slow subscriber. When there are more, the oldest are dropped and the
        /// subscriber is told how many.
        #[option(STORE.named("notification-buffer", "Notification buffer").between(1, 1_000).only_with(NOTIFICATIONS))]
        pub notification_buffer_size: u32 = 64,
        /// On: snapshots take less space on disks and links.
        #[option(STORE.named("snapshot-compression", "Compressed snapshots"))]
        pub snapshot_compression: bool = false,
        /// On: each replica counts its operations. The inspector shows the counts.
        #[option(STORE.named("metrics", "Metrics"))]
        pub metrics_enabled: bool = true,
        /// The time in the log, which all replicas share; or each replica's own clock, which makes replicas differ.
        #[option(SAFETY.named("expiry", "Values expire by").only_with(EXPIRATION))]
        pub expiry: Expiry = Expiry::Log,
        /// Only reads in the log; or also reads that one replica answers alone, which makes replicas differ.
        // Matters with `Eviction::LruLogged`.
        #[option(SAFETY.named("touches", "Reads that count as use").only_with(LOCAL_USES))]
        pub touch: Touch = Touch::Logged,
        /// The time in the log, which all replicas share; or each replica's own clock, which makes replicas differ.
        #[option(SAFETY.named("dates", "Values are dated by"))]
        pub dates: Dates = Dates::Log,
        /// Roll back: the batch changes nothing. Stop: the changes before the failed command stay.
        #[option(SAFETY.named("batches", "A failed batch"))]
        pub batches: Batches = Batches::Atomic,
    }
}

choices! {
    /// Which entry is evicted when the store is full. Entries are evicted when a command is applied; ties are broken by
    /// key.
    pub enum Eviction {
        /// No entry: a write that does not fit is refused.
        None = ("none", "Refuse"),
        /// The entry with the oldest write.
        OldestWrite = ("oldest-write", "Drop the oldest write"),
        /// The least recently used entry, by log slot.
        LruLogged = ("lru", "Drop the least recently used"),
    }
}

choices! {
    /// The clock that decides whether a value has expired.
    pub enum Expiry {
        /// The log time, which is the same at all replicas.
        Log = ("log", "Time in the log"),
        /// The replica's own clock. Makes replicas diverge.
        Local = ("local", "Each replica's clock"),
    }
}

choices! {
    /// Which reads count as a use.
    pub enum Touch {
        /// Only reads in the log.
        Logged = ("logged", "Reads in the log"),
        /// Local reads too. Makes replicas diverge.
        Local = ("local", "All"),
    }
}

choices! {
    /// The clock for the state's creation and modification times.
    pub enum Dates {
        /// The log time, which is the same at all replicas.
        Log = ("log", "Time in the log"),
        /// The replica's own clock. Makes replicas diverge.
        Local = ("local", "Each replica's clock"),
    }
}

choices! {
    /// What happens to a batch when one of its commands is refused.
    pub enum Batches {
        /// The whole batch is rolled back.
        Atomic = ("atomic", "Roll back"),
        /// The batch stops there. Earlier commands keep their effect.
        StopAtError = ("stop-at-error", "Stop"),
    }
}

/// Returns the memory that an entry uses, in bytes: its key, its value and [`ENTRY_OVERHEAD`].
pub fn room(key: &Key, value: &Value) -> u64 {
    (key.as_str().len() as u64).saturating_add(value.as_str().len() as u64).saturating_add(ENTRY_OVERHEAD)
}

impl KVStoreConfig {
    /// Checks the limits that do not depend on the store's content.
    pub(super) fn admit(&self, key: &Key, value: &Value) -> Result<(), KVStoreError> {
        if key.as_str().is_empty() {
            return Err(KVStoreError::InvalidKey);
        }
        if value.as_str().len() as u64 > self.max_value_bytes {
            return Err(KVStoreError::ValueTooLarge);
        }
        if self.max_entries == 0 || room(key, value) > self.max_memory_bytes {
            return Err(KVStoreError::StoreFull);
        }
        Ok(())
    }
}

/// Data derived from the entries: their memory use, their expiry order and their eviction order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Index {
    pub(super) room: u64,
    due: SortedSet<(Time, Key)>,
    order: SortedSet<(u64, Key)>,
}

impl Index {
    pub(super) fn of(state: &KVStoreState, eviction: Eviction) -> Self {
        let mut index = Self::default();
        for (key, entry) in &state.data {
            index.insert(key, entry, eviction);
        }
        index
    }

    pub(super) fn insert(&mut self, key: &Key, entry: &ValueEntry, eviction: Eviction) {
        self.room = self.room.saturating_add(room(key, &entry.value));
        self.due.extend(entry.due.map(|due| (due, key.clone())));
        self.order.extend(entry.rank(eviction).map(|rank| (rank, key.clone())));
    }

    pub(super) fn remove(&mut self, key: &Key, entry: &ValueEntry, eviction: Eviction) {
        self.room = self.room.saturating_sub(room(key, &entry.value));
        if let Some(due) = entry.due {
            self.due.remove(&(due, key.clone()));
        }
        if let Some(rank) = entry.rank(eviction) {
            self.order.remove(&(rank, key.clone()));
        }
    }

    /// Returns the key that expired first, if any has expired by `now`.
    pub(super) fn first_due(&self, now: Time) -> Option<&Key> {
        self.due.first().filter(|(due, _)| *due <= now).map(|(_, key)| key)
    }

    pub(super) fn next_due(&self) -> Option<Time> {
        self.due.first().map(|(due, _)| *due)
    }

    /// Returns the next key to evict, other than `kept`.
    pub(super) fn next_to_evict(&self, kept: &Key) -> Option<&Key> {
        self.order.iter().map(|(_, key)| key).find(|key| *key != kept)
    }
}

impl ValueEntry {
    /// Returns the slot by which the entry is ordered for eviction.
    fn rank(&self, eviction: Eviction) -> Option<u64> {
        match eviction {
            Eviction::None => None,
            Eviction::OldestWrite => Some(self.written),
            Eviction::LruLogged => Some(self.touched),
        }
    }
}
