//! The store: its state, and how each command changes it.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, Cause, ChangeNotification, ChangePosition, Commands, KVStoreError, Key,
    OperationOf, PublishedChange, Queued, SubscriptionId, Value,
};
use kvs_process::time::{Span, Time};
use serde::{Deserialize, Serialize};

use super::limits::{self, Index, room};
use super::notifications::NotificationBus;
use super::state::{KVStoreState, ValueEntry};
use crate::storage::smr::{Dates, Eviction, Expiry, KVStoreConfig, Touch};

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

/// Strings in a replicated state machine that also has atomic batches, expiry, subscriptions, metrics and snapshots.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Serialized")]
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

/// The serialized fields of a store. It gets the default configuration, and its index is rebuilt.
#[derive(Deserialize)]
struct Serialized {
    state: KVStoreState,
    bus: NotificationBus,
    metrics: Metrics,
}

impl From<Serialized> for KVStoreSMR {
    fn from(Serialized { state, bus, metrics }: Serialized) -> Self {
        let mut store = Self::default();
        store.set_state(state);
        Self { bus, metrics, ..store }
    }
}

/// The undo log of a batch, with its notifications.
struct Overlay {
    /// The previous entries of changed keys, in the order of the changes.
    before: Vec<(Key, Option<ValueEntry>)>,
    operation_count: u64,
    last_modified: Time,
    changes: Vec<(Cause, ChangeNotification)>,
    metrics: Metrics,
}

impl KVStoreSMR {
    /// An empty store.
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

    /// An empty store with notifications enabled, whatever `config` says.
    pub fn new_with_notifications(config: KVStoreConfig) -> Self {
        Self::new(Arc::new(KVStoreConfig { enable_notifications: true, ..config }))
    }

