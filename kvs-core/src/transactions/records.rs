//! The keys of a shard with transactions: their versions and locks, and the commands that change them.
//!
//! Each command is atomic, because the shard's log orders them. Servers read no clock here, so all replicas stay equal.
//! A transaction is identified by its start timestamp. The client's half of the protocol is in `coordinator.rs`.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::{ChunkedMap, SortedMap, SortedSet};
use kvs_process::model::transaction::{
    Lock, Mutation, ShardAction, ShardCommand, Timestamp, TransactionOp, TransactionReply,
};
use kvs_process::model::{KVSOperation, KVSResponse, Key, Snapshot, StateMachine, Value, Version, Versioned};
use kvs_process::random::Random;
use serde::{Deserialize, Serialize};

use super::{Isolation, TransactionOptions};

/// The versions of a key, and its lock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRecord {
    /// The values written to the key, indexed by the start timestamp of the transaction that wrote them. `None` is a
    /// deletion.
    pub values: SortedMap<Timestamp, Option<Value>>,
    /// The committed versions. Maps each commit timestamp to the transaction's start timestamp, which is the key to
    /// look up in `values`.
    pub writes: SortedMap<Timestamp, Timestamp>,
    /// The start timestamps of transactions that were rolled back.
    pub rollbacks: SortedSet<Timestamp>,
    /// The lock of the transaction that is currently committing this key, if any.
    pub lock: Option<Lock>,
}

/// The keys of a shard.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Records {
    keys: ChunkedMap<Key, KeyRecord>,
    #[serde(skip)]
    options: TransactionOptions,
}

impl StateMachine for Records {
    type Command = KVSOperation;
    type Response = KVSResponse;

    fn apply_command(&mut self, command: &KVSOperation) -> KVSResponse {
        match command {
            KVSOperation::Transaction(TransactionOp::Command(command)) => self.execute(command),
            _ => KVSResponse::UNSUPPORTED,
        }
    }

    /// Generates only reads, because a write takes a sequence of matching commands that a client must coordinate.
    fn random_command(random: &mut Random<'_>) -> KVSOperation {
        let read = ShardCommand {
            key: Key::abridged("k1"),
            start: random.unique().into(),
            action: ShardAction::Read,
        };
        KVSOperation::Transaction(TransactionOp::Command(read.into()))
    }

    fn stored_keys(&self) -> Vec<Key> {
        self.iter().map(|(key, _)| key.clone()).collect()
    }

    fn stored_value(&self, key: &Key) -> Option<Value> {
        self.newest(key).cloned()
    }

    fn describe(&self, key: &Key) -> Option<String> {
        let record = self.get(key)?;
        match (record.version(Timestamp::MAX), &record.lock) {
            (Some((at, value)), Some(lock)) => Some(format!("{key} = {value} v{at} 🔒{}", lock.start)),
            (Some((at, value)), None) => Some(format!("{key} = {value} v{at}")),
            (None, Some(lock)) => Some(format!("{key} 🔒{}", lock.start)),
            (None, None) => None,
        }
    }

    fn restore(&mut self, snapshot: &Snapshot) -> Option<()> {
        self.keys = snapshot.to::<Self>()?.keys;
        Some(())
    }

    fn retain_keys(&mut self, keeps: &dyn Fn(&Key) -> bool) {
        self.keys.retain(keeps);
    }

    fn take_over(&mut self, moved: &Self) {
        for (key, record) in moved.iter() {
            self.keys.insert(key.clone(), record.clone());
        }
    }
}

impl Records {
    /// Creates a shard without keys.
    pub fn new(options: TransactionOptions) -> Self {
        Self {
            keys: ChunkedMap::default(),
            options,
        }
    }

    /// Iterates over all keys, in order.
    pub fn iter(&self) -> impl Iterator<Item = (&Key, &KeyRecord)> {
        self.keys.iter()
    }

    /// Returns the versions and the lock of a key.
    pub fn get(&self, key: &Key) -> Option<&KeyRecord> {
        self.keys.get(key)
    }

    /// Returns the newest committed value of a key.
    pub fn newest(&self, key: &Key) -> Option<&Value> {
        self.keys.get(key)?.version(Timestamp::MAX).map(|(_, value)| value)
    }

    fn read(&self, key: &Key, at: Timestamp) -> KVSResponse {
        let Some(record) = self.keys.get(key) else {
            return KVSResponse::nothing();
        };
        // A writer that started before `at` may still commit before `at`, so the reader must learn its outcome first.
        if let Some(lock) = &record.lock
            && lock.is_write
            && lock.start <= at
            && self.options.heeds_locks
        {
            return KVSResponse::Transaction(TransactionReply::Locked(lock.clone()));
        }
        match record.version(at) {
            Some((committed, value)) => KVSResponse::GetAt(Versioned {
                value: value.clone(),
                version: Version::new(committed),
            }),
            None => KVSResponse::nothing(),
        }
    }

