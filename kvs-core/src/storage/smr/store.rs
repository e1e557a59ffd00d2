//! [`KVStoreSMR`], and how each command changes it. Commands arrive in *slots*, the positions of the replicated log.
//!
//! Every command runs as part of a batch. It changes the entries in place, and records what it has replaced in an
//! [`UndoLog`], so that the batch can be rolled back if a later command is refused. Notifications are held back until
//! the batch ends, so subscribers never see a change that is rolled back.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, Cause, ChangeNotification, ChangePosition, Commands, KVStoreError, Key,
    OperationOf, PublishedChange, Queued, SubscriptionId, Value,
};
use kvs_process::time::{Span, Time};
use serde::{Deserialize, Serialize};

use super::limits::{self, Index, entry_size};
use super::notifications::NotificationBus;
use super::state::{KVStoreState, ValueEntry};
use super::{Dates, Eviction, KVStoreConfig};

/// Counters of one replica. They are not part of the replicated state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Metrics {
    /// Executed commands.
    pub done: u64,
    /// Refused commands.
    pub refused: u64,
    /// Batches of several commands that were rolled back.
    pub rolled_back: u64,
    /// Reads that found a value.
    pub hits: u64,
    /// Reads that found no value.
    pub misses: u64,
    /// Expired entries.
    pub expired: u64,
    /// Evicted entries.
    pub evicted: u64,
    /// Changes that slow subscribers have lost.
    pub lagged: u64,
}

/// A key-value store of strings for state machine replication (SMR), with atomic batches, expiry, subscriptions,
/// metrics and snapshots.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "SerializedStore")]
pub struct KVStoreSMR {
    #[serde(skip)]
    pub(super) config: Arc<KVStoreConfig>,
    pub(super) state: KVStoreState,
    #[serde(skip)]
    index: Index,
    bus: NotificationBus,
    metrics: Metrics,
    /// The replica's own clock when the current slot began.
    #[serde(skip)]
    local_time: Time,
}

impl Default for KVStoreSMR {
    fn default() -> Self {
        Self::new(Arc::default())
    }
}

/// The serialized fields of a store. A deserialized store gets the default configuration and rebuilds its index.
#[derive(Deserialize)]
struct SerializedStore {
    state: KVStoreState,
    bus: NotificationBus,
    metrics: Metrics,
}

impl From<SerializedStore> for KVStoreSMR {
    fn from(SerializedStore { state, bus, metrics }: SerializedStore) -> Self {
        let mut store = Self::default();
        store.set_state(state);
        Self { bus, metrics, ..store }
    }
}

/// The state needed to roll back a batch, and the notifications that are held back until the batch ends.
struct UndoLog {
    /// The previous entries of changed keys, in the order of the changes.
    old_entries: Vec<(Key, Option<ValueEntry>)>,
    operation_count: u64,
    last_modified: Time,
    /// The notifications to publish when the batch ends.
    notifications: Vec<(Cause, ChangeNotification)>,
    metrics: Metrics,
}

impl KVStoreSMR {
    /// Creates an empty store.
    pub fn new(config: Arc<KVStoreConfig>) -> Self {
        let bus = NotificationBus::new(config.enable_notifications, config.notification_buffer_size);
        Self {
            config,
            state: KVStoreState::default(),
            index: Index::default(),
            bus,
            metrics: Metrics::default(),
            local_time: Time::ZERO,
        }
    }

    /// Creates an empty store with notifications enabled, whatever `config` says.
    pub fn new_with_notifications(config: KVStoreConfig) -> Self {
        Self::new(Arc::new(KVStoreConfig {
            enable_notifications: true,
            ..config
        }))
    }

    /// Begins the next decided slot of the log, and removes expired entries in order of expiry time and key. Returns
    /// false if the slot was begun before.
    ///
    /// `logged` is the time recorded in the slot. `local` is the time on this replica's own clock, which must not
    /// affect the replicated state.
    pub fn begin_slot(&mut self, slot: u64, logged: Time, local: Time) -> bool {
        if self.state.slot.is_some_and(|last| slot <= last) {
            return false;
        }

        let is_first = self.state.slot.is_none();
        self.local_time = local;
        self.state.slot = Some(slot);
        self.state.changes = 0;
        self.state.log_time = self.state.log_time.max(logged);
        if is_first {
            self.state.created_at = self.timestamp();
        }

        self.remove_expired();
        true
    }

