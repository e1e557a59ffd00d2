//! Each built-in store passes the search that users get from `kvs hunt`, from `hunt` and on the page.
//!
//! `KVS_EFFORT=long` makes ten times as many runs.

use kvs_search::explore::CheckTarget;
use kvs_search::search::{Limits, Search, SearchVerdict};

use crate::effort::effort;
use crate::support::{catalog, parse_schedule};

/// Stores whose options bring in code that the defaults don't run.
const VARIANTS: [&str; 21] = [
    "local journal=on",
    "replicated delivery=causal",
    "replicated values=lww",
    "replicated values=counter",
    "replicated values=set",
    "sharded routing=sticky misrouted=forwarded journal=on",
    "sharded-replicated values=mv-register routing=proxy",
    "sharded-causal routing=proxy",
    "primary-backup form=chain backups=2",
    "primary-backup journal=on",
    "raft reads=lease",
    "raft reads=read-index spares=2",
    "sharded-raft ordering=multi-paxos",
    "sharded-raft ordering=rabia",
    "sharded-raft ordering=chain",
    "linearizable roles=together",
    "linearizable reads=local",
    "versioned engine=flat-file",
    "versioned engine=embedded",
    "transactions replicas=3",
    "transactions isolation=serializable",
];

/// Searches each store with this many runs. Panics with the failures of all of them.
fn assert_search_finds_no_failure<'a>(stores: impl IntoIterator<Item = &'a str>, runs: u32) {
    let mut failures = Vec::new();
    for store in stores {
        let config = parse_schedule(&format!("zoo {store}")).expect("a store").config;
        let limits = Limits {
            runs: Some(runs),
            ..Limits::default()
        };
        match Search::new(config, CheckTarget::Claims, &[]).run_on_threads(limits, &mut |_| {}) {
            SearchVerdict::Passed(_) => {}
            SearchVerdict::Invalid(why) => failures.push(format!("{store}: {why}")),
            SearchVerdict::Failed { run, seed, .. } => {
                let schedule = run.schedule();
                failures.push(format!(
                    "kvs hunt {store} --seed {seed}: {}\n{schedule}",
                    run.counterexample.summary()
                ));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn built_in_stores() -> impl Iterator<Item = &'static str> {
    catalog().stores().iter().map(|store| store.name)
}

#[test]
fn each_store_passes_its_first_runs() {
    // Seeds take turns among the styles of run. This many have each style but the long one.
    assert_search_finds_no_failure(built_in_stores(), 12);
}

#[test]
fn each_store_passes() {
    assert_search_finds_no_failure(built_in_stores(), effort(500, 5_000));
}

#[test]
fn each_variant_passes() {
    assert_search_finds_no_failure(VARIANTS, effort(120, 1_200));
}
