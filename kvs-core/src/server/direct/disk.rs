//! The journal: what a [`DirectServer`] writes to its disk, and what it recovers from there.
//!
//! The journal is a [`Checkpoint`] followed by [`Record`]s. A plain store ([`Entries::Core`]) logs each write
//! operation, and executes it again during recovery. A lattice store ([`Entries::Lattice`]), whose values also change
//! by gossip, logs the new values instead. If the option `journal` is off, only the state of sharding is saved.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::StorageFault;
use kvs_process::model::{
    HybridTimestamp, KVSOperation, Key, Request, RequestId, Response, Seen, StateMachine, StoredCrdt,
};
use kvs_process::process::{Context, StoreContext};
use serde::{Deserialize, Serialize};

use super::DirectServer;
use crate::gossip::Dormant;
use crate::server::RECOVERED;
use crate::sharding;
use crate::sharding::Forwarded;
use crate::storage::{Entries, KVSCore, Sessions};

/// How many records the journal collects before a checkpoint may replace them.
const CHECKPOINT_AFTER_RECORDS: u32 = 64;

/// A change since the last checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Record {
    /// A client's write to a plain (non-lattice) store. Recovery executes it again.
    Write { id: RequestId, op: KVSOperation },
    /// A client's write that this server forwarded to a server of another shard. Recovery restores the destination, so
    /// that a retry is forwarded there again, and not to a server that might execute it a second time.
    Forwarded(Forwarded),
    /// The new values of keys that have changed in a lattice store.
    Changed {
        /// The new value of each changed key, or None if the key is no longer stored.
        new_values: Vec<(Key, Option<StoredCrdt>)>,
        /// The response to the write that caused the change. It has to be saved atomically with the change: if a crash
        /// lost only the response, the client's retry would be executed as a new write, and could overwrite later ones.
        response: Option<Arc<Response>>,
        /// The store's clock after the change, which can be ahead of all timestamps in the store.
        clock: HybridTimestamp,
    },
}

/// Everything that survives a crash. If the option `journal` is off, all fields but `sharding` stay empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    /// Empty in a lattice store.
    pub(super) plain_values: KVSCore,
    /// Empty in a plain store.
    pub(super) lattice_values: SortedMap<Key, StoredCrdt>,
    /// The expired tombstones of which this replica keeps a copy.
    pub(super) dormant: Dormant,
    clock: HybridTimestamp,
    /// The last response to each client.
    served: Sessions,
    sharding: Option<sharding::Durable>,
}

impl DirectServer {
    /// Recovers the values and the state of sharding from disk.
    ///
    /// Fails if the journal is damaged. This server acknowledges writes without waiting for other servers, so the
    /// journal may have held the only copy of a write, and starting anyway would lose it.
    pub(super) fn recover(&mut self, cx: &mut Context<'_, Self>) -> Result<(), StorageFault> {
        if !self.options.journal && self.sharding.is_none() {
            return Ok(());
        }
        let recovered = self.journal.recover(cx.disk()).map_err(|damaged| damaged.fault)?;
        let saved = apply_records(recovered);

        if self.options.journal {
            let known_clients = saved.served.iter().len();
            if known_clients > 0 {
                cx.mark(RECOVERED, known_clients as u64);
            }
            self.served = saved.served;
            if let Some(gossip) = &mut self.gossip {
                gossip.restore_dormant(saved.dormant);
            }
            match &mut self.entries {
                Entries::Core(store) => *store = saved.plain_values,
                Entries::Lattice(store) => {
                    store.advance_clock(saved.clock);
                    for (key, stored) in &saved.lattice_values {
                        // `merge` would skip a value of another type, and the next checkpoint would erase it.
                        let stored = store.decoded(stored).ok_or_else(|| foreign_value(key))?;
                        store.merge(key, &stored);
                    }
                }
            }
        }

        if let Some(durable) = saved.sharding
            && let Some(sharding) = &mut self.sharding
        {
            sharding.recover(durable, self.options.journal);
        }
        Ok(())
    }

