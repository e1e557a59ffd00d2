//! An operator restores an old copy of a Raft server's folder. No other server gives up a committed write for it.

use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use kvs_cli::cluster::LocalCluster;
use tempfile::tempdir;

use crate::program::assert_contains;
use crate::servers::{Result, ask_until_answered, find_in_files, launch, read_tree, restore};

const S1: usize = 0;
const S2: usize = 1;
const S3: usize = 2;

/// Kills all processes, and then starts these.
fn restart_only(cluster: &mut LocalCluster, members: &[usize]) -> Result<()> {
    for member in [S1, S2, S3] {
        cluster.kill(member);
    }
    for &member in members {
        cluster.start_process(member)?;
        cluster.wait_for(member)?;
    }
    Ok(())
}

fn ask(cluster: &LocalCluster, words: &str) -> String {
    ask_until_answered(&cluster.addresses().join(","), words)
}

/// Returns a running cluster of S2 and S3 that has lost the write `x=newer`, which only S1 still has.
fn cluster_after_rollback(store: &str, data: &Path) -> Result<LocalCluster> {
    let mut cluster = launch(store, data)?;
    assert_eq!(ask(&cluster, "put x older"), "ok\n");
    restart_only(&mut cluster, &[])?;
    let backup = read_tree(&data.join("S2"))?;

    restart_only(&mut cluster, &[S1, S2])?;
    assert_eq!(ask(&cluster, "put x newer"), "ok\n");
    restart_only(&mut cluster, &[])?;

    restore(&data.join("S2"), &backup)?;
    restart_only(&mut cluster, &[S2, S3])?;
    assert_eq!(ask(&cluster, "get x"), "older\n");
    Ok(cluster)
}

fn wait_for_failure(cluster: &mut LocalCluster) -> String {
    let began = Instant::now();
    loop {
        if let Some(failure) = cluster.failure() {
            return failure;
        }
        assert!(began.elapsed() < Duration::from_secs(60), "no server notices the loss");
        thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn a_server_stops_and_keeps_a_committed_write_that_its_leader_lacks() -> Result<()> {
    // In place of the lost entry, the leader has its last entry, an earlier one, or a snapshot.
    for (store, later_puts) in [("raft", 0), ("raft", 3), ("raft snapshot-every=8", 20)] {
        let data = tempdir()?;
        let mut cluster = cluster_after_rollback(store, data.path())?;
        for number in 0..later_puts {
            assert_eq!(ask(&cluster, &format!("put y {number}")), "ok\n");
        }

        cluster.start_process(S1)?;

        assert_contains(&wait_for_failure(&mut cluster), "but the cluster's leader lacks it");
        let found = find_in_files(&data.path().join("S1"), "newer")?;
        assert!(found.is_some(), "{store}: S1 has dropped the write");
    }
    Ok(())
}

#[test]
fn no_server_stops_while_leaders_change_and_nothing_is_lost() -> Result<()> {
    let data = tempdir()?;
    let mut cluster = launch("raft snapshot-every=4", data.path())?;

    // Each round needs a server that has missed the round before, and so is behind the leader's snapshot.
    for (round, members) in [[S1, S2], [S2, S3], [S3, S1], [S1, S2]].iter().enumerate() {
        restart_only(&mut cluster, members)?;
        for number in 0..6 {
            let reply = ask(&cluster, &format!("put k{round} {number}"));
            assert_eq!(reply, "ok\n", "{:?}", cluster.failure());
        }
    }

    assert_eq!(ask(&cluster, "get k0"), "5\n");
    assert_eq!(cluster.failure(), None);
    Ok(())
}
