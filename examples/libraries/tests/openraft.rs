//! openraft 0.9.24 stalls after a change of members, and 0.9.26, which the lock file has, does not.

use kvs_libraries::openraft;
use kvs_zoo::prelude::*;

#[test]
fn openraft_is_linearizable_and_makes_progress() {
    let summary = hunt(&openraft::store())
        .runs(200)
        .check(Guarantee::Linearizability)
        .unwrap();
    println!("{summary}");
    assert_eq!(summary.served_without, Some(0));
    assert!(summary.coverage.dropped_entries() > Some(0) && summary.coverage.actions() > Some(0));
}

#[test]
#[ignore = "needs openraft 0.9.24: `scripts/test libraries` runs it"]
fn in_0_9_24_no_server_names_a_leader_that_does_not_vote() {
    let error = hunt(&openraft::store())
        .runs(20)
        .check(Guarantee::Linearizability)
        .unwrap_err();
    println!("{error}");
    let reason = error.failure().unwrap().reason();
    assert!(reason.starts_with("no progress") && reason.contains("ends as leader"));
    assert!(error.to_string().contains("takes the action DemoteOne"));
}
