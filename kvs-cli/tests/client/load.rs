//! `kvs load` leaves the keys of users alone, and keeps what it has recorded.

use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use super::{Cluster, not_found, success};
use crate::program::SUCCESS;

#[test]
fn random_requests_write_only_keys_with_their_prefix() {
    let cluster = Cluster::start("local");
    assert_eq!(cluster.request("put k1 precious"), success("ok"));

    assert_eq!(cluster.request("load 1 --rate 200").code, SUCCESS);
    assert_eq!(cluster.request("load 1").code, SUCCESS);

    assert_eq!(cluster.request("get k1"), success("precious"));
    let all: Value = serde_json::from_str(&cluster.request("--json all").text).unwrap();
    let keys = all["items"].as_object().unwrap().keys();
    let other_keys: Vec<_> = keys.filter(|key| !key.starts_with("kvs-load/")).collect();
    assert_eq!(other_keys, ["k1"]);
}

#[test]
fn transfers_use_accounts_of_their_own() {
    let cluster = Cluster::start("transactions");
    assert_eq!(cluster.request("txn put k2=5").code, SUCCESS);
    let before = cluster.request("get k2");

    let reply = cluster.request("load 2");

    assert!(reply.text.ends_with("found 800 there"), "{reply:?}");
    assert_eq!(cluster.request("get k2"), before);
    assert_eq!(cluster.request("get k3"), not_found("none"));
}

#[test]
fn an_interrupted_test_prints_its_history() {
    let cluster = Cluster::start("local");
    let load = cluster.command("load 3600").stdout(Stdio::piped()).spawn().unwrap();
    let has_begun = (0..1000).any(|_| cluster.request("all").text.contains("kvs-load/"));

    kill_process(Pid::from_child(&load), Signal::INT).unwrap();

    let output = load.wait_with_output().unwrap();
    assert!(has_begun && output.status.success());
    assert!(String::from_utf8(output.stdout).unwrap().contains(":type :ok"));
}