    fn execute(&mut self, command: &ShardCommand) -> KVSResponse {
        let options = self.options;
        let ShardCommand { key, start, action } = command;
        match action {
            ShardAction::Read => self.read(key, *start),
            ShardAction::Prewrite { primary, change } => {
                self.update(key, |record| record.prewrite(*start, primary, change, options))
            }
            ShardAction::Commit { at } => self.update(key, |record| record.commit(*start, *at)),
            ShardAction::Decide { has_expired } => {
                self.update(key, |record| record.decide(*start, *has_expired, options))
            }
            ShardAction::RollBack => self.update(key, |record| record.roll_back(*start, options)),
        }
    }

    /// Applies `change` to the record of `key`, which is created if necessary.
    fn update(&mut self, key: &Key, change: impl FnOnce(&mut KeyRecord) -> TransactionReply) -> KVSResponse {
        if self.keys.get(key).is_none() {
            self.keys.insert(key.clone(), KeyRecord::default());
        }
        let record = self.keys.get_mut(key);
        debug_assert!(record.is_some(), "the key has a record by now");
        let Some(record) = record else {
            return KVSResponse::nothing();
        };

        KVSResponse::Transaction(change(record))
    }
}

impl KeyRecord {
    /// Returns the newest value committed at or before `at`, with its commit timestamp. Returns `None` if the key
    /// didn't exist or was deleted at that time.
    pub fn version(&self, at: Timestamp) -> Option<(Timestamp, &Value)> {
        let (committed, start) = self.writes.range(..=at).next_back()?;
        Some((*committed, self.values.get(start)?.as_ref()?))
    }

    /// Whether the transaction that began at `start` has committed a write to this key or holds the key's lock.
    pub fn is_committed_or_locked_by(&self, start: Timestamp) -> bool {
        self.commit_timestamp(start).is_some() || self.is_locked_by(start)
    }

    /// Returns the commit timestamp of the transaction that began at `start`, if it has committed a write to this key.
    fn commit_timestamp(&self, start: Timestamp) -> Option<Timestamp> {
        self.writes
            .range(start..)
            .find(|(_, writer)| **writer == start)
            .map(|(at, _)| *at)
    }

    fn is_locked_by(&self, start: Timestamp) -> bool {
        self.lock.as_ref().is_some_and(|lock| lock.start == start)
    }

    /// The first phase of a commit: locks the key, and stores the new value without making it visible.
    fn prewrite(
        &mut self,
        start: Timestamp,
        primary: &Key,
        change: &Mutation,
        options: TransactionOptions,
    ) -> TransactionReply {
        let checks_conflicts = options.checks_conflicts && options.isolation != Isolation::ReadCommitted;
        let has_newer = checks_conflicts && self.writes.range(start..).next().is_some();
        // A delayed prewrite must not lock the key again for a transaction that has already ended.
        let has_ended = || self.rollbacks.contains(&start) || self.commit_timestamp(start).is_some();
        if has_newer || has_ended() {
            return TransactionReply::Conflict;
        }
        if let Some(lock) = self.lock.as_ref().filter(|lock| lock.start != start) {
            return TransactionReply::Locked(lock.clone());
        }

        self.lock = Some(Lock {
            start,
            primary: primary.clone(),
            is_write: *change != Mutation::None,
        });
        match change {
            Mutation::Put(value) => {
                self.values.insert(start, Some(value.clone()));
            }
            Mutation::Delete => {
                self.values.insert(start, None);
            }
            Mutation::None => {}
        }
        TransactionReply::Prewritten
    }

    /// The second phase of a commit: makes the value visible as of `at`, and releases the lock.
    fn commit(&mut self, start: Timestamp, at: Timestamp) -> TransactionReply {
        match self.lock.take_if(|lock| lock.start == start) {
            Some(lock) => {
                if lock.is_write {
                    self.writes.insert(at, start);
                }
                TransactionReply::Committed(at)
            }
            // The lock is gone, so the key was already committed or rolled back, possibly by another client.
            None => self
                .commit_timestamp(start)
                .map_or(TransactionReply::RolledBack, TransactionReply::Committed),
        }
    }

    /// Reports the outcome of the transaction that began at `start`. This record must belong to that transaction's
    /// primary key. If the transaction hasn't committed, and its lock is missing or has expired, it is rolled back.
    fn decide(&mut self, start: Timestamp, has_expired: bool, options: TransactionOptions) -> TransactionReply {
        match self.commit_timestamp(start) {
            Some(at) => TransactionReply::Committed(at),
            None if self.is_locked_by(start) && !has_expired => TransactionReply::Running,
            None => self.roll_back(start, options),
        }
    }

    fn roll_back(&mut self, start: Timestamp, options: TransactionOptions) -> TransactionReply {
        if self.is_locked_by(start) {
            self.lock = None;
            self.values.remove(&start);
        }
        // Remember the rollback even if the key isn't locked, because a delayed prewrite may still arrive.
        if options.notes_rollbacks {
            self.rollbacks.insert(start);
        }
        TransactionReply::RolledBack
    }
}
