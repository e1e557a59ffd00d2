//! Implements openraft's log storage and state machine on the simulated disk.
//!
//! For simplicity, every change to the vote, the log or the snapshot saves all three. The state machine lives in
//! memory, and restarts from the latest snapshot after a crash.

use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use kvs_zoo::prelude::*;
use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{EmptyNode, EntryPayload, LogState, RaftLogReader, RaftSnapshotBuilder, Snapshot, StoredMembership};

use super::{Cx, Entry, LogId, SnapshotMeta, Types, Vote};

type StorageResult<T> = Result<T, openraft::StorageError<u32>>;

/// A shared handle to one server's state. The library uses clones of it as log, state machine and snapshot builder.
#[derive(Clone)]
pub(super) struct Storage {
    state: Arc<Mutex<State>>,
    cx: Cx,
}

pub(super) struct State {
    pub(super) saved: Saved,
    pub(super) machine: Machine,
}

/// The state that survives a crash.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Saved {
    pub(super) vote: Option<Vote>,
    /// The entries that haven't been purged, by index.
    pub(super) log: BTreeMap<u64, Entry>,
    /// The last entry that was removed from the log because a snapshot covers it.
    purged: Option<LogId>,
    pub(super) snapshot: Machine,
}

/// The state machine, or a snapshot of it: the data, plus the last applied log ID and membership.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Machine {
    pub(super) meta: SnapshotMeta,
    pub(super) data: KeyValue,
}

impl Machine {
    /// Returns the index of the last applied entry, or 0 if there is none.
    pub(super) fn last_index(&self) -> u64 {
        self.meta.last_log_id.map_or(0, |last| last.index)
    }

    pub(super) fn into_snapshot(self) -> Snapshot<Types> {
        let snapshot_id = self.last_index().to_string();
        Snapshot {
            meta: SnapshotMeta {
                snapshot_id,
                ..self.meta
            },
            snapshot: Box::new(self.data),
        }
    }

    fn apply(&mut self, entry: Entry) -> Option<KVSResponse> {
        self.meta.last_log_id = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Blank => None,
            EntryPayload::Normal((_, op)) => Some(self.data.apply_command(&op)),
            EntryPayload::Membership(members) => {
                self.meta.last_membership = StoredMembership::new(Some(entry.log_id), members);
                None
            }
        }
    }
}

impl Storage {
    /// Loads the saved state, or starts empty if the disk has none.
    pub(super) fn open(cx: &Cx) -> Self {
        let saved: Saved = cx.disk().load().unwrap().unwrap_or_default();
        let machine = saved.snapshot.clone();
        Self {
            state: Arc::new(Mutex::new(State { saved, machine })),
            cx: cx.clone(),
        }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Writes [`Saved`] to the disk, and waits until it is durable.
    async fn persist(&self) -> StorageResult<()> {
        self.cx.disk().save(&self.lock().saved).unwrap();
        self.cx.sync().await;
        Ok(())
    }
}

impl RaftLogReader<Types> for Storage {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(&mut self, range: R) -> StorageResult<Vec<Entry>> {
        Ok(self
            .lock()
            .saved
            .log
            .range(range)
            .map(|(_, entry)| entry.clone())
            .collect())
    }
}

impl RaftLogStorage<Types> for Storage {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> StorageResult<LogState<Types>> {
        let Saved { log, purged, .. } = &self.lock().saved;
        let last = log.values().next_back().map(|entry| entry.log_id);
        Ok(LogState {
            last_purged_log_id: *purged,
            last_log_id: last.or(*purged),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> StorageResult<()> {
        self.lock().saved.vote = Some(*vote);
        self.persist().await
    }

    async fn read_vote(&mut self) -> StorageResult<Option<Vote>> {
        Ok(self.lock().saved.vote)
    }

    async fn append<I: IntoIterator<Item = Entry> + Send>(
        &mut self,
        entries: I,
        flushed: LogFlushed<Types>,
    ) -> StorageResult<()> {
        self.lock()
            .saved
            .log
            .extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        self.persist().await?;
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, first: LogId) -> StorageResult<()> {
        self.lock().saved.log.retain(|index, _| *index < first.index);
        self.persist().await
    }

    async fn purge(&mut self, last: LogId) -> StorageResult<()> {
        self.lock().saved.log.retain(|index, _| *index > last.index);
        self.lock().saved.purged = Some(last);
        self.persist().await
    }
}

impl RaftSnapshotBuilder<Types> for Storage {
    async fn build_snapshot(&mut self) -> StorageResult<Snapshot<Types>> {
        let machine = self.lock().machine.clone();
        self.lock().saved.snapshot = machine.clone();
        self.persist().await?;
        Ok(machine.into_snapshot())
    }
}

impl RaftStateMachine<Types> for Storage {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> StorageResult<(Option<LogId>, StoredMembership<u32, EmptyNode>)> {
        let meta = &self.lock().machine.meta;
        Ok((meta.last_log_id, meta.last_membership.clone()))
    }

    async fn apply<I: IntoIterator<Item = Entry> + Send>(
        &mut self,
        entries: I,
    ) -> StorageResult<Vec<Option<KVSResponse>>> {
        Ok(entries
            .into_iter()
            .map(|entry| self.lock().machine.apply(entry))
            .collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> StorageResult<Box<KeyValue>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, data: Box<KeyValue>) -> StorageResult<()> {
        let machine = Machine {
            meta: meta.clone(),
            data: *data,
        };
        self.lock().saved.snapshot = machine.clone();
        self.lock().machine = machine;
        self.persist().await
    }

    async fn get_current_snapshot(&mut self) -> StorageResult<Option<Snapshot<Types>>> {
        let snapshot = self.lock().saved.snapshot.clone();
        Ok(if snapshot.meta.last_log_id.is_some() {
            Some(snapshot.into_snapshot())
        } else {
            None
        })
    }
}
