//! Each request is a separate call of `kvs`, yet it sees or replaces what other calls have written.

use std::process::Stdio;

use serde_json::Value;

use super::{Cluster, failure, not_found, success};
use crate::program::{CommandExt, SUCCESS, kvs};
use crate::servers::Result;

#[test]
fn a_write_replaces_what_earlier_calls_have_written() {
    for store in [
        "gossip",
        "gossip values=lww",
        "gossip delivery=causal journal=off",
        "sharded-causal",
    ] {
        let cluster = Cluster::start(store);
        assert_eq!(cluster.request("get k"), not_found("none"), "{store}");
        assert_eq!(cluster.request("put k v2"), success("ok"), "{store}");

        assert_eq!(cluster.request("put k new"), success("ok"), "{store}");
        assert_eq!(cluster.request("get k"), success("new"), "{store}");

        assert_eq!(cluster.request("delete k"), success("ok"), "{store}");
        assert_eq!(cluster.request("get k"), not_found("none"), "{store}");
    }
}

/// Calls at the same time share no state, so none of them can take the request ID or the reply of another.
#[test]
fn each_concurrent_put_stores_exactly_its_own_key() -> Result<()> {
    for store in ["gossip replicas=1", "raft replicas=1"] {
        let cluster = Cluster::start(store);

        let mut clients = Vec::new();
        for key in 0..10 {
            let mut put = cluster.command(&format!("put k{key}={key}"));
            clients.push(put.stdout(Stdio::null()).spawn()?);
        }
        for mut client in clients {
            assert_eq!(client.wait()?.code(), Some(SUCCESS), "{store}");
        }

        for key in 0..10 {
            let value = key.to_string();
            assert_eq!(cluster.request(&format!("get k{key}")), success(&value), "{store}");
            assert_eq!(cluster.request(&format!("delete k{key}")), success("ok"), "{store}");
        }
        assert_eq!(cluster.request("all"), success("nothing"), "{store}");
    }
    Ok(())
}

#[test]
fn a_delete_removes_a_value_that_its_replica_has_not_got_yet() -> Result<()> {
    const R1: usize = 0;
    const R2: usize = 1;
    let cluster = Cluster::start("gossip replicas=2");
    let addresses = cluster.processes.addresses();
    cluster.processes.cut(&[R1], &[R2])?;

    let put = kvs("put k 1").env("KVS_SERVER", &addresses[R1]).printed();
    let delete = kvs("delete k").env("KVS_SERVER", &addresses[R2]).printed();
    cluster.processes.heal()?;

    assert_eq!(put.stdout, "ok\n");
    assert_eq!(delete.stdout, "ok\n");
    cluster.wait_for_value(R1, "k", "none")
}

#[test]
fn a_conditional_put_takes_effect_only_with_the_current_version() {
    let cluster = Cluster::start("versioned");

    assert_eq!(cluster.request("put k 1"), success("ok v1"));
    assert_eq!(
        cluster.request("put k 2 --if-version 0"),
        failure("refused: the key already exists")
    );

    assert_eq!(cluster.request("put k 2"), success("ok v2"));
    assert_eq!(cluster.request("put k=3 --if-version v2"), success("ok v3"));
    assert_eq!(
        cluster.request("put k=4 --if-version 2"),
        failure("refused: the version is v3, not v2")
    );

    assert_eq!(cluster.request("get k"), success("3 v3"));
    assert_eq!(
        cluster.request("--json get k"),
        success(r#"{"outcome":"ok","values":["3"],"version":"3"}"#)
    );
}

#[test]
fn a_read_of_all_keys_asks_every_shard() {
    // With two digits, the keys are in alphabetical order.
    let keys: Vec<String> = (10..30).map(|number| format!("k{number}")).collect();
    for store in ["sharded", "sharded-replicated", "sharded-causal"] {
        let cluster = Cluster::start(store);
        for key in &keys {
            assert_eq!(cluster.request(&format!("put {key} v")), success("ok"), "{store}");
        }

        let reply = cluster.request("--json all");

        assert_eq!(reply.code, SUCCESS, "{store}: {reply:?}");
        let json: Value = serde_json::from_str(&reply.text).unwrap();
        let found: Vec<String> = json["items"].as_object().unwrap().keys().cloned().collect();
        assert_eq!(found, keys, "{store}");
    }
}