    fn remove_expired(&mut self) {
        while let Some(key) = self.index.first_expired(self.state.log_time).cloned() {
            let old = self.swap_entry(&key, None);
            debug_assert!(old.is_some(), "the index has only stored keys");
            if let Some(old) = old {
                let change = ChangeNotification::KeyDeleted {
                    key,
                    old_value: old.value,
                };
                self.state.last_modified = self.timestamp();
                self.update_metrics(|metrics| metrics.expired += 1);
                self.publish(Cause::Ttl, change);
            }
        }
    }

    /// Executes a command in the current slot.
    pub fn apply<B: Commands>(&mut self, command: &OperationOf<B>) -> BatchResult {
        let mut results = self.apply_all(core::slice::from_ref(command));
        debug_assert_eq!(results.len(), 1, "each command has a result");
        results.pop().unwrap_or(BatchResult::NotFound)
    }

    /// Executes a batch in the current slot and returns one result per command. If a command is refused, the whole
    /// batch is rolled back.
    pub(super) fn apply_all<B: Commands>(&mut self, commands: &[OperationOf<B>]) -> Vec<BatchResult> {
        let mut undo = UndoLog {
            old_entries: Vec::new(),
            operation_count: self.state.operation_count,
            last_modified: self.state.last_modified,
            notifications: Vec::new(),
            metrics: self.metrics,
        };

        let mut results = Vec::with_capacity(commands.len());
        for command in commands {
            match self.execute(command, &mut undo) {
                Ok(result) => results.push(result),
                Err(error) => {
                    self.abort_batch(commands.len(), undo);
                    return aborted_results(commands.len(), results.len(), error);
                }
            }
        }

        for (cause, change) in undo.notifications {
            self.publish(cause, change);
        }
        results
    }

    /// Rolls back a batch in which a command was refused.
    fn abort_batch(&mut self, batch_len: usize, undo: UndoLog) {
        for (key, entry) in undo.old_entries.into_iter().rev() {
            self.swap_entry(&key, entry);
        }
        self.state.operation_count = undo.operation_count;
        self.state.last_modified = undo.last_modified;
        self.metrics = undo.metrics;

        self.update_metrics(|metrics| metrics.refused += 1);
        if batch_len > 1 {
            self.update_metrics(|metrics| metrics.rolled_back += 1);
        }
    }

    fn execute<B: Commands>(
        &mut self,
        command: &OperationOf<B>,
        undo: &mut UndoLog,
    ) -> Result<BatchResult, KVStoreError> {
        let result = match command {
            OperationOf::Put(key, value) => {
                self.put(key, value, None, undo)?;
                BatchResult::DONE
            }
            OperationOf::PutFor(key, value, ttl) => {
                self.put(key, value, Some(*ttl), undo)?;
                BatchResult::DONE
            }
            OperationOf::Get(key) => {
                self.touch(key, undo);
                let found = self.get(key).cloned();
                self.count_read(found.is_some());
                found.map_or(BatchResult::NotFound, BatchResult::success)
            }
            OperationOf::Exists(key) => {
                self.touch(key, undo);
                let exists = self.get(key).is_some();
                self.count_read(exists);
                BatchResult::success(exists)
            }
            OperationOf::Delete(key) => match self.swap_with_undo(key, None, undo) {
                Some(old) => {
                    let change = ChangeNotification::KeyDeleted {
                        key: key.clone(),
                        old_value: old.value,
                    };
                    undo.notifications.push((Cause::Client, change));
                    BatchResult::DONE
                }
                None => BatchResult::NotFound,
            },
            OperationOf::ListKeys => BatchResult::Success(BatchData::Keys(self.state.data.keys().cloned().collect())),
            OperationOf::Size => BatchResult::success(self.size()),
            OperationOf::Clear => {
                self.clear(undo);
                BatchResult::DONE
            }
            // These can't be part of a batch. On their own, `Cas`, `MGet`, `GetAll` and `Batch` do work, because
            // `apply_command` translates them into the commands above.
            OperationOf::Keyless(_)
            | OperationOf::Move(_)
            | OperationOf::PutIf(..)
            | OperationOf::Cas(..)
            | OperationOf::MGet(_)
            | OperationOf::GetAll
            | OperationOf::Batch(_)
            | OperationOf::Transaction(_)
            | OperationOf::Custom(_) => return Err(KVStoreError::Unsupported),
        };

        self.state.operation_count += 1;
        self.update_metrics(|metrics| metrics.done += 1);
        Ok(result)
    }

