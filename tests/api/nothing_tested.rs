//! A check that has tested nothing returns an error instead of passing.

use kvs_zoo::backend::Local;
use kvs_zoo::prelude::*;

use crate::fixtures::caching_server::{NEVER_COMMITS, NEVER_ELECTS, caching_server};
use crate::fixtures::withholder::{FINDS_NOTHING, IGNORES_GETS, REFUSES_GETS, hunt_withholder};
use crate::{assert_contains, assert_starts_with, why_invalid};

const NO_VALUE_READ: &str = "no read returned a value in any run, so nothing was tested";

fn local() -> KVSServer<KeyValue, Local, Sticky> {
    KVSServer::new(Local, Sticky)
}

#[test]
fn store_whose_reads_find_nothing_does_not_pass() {
    let result = hunt_withholder::<FINDS_NOTHING>().check(Guarantee::MonotonicReads);

    assert_eq!(why_invalid(result), NO_VALUE_READ);
}

#[test]
fn store_that_refuses_reads_of_existing_keys_does_not_pass() {
    let result = hunt_withholder::<REFUSES_GETS>().check(Guarantee::Linearizability);

    assert_eq!(why_invalid(result), NO_VALUE_READ);
}

#[test]
fn store_that_ignores_reads_of_existing_keys_does_not_pass() {
    let result = hunt_withholder::<IGNORES_GETS>().check(Guarantee::Linearizability);

    assert_eq!(why_invalid(result), NO_VALUE_READ);
}

#[test]
fn store_without_invariants_can_pass_only_the_check_of_its_assertions() {
    let search = hunt_withholder::<FINDS_NOTHING>();

    assert_starts_with(
        &why_invalid(search.check_invariants()),
        "there is no invariant to check",
    );
    search.check_assertions().unwrap();
}

#[test]
fn consensus_invariants_do_not_pass_if_nothing_is_committed() {
    let search = hunt(&caching_server::<NEVER_COMMITS>()).runs(5).without_faults();

    assert_starts_with(&why_invalid(search.check_invariants()), "no entry was ever committed");
}

#[test]
fn consensus_invariants_do_not_pass_if_no_leader_is_elected() {
    let search = hunt(&caching_server::<NEVER_ELECTS>()).runs(5);

    assert_starts_with(&why_invalid(search.check_invariants()), "no server ever led");
}

#[test]
fn search_without_runs_does_not_pass() {
    let result = hunt(&local()).runs(0).check(Guarantee::Linearizability);

    assert_contains(&why_invalid(result), "there was no run, so nothing was tested");
}

#[test]
fn search_without_requests_does_not_pass() {
    let result = hunt(&local()).requests(0).check(Guarantee::Linearizability);

    assert_contains(&why_invalid(result), "`requests(0)` tests nothing");
}

#[test]
fn cluster_without_requests_does_not_pass() {
    let cluster = Cluster::new(&local(), Seed(1)).unwrap();

    let result = cluster.check(Guarantee::Linearizability);

    assert_contains(&why_invalid(result), "there is nothing to check");
}
