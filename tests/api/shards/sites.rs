//! A site of the causal store, which is one replica of each shard, serves its clients while it is cut off.

use kvs_zoo::Hunt;
use kvs_zoo::backend::{Gossip, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::values::Causal;

use crate::{assert_contains, assert_inputs_at_most, failure_of};

type CausalStore = KVSServer<Causal, Sharded<Gossip>, Sticky>;

const RUNS: u32 = 40;

/// Returns three shards with three replicas each.
fn three_sites() -> CausalStore {
    KVSServer::new(Sharded::new(3, Gossip::default()), Sticky).option("spares", 0)
}

/// Skips the invariants, which would find a mistake before a client notices it.
fn hunt_with_partitions(store: &CausalStore) -> Hunt {
    hunt(store)
        .runs(RUNS)
        .without_faults()
        .with(Fault::Partition)
        .without_invariants()
}

#[test]
fn site_makes_progress_without_the_six_servers_of_the_other_sites() {
    let summary = hunt_with_partitions(&three_sites()).check_all().unwrap();

    assert_eq!(summary.with_progress, RUNS, "{summary}");
    assert_eq!(summary.served_without, Some(6), "{summary}");
}

#[test]
fn site_that_does_not_check_dependencies_stalls_when_it_is_cut_off() {
    let store = three_sites().option("check-dependencies", "off");

    let failure = failure_of(hunt_with_partitions(&store).check_all());

    assert_contains(failure.reason(), "are cut off, but");
    assert_inputs_at_most(&failure, 8);
}
