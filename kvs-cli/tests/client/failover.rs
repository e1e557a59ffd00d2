//! When any one process of a replicated store is killed, the client finds the others, and they have its data.

use std::sync::Arc;
use std::thread;
use std::time::Duration;

use kvs_cli::client::{HistoryHook, connect};
use kvs_core::catalog;
use kvs_process::model::{KVSOperation, Key, Value};

use super::{Cluster, Reply, success};
use crate::program::SUCCESS;
use crate::servers::Result;

/// Waits until the store can lose any process without losing this value of `x`.
fn wait_for_replication(cluster: &Cluster, value: &str) -> Result<()> {
    let uses_gossip = cluster.processes.config().name() == "replicated";
    if uses_gossip {
        // A replica that has missed the rumor gets the value only by anti-entropy with a random peer.
        for member in 0..cluster.processes.size() {
            cluster.wait_for_value(member, "x", value)?;
        }
    } else {
        // A leader or a quorum answers each read, so no reply shows whether a restarted process has caught up.
        thread::sleep(Duration::from_secs(2));
    }
    Ok(())
}

/// A server that has stopped with the request can leave the outcome unknown, but only once.
fn request_with_one_retry(cluster: &Cluster, words: &str) -> Reply {
    let reply = cluster.request(words);
    if reply.code == SUCCESS {
        reply
    } else {
        cluster.request(words)
    }
}

/// Kills and restarts each process in turn. While it is down, the client reads `x` and increments it.
fn assert_serves_without_each_process(store: &str) -> Result<()> {
    let mut cluster = Cluster::start(store);
    assert_eq!(cluster.request("put x 0"), success("ok"), "{store}");

    for member in 0..cluster.processes.size() {
        let value = member.to_string();
        wait_for_replication(&cluster, &value)?;

        cluster.processes.kill(member);

        let case = format!("{store} without {}", cluster.processes.names(member));
        assert_eq!(cluster.request("get x"), success(&value), "{case}");
        let write = request_with_one_retry(&cluster, &format!("put x {}", member + 1));
        assert_eq!(write.code, SUCCESS, "{case}: {write:?}");

        cluster.processes.start_process(member)?;
        cluster.processes.wait_for(member)?;
    }
    Ok(())
}

#[test]
fn raft_survives_the_death_of_any_process() -> Result<()> {
    assert_serves_without_each_process("raft")
}

#[test]
fn paxos_survives_the_death_of_any_process() -> Result<()> {
    assert_serves_without_each_process("paxos")
}

#[test]
fn rabia_survives_the_death_of_any_process() -> Result<()> {
    assert_serves_without_each_process("rabia")
}

#[test]
fn abd_survives_the_death_of_any_process() -> Result<()> {
    assert_serves_without_each_process("abd")
}

#[test]
fn primary_backup_survives_the_death_of_any_process() -> Result<()> {
    assert_serves_without_each_process("primary-backup")
}

#[test]
fn chain_replication_survives_the_death_of_any_process() -> Result<()> {
    assert_serves_without_each_process("primary-backup form=chain")
}

#[test]
fn sharded_raft_survives_the_death_of_any_process() -> Result<()> {
    assert_serves_without_each_process("sharded-raft replicas=3")
}

#[test]
fn gossip_survives_the_death_of_any_process() -> Result<()> {
    assert_serves_without_each_process("gossip")
}

#[test]
fn a_connected_client_loses_at_most_one_write_to_two_dead_replicas() -> Result<()> {
    let mut cluster = Cluster::start("replicated retries=1");
    let no_hook: HistoryHook = Arc::new(|_, _| {});
    // Each client starts at a random replica.
    let clients = connect(&cluster.processes.addresses(), None, 6, &no_hook, &catalog::built_in())?;
    let put = KVSOperation::Put(Key::abridged("x"), Value::abridged("1"));

    cluster.processes.kill(0);
    cluster.processes.kill(1);

    for client in clients {
        let outcomes = [client.call(put.clone()), client.call(put.clone())];
        assert!(outcomes[1].is_success(), "{outcomes:?}");
    }
    Ok(())
}
