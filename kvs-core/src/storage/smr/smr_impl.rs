//! The store as a [`StateMachine`]: it executes the operations of clients, and takes snapshots.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::{
    self, BatchData, BatchOperation, BatchResult, KVSOperation, KVSResponse, KVStoreError, Key, KeyEntry, KeyValue,
    StateMachine, Value, VectorClock,
};
use kvs_process::random::Random;
use kvs_process::time::Time;

use super::snapshot::{self, Snapshot, SnapshotError};
use super::store::KVStoreSMR;
use crate::storage::smr::{Batches, Dates, Expiry, Touch};

impl StateMachine for KVStoreSMR {
    type Command = KVSOperation;
    type Response = KVSResponse;

    fn apply_command(&mut self, op: &KVSOperation) -> KVSResponse {
        match op {
            KVSOperation::Batch(commands) => KVSResponse::Batch(self.apply_commands(commands).into()),
            KVSOperation::MGet(keys) => KVSResponse::Items(self.read_all(keys)),
            KVSOperation::GetAll => {
                let keys: Vec<Key> = self.state().data.keys().cloned().collect();
                KVSResponse::All { shard: "all".into(), epoch: 1, items: self.read_all(&keys) }
            }
            KVSOperation::Cas(key, expected, value) => match self.get(key) {
                Some(kept) if kept == expected => self.apply_command(&KVSOperation::Put(key.clone(), value.clone())),
                Some(_) => KVSResponse::Refused(KVStoreError::ValueMismatch),
                None => KVSResponse::Refused(KVStoreError::KeyNotFound),
            },
            _ => match (op, self.apply(op)) {
                (_, BatchResult::Error(error)) => KVSResponse::Refused(error),
                (KVSOperation::Put(..) | KVSOperation::PutFor(..), _) => KVSResponse::PutOk,
                (KVSOperation::Delete(_), _) => KVSResponse::DeleteOk,
                (KVSOperation::Clear, _) => KVSResponse::Cleared,
                (_, BatchResult::NotFound) => KVSResponse::nothing(),
                (_, BatchResult::Success(data)) => match data {
                    BatchData::Value(value) => KVSResponse::found(Some(value)),
                    BatchData::Answer(is_there) => KVSResponse::Exists(is_there),
                    BatchData::Keys(keys) => KVSResponse::Keys(keys),
                    BatchData::Count(count) => KVSResponse::Size(count),
                    BatchData::Done => KVSResponse::UNSUPPORTED,
                },
            },
        }
    }

    fn random_command(random: &mut Random<'_>) -> KVSOperation {
        KeyValue::random_command(random)
    }

    fn begin_next_slot(&mut self, logged: Time, local: Time) {
        self.begin_slot(self.state.slot.map_or(0, |last| last.saturating_add(1)), logged, local);
    }

    fn read_locally(&mut self, op: &KVSOperation) -> KVSResponse {
        match op {
            KVSOperation::Get(key) => KVSResponse::found(self.read_here(key).cloned()),
            KVSOperation::Exists(key) => KVSResponse::Exists(self.read_here(key).is_some()),
            _ => self.clone().apply_command(op),
        }
    }

    /// Only a slot lets a value expire. If one replica hid it, a later read could still find it.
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

    /// Leaves out the subscriptions and the metrics, which belong to one replica.
    fn snapshot(&self) -> model::Snapshot {
        model::Snapshot::of(Snapshot { state: self.state.clone(), is_compressed: self.config.snapshot_compression })
    }

    fn restore(&mut self, snapshot: &model::Snapshot) -> Option<()> {
        self.set_state(snapshot.to::<Snapshot>()?.state);
        Some(())
    }
}

impl KVStoreSMR {
    /// Executes a batch in the current slot, and returns the result of each command. It is atomic, unless
    /// [`Batches`] says otherwise.
    pub fn apply_commands(&mut self, commands: &[BatchOperation]) -> Vec<BatchResult> {
        self.apply_all(commands, self.config.batches == Batches::Atomic)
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
    /// Fails if the bytes are no snapshot, are cut short, or are damaged. The state then stays as it was.
    pub fn deserialize_state(&mut self, bytes: &[u8]) -> Result<(), SnapshotError> {
        self.set_state(snapshot::decode(bytes)?);
        Ok(())
    }

    /// Whether replicas that execute equal commands have equal states. Options that use local clocks or count local
    /// reads break this.
    pub fn is_deterministic(&self) -> bool {
        self.config.expiry == Expiry::Log && self.config.touch == Touch::Logged && self.config.dates == Dates::Log
    }

    fn read_all(&mut self, keys: &[Key]) -> Arc<[KeyEntry]> {
        let commands: Vec<BatchOperation> = keys.iter().cloned().map(BatchOperation::Get).collect();
        let results = self.apply_commands(&commands);
        let kept = |(key, result): (&Key, BatchResult)| {
            let values = match result {
                BatchResult::Success(BatchData::Value(value)) => Vec::from([value]),
                _ => Vec::new(),
            };
            KeyEntry { key: key.clone(), values, context: VectorClock::default(), version: None }
        };
        keys.iter().zip(results).map(kept).collect()
    }
}
