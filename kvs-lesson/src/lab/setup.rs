//! Configures the cluster in which a lab's tests run a reader's servers.
//!
//! Only the protocol is taken from the reader's store. Everything else starts from the grader's defaults, so that a
//! solution can't pass by choosing an easier network or fewer servers. Each test then adjusts what it needs.

use kvs_process::routing::RoutingOptions;
use kvs_process::store::{ClusterConfig, Guarantee, Survives};
use kvs_process::time::Span;
use kvs_search::explore::{CLIENTS_MIN, CheckTarget};
use kvs_search::search::Search;

use crate::lab::failure::LabFailure;

/// The size of the largest cluster in any test.
pub(crate) const SERVERS_MAX: u32 = 5;
/// The distance between the first seeds of two searches whose lab seeds differ by one. A search uses consecutive seeds
/// for its runs, so without this gap, grading with seeds 1 and 2 would mostly repeat the same runs.
const RUNS_PER_SEED: u64 = 10_000;
/// The option in the Raft skeleton that says after how many executed entries a server takes a snapshot.
const SNAPSHOT_AFTER: &str = "snapshot-after";
/// A value for [`SNAPSHOT_AFTER`] that no test reaches.
const NO_SNAPSHOTS: usize = 1_000_000;
/// How many times a client resends a request, in the tests that enable retries.
const RETRIES: u32 = 3;
const RETRY_AFTER: Span = Span::from_ms(400);

/// The cluster configuration and the seed of a test. By default, there are three servers, and clients don't retry.
///
/// The `with_*` methods assign to the configuration's fields instead of setting options by name, because the reader's
/// store might define its own option with the same name.
#[derive(Clone)]
pub(crate) struct TestSetup {
    config: ClusterConfig,
    /// The value for [`SNAPSHOT_AFTER`]. `None` if the store lacks that option and the test doesn't need it.
    snapshot_after: Option<usize>,
    pub(crate) seed: u64,
}

impl TestSetup {
    pub(crate) fn new(submitted: &ClusterConfig, routing: RoutingOptions, seed: u32) -> Self {
        let ClusterConfig {
            store,
            protocol,
            custom,
            ..
        } = submitted.clone();
        let snapshot_after = protocol.get(SNAPSHOT_AFTER).is_some().then_some(NO_SNAPSHOTS);
        let mut config = ClusterConfig {
            store,
            routing,
            ..ClusterConfig::without_retries(protocol)
        };
        config.custom.guard = custom.guard;
        Self {
            config,
            snapshot_after,
            seed: u64::from(seed) * RUNS_PER_SEED,
        }
    }

    pub(crate) fn with_servers(&self, count: u32) -> Self {
        let mut changed = self.clone();
        changed.config.servers = count;
        changed
    }

    pub(crate) fn with_retries(&self) -> Self {
        let mut changed = self.clone();
        changed.config.client.retries = RETRIES;
        changed.config.client.retry_after = RETRY_AFTER;
        changed
    }

    pub(crate) fn with_instant_syncs(&self) -> Self {
        let mut changed = self.clone();
        changed.config.disks.sync_latency = Span::ZERO;
        changed
    }

    pub(crate) fn with_snapshot_after(&self, entries: usize) -> Self {
        Self {
            snapshot_after: Some(entries),
            ..self.clone()
        }
    }

    /// Builds the configuration for the given number of clients.
    ///
    /// Fails if the store lacks an option that the test needs, or is declared in a way that would disable a check.
    pub(crate) fn build_config(&self, clients: u32) -> Result<ClusterConfig, LabFailure> {
        let mut config = ClusterConfig {
            clients,
            ..self.config.clone()
        };
        if let Some(entries) = self.snapshot_after {
            config.set(SNAPSHOT_AFTER, &entries.to_string()).map_err(|_| {
                LabFailure::Invalid(format!("the lab needs the option `{SNAPSHOT_AFTER}` of its skeleton"))
            })?;
        }

        if config.protocol.survives(&config) != Some(Survives::AnyMinority) {
            return Err(LabFailure::invalid(
                "in this lab, `server` must say `surviving(Survives::AnyMinority)`",
            ));
        }
        if !config.has_clients() {
            return Err(LabFailure::invalid(
                "in this lab, `server` must not say `without_clients()`",
            ));
        }
        Ok(config)
    }

    /// Configures a search for a run that isn't linearizable, breaks an invariant, or stalls.
    pub(crate) fn search(&self, runs: u32) -> Result<Search, LabFailure> {
        let mut search = Search::new(
            self.build_config(CLIENTS_MIN)?,
            CheckTarget::Goal(Guarantee::Linearizability),
            &[],
        );
        // A search normally varies some options from run to run. Keep the values that the test has chosen.
        search.settings.varied_options.clear();
        Ok(Search {
            first_seed: self.seed,
            runs,
            runs_after_stall: 0,
            ..search
        })
    }
}
