//! Which calls the API refuses as invalid, and how it explains why.

use kvs_zoo::backend::{Local, Raft};
use kvs_zoo::prelude::*;

use crate::fixtures::forwarder::{Original, SERVERS};
use crate::{assert_contains, assert_starts_with, why_invalid};

fn local() -> KVSServer<KeyValue, Local, Sticky> {
    KVSServer::new(Local, Sticky)
}

fn raft() -> KVSServer<KeyValue, Raft, Leader> {
    KVSServer::new(Raft, Leader)
}

#[test]
fn cluster_refuses_an_option_of_another_backend() {
    let why = why_invalid(Cluster::new(&local().replicas(3), Seed(1)));

    assert_starts_with(&why, "this store has no option `replicas`; it has clients,");
}

#[test]
fn cluster_refuses_an_unknown_option() {
    let why = why_invalid(Cluster::new(&local().option("colour", "red"), Seed(1)));

    assert_starts_with(&why, "this store has no option `colour`; it has");
}

#[test]
fn search_refuses_an_unknown_option_with_a_list_of_the_known_ones() {
    let search = hunt(&raft().option("timeout", "1s")).runs(1);

    let error = search.check(Guarantee::Linearizability).unwrap_err().to_string();

    assert_starts_with(&error, "this store has no option `timeout`");
    assert_contains(&error, " election-timeout,");
}

#[test]
fn fault_that_cannot_be_injected_is_refused() {
    let with_ties = hunt(&raft()).without_faults().with(Fault::Tie).runs(1);

    let error = with_ties.check(Guarantee::Linearizability).unwrap_err();

    assert_contains(&error.to_string(), "can't inject `Fault::Tie`");
}

#[test]
fn search_without_message_loss_is_accepted() {
    let without_loss = hunt(&raft()).without(Fault::Loss).runs(1);

    without_loss.check(Guarantee::Linearizability).unwrap();
}

#[test]
fn guarantee_that_no_run_can_break_is_refused() {
    let why = why_invalid(hunt(&local()).check(Guarantee::Convergence));

    assert_starts_with(&why, "no run of this store can break");
}

#[test]
fn unknown_server_name_is_refused() {
    let cluster = Cluster::new(&local(), Seed(1)).unwrap();

    assert_eq!(why_invalid(cluster.node("C1")), "there is no server C1, only S1");
}

#[test]
fn unknown_server_id_is_refused() {
    let mut cluster = Cluster::new(&local(), Seed(1)).unwrap();

    let no_server = "there is no server NodeId(1): the last is NodeId(0)";
    assert_eq!(why_invalid(cluster.crash(NodeId(1))), no_server);
    assert_eq!(why_invalid(cluster.client("Alice").at(NodeId(1)).get("x")), no_server);
}

#[test]
fn server_that_is_up_cannot_restart() {
    let mut cluster = Cluster::new(&local(), Seed(1)).unwrap();

    assert_eq!(why_invalid(cluster.restart(NodeId(0))), "the server is already up");
}

#[test]
fn long_key_is_refused() {
    let mut cluster = Cluster::new(&local(), Seed(1)).unwrap();

    let why = why_invalid(cluster.client("Alice").get(&"x".repeat(65)));

    assert_starts_with(&why, "a key has at most 64 characters");
}

#[test]
fn ninth_client_is_refused() {
    let mut cluster = Cluster::new(&local(), Seed(1)).unwrap();
    for number in 1..=8 {
        cluster.client(&format!("client {number}")).put("x", "1").unwrap();
    }

    let why = why_invalid(cluster.client("Zoe").get("x"));

    assert_eq!(why, "Zoe is one client too many: a cluster has 8");
}

#[test]
fn search_refuses_compare_and_set_that_transactions_would_never_send() {
    let store = Original::new(SERVERS).with_transactions().with_compare_and_set();

    let why = why_invalid(hunt(&store).check_all());

    assert_contains(&why, "a search would never try compare-and-set");
}
