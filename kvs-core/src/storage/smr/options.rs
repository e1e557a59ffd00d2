//! The options of the key-value store for state machine replication.
//!
//! Options in the group `STORE` set limits and enable features. Those in `SAFETY` default to the correct behavior, and
//! can switch on a typical mistake to show its consequences. The doc comments of the options are shown to users.

use kvs_process::options::{Condition, SAFETY, STORE, choices, options};

// Conditions for options that only have an effect when other options have certain values.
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
        /// Which clock decides when a value expires: the time in the log, which all replicas share, or each replica's
        /// own clock, which makes replicas diverge.
        #[option(SAFETY.named("expiry", "Values expire by").only_with(EXPIRATION))]
        pub expiry: Expiry = Expiry::Log,
        /// Which reads mark a key as recently used: only those in the log, or local reads too. Counting local reads
        /// makes replicas diverge.
        #[option(SAFETY.named("touches", "Reads that count as use").only_with(LOCAL_USES))]
        pub touch: Touch = Touch::Logged,
        /// Which clock gives a value its timestamps: the time in the log, which all replicas share, or each replica's
        /// own clock, which makes replicas diverge.
        #[option(SAFETY.named("dates", "Values are dated by"))]
        pub dates: Dates = Dates::Log,
        /// What happens when a command in a batch fails. Roll back: the whole batch is undone. Stop: the batch ends
        /// there, and its earlier changes remain.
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
