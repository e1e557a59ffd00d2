//! The journal: what a server writes to its disk, and what it recovers from there.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::journal::Journal;
use kvs_process::disk::{Disk, StorageFault};
use kvs_process::model::{
    HybridTimestamp, KVSOperation, Key, Request, RequestId, Response, Seen, StateMachine, Stored,
};
use kvs_process::process::{Context, NodeId, StoreContext};
use serde::{Deserialize, Serialize};

use super::DirectServer;
use crate::gossip::Dormant;
use crate::server::RECOVERED;
use crate::sharding;
use crate::sharding::Forwarded;
use crate::storage::{Entries, KVSCore, LatticeKVSCore, Sessions};

const CHECKPOINT_AFTER_RECORDS: u32 = 64;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Record {
    Write {
        id: RequestId,
        op: KVSOperation,
    },
    Forwarded(Forwarded),
    /// In lattice stores: the new content of each changed key (None if the key is no longer stored), and the response
    /// to the write that has changed them. In one record: if a crash could lose the response alone, the client's retry
    /// would become a second write, newer than any write made since. `clock`: the store's clock after the changes,
    /// which can be ahead of all timestamps in the store.
    Changed {
        entries: Vec<(Key, Option<Stored>)>,
        response: Option<Arc<Response>>,
        clock: HybridTimestamp,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    core: KVSCore,
    entries: SortedMap<Key, Stored>,
    dormant: Dormant,
    clock: HybridTimestamp,
    served: Sessions,
    sharding: Option<sharding::Durable>,
}

impl DirectServer {
    /// Recovers the values from the journal, and the state of sharding, which is on disk even without a journal. Fails
    /// if some are damaged. This may be the only server that has them, because it confirms writes on its own, so it
    /// must not begin without them.
    pub(super) fn recover(&mut self, cx: &mut Context<'_, Self>) -> Result<(), StorageFault> {
        if !self.options.journal && self.sharding.is_none() {
            return Ok(());
        }
        let recovered = self.journal.recover(cx.disk()).map_err(|damaged| damaged.fault)?;
        let Checkpoint { core, entries, dormant, clock, served, sharding } = replayed(recovered);
        if self.options.journal {
            if served.iter().len() > 0 {
                cx.mark(RECOVERED, served.iter().len() as u64);
            }
            self.served = served;
            if let Some(gossip) = &mut self.gossip {
                gossip.restore_dormant(dormant);
            }
            match &mut self.entries {
                Entries::Core(mine) => *mine = core,
                Entries::Lattice(store) => {
                    store.advance_clock(clock);
                    for (key, stored) in &entries {
                        store.merge(key, stored);
                    }
                }
            }
        }
        if let (Some(sharding), Some(durable)) = (&mut self.sharding, sharding) {
            sharding.recover(durable, self.options.journal);
        }
        Ok(())
    }

    /// Writes a checkpoint of everything that must survive a crash. Without a journal, that is only the state of
    /// sharding.
    pub(super) fn checkpoint(&mut self, cx: &mut Context<'_, Self>) {
        if let Entries::Lattice(store) = &mut self.entries {
            // The checkpoint contains these changes, so they need no records. A record could even lose data: if it said
            // that a key was removed for a handoff, and a crash kept the record but lost the checkpoint, which has the
            // keys to hand over, the key would be lost.
            store.take_changes();
        }
        let keeps_values = self.options.journal;
        let (core, entries, clock) = match &self.entries {
            Entries::Core(core) if keeps_values => (core.clone(), SortedMap::new(), HybridTimestamp::default()),
            Entries::Lattice(store) if keeps_values => {
                let entries = store.iter().map(|(key, stored)| (key.clone(), stored.clone())).collect();
                (KVSCore::default(), entries, store.clock())
            }
            _ => (KVSCore::default(), SortedMap::new(), HybridTimestamp::default()),
        };
        let dormant = match &self.gossip {
            Some(gossip) if keeps_values => gossip.dormant().clone(),
            _ => Default::default(),
        };
        let served = if keeps_values { self.served.clone() } else { Sessions::default() };
        let sharding = self.sharding.as_ref().map(|sharding| sharding.durable(keeps_values));
        let snapshot = Checkpoint { core, entries, dormant, clock, served, sharding };
        self.journal.checkpoint(cx.disk(), &snapshot);
    }

    /// Appends a client's write to the journal. `response`: what a retry gets.
    pub(super) fn log_write(
        &mut self,
        request: &Request,
        response: Option<&Arc<Response>>,
        cx: &mut Context<'_, Self>,
    ) {
        match &self.entries {
            Entries::Core(_) => {
                self.log(&Record::Write { id: request.id, op: request.op.clone() }, cx);
            }
            Entries::Lattice(_) => self.log_changes(response, cx),
        }
    }

    /// In lattice stores: appends the changed keys to the journal.
    pub(super) fn log_changes(&mut self, response: Option<&Arc<Response>>, cx: &mut Context<'_, Self>) {
        let Entries::Lattice(store) = &mut self.entries else { return };
        let changed = store.take_changes().into_iter();
        let entries: Vec<_> = changed.map(|key| (key.clone(), store.get(&key).cloned())).collect();
        let clock = store.clock();
        if !entries.is_empty() || response.is_some() {
            self.log(&Record::Changed { entries, response: response.cloned(), clock }, cx);
        }
    }

    pub(super) fn log(&mut self, record: &Record, cx: &mut Context<'_, Self>) {
        self.journal.append(cx.disk(), record);
        if self.journal.is_due(self.options.limits.records(CHECKPOINT_AFTER_RECORDS), cx.disk()) {
            self.checkpoint(cx);
        }
    }

    /// Returns the values that a recovery from this disk would restore. Always empty for lattice stores.
    pub fn replay(&self, disk: &Disk) -> KVSCore {
        replayed(Journal::<_, _>::look(disk)).core
    }

    /// Whether the server `me` will protect the deletion of a key after a recovery from this disk: it has the dormant
    /// death certificate, or will have it. `store` knows the type of the values.
    pub(crate) fn replays_certificate(store: &LatticeKVSCore, disk: &Disk, key: &Key, me: NodeId) -> bool {
        let Checkpoint { entries, dormant, .. } = replayed(Journal::<_, _>::look(disk));
        let stored = entries.get(key).and_then(|stored| store.decoded(stored));
        let certificate = stored.as_ref().and_then(crate::crdt::certificate_of);
        let sites = certificate.and_then(|certificate| certificate.retained_by.as_deref());
        dormant.keys().any(|it| it == key) || sites.is_some_and(|sites| sites.contains(&me))
    }
}

/// Applies the records of a recovered journal to its snapshot.
fn replayed(recovered: Option<(Checkpoint, Vec<Record>)>) -> Checkpoint {
    let (mut snapshot, records) = recovered.unwrap_or_default();
    for record in records {
        match record {
            Record::Write { id, op } => {
                let result = snapshot.core.apply_command(&op);
                snapshot.served.remember(Response { id, result, seen: Seen::default() }.into());
            }
            Record::Changed { entries, response, clock } => {
                snapshot.clock = snapshot.clock.max(clock);
                for (key, stored) in entries {
                    match stored {
                        Some(stored) => snapshot.entries.insert(key, stored),
                        None => snapshot.entries.remove(&key),
                    };
                }
                if let Some(response) = response {
                    snapshot.served.remember(response);
                }
            }
            Record::Forwarded(forwarded) => snapshot.sharding.get_or_insert_default().remember(forwarded),
        }
    }
    snapshot
}