    /// Begins the next decided slot. `logged` is the time decided with it. `local` is this replica's own clock, which
    /// must not affect the replicated state. Removes expired entries, ordered by expiry time and key. Returns false for
    /// a slot that was begun before.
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
            self.state.created_at = self.date();
        }
        let now = match self.config.expiry {
            Expiry::Log => self.state.log_time,
            Expiry::Local => local,
        };
        while let Some(key) = self.index.first_due(now).cloned() {
            let old = self.put(&key, None);
            debug_assert!(old.is_some(), "the index has only stored keys");
            if let Some(old) = old {
                let change = ChangeNotification::KeyDeleted { key, old_value: old.value };
                self.state.last_modified = self.date();
                self.count(|metrics| metrics.expired += 1);
                self.publish(Cause::Ttl, change);
            }
        }
        true
    }

    /// Executes a command in the current slot.
    pub fn apply<B: Commands>(&mut self, command: &OperationOf<B>) -> BatchResult {
        let mut results = self.apply_all(core::slice::from_ref(command), true);
        debug_assert_eq!(results.len(), 1, "each command has a result");
        results.pop().unwrap_or(BatchResult::NotFound)
    }

    /// Executes a batch in the current slot and returns one result per command. If a command is refused, the batch ends
    /// there. If it is atomic, it is also rolled back.
    pub(super) fn apply_all<B: Commands>(&mut self, commands: &[OperationOf<B>], is_atomic: bool) -> Vec<BatchResult> {
        let mut overlay = Overlay {
            before: Vec::new(),
            operation_count: self.state.operation_count,
            last_modified: self.state.last_modified,
            changes: Vec::new(),
            metrics: self.metrics,
        };
        let mut results = Vec::with_capacity(commands.len());
        for command in commands {
            let result = self.execute(command, &mut overlay);
            let refused = result.error();
            results.push(result);
            if let Some(error) = refused {
                let rest = if is_atomic { KVStoreError::RolledBack } else { KVStoreError::NotRun };
                if is_atomic {
                    results.fill(BatchResult::Error(rest));
                    results.pop();
                    results.push(BatchResult::Error(error));
                    self.roll_back(&mut overlay);
                }
                results.resize(commands.len(), BatchResult::Error(rest));
                self.count(|metrics| {
                    metrics.refused += 1;
                    metrics.rolled_back += u64::from(is_atomic && commands.len() > 1);
                });
                break;
            }
        }
        for (cause, change) in overlay.changes {
            self.publish(cause, change);
        }
        results
    }

    fn roll_back(&mut self, overlay: &mut Overlay) {
        for (key, entry) in overlay.before.drain(..).rev() {
            self.put(&key, entry);
        }
        overlay.changes.clear();
        self.state.operation_count = overlay.operation_count;
        self.state.last_modified = overlay.last_modified;
        self.metrics = overlay.metrics;
    }

    fn execute<B: Commands>(&mut self, command: &OperationOf<B>, overlay: &mut Overlay) -> BatchResult {
        let result = match command {
            OperationOf::Put(key, value) => match self.set_entry(key, value, None, overlay) {
                Ok(()) => BatchResult::DONE,
                Err(error) => return BatchResult::Error(error),
            },
            OperationOf::PutFor(key, value, ttl) => match self.set_entry(key, value, Some(*ttl), overlay) {
                Ok(()) => BatchResult::DONE,
                Err(error) => return BatchResult::Error(error),
            },
            OperationOf::Get(key) => {
                self.touch(key, Some(overlay));
                let found = self.get(key).cloned();
                self.count_read(found.is_some());
                found.map_or(BatchResult::NotFound, BatchResult::success)
            }
            OperationOf::Exists(key) => {
                self.touch(key, Some(overlay));
                let is_there = self.get(key).is_some();
                self.count_read(is_there);
                BatchResult::success(is_there)
            }
            OperationOf::Delete(key) => match self.replace(key, None, overlay) {
                Some(old) => {
                    let change = ChangeNotification::KeyDeleted { key: key.clone(), old_value: old.value };
                    overlay.changes.push((Cause::Client, change));
                    BatchResult::DONE
                }
                None => BatchResult::NotFound,
            },
            OperationOf::ListKeys => BatchResult::Success(BatchData::Keys(self.state.data.keys().cloned().collect())),
            OperationOf::Size => BatchResult::success(self.size()),
            OperationOf::Clear => {
                let key_count = self.size();
                for key in self.state.data.keys().cloned().collect::<Vec<_>>() {
                    self.replace(&key, None, overlay);
                }
                if key_count > 0 {
                    overlay.changes.push((Cause::Client, ChangeNotification::StoreCleared { key_count }));
                }
                BatchResult::DONE
            }
            // Values have no versions in this store, reads of several keys are batches, and `apply_command` turns
            // a compare-and-set into a put.
            OperationOf::Keyless(_)
            | OperationOf::Move(_)
            | OperationOf::PutIf(..)
            | OperationOf::Cas(..)
            | OperationOf::MGet(_)
            | OperationOf::GetAll
            | OperationOf::Batch(_)
            | OperationOf::Transaction(_)
            | OperationOf::Custom(_) => {
                return BatchResult::Error(KVStoreError::Unsupported);
            }
        };
        self.state.operation_count += 1;
        self.count(|metrics| metrics.done += 1);
        result
    }

    fn set_entry(
        &mut self,
        key: &Key,
        value: &Value,
        ttl: Option<Span>,
        overlay: &mut Overlay,
    ) -> Result<(), KVStoreError> {
        limits::admit(&self.config, key, value)?;
        while !self.has_room_for(key, value) {
            // With eviction there is always a victim, because `admit` has checked that the entry fits into an empty
            // store.
            let Some(victim) = self.index.next_to_evict(key).cloned() else { return Err(KVStoreError::StoreFull) };
            if let Some(old) = self.replace(&victim, None, overlay) {
                self.count(|metrics| metrics.evicted += 1);
                let change = ChangeNotification::KeyDeleted { key: victim, old_value: old.value };
                overlay.changes.push((Cause::Evict, change));
            }
        }
        let now = self.current_slot();
        let due = if self.config.key_expiration_enabled { ttl.map(|ttl| self.state.log_time + ttl) } else { None };
        let entry = ValueEntry { value: value.clone(), written: now, touched: now, due };
        let old_value = self.replace(key, Some(entry), overlay).map(|old| old.value);
        let change = ChangeNotification::KeySet { key: key.clone(), value: value.clone(), old_value };
        overlay.changes.push((Cause::Client, change));
        Ok(())
    }

    fn has_room_for(&self, key: &Key, value: &Value) -> bool {
        let old = self.state.data.get(key);
        let entries = self.size() + u64::from(old.is_none());
        let freed = old.map_or(0, |old| room(key, &old.value));
        let taken = (self.index.room - freed).saturating_add(room(key, value));
        entries <= self.config.max_entries && taken <= self.config.max_memory_bytes
    }

    /// Counts a read as a use, for [`Eviction::LruLogged`].
    fn touch(&mut self, key: &Key, overlay: Option<&mut Overlay>) {
        if self.config.eviction != Eviction::LruLogged {
            return;
        }
        let now = self.current_slot();
        let Some(entry) = self.state.data.get(key).filter(|entry| entry.touched != now) else { return };
        let used = Some(ValueEntry { touched: now, ..entry.clone() });
        let before = self.put(key, used);
        if let Some(overlay) = overlay {
            overlay.before.push((key.clone(), before));
        }
    }

    /// Replaces the entry of a key so that the change can be rolled back. Returns the old entry.
    fn replace(&mut self, key: &Key, entry: Option<ValueEntry>, overlay: &mut Overlay) -> Option<ValueEntry> {
        if entry.is_none() && !self.state.data.contains_key(key) {
            return None;
        }
        let old = self.put(key, entry);
        self.state.last_modified = self.date();
        overlay.before.push((key.clone(), old.clone()));
        old
    }

    /// Replaces the entry of a key and keeps the index up to date. All changes of entries go through here.
    fn put(&mut self, key: &Key, entry: Option<ValueEntry>) -> Option<ValueEntry> {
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
        let position = ChangePosition { slot: self.current_slot(), i: self.state.changes };
        self.state.changes = self.state.changes.saturating_add(1);
        let lagged = self.bus.publish(PublishedChange { position, cause, change });
        self.count(|metrics| metrics.lagged += lagged);
    }

    fn count_read(&mut self, found: bool) {
        self.count(|metrics| {
            metrics.hits += u64::from(found);
            metrics.misses += u64::from(!found);
        });
    }

    fn count(&mut self, what: impl FnOnce(&mut Metrics)) {
        if self.config.metrics_enabled {
            what(&mut self.metrics);
        }
    }

    /// Returns the time for `created_at` and `last_modified`.
    fn date(&self) -> Time {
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
        self.index = Index::of(&state, self.config.eviction);
        self.state = state;
        self.bus.jump(ChangePosition { slot: self.current_slot(), i: self.state.changes });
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

    /// Returns the memory use of all entries in bytes, by the formula of [`room`].
    pub fn room(&self) -> u64 {
        self.index.room
    }

    /// Returns when the next entry expires, in log time.
    pub fn next_due(&self) -> Option<Time> {
        self.index.next_due()
    }

    /// Reads a key locally. The value can be stale: only a logged [`BatchOperation::Get`] is linearizable.
    pub fn get(&self, key: &Key) -> Option<&Value> {
        self.state.data.get(key).map(|entry| &entry.value)
    }

    /// Reads a key locally for a client. With [`Touch::Local`], the read counts as a use on this replica only.
    pub fn read_here(&mut self, key: &Key) -> Option<&Value> {
        if self.config.touch == Touch::Local {
            self.touch(key, None);
        }
        self.get(key)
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

    /// Subscribes to all changes after a known position; None: to new changes only. Returns None if notifications are
    /// disabled.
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

    /// Returns the next delivery for a subscriber, if there is one.
    pub fn take_notification(&mut self, id: SubscriptionId) -> Option<Queued> {
        self.bus.take(id)
    }

    /// Returns the notification bus.
    pub fn bus(&self) -> &NotificationBus {
        &self.bus
    }
}
