//! An operator restores an older copy of a member's folder. Any member that knows better notices, in every store.

use std::fs;
use std::path::Path;

use kvs_cli::cluster::LocalCluster;
use tempfile::tempdir;

use crate::bootstrap::Machines;
use crate::program::assert_contains;
use crate::servers::{Result, ask_until_answered, find_in_files, launch, read_tree, restore, start_cluster};

const S1: usize = 0;
const S2: usize = 1;
const S3: usize = 2;

const NOTICE: &str = "this folder is an older copy";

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

/// Runs a cluster until it has confirmed `x=value`.
fn run_and_put(store: &str, data: &Path, value: &str) -> Result<()> {
    let cluster = launch(store, data)?;
    assert_eq!(ask(&cluster, &format!("put x {value}")), "ok\n", "{store}");
    Ok(())
}

#[test]
fn each_kind_of_store_goes_on_without_a_member_on_an_older_copy() -> Result<()> {
    for (store, node) in [
        ("raft", "S2"),
        ("paxos", "A2"),
        ("rabia", "N2"),
        ("sharded-raft", "B2"),
        ("abd", "R2"),
    ] {
        let data = tempdir()?;
        let folder = data.path().join(node);
        run_and_put(store, data.path(), "older")?;
        let backup = read_tree(&folder)?;
        run_and_put(store, data.path(), "newer")?;
        restore(&folder, &backup)?;

        let (cluster, servers) = start_cluster(store, data.path())?;

        assert_eq!(ask_until_answered(&servers, "get x"), "newer\n", "{store}");
        assert_contains(&cluster.stop()?, &format!("{node}: {NOTICE}"));
        assert!(read_tree(&folder)? == backup, "{store}: {node} has changed its files");
    }
    Ok(())
}

#[test]
fn a_copy_of_a_running_member_is_older_after_one_more_write() -> Result<()> {
    let data = tempdir()?;
    let folder = data.path().join("S2");
    let mut cluster = launch("raft", data.path())?;
    // Without S3, each write needs S2.
    cluster.kill(S3);
    assert_eq!(ask(&cluster, "put x older"), "ok\n");
    cluster.pause(S2)?;
    let backup = read_tree(&folder)?;
    cluster.resume(S2)?;
    assert_eq!(ask(&cluster, "put x newer"), "ok\n");
    // The read waits for a further reply of S2, whichever of the two leads.
    assert_eq!(ask(&cluster, "get x"), "newer\n");
    restart_only(&mut cluster, &[])?;

    restore(&folder, &backup)?;

    let refusal = restart_only(&mut cluster, &[S2]).expect_err("S2 runs");
    assert_contains(&refusal.to_string(), NOTICE);
    Ok(())
}

#[test]
fn a_member_on_another_machine_stops_until_its_newest_files_are_back() -> Result<()> {
    let machines = Machines::new()?;
    let folder = machines.folder("S2");
    drop(machines.start_all()?);
    let backup = read_tree(&folder)?;
    let [_first, second, third] = machines.start_all()?;
    drop(third);
    assert_eq!(machines.ask("put x newer"), "ok\n");
    drop(second);
    let newest = read_tree(&folder)?;

    restore(&folder, &backup)?;
    assert_contains(&machines.start("S2")?.refusal()?, NOTICE);

    restore(&folder, &newest)?;
    let _second = machines.start("S2")?;
    assert_eq!(machines.ask("get x"), "newer\n");
    Ok(())
}

#[test]
fn the_only_member_that_knows_better_keeps_its_write_when_it_comes_back() -> Result<()> {
    let machines = Machines::new()?;
    drop(machines.start_all()?);
    let backup = read_tree(&machines.folder("S2"))?;
    let majority = [machines.start("S1")?, machines.start("S2")?];
    assert_eq!(machines.ask("put x newer"), "ok\n");
    drop(majority);
    restore(&machines.folder("S2"), &backup)?;
    let second = machines.start("S2")?;
    let mut third = machines.start("S3")?;
    assert_eq!(machines.ask("put y 1"), "ok\n");

    let _first = machines.start("S1")?;

    assert_contains(&second.refusal()?, NOTICE);
    third.wait_for_line("S2 has run on an older copy of its folder")?;
    let found = find_in_files(&machines.folder("S1"), "newer")?;
    assert!(found.is_some(), "S1 has dropped the write");
    Ok(())
}

#[test]
fn an_older_copy_runs_once_the_members_have_forgotten_what_they_have_seen() -> Result<()> {
    let data = tempdir()?;
    run_and_put("raft", data.path(), "older")?;
    let backup = read_tree(&data.path().join("S2"))?;
    run_and_put("raft", data.path(), "newer")?;
    restore(&data.path().join("S2"), &backup)?;

    for node in ["S1", "S2", "S3"] {
        fs::remove_file(data.path().join(node).join("seen"))?;
    }

    run_and_put("raft", data.path(), "newest")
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

#[test]
fn a_power_failure_that_erases_the_unsynced_notes_makes_no_folder_older() -> Result<()> {
    let data = tempdir()?;
    let mut cluster = launch("raft", data.path())?;
    cluster.kill(S3);
    assert_eq!(ask(&cluster, "put x 1"), "ok\n");
    let notes = ["S2/synced", "S2/seen"].map(|file| data.path().join(file));
    let earlier = [fs::read(&notes[0])?, fs::read(&notes[1])?];
    assert_eq!(ask(&cluster, "put x 2"), "ok\n");
    restart_only(&mut cluster, &[])?;

    for (path, content) in notes.iter().zip(earlier) {
        fs::write(path, content)?;
    }

    restart_only(&mut cluster, &[S1, S2])?;
    assert_eq!(ask(&cluster, "get x"), "2\n");
    Ok(())
}
