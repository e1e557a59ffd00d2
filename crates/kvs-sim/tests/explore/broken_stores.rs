//! Stores in which the random search soon finds a counterexample.

use kvs_search::explore::{Counterexample, RandomRuns};

use crate::helpers::config;

/// A store with options that break a guarantee to its clients.
#[derive(Debug)]
pub(super) struct BrokenStore {
    name: &'static str,
    options: &'static [(&'static str, &'static str)],
    /// The search must find a violation within this many runs.
    runs_max: u64,
}

pub(super) const BROKEN_STORES: [BrokenStore; 7] = [
    BrokenStore {
        name: "local",
        options: &[("dedupe", "off"), ("duplication", "25%")],
        runs_max: 200,
    },
    BrokenStore {
        name: "local",
        options: &[("journal", "on"), ("sync-before-reply", "off")],
        runs_max: 200,
    },
    BrokenStore {
        name: "local",
        options: &[("journal", "on"), ("disk", "lying")],
        runs_max: 200,
    },
    BrokenStore {
        name: "replicated",
        options: &[("values", "lww-wrapper")],
        runs_max: 200,
    },
    BrokenStore {
        name: "replicated",
        options: &[("values", "mv-register"), ("new-incarnation", "off")],
        runs_max: 2_000,
    },
    BrokenStore {
        name: "replicated",
        options: &[("anti-entropy", "off"), ("counter-limit", "1")],
        runs_max: 200,
    },
    BrokenStore {
        name: "sharded",
        options: &[("routing", "sticky"), ("fencing", "off")],
        runs_max: 2_000,
    },
];

/// Returns the first run that breaks a guarantee to clients. Internal invariants don't count.
pub(super) fn find_counterexample(store: &BrokenStore) -> Counterexample {
    let search = RandomRuns {
        checks_invariants: false,
        ..RandomRuns::new(config(store.name, store.options))
    };
    (1..=store.runs_max)
        .find_map(|seed| search.run(seed))
        .unwrap_or_else(|| panic!("no violation in {store:?}"))
}
