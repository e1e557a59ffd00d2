//! What a store without eviction must do, written as simply as possible.

use std::collections::BTreeMap;

use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR, entry_size};
use kvs_process::model::{BatchData, BatchOperation, BatchResult, KVStoreError, Key, Value};
use kvs_process::time::Time;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Entry {
    value: Value,
    /// When the entry expires.
    due: Option<Time>,
}

/// A map that rolls a batch back by restoring a copy of itself.
pub(super) struct Model {
    pub(super) config: KVStoreConfig,
    pub(super) data: BTreeMap<Key, Entry>,
    pub(super) log_time: Time,
}

impl Model {
    pub(super) fn begin_slot(&mut self, time: Time) {
        let now = self.log_time.max(time);
        self.log_time = now;
        self.data.retain(|_, entry| entry.due.is_none_or(|due| due > now));
    }

    pub(super) fn apply_commands(&mut self, commands: &[BatchOperation]) -> Vec<BatchResult> {
        let before = self.data.clone();
        let mut results = Vec::new();
        for (index, command) in commands.iter().enumerate() {
            let result = self.apply(command);
            if result.error().is_some() {
                self.data = before;
                results = vec![BatchResult::Error(KVStoreError::RolledBack); commands.len()];
                results[index] = result;
                break;
            }
            results.push(result);
        }
        results
    }

    fn apply(&mut self, command: &BatchOperation) -> BatchResult {
        match command {
            BatchOperation::Put(key, value) => self.put(key, value, None),
            BatchOperation::PutFor(key, value, ttl) => self.put(key, value, Some(self.log_time + *ttl)),
            BatchOperation::Get(key) => match self.data.get(key) {
                Some(entry) => BatchResult::success(entry.value.clone()),
                None => BatchResult::NotFound,
            },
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
        }
    }

    fn put(&mut self, key: &Key, value: &Value, due: Option<Time>) -> BatchResult {
        if key.as_str().is_empty() {
            return BatchResult::Error(KVStoreError::InvalidKey);
        }
        if value.as_str().len() as u64 > self.config.max_value_bytes {
            return BatchResult::Error(KVStoreError::ValueTooLarge);
        }

        // If the entry doesn't fit, the rollback removes it again.
        self.data.insert(
            key.clone(),
            Entry {
                value: value.clone(),
                due,
            },
        );
        let bytes: u64 = self.data.iter().map(|(key, entry)| entry_size(key, &entry.value)).sum();
        if self.data.len() as u64 > self.config.max_entries || bytes > self.config.max_memory_bytes {
            return BatchResult::Error(KVStoreError::StoreFull);
        }
        BatchResult::DONE
    }
}

pub(super) fn entries(store: &KVStoreSMR) -> BTreeMap<Key, Entry> {
    let entries = store.state().data.iter().map(|(key, stored)| {
        let entry = Entry {
            value: stored.value.clone(),
            due: stored.due,
        };
        (key.clone(), entry)
    });
    entries.collect()
}
