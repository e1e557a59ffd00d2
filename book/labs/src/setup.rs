//! The cluster in which the judge runs a reader's servers.

use kvs_process::routing::RoutingOptions;
use kvs_process::store::{Architecture, Guarantee, Survives};
use kvs_process::time::Span;
use kvs_sim::explore::Target;
use kvs_sim::search::{CLIENTS, Search};

use crate::failure::Failure;

pub(crate) const SERVERS_MAX: u32 = 5;
/// A search counts on from its first seed. With this distance, those of two seeds of a lab have no run in common.
const RUNS_PER_SEED: u64 = 10_000;
/// The option of Raft's skeleton, and its value in tests that need no snapshot.
const SNAPSHOT_AFTER: &str = "snapshot-after";
const NO_SNAPSHOTS: usize = 1_000_000;

/// The store of a test, with its seed. By default, it has three servers, and clients don't retry.
///
/// It sets fields, and not options by name, because an option of the reader's could have the same name.
#[derive(Clone)]
pub(crate) struct Setup {
    store: Architecture,
    snapshot_after: Option<usize>,
    pub(crate) seed: u64,
}

impl Setup {
    pub(crate) fn new(handed_in: &Architecture, routing: RoutingOptions, seed: u32) -> Self {
        let Architecture { store, protocol, custom, .. } = handed_in.clone();
        let snapshot_after = protocol.get(SNAPSHOT_AFTER).and(Some(NO_SNAPSHOTS));
        let mut store = Architecture { store, protocol, routing, ..Architecture::without_retries(()) };
        store.custom.guard = custom.guard;
        Self { store, snapshot_after, seed: u64::from(seed) * RUNS_PER_SEED }
    }

    pub(crate) fn servers(&self, count: u32) -> Self {
        let mut changed = self.clone();
        changed.store.servers = count;
        changed
    }

    pub(crate) fn with_retries(&self) -> Self {
        let mut changed = self.clone();
        changed.store.client.retries = 3;
        changed.store.client.retry_after = Span::from_ms(400);
        changed
    }

    pub(crate) fn with_instant_syncs(&self) -> Self {
        let mut changed = self.clone();
        changed.store.disks.sync_latency = Span::ZERO;
        changed
    }

    pub(crate) fn snapshot_after(&self, entries: usize) -> Self {
        Self { snapshot_after: Some(entries), ..self.clone() }
    }

    /// Returns the store with so many clients. Refuses one whose statements would switch a check off.
    pub(crate) fn store(&self, clients: u32) -> Result<Architecture, Failure> {
        let mut store = Architecture { clients, ..self.store.clone() };
        if let Some(entries) = self.snapshot_after
            && store.set(SNAPSHOT_AFTER, &entries.to_string()).is_err()
        {
            return Err(Failure::Invalid(format!("the lab needs the option `{SNAPSHOT_AFTER}` of its skeleton")));
        }
        if store.protocol.survives(&store) != Some(Survives::AnyMinority) {
            return Err(Failure::invalid("in this lab, `server` must say `surviving(Survives::AnyMinority)`"));
        }
        if store.properties().lacks_clients {
            return Err(Failure::invalid("in this lab, `server` must not say `without_clients()`"));
        }
        Ok(store)
    }

    /// Returns the search for a run that isn't linearizable, breaks an invariant, or stalls.
    pub(crate) fn search(&self, runs: u32) -> Result<Search, Failure> {
        let mut search = Search::new(self.store(CLIENTS)?, Target::Goal(Guarantee::Linearizability), &[]);
        search.hunt.varied.clear();
        Ok(Search { first_seed: self.seed, runs, runs_after_stall: 0, ..search })
    }
}
