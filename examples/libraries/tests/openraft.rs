//! openraft 0.9.24 stalls after a change of members, and 0.9.26, which the lock file has, does not.

use kvs_libraries::openraft;
use kvs_zoo::prelude::*;

#[test]
fn current_version_passes_a_search_that_checks_progress() {
    let summary = hunt(&openraft::store())
        .runs(200)
        .check(Guarantee::Linearizability)
        .unwrap();
    println!("{summary}");

    assert_eq!(summary.served_without, Some(0), "progress with all servers up");
    let coverage = summary.coverage;
    assert!(
        coverage.dropped_entries() > Some(0),
        "no log was repaired: {coverage:?}"
    );
    assert!(coverage.actions() > Some(0), "no action was triggered: {coverage:?}");
}

#[test]
#[ignore = "needs openraft 0.9.24: `scripts/test libraries` runs it"]
fn version_0_9_24_stalls_after_its_leader_is_demoted() {
    let error = hunt(&openraft::store())
        .runs(20)
        .check(Guarantee::Linearizability)
        .unwrap_err();
    println!("{error}");

    let reason = error.failure().unwrap().reason();
    assert!(reason.starts_with("no progress"), "{reason}");
    assert!(reason.contains("ends as leader"), "{reason}");
    assert!(error.to_string().contains("takes the action DemoteOne"), "{error}");
}
