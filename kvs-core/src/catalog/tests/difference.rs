//! Tests of which guarantees are gained and lost by switching from one store to another.

use kvs_process::store::{ClaimChange, ClusterConfig, Fault, Guarantee};

use crate::catalog;

fn config(name: &str) -> ClusterConfig {
    catalog::built_in().find(name).expect("it is in the catalog").config()
}

#[test]
fn equal_configs_have_no_differences() {
    for store in catalog::built_in().stores() {
        assert_eq!(store.config().claim_changes(&store.config()), [], "{}", store.name);
    }
}

#[test]
fn raft_adds_durability_to_a_single_server() {
    let changes = config("local").claim_changes(&config("raft"));

    assert!(
        changes.contains(&ClaimChange::Secured(Guarantee::Durability, Fault::Crash)),
        "{changes:?}"
    );
    assert!(changes.iter().all(ClaimChange::is_gain), "{changes:?}");
}

#[test]
fn switching_back_turns_gains_into_losses() {
    let changes = config("local").claim_changes(&config("raft"));
    let back = config("raft").claim_changes(&config("local"));

    assert_eq!(back.len(), changes.len());
    assert!(!back.iter().any(ClaimChange::is_gain), "{back:?}");
}

#[test]
fn guarantees_that_linearizability_implies_are_not_listed_as_gains() {
    let changes = config("replicated").claim_changes(&config("local"));

    assert_eq!(
        changes,
        [
            ClaimChange::Gained(Guarantee::Linearizability),
            ClaimChange::Lost(Guarantee::Convergence)
        ]
    );
}

#[test]
fn gossip_trades_linearizability_for_convergence() {
    let changes = config("local").claim_changes(&config("replicated"));

    assert!(
        changes.contains(&ClaimChange::Lost(Guarantee::Linearizability)),
        "{changes:?}"
    );
    assert!(
        changes.contains(&ClaimChange::Gained(Guarantee::Convergence)),
        "{changes:?}"
    );
}
