//! A search tests deletes, retries and progress only if the store opts in. Otherwise, it lists them as untested.

use kvs_zoo::prelude::*;

use crate::fixtures::caching_server::{IGNORES_DELETES, RIGHT, caching_server};
use crate::{assert_contains, assert_inputs_at_most, failure_of};

#[test]
fn summary_lists_the_checks_that_the_store_has_not_opted_into() {
    let store = caching_server::<IGNORES_DELETES>();

    let summary = hunt(&store).runs(30).check_all().unwrap();

    assert_contains(&summary.to_string(), "with_deletes()");
    let untested: Vec<_> = summary.untested.into_iter().map(|untested| untested.what).collect();
    assert_eq!(untested, ["progress", "deletes", "retries"]);
}

#[test]
fn ignored_delete_is_found_once_clients_send_deletes() {
    let store = caching_server::<IGNORES_DELETES>().with_deletes();

    let failure = failure_of(hunt(&store).check_all());

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 3);
}

#[test]
fn store_that_opts_into_every_check_leaves_nothing_untested() {
    let store = caching_server::<RIGHT>()
        .with_deletes()
        .surviving(Survives::TransientFaults)
        .retries(3);

    let summary = hunt(&store).runs(30).check_all().unwrap();

    assert!(summary.untested.is_empty(), "{summary}");
}