    fn clear(&mut self, undo: &mut UndoLog) {
        let key_count = self.size();
        for key in self.state.data.keys().cloned().collect::<Vec<_>>() {
            self.swap_with_undo(&key, None, undo);
        }
        if key_count > 0 {
            undo.notifications
                .push((Cause::Client, ChangeNotification::StoreCleared { key_count }));
        }
    }

    /// Stores a value, and evicts other entries if the store is full.
    fn put(&mut self, key: &Key, value: &Value, ttl: Option<Span>, undo: &mut UndoLog) -> Result<(), KVStoreError> {
        limits::check_entry(&self.config, key, value)?;
        while !self.has_room_for(key, value) {
            // This only fails if eviction is off: `check_entry` has verified that the entry fits into an empty store.
            let Some(evicted) = self.index.next_to_evict(key).cloned() else {
                return Err(KVStoreError::StoreFull);
            };
            if let Some(old) = self.swap_with_undo(&evicted, None, undo) {
                self.update_metrics(|metrics| metrics.evicted += 1);
                let change = ChangeNotification::KeyDeleted {
                    key: evicted,
                    old_value: old.value,
                };
                undo.notifications.push((Cause::Evict, change));
            }
        }

        let slot = self.current_slot();
        let due = if self.config.key_expiration_enabled {
            ttl.map(|ttl| self.state.log_time + ttl)
        } else {
            None
        };
        let entry = ValueEntry {
            value: value.clone(),
            written: slot,
            touched: slot,
            due,
        };
        let old_value = self.swap_with_undo(key, Some(entry), undo).map(|old| old.value);
        let change = ChangeNotification::KeySet {
            key: key.clone(),
            value: value.clone(),
            old_value,
        };
        undo.notifications.push((Cause::Client, change));
        Ok(())
    }

    fn has_room_for(&self, key: &Key, value: &Value) -> bool {
        let old = self.state.data.get(key);
        let new_count = if old.is_some() { self.size() } else { self.size() + 1 };
        let freed_bytes = old.map_or(0, |old| entry_size(key, &old.value));
        let new_bytes = (self.index.used_bytes - freed_bytes).saturating_add(entry_size(key, value));
        new_count <= self.config.max_entries && new_bytes <= self.config.max_memory_bytes
    }

    /// Marks a key as recently used, so that [`Eviction::LruLogged`] evicts it later.
    fn touch(&mut self, key: &Key, undo: &mut UndoLog) {
        if self.config.eviction != Eviction::LruLogged {
            return;
        }
        let slot = self.current_slot();
        let Some(entry) = self.state.data.get(key).filter(|entry| entry.touched != slot) else {
            return;
        };
        let used = Some(ValueEntry {
            touched: slot,
            ..entry.clone()
        });
        let before = self.swap_entry(key, used);
        undo.old_entries.push((key.clone(), before));
    }

    /// Replaces the entry of a key so that the change can be rolled back. Returns the old entry.
    fn swap_with_undo(&mut self, key: &Key, entry: Option<ValueEntry>, undo: &mut UndoLog) -> Option<ValueEntry> {
        if entry.is_none() && !self.state.data.contains_key(key) {
            return None;
        }
        let old = self.swap_entry(key, entry);
        self.state.last_modified = self.timestamp();
        undo.old_entries.push((key.clone(), old.clone()));
        old
    }

    /// Replaces the entry of a key and keeps the index up to date. All changes of entries go through here.
    fn swap_entry(&mut self, key: &Key, entry: Option<ValueEntry>) -> Option<ValueEntry> {
        let eviction = self.config.eviction;
        let old = self.state.data.remove(key);
        if let Some(old) = &old {
            self.index.remove(key, old, eviction);
        }
        if let Some(new) = entry {
            self.index.insert(key, &new, eviction);
            self.state.data.insert(key.clone(), new);
        }
        old
    }

