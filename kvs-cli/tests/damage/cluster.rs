//! A cluster with damaged nodes goes on without losing a write, or says why it can't.

use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use super::{Damage, damage_file, flip_bit, zero_last_block};
use crate::servers::{
    Result, Server, ask, free_addresses, insist, launch, place_of, read_tree, start_cluster, wait_for_bootstrap,
};

fn damage_journals(folder: &Path, damage: Damage) -> Result<()> {
    let mut journals = read_tree(folder)?;
    journals.retain(|path, _| path.to_string_lossy().contains("journal-"));
    if journals.is_empty() {
        return Err(format!("{} has no journal", folder.display()).into());
    }
    journals.keys().try_for_each(|path| damage_file(path, damage))
}

/// Repeats a put until each of these servers has its value in a file. A majority is enough for the reply, and a server
/// whose connection is not open yet misses the value.
fn put_everywhere(address: &str, key: &str, value: &str, folders: &[PathBuf]) -> Result<()> {
    let began = Instant::now();
    for folder in folders {
        while place_of(folder, value)?.is_none() {
            assert!(began.elapsed() < Duration::from_secs(60), "{value} was not written");
            assert_eq!(ask(address, &format!("put {key} {value}"))?, "ok\n");
            thread::sleep(Duration::from_millis(100));
        }
    }
    Ok(())
}

/// `x=newer` is confirmed by R1 and R2. Then a bit of an older record on R2's disk flips, and R1 is off.
#[test]
fn damaged_replica_does_not_bring_an_old_value_back() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let addresses: [String; 3] = free_addresses()?;
    let peers: Vec<String> = (1..)
        .zip(&addresses)
        .map(|(place, address)| format!("R{place}={address}"))
        .collect();
    let start = |place: usize| Server::start("abd", &format!("R{place}"), &peers.join(","), folder.path());
    let up = |place: usize| start(place)?.wait_for(&addresses[place - 1]);

    let [first, second, third] = wait_for_bootstrap([up(1)?, up(2)?, up(3)?])?;
    for (key, value) in [("x", "old"), ("y", "2222")] {
        put_everywhere(
            &addresses[0],
            key,
            value,
            &["R2", "R3"].map(|name| folder.path().join(name)),
        )?;
    }
    drop(third);
    assert_eq!(ask(&addresses[0], "put x newer")?, "ok\n");
    drop((first, second));

    flip_bit(&folder.path().join("R2"), "2222")?;
    let message = start(2)?.refusal()?;
    assert!(message.contains("is damaged at byte"), "{message}");
    let _third = up(3)?;
    assert_eq!(ask(&addresses[2], "get x")?, "unavailable\n", "R3 alone is no majority");
    let _first = up(1)?;
    assert_eq!(ask(&addresses[2], "get x")?.trim_end(), "newer");
    Ok(())
}

/// `x=new` is confirmed by S1 and S2. Then S2 loses the last block of its journal, and S1 is off.
#[test]
fn a_raft_server_without_its_last_block_elects_no_leader_that_lacks_it() -> Result<()> {
    let data = tempfile::tempdir()?;
    let addresses: [String; 3] = free_addresses()?;
    let peers: Vec<String> = (1..)
        .zip(&addresses)
        .map(|(place, address)| format!("S{place}={address}"))
        .collect();
    let up = |place: usize| {
        Server::start("raft", &format!("S{place}"), &peers.join(","), data.path())?.wait_for(&addresses[place - 1])
    };
    let insist = |words| insist(&addresses[1], words);

    let [first, second, third] = wait_for_bootstrap([up(1)?, up(2)?, up(3)?])?;
    assert_eq!(insist("put x old"), "ok\n");
    drop(third);
    assert_eq!(insist("put x new"), "ok\n");
    drop((first, second));

    damage_journals(&data.path().join("S2"), zero_last_block)?;

    let second = up(2)?;
    let _third = up(3)?;
    assert_eq!(ask(&addresses[1], "get x")?, "unavailable\n");
    let _first = up(1)?;
    assert_eq!(insist("get x"), "new\n");
    let said = second.stop()?;
    assert!(
        said.contains("warning: S2: can't lead for now, because its disk is damaged"),
        "{said}"
    );
    Ok(())
}

/// Writes `x`, stops the cluster, damages the nodes, and starts it again.
fn restart_damaged(store: &str, nodes: &[&str], damage: Damage, data: &Path) -> Result<(Server, String)> {
    let cluster = launch(store, data)?;
    assert!(
        insist(&cluster.addresses().join(","), "put x 1").starts_with("ok"),
        "{store}"
    );
    // A node may keep writes in memory for a second if no message waits for them.
    thread::sleep(Duration::from_millis(1_500));
    drop(cluster);

    for node in nodes {
        damage_journals(&data.join(node), damage).map_err(|why| format!("{store}: {why}"))?;
    }
    start_cluster(store, data)
}

#[test]
fn a_cluster_goes_on_with_a_damaged_node() -> Result<()> {
    for (store, node, processes, piece) in [
        ("abd", "R2", 2, "warning: R2 did not start"),
        (
            "raft",
            "S1",
            3,
            "warning: S1: can't lead for now, because its disk is damaged",
        ),
        (
            "paxos",
            "A1",
            3,
            "warning: A1: makes no promises for now, because its disk is damaged",
        ),
        (
            "sharded-raft replicas=3",
            "B2",
            3,
            "warning: B2: can't lead for now, because its disk is damaged",
        ),
        ("rabia", "N1", 3, "warning: N1: "),
        (
            "primary-backup journal=on",
            "S1",
            3,
            "warning: S1: starts with no data, because its disk is damaged",
        ),
    ] {
        let data = tempfile::tempdir()?;
        let (mut cluster, servers) = restart_damaged(store, &[node], zero_last_block, data.path())?;
        assert_eq!(servers.split(',').count(), processes, "{store}");
        assert_eq!(insist(&servers, "get x"), "1\n", "{store}");
        assert_eq!(insist(&servers, "put x 2"), "ok\n", "{store}");
        cluster.wait_for_line(piece).map_err(|why| format!("{store}: {why}"))?;
    }
    Ok(())
}

#[test]
fn a_cluster_that_cannot_go_on_says_why() -> Result<()> {
    for (store, nodes, piece) in [
        ("abd", &["R1", "R3"][..], "The store can't run without R1 and R3."),
        (
            "local journal=on",
            &["S1"],
            "without S1. If a file is damaged or missing, restore it",
        ),
        ("primary-backup journal=on", &["VS"], "The store can't run without VS."),
        ("raft replicas=1", &["S1"], "no other node has a copy of its data"),
        ("transactions", &["S1"], "The store can't run without S1,T1."),
        ("primary-backup", &[], "stops for good once all its processes exit"),
    ] {
        let data = tempfile::tempdir()?;
        let (cluster, servers) = restart_damaged(store, nodes, |_| None, data.path())?;
        assert_eq!(servers, "", "{store}");
        let said = cluster.refusal()?;
        assert!(said.contains(piece), "{store}: {said}");
        assert_eq!(
            said.matches("this file is missing").count(),
            nodes.len(),
            "{store}: {said}"
        );
    }
    Ok(())
}
