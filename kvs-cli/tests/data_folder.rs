//! An operator mixes up folders or options. Each slip gets an error, or does no harm.

use std::fs;

use tempfile::tempdir;

use crate::servers::{Result, assert_s1_refuses, insist, launch, read_tree, start_cluster, used_folder};

/// Addresses at which no process listens.
const ABSENT_PEERS: &str = "S1=127.0.0.1:1,S2=127.0.0.1:2,S3=127.0.0.1:3";

#[test]
fn a_cluster_refuses_another_store_or_incompatible_options() -> Result<()> {
    for (first, second, expected) in [
        ("raft replicas=1", "raft", "replicas=1, not replicas=3"),
        ("raft", "raft replicas=1", "replicas=3, not replicas=1"),
        ("raft", "raft replicas=5", "replicas=3, not replicas=5"),
        ("raft", "abd", "the store raft, not abd"),
        ("abd", "abd read-quorum=1", "read-quorum=0, not read-quorum=1"),
        ("sharded shards=2", "sharded shards=3", "shards=2, not shards=3"),
        ("sharded", "sharded router=modulo", "router=ring, not router=modulo"),
        ("sharded-raft", "sharded-raft ordering=rabia", "ordering=rabia"),
        ("gossip", "gossip values=lww", "not values=lww"),
        ("rabia", "rabia max-entries=1", "not max-entries=1"),
        (
            "versioned engine=embedded",
            "versioned",
            "engine=embedded, not engine=memory",
        ),
        (
            "primary-backup journal=on",
            "primary-backup",
            "journal=on, not journal=off",
        ),
    ] {
        let data = used_folder(first)?;
        let before = read_tree(data.path())?;

        let (cluster, _) = start_cluster(second, data.path())?;
        let message = cluster.refusal()?;

        assert!(message.contains(expected), "{second}: {message}");
        assert_eq!(read_tree(data.path())?, before, "{second}");
    }
    Ok(())
}

#[test]
fn timeouts_tuning_and_addresses_can_change() -> Result<()> {
    let data = tempdir()?;
    let cluster = launch("raft", data.path())?;
    assert_eq!(insist(&cluster.addresses().join(","), "put x 1"), "ok\n");
    drop(cluster);

    let cluster = launch(
        "raft heartbeat=50ms snapshot-every=1000 batch=64 reads=read-index",
        data.path(),
    )?;

    assert_eq!(insist(&cluster.addresses().join(","), "get x"), "1\n");
    Ok(())
}

#[test]
fn a_node_refuses_another_number_of_replicas() -> Result<()> {
    let data = used_folder("raft replicas=1")?;

    assert_s1_refuses("raft", ABSENT_PEERS, data.path(), "replicas=1, not replicas=3")
}

#[test]
fn a_node_refuses_the_folder_of_another_node() -> Result<()> {
    let data = used_folder("raft")?;

    fs::remove_dir_all(data.path().join("S1"))?;
    fs::rename(data.path().join("S2"), data.path().join("S1"))?;

    assert_s1_refuses("raft", ABSENT_PEERS, data.path(), "the files of S2, not of S1")
}

#[test]
fn a_node_refuses_a_folder_from_another_cluster_of_the_same_shape() -> Result<()> {
    let data = used_folder("raft")?;
    let other = used_folder("raft")?;

    fs::remove_dir_all(data.path().join("S1"))?;
    fs::rename(other.path().join("S1"), data.path().join("S1"))?;

    assert_s1_refuses("raft", ABSENT_PEERS, data.path(), "are from different clusters")
}

#[test]
fn a_node_that_has_only_its_id_left_refuses_to_start() -> Result<()> {
    let data = used_folder("raft")?;

    for file in read_tree(&data.path().join("S1"))?.keys() {
        if !file.ends_with("node.json") {
            fs::remove_file(file)?;
        }
    }

    assert_s1_refuses("raft", ABSENT_PEERS, data.path(), "the files of S1 are missing")
}

#[test]
fn the_folder_of_a_node_is_all_that_it_needs() -> Result<()> {
    let old = tempdir()?;
    let new = tempdir()?;
    let cluster = launch("local journal=on", old.path())?;
    assert_eq!(insist(&cluster.addresses()[0], "put x 1"), "ok\n");
    drop(cluster);

    fs::rename(old.path().join("S1"), new.path().join("S1"))?;
    let cluster = launch("local journal=on", new.path())?;

    assert_eq!(insist(&cluster.addresses()[0], "get x"), "1\n");
    Ok(())
}

#[test]
fn no_cluster_is_created_beside_the_nodes_of_another_store() -> Result<()> {
    let data = used_folder("raft")?;
    fs::remove_file(data.path().join("has-cluster"))?;

    let (cluster, _) = start_cluster("paxos", data.path())?;

    let message = cluster.refusal()?;
    assert!(message.contains("the store raft, not paxos"), "{message}");
    Ok(())
}

#[test]
fn a_damaged_record_stops_only_its_own_node() -> Result<()> {
    let data = used_folder("raft")?;
    fs::write(data.path().join("S1/node.json"), "{")?;

    let (_cluster, addresses) = start_cluster("raft", data.path())?;

    assert_eq!(addresses.split(',').count(), 2, "S2 and S3 should serve: {addresses}");
    Ok(())
}

#[test]
fn files_of_the_system_are_not_data() -> Result<()> {
    let data = tempdir()?;
    fs::create_dir_all(data.path().join("S1/lost+found"))?;
    fs::write(data.path().join("S1/.DS_Store"), "icons")?;

    let cluster = launch("local journal=on", data.path())?;

    assert_eq!(insist(&cluster.addresses()[0], "put x 1"), "ok\n");
    Ok(())
}

#[test]
fn the_folder_of_a_node_is_no_data_folder() -> Result<()> {
    let data = used_folder("raft")?;

    assert_s1_refuses("raft", ABSENT_PEERS, &data.path().join("S1"), "the folder above it")
}

#[test]
fn existing_starts_no_new_cluster() -> Result<()> {
    let empty = tempdir()?;

    assert_s1_refuses("local --existing", "S1=127.0.0.1:1", empty.path(), "has no cluster.")
}
