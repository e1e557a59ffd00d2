//! `kvs copy` brings keys to another cluster exactly as they are.

use serde_json::{Value, json};

use super::{Cluster, Reply, not_found, success};
use crate::program::{ERROR, SUCCESS, assert_contains};

const ENTRIES: [(&str, &str); 5] = [
    ("greeting", "hello world"),
    ("a=b", "none"),
    ("", ""),
    ("-k, \"ö\"", "two\nlines\n"),
    ("v", "1 v2"),
];

fn copy(source: &Cluster, target: &Cluster, keys: &[&str]) -> Reply {
    let to = target.processes.addresses().join(",");
    source.request_with(&[&["copy", "--to", &to, "--"], keys].concat())
}

fn cluster_with_entries(store: &str) -> Cluster {
    let cluster = Cluster::start(store);
    for (key, value) in ENTRIES {
        let reply = cluster.request_with(&["put", "--", key, value]);
        assert_eq!(reply.code, SUCCESS, "{store}: {reply:?}");
    }
    cluster
}

fn assert_has_entries(cluster: &Cluster) {
    for (key, value) in ENTRIES {
        let reply = cluster.request_with(&["--json", "get", "--", key]);
        let reply: Value = serde_json::from_str(&reply.text).unwrap();
        assert_eq!(reply["values"], json!([value]), "{key}");
    }
}

#[test]
fn all_keys_are_copied_once() {
    let source = cluster_with_entries("sharded");
    let target = Cluster::start("versioned");

    assert_eq!(copy(&source, &target, &[]), success("keys copied: 5; already there: 0"));
    assert_eq!(copy(&source, &target, &[]), success("keys copied: 0; already there: 5"));

    assert_has_entries(&target);
}

#[test]
fn a_store_without_a_list_of_keys_copies_the_named_ones() {
    let source = cluster_with_entries("versioned");
    let target = Cluster::start("local");

    assert_contains(&copy(&source, &target, &[]).text, "name those to copy");
    assert_eq!(copy(&source, &target, &ENTRIES.map(|(key, _)| key)).code, SUCCESS);

    assert_has_entries(&target);
}

#[test]
fn nothing_is_copied_if_the_target_has_another_value() {
    let source = cluster_with_entries("local");
    let target = Cluster::start("local");
    assert_eq!(target.request("put v mine"), success("ok"));

    let reply = copy(&source, &target, &[]);

    assert_eq!(reply.code, ERROR);
    assert_contains(&reply.text, "the key v has another value in the target");
    assert_eq!(target.request("get v"), success("mine"));
    assert_eq!(target.request("get greeting"), not_found("none"));
}

#[test]
fn a_cluster_is_not_its_own_copy() {
    let cluster = cluster_with_entries("local");

    let reply = copy(&cluster, &cluster, &[]);

    assert_eq!(reply.code, ERROR);
    assert_contains(&reply.text, "the same cluster");
}

#[test]
fn two_clusters_are_no_target() {
    let [source, first, second] = ["local"; 3].map(Cluster::start);
    let to = [first.processes.addresses(), second.processes.addresses()]
        .concat()
        .join(",");

    let reply = source.request_with(&["copy", "--to", &to]);

    assert_eq!(reply.code, ERROR);
    assert_contains(&reply.text, "different clusters");
}
