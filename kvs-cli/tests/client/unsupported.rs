//! A request that a store doesn't support is refused, and changes nothing.

use super::{Cluster, not_found, success};
use crate::program::{ERROR, FAILURE, assert_contains};

/// Either the server or the client itself may refuse a request.
#[track_caller]
fn assert_refused(cluster: &Cluster, words: &str) {
    let reply = cluster.request(words);
    assert!(matches!(reply.code, FAILURE | ERROR), "kvs {words}: {reply:?}");
}

#[test]
fn a_counter_refuses_requests_with_keys_or_text() {
    let cluster = Cluster::start("gossip replicas=1 values=counter");
    assert_eq!(cluster.request("add 5"), success("ok"));
    assert_eq!(cluster.request("add -2"), success("ok"));
    assert_eq!(cluster.request("read"), success("3"));

    for words in ["put c 5", "get c", "delete c", "all", "load 1", "add many"] {
        assert_refused(&cluster, words);
    }

    assert_eq!(cluster.request("read"), success("3"));
}

#[test]
fn a_plain_store_refuses_the_special_requests_of_other_stores() {
    let cluster = Cluster::start("local");

    for words in [
        "add 1",
        "put k v --ttl 1s",
        "put k v --if-version 1",
        "txn put k=v",
        "batch put k=v",
        "subscribe",
    ] {
        assert_refused(&cluster, words);
    }

    assert_eq!(cluster.request("get k"), not_found("none"));
}

#[test]
fn a_refused_put_names_the_feature_that_the_store_lacks() {
    for (store, option, expected) in [
        ("raft replicas=1", "--if-version 5", "this store has no versions"),
        (
            "transactions",
            "--if-version 0",
            "--if-version needs the store versioned",
        ),
        ("versioned", "--ttl 1s", "--ttl needs the store rabia"),
    ] {
        let cluster = Cluster::start(store);

        let reply = cluster.request(&format!("put x 1 {option}"));

        assert!(reply.text.contains(expected), "{store}: {reply:?}");
    }
}

#[test]
fn rabia_names_the_feature_that_a_refused_request_needs() {
    let cluster = Cluster::start("rabia expiration=off");

    let expiring_put = cluster.request("put x 1 --ttl 1s");
    let transaction = cluster.request("txn get a");

    assert_contains(&expiring_put.text, "expiration=on");
    assert_contains(&transaction.text, "this store has no transactions");
    assert_eq!(transaction.code, ERROR);
}
