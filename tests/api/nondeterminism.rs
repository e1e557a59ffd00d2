//! What a user is told if their code behaves differently in two replays of one run.

use kvs_zoo::prelude::*;

use crate::fixtures::caching_server::{CachingServer, ITERATES_HASH_SET, caching_server};
use crate::fixtures::library::{USES_A_GLOBAL, library};
use crate::{assert_contains, assert_starts_with, failure_of, why_invalid};

#[test]
fn search_names_the_first_difference_in_one_line() {
    let search = hunt(&library::<USES_A_GLOBAL>());

    let error = search.check(Guarantee::Linearizability).unwrap_err().to_string();

    assert_starts_with(&error, "your code isn't deterministic (S1 times out");
    assert!(!error.contains('\n'), "{error}");
}

#[test]
fn cluster_notices_nondeterminism_when_it_checks_a_guarantee() {
    let mut cluster = Cluster::new(&library::<USES_A_GLOBAL>(), Seed(1)).unwrap();
    cluster.run_for(Duration::from_secs(60)).unwrap();

    let why = why_invalid(cluster.check(Guarantee::Linearizability));

    assert_starts_with(&why, "your code isn't deterministic");
}

/// Returns servers that don't share their data, and that send messages in the order of a `HashSet`.
fn store_with_stale_reads() -> Servers<CachingServer<ITERATES_HASH_SET>> {
    caching_server::<ITERATES_HASH_SET>().replicas(3)
}

#[test]
fn search_reports_an_unrepeatable_failure_with_a_warning() {
    let report = failure_of(hunt(&store_with_stale_reads()).check_all()).to_string();

    let (run, warning) = report.split_once("isn't deterministic").expect(&report);
    assert_starts_with(run, "not linearizable");
    assert_contains(run, "sends `get");
    assert_contains(warning, "in two replays");
    assert_contains(warning, "`HashSet`");
}

#[test]
fn cluster_reports_an_unrepeatable_failure_with_a_warning() {
    let mut cluster = Cluster::new(&store_with_stale_reads(), Seed(1)).unwrap();
    cluster.client("Alice").at(NodeId(0)).put("x", "1").unwrap();
    cluster.client("Bob").at(NodeId(1)).get("x").unwrap();

    let report = failure_of(cluster.check(Guarantee::Linearizability)).to_string();

    let (run, warning) = report.split_once("isn't deterministic").expect(&report);
    assert_starts_with(run, "not linearizable");
    assert_contains(run, "sends `get");
    assert_contains(warning, "in two replays");
    assert_contains(warning, "`HashSet`");
}