    fn publish(&mut self, cause: Cause, change: ChangeNotification) {
        let position = ChangePosition {
            slot: self.current_slot(),
            i: self.state.changes,
        };
        self.state.changes = self.state.changes.saturating_add(1);
        let lagged = self.bus.publish(PublishedChange {
            position,
            cause,
            change,
        });
        self.update_metrics(|metrics| metrics.lagged += lagged);
    }

    fn count_read(&mut self, found: bool) {
        self.update_metrics(|metrics| {
            if found {
                metrics.hits += 1;
            } else {
                metrics.misses += 1;
            }
        });
    }

    fn update_metrics(&mut self, update: impl FnOnce(&mut Metrics)) {
        if self.config.metrics_enabled {
            update(&mut self.metrics);
        }
    }

    /// Returns the time for `created_at` and `last_modified`.
    fn timestamp(&self) -> Time {
        match self.config.dates {
            Dates::Log => self.state.log_time,
            Dates::Local => self.local_time,
        }
    }

    pub(crate) fn current_slot(&self) -> u64 {
        self.state.slot.unwrap_or(0)
    }

    /// Replaces the whole state. Subscribers are told to read the store again.
    pub fn set_state(&mut self, state: KVStoreState) {
        self.index = Index::new(&state, self.config.eviction);
        self.state = state;
        self.bus.skip_to(ChangePosition {
            slot: self.current_slot(),
            i: self.state.changes,
        });
    }

    /// Returns the replicated state.
    pub fn state(&self) -> &KVStoreState {
        &self.state
    }

    /// Returns the configuration.
    pub fn config(&self) -> &KVStoreConfig {
        &self.config
    }

    /// Returns the counters of this replica.
    pub fn metrics(&self) -> Metrics {
        self.metrics
    }

    /// Returns the memory use of all entries in bytes, by the formula of [`entry_size`].
    pub fn room(&self) -> u64 {
        self.index.used_bytes
    }

    /// Returns when the next entry expires, in log time.
    pub fn next_due(&self) -> Option<Time> {
        self.index.next_due()
    }

    /// Reads a key locally. The value can be stale: only a logged [`BatchOperation::Get`] is linearizable.
    pub fn get(&self, key: &Key) -> Option<&Value> {
        self.state.data.get(key).map(|entry| &entry.value)
    }

    /// Returns the number of keys.
    pub fn size(&self) -> u64 {
        self.state.data.len() as u64
    }

    /// Executes a [`BatchOperation::Put`] in the current slot.
    pub fn set(&mut self, key: Key, value: Value) -> BatchResult {
        self.apply(&BatchOperation::Put(key, value))
    }

    /// Executes a [`BatchOperation::Delete`] in the current slot.
    pub fn delete(&mut self, key: Key) -> BatchResult {
        self.apply(&BatchOperation::Delete(key))
    }

    /// Subscribes to changes of all keys. If `after` is given, the changes since that position are delivered first.
    /// Returns None if notifications are disabled.
    pub fn subscribe_to_changes(&mut self, after: Option<ChangePosition>) -> Option<SubscriptionId> {
        self.bus.subscribe("", after)
    }

    /// Subscribes to changes of keys with a prefix; see [`subscribe_to_changes`](Self::subscribe_to_changes).
    pub fn subscribe_to_prefix(&mut self, prefix: &str, after: Option<ChangePosition>) -> Option<SubscriptionId> {
        self.bus.subscribe(prefix, after)
    }

    /// Ends a subscription. Returns false if it does not exist.
    pub fn unsubscribe(&mut self, id: SubscriptionId) -> bool {
        self.bus.unsubscribe(id)
    }

    /// Returns the next notification for a subscriber, if there is one.
    pub fn take_notification(&mut self, id: SubscriptionId) -> Option<Queued> {
        self.bus.take(id)
    }

    /// Returns the notification bus.
    pub fn bus(&self) -> &NotificationBus {
        &self.bus
    }
}

/// Returns a result for each command of an aborted batch. The refused command gets `error`, so that the client can see
/// what went wrong.
fn aborted_results(batch_len: usize, refused_index: usize, error: KVStoreError) -> Vec<BatchResult> {
    let mut results = vec![BatchResult::Error(KVStoreError::RolledBack); batch_len];
    results[refused_index] = BatchResult::Error(error);
    results
}
