//! The store as a [`StateMachine`], which is how replication protocols use it.
//!
//! The store itself only knows the commands that can be part of a batch. This module translates the operations of
//! clients into those commands and the results into responses, and takes and restores snapshots.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::{
    self, BatchData, BatchOperation, BatchResult, KVSOperation, KVSResponse, KVStoreError, Key, KeyEntry, KeyValue,
    StateMachine, Value, VectorClock,
};
use kvs_process::random::Random;
use kvs_process::time::Time;

use super::Dates;
use super::snapshot::{self, Snapshot, SnapshotError};
use super::store::KVStoreSMR;

impl StateMachine for KVStoreSMR {
    type Command = KVSOperation;
    type Response = KVSResponse;

    fn apply_command(&mut self, op: &KVSOperation) -> KVSResponse {
        match op {
            KVSOperation::Batch(commands) => KVSResponse::Batch(self.apply_commands(commands).into()),
            KVSOperation::MGet(keys) => KVSResponse::Items(self.read_all(keys)),
            KVSOperation::GetAll => {
                let keys: Vec<Key> = self.state().data.keys().cloned().collect();
                // This store is never sharded, so it answers as a single shard that has all keys.
                KVSResponse::All {
                    shard: "all".into(),
                    epoch: 1,
                    items: self.read_all(&keys),
                }
            }
            KVSOperation::Cas(key, expected, value) => match self.get(key) {
                Some(current) if current == expected => {
                    self.apply_command(&KVSOperation::Put(key.clone(), value.clone()))
                }
                Some(_) => KVSResponse::Refused(KVStoreError::ValueMismatch),
                None => KVSResponse::Refused(KVStoreError::KeyNotFound),
            },
            _ => to_response(op, self.apply(op)),
        }
    }

    fn random_command(random: &mut Random<'_>) -> KVSOperation {
        KeyValue::random_command(random)
    }

    fn begin_next_slot(&mut self, logged: Time, local: Time) {
        let slot = self.state.slot.map_or(0, |last| last.saturating_add(1));
        self.begin_slot(slot, logged, local);
    }

    fn read_locally(&mut self, op: &KVSOperation) -> KVSResponse {
        match op {
            KVSOperation::Get(key) => KVSResponse::found(self.get(key).cloned()),
            KVSOperation::Exists(key) => KVSResponse::Exists(self.get(key).is_some()),
            // Even a read updates the operation count, which must not change outside the log. So run it on a copy.
            _ => self.clone().apply_command(op),
        }
    }

    /// Whether a read must go through the log, which is the case if it covers a value that is due to expire. Values
    /// only expire when a log slot begins. If this replica merely hid the value, a later read at another replica could
    /// still find it.
    fn needs_slot(&self, read: &KVSOperation, called: Time) -> bool {
        let due = match read.key() {
            Some(key) => self.state.data.get(key).and_then(|entry| entry.due),
            None => self.next_due(),
        };
        due.is_some_and(|due| due <= called)
    }

    fn stored_keys(&self) -> Vec<Key> {
        self.state.data.keys().cloned().collect()
    }

    fn stored_value(&self, key: &Key) -> Option<Value> {
        self.get(key).cloned()
    }

    /// Takes a snapshot of the replicated state. Subscriptions and metrics are left out, because each replica has its
    /// own.
    fn snapshot(&self) -> model::Snapshot {
        model::Snapshot::from_data(Snapshot {
            state: self.state.clone(),
            is_compressed: self.config.snapshot_compression,
        })
    }

    fn restore(&mut self, snapshot: &model::Snapshot) -> Option<()> {
        self.set_state(snapshot.to::<Snapshot>()?.state);
        Some(())
    }
}

impl KVStoreSMR {
    /// Executes a batch atomically in the current slot, and returns the result of each command.
    pub fn apply_commands(&mut self, commands: &[BatchOperation]) -> Vec<BatchResult> {
        self.apply_all(commands)
    }

    /// Encodes the replicated state. Equal states have equal bytes.
    ///
    /// # Errors
    ///
    /// Returns [`SnapshotError::Encoding`] if the state has more than 64 MiB before compression.
    pub fn serialize_state(&self) -> Result<Vec<u8>, SnapshotError> {
        snapshot::encode(&self.state, self.config.snapshot_compression)
    }

    /// Replaces the replicated state with an encoded one.
    ///
    /// # Errors
    ///
    /// Fails if the bytes are not a snapshot, are cut short, or are damaged. The state then stays as it was.
    pub fn deserialize_state(&mut self, bytes: &[u8]) -> Result<(), SnapshotError> {
        self.set_state(snapshot::decode(bytes)?);
        Ok(())
    }

    /// Whether replicas that execute equal commands have equal states. [`Dates::Local`] breaks this.
    pub fn is_deterministic(&self) -> bool {
        self.config.dates == Dates::Log
    }

    fn read_all(&mut self, keys: &[Key]) -> Arc<[KeyEntry]> {
        let commands: Vec<BatchOperation> = keys.iter().cloned().map(BatchOperation::Get).collect();
        let results = self.apply_commands(&commands);
        keys.iter()
            .zip(results)
            .map(|(key, result)| to_key_entry(key, result))
            .collect()
    }
}

/// Converts the result of a single command into the response that a client expects for `op`.
fn to_response(op: &KVSOperation, result: BatchResult) -> KVSResponse {
    match (op, result) {
        (_, BatchResult::Error(error)) => KVSResponse::Refused(error),
        (KVSOperation::Put(..) | KVSOperation::PutFor(..), _) => KVSResponse::PutOk,
        (KVSOperation::Delete(_), _) => KVSResponse::DeleteOk,
        (KVSOperation::Clear, _) => KVSResponse::Cleared,
        (_, BatchResult::NotFound) => KVSResponse::nothing(),
        (_, BatchResult::Success(data)) => match data {
            BatchData::Value(value) => KVSResponse::found(Some(value)),
            BatchData::Answer(exists) => KVSResponse::Exists(exists),
            BatchData::Keys(keys) => KVSResponse::Keys(keys),
            BatchData::Count(count) => KVSResponse::Size(count),
            BatchData::Done => KVSResponse::UNSUPPORTED,
        },
    }
}

/// Converts the result of a `Get` into one item of the response to a read of several keys.
fn to_key_entry(key: &Key, result: BatchResult) -> KeyEntry {
    let values = match result {
        BatchResult::Success(BatchData::Value(value)) => Vec::from([value]),
        _ => Vec::new(),
    };
    KeyEntry {
        key: key.clone(),
        values,
        context: VectorClock::default(),
        version: None,
    }
}