    /// Writes a checkpoint of everything that must survive a crash. If the option `journal` is off, that is only the
    /// state of sharding.
    pub(super) fn checkpoint(&mut self, cx: &mut Context<'_, Self>) {
        if let Entries::Lattice(store) = &mut self.entries {
            // Discard the changes that haven't been logged yet, because the checkpoint includes them. Logging them
            // could even lose a key that is moving to another shard: a crash might keep the record that removes the
            // key, but lose the checkpoint with the copy that still has to be sent.
            store.take_changes();
        }

        let mut checkpoint = Checkpoint::default();
        if self.options.journal {
            match &self.entries {
                Entries::Core(core) => checkpoint.plain_values = core.clone(),
                Entries::Lattice(store) => {
                    checkpoint.lattice_values = store
                        .iter()
                        .map(|(key, stored)| (key.clone(), stored.clone()))
                        .collect();
                    checkpoint.clock = store.clock();
                }
            }
            if let Some(gossip) = &self.gossip {
                checkpoint.dormant = gossip.dormant().clone();
            }
            checkpoint.served = self.served.clone();
        }
        checkpoint.sharding = self
            .sharding
            .as_ref()
            .map(|sharding| sharding.durable(self.options.journal));
        self.journal.checkpoint(cx.disk(), &checkpoint);
    }

    /// Journals the keys that this step has changed and not yet logged, such as those that gossip has merged.
    pub(super) fn end_step(&mut self, cx: &mut Context<'_, Self>) {
        if self.options.journal {
            self.log_changes(None, cx);
        }
    }

    /// Appends a client's write to the journal. `response` is the saved answer for retries, if the server keeps one.
    pub(super) fn log_write(
        &mut self,
        request: &Request,
        response: Option<&Arc<Response>>,
        cx: &mut Context<'_, Self>,
    ) {
        match &self.entries {
            Entries::Core(_) => {
                let op = request.op.clone();
                self.log(&Record::Write { id: request.id, op }, cx);
            }
            Entries::Lattice(_) => self.log_changes(response, cx),
        }
    }

    /// Appends the keys that have changed since the last call to the journal, together with `response`. Does nothing
    /// unless this is a lattice store.
    fn log_changes(&mut self, response: Option<&Arc<Response>>, cx: &mut Context<'_, Self>) {
        let Entries::Lattice(store) = &mut self.entries else {
            return;
        };
        let changed = store.take_changes().into_iter();
        let new_values: Vec<_> = changed.map(|key| (key.clone(), store.get(&key).cloned())).collect();
        let clock = store.clock();
        if !new_values.is_empty() || response.is_some() {
            let record = Record::Changed {
                new_values,
                response: response.cloned(),
                clock,
            };
            self.log(&record, cx);
        }
    }

    /// Appends a record, and writes a checkpoint if the journal has grown too long.
    pub(super) fn log(&mut self, record: &Record, cx: &mut Context<'_, Self>) {
        self.journal.append(cx.disk(), record);
        let records_max = self.options.limits.records(CHECKPOINT_AFTER_RECORDS);
        if self.journal.is_checkpoint_due(records_max, cx.disk()) {
            self.checkpoint(cx);
        }
    }
}

fn foreign_value(key: &Key) -> StorageFault {
    StorageFault::Io {
        file: "journal-*".into(),
        why: format!("the value of {key} has another type than this store's values: use the program that wrote it"),
    }
}

/// Applies the records of a recovered journal to its checkpoint.
pub(super) fn apply_records(recovered: Option<(Checkpoint, Vec<Record>)>) -> Checkpoint {
    let (mut checkpoint, records) = recovered.unwrap_or_default();
    for record in records {
        match record {
            Record::Write { id, op } => {
                let result = checkpoint.plain_values.apply_command(&op);
                let seen = Seen::default();
                checkpoint.served.remember(Arc::new(Response { id, result, seen }));
            }
            Record::Changed {
                new_values,
                response,
                clock,
            } => {
                checkpoint.clock = checkpoint.clock.max(clock);
                for (key, stored) in new_values {
                    match stored {
                        Some(stored) => checkpoint.lattice_values.insert(key, stored),
                        None => checkpoint.lattice_values.remove(&key),
                    };
                }
                if let Some(response) = response {
                    checkpoint.served.remember(response);
                }
            }
            Record::Forwarded(forwarded) => checkpoint.sharding.get_or_insert_default().remember(forwarded),
        }
    }
    checkpoint
}
