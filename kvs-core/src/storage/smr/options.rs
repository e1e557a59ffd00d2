//! The options of the key-value store for state machine replication.
//!
//! Options in the group `STORE` set limits and enable features. The one in `SAFETY` can switch on a typical mistake
//! to show its consequences. The doc comments of the options are shown to users.

use kvs_process::options::{Condition, SAFETY, STORE, choices, options};

const NOTIFICATIONS: &[Condition] = &[Condition::Is("notifications", "on")];

options! {
    /// The configuration of a replicated store. All replicas must have the same.
    #[derive(Copy)]
    pub struct KVStoreConfig {
        /// How many keys the store can hold. When it is full, it refuses new keys or drops old ones.
        #[option(STORE.named("max-entries", "Maximum keys").between(1, 1_000_000))]
        pub max_entries: u64 = 10_000,
        /// How many bytes the store can hold. Each entry counts as the size of its key and value, plus 48 bytes.
        // `entry_size` in `limits.rs` computes the size of an entry.
        #[option(STORE.named("max-memory", "Maximum bytes").between(64, 16_777_216))]
        pub max_memory_bytes: u64 = 1 << 20,
        /// The maximum size of a value, in bytes.
        #[option(STORE.named("max-value", "Maximum value size").between(1, 1_024))]
        pub max_value_bytes: u64 = 1_024,
        /// What the store does when it is full: refuse new values, or drop old ones to make room. All replicas drop the
        /// same values.
        #[option(STORE.named("eviction", "When the store is full"))]
        pub eviction: Eviction = Eviction::None,
        /// On: a put can say how long its value is kept. Off: values never expire.
        #[option(STORE.named("expiration", "Expiration"))]
        pub key_expiration_enabled: bool = true,
        /// On: clients can subscribe to changes.
        #[option(STORE.named("notifications", "Notifications"))]
        pub enable_notifications: bool = true,
        /// How many changes are kept for a slow subscriber. When there are more, the oldest are dropped and the
        /// subscriber is told how many it missed.
        #[option(STORE.named("notification-buffer", "Notification buffer").between(1, 1_000).only_with(NOTIFICATIONS))]
        pub notification_buffer_size: u32 = 64,
        /// On: snapshots are compressed, so they take less disk space and bandwidth.
        #[option(STORE.named("snapshot-compression", "Compressed snapshots"))]
        pub snapshot_compression: bool = false,
        /// On: each replica counts its operations. The inspector shows the counts.
        #[option(STORE.named("metrics", "Metrics"))]
        pub metrics_enabled: bool = true,
        /// Which clock gives a value its timestamps: the time in the log, which all replicas share, or each replica's
        /// own clock, which makes replicas diverge.
        #[option(SAFETY.named("dates", "Values are dated by"))]
        pub dates: Dates = Dates::Log,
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
    /// The clock for the state's creation and modification times.
    pub enum Dates {
        /// The log time, which is the same at all replicas.
        Log = ("log", "Time in the log"),
        /// The replica's own clock. Makes replicas diverge.
        Local = ("local", "Each replica's clock"),
    }
}
