//! The cluster in which the grader runs a reader's servers.

use kvs_process::routing::RoutingOptions;
use kvs_process::store::{ClusterConfig, Guarantee, Survives};
use kvs_process::time::Span;
use kvs_sim::explore::CheckTarget;
use kvs_sim::search::{CLIENTS, Search};

use crate::lab::failure::LabFailure;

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
    config: ClusterConfig,
    snapshot_after: Option<usize>,
    pub(crate) seed: u64,
}

impl Setup {
    pub(crate) fn new(handed_in: &ClusterConfig, routing: RoutingOptions, seed: u32) -> Self {
        let ClusterConfig { store, protocol, custom, .. } = handed_in.clone();
        let snapshot_after = protocol.get(SNAPSHOT_AFTER).and(Some(NO_SNAPSHOTS));
        let mut config = ClusterConfig { store, routing, ..ClusterConfig::without_retries(protocol) };
        config.custom.guard = custom.guard;
        Self { config, snapshot_after, seed: u64::from(seed) * RUNS_PER_SEED }
    }

    pub(crate) fn servers(&self, count: u32) -> Self {
        let mut changed = self.clone();
        changed.config.servers = count;
        changed
    }

    pub(crate) fn with_retries(&self) -> Self {
        let mut changed = self.clone();
        changed.config.client.retries = 3;
        changed.config.client.retry_after = Span::from_ms(400);
        changed
    }

    pub(crate) fn with_instant_syncs(&self) -> Self {
        let mut changed = self.clone();
        changed.config.disks.sync_latency = Span::ZERO;
        changed
    }

    pub(crate) fn snapshot_after(&self, entries: usize) -> Self {
        Self { snapshot_after: Some(entries), ..self.clone() }
    }

    /// Returns the store with so many clients. Refuses one whose statements would switch a check off.
    pub(crate) fn store(&self, clients: u32) -> Result<ClusterConfig, LabFailure> {
        let mut config = ClusterConfig { clients, ..self.config.clone() };
        if let Some(entries) = self.snapshot_after
            && config.set(SNAPSHOT_AFTER, &entries.to_string()).is_err()
        {
            return Err(LabFailure::Invalid(format!("the lab needs the option `{SNAPSHOT_AFTER}` of its skeleton")));
        }
        if config.protocol.survives(&config) != Some(Survives::AnyMinority) {
            return Err(LabFailure::invalid("in this lab, `server` must say `surviving(Survives::AnyMinority)`"));
        }
        if !config.has_clients() {
            return Err(LabFailure::invalid("in this lab, `server` must not say `without_clients()`"));
        }
        Ok(config)
    }

    /// Returns the search for a run that isn't linearizable, breaks an invariant, or stalls.
    pub(crate) fn search(&self, runs: u32) -> Result<Search, LabFailure> {
        let mut search = Search::new(self.store(CLIENTS)?, CheckTarget::Goal(Guarantee::Linearizability), &[]);
        search.hunt.varied.clear();
        Ok(Search { first_seed: self.seed, runs, runs_after_stall: 0, ..search })
    }
}
