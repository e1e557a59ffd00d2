//! `kvs copy` brings keys to another cluster exactly as they are, with every confirmed write.

use serde_json::{Value, json};

use super::{Cluster, Reply, not_found, success};
use crate::program::{ERROR, SUCCESS, assert_contains};
use crate::servers::Result;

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

/// Returns a gossiping cluster whose first replica is down, and has missed the writes `a=new` and `b=1`.
fn cluster_with_lagging_replica(store: &str) -> Result<Cluster> {
    let mut cluster = Cluster::start(store);
    assert_eq!(cluster.request("put a old"), success("ok"));
    for member in 0..cluster.processes.size() {
        cluster.wait_for_value(member, "a", "old")?;
    }
    cluster.processes.kill(0);
    assert_eq!(cluster.request("put a new"), success("ok"));
    assert_eq!(cluster.request("put b 1"), success("ok"));
    Ok(cluster)
}

#[test]
fn a_copy_has_the_writes_that_the_first_replica_has_missed() -> Result<()> {
    for (store, keys) in [
        ("replicated", &[][..]),
        ("sharded-replicated", &[]),
        ("replicated", &["a", "b"]),
    ] {
        let target = Cluster::start("local");
        let mut source = cluster_with_lagging_replica(store)?;
        source.processes.start_process(0)?;
        source.processes.wait_for(0)?;

        let reply = copy(&source, &target, keys);

        assert_eq!(reply, success("keys copied: 2; already there: 0"), "{store}");
        assert_eq!(target.request("get a"), success("new"), "{store}");
        assert_eq!(target.request("get b"), success("1"), "{store}");
    }
    Ok(())
}

#[test]
fn a_replica_that_is_down_prevents_a_copy_until_it_is_given_up() -> Result<()> {
    let source = cluster_with_lagging_replica("replicated")?;
    let target = Cluster::start("local");

    let reply = copy(&source, &target, &[]);

    assert_eq!(reply.code, ERROR);
    assert_contains(&reply.text, "R1 doesn't reply");
    assert_eq!(target.request("get a"), not_found("none"));

    let to = &target.processes.addresses()[0];
    assert_eq!(source.request(&format!("copy --to {to} --without R1")).code, SUCCESS);
    assert_eq!(target.request("get a"), success("new"));
    Ok(())
}

#[test]
fn a_source_whose_reads_can_be_stale_is_refused() {
    let target = Cluster::start("local");
    for (store, expected) in [
        ("raft reads=local", "restart it with reads=log"),
        ("abd read-quorum=1 write-quorum=1", "doesn't promise"),
        ("abd read-writes-back=off", "with read-writes-back=off"),
    ] {
        let reply = copy(&Cluster::start(store), &target, &["a"]);

        assert_eq!(reply.code, ERROR, "{store}");
        assert_contains(&reply.text, expected);
    }
}

#[test]
fn a_target_that_evicts_copied_keys_fails_the_copy() {
    let source = cluster_with_entries("local");
    let target = Cluster::start("rabia max-entries=2 eviction=lru");

    let reply = copy(&source, &target, &["greeting", "a=b", "v"]);

    assert_eq!(reply.code, ERROR);
    assert_contains(&reply.text, "the copy is incomplete, because the target has evicted");
}
