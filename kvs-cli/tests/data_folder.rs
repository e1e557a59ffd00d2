//! `kvs serve` checks that its data folder fits the store, the options and the node. A data folder has a subfolder for
//! each node, in which `node.json` identifies that node.

use std::fs;

use tempfile::tempdir;

use crate::program::assert_contains;
use crate::servers::{
    ABSENT_PEERS, Result, Server, ask_until_answered, free_addresses, launch, read_tree, refusal_of_s1, start_cluster,
    used_folder,
};

#[test]
fn a_cluster_refuses_another_store_or_incompatible_options() -> Result<()> {
    for (old_store, new_store, expected) in [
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
            "versioned",
            "versioned engine=memory",
            "engine=embedded, not engine=memory",
        ),
        (
            "primary-backup",
            "primary-backup journal=off",
            "journal=on, not journal=off",
        ),
        ("local journal=off", "local journal=on", "journal=off, not journal=on"),
    ] {
        let data = used_folder(old_store)?;
        let before = read_tree(data.path())?;

        let (cluster, _) = start_cluster(new_store, data.path())?;
        let message = cluster.refusal()?;

        assert!(message.contains(expected), "{new_store}: {message}");
        assert_eq!(read_tree(data.path())?, before, "{new_store}");
    }
    Ok(())
}

#[test]
fn a_cluster_keeps_its_data_when_compatible_options_change() -> Result<()> {
    let data = tempdir()?;
    let cluster = launch("raft", data.path())?;
    assert_eq!(ask_until_answered(&cluster.addresses().join(","), "put x 1"), "ok\n");
    drop(cluster);

    let cluster = launch(
        "raft heartbeat=50ms snapshot-every=1000 batch=64 reads=read-index",
        data.path(),
    )?;

    assert_eq!(ask_until_answered(&cluster.addresses().join(","), "get x"), "1\n");
    Ok(())
}

#[test]
fn a_cluster_keeps_its_data_by_default() -> Result<()> {
    for store in ["local", "sharded", "versioned", "primary-backup", "gossip"] {
        let data = tempdir()?;
        let cluster = launch(store, data.path())?;
        assert_contains(&ask_until_answered(&cluster.addresses()[0], "put x kept"), "ok");
        drop(cluster);

        let cluster = launch(store, data.path())?;

        assert_contains(&ask_until_answered(&cluster.addresses()[0], "get x"), "kept");
    }
    Ok(())
}

#[test]
fn an_option_that_rules_out_a_journal_does_not_turn_it_off_by_itself() -> Result<()> {
    let data = tempdir()?;

    let (cluster, _) = start_cluster("gossip delivery=causal", data.path())?;

    assert_contains(&cluster.refusal()?, "delivery=causal needs journal=off");
    Ok(())
}

#[test]
fn a_cluster_that_was_created_in_memory_starts_without_that_option() -> Result<()> {
    for (store, option) in [("local", "journal=off"), ("versioned", "engine=memory")] {
        let data = used_folder(&format!("{store} {option}"))?;

        let (cluster, address) = start_cluster(store, data.path())?;

        assert_contains(&ask_until_answered(&address, "put x 1"), "ok");
        assert_contains(&cluster.stop()?, "keeps its data only in memory");
    }
    Ok(())
}

#[test]
fn a_causal_cluster_that_has_run_in_memory_is_refused_for_that_and_not_for_a_missing_option() -> Result<()> {
    let data = tempdir()?;
    let mut first = launch("gossip delivery=causal journal=off", data.path())?;
    for member in 0..first.size() {
        first.wait_for(member)?;
    }
    drop(first);

    let (second, _) = start_cluster("gossip delivery=causal", data.path())?;

    assert_contains(&second.refusal()?, "this store already ran");
    Ok(())
}

#[test]
fn a_node_refuses_another_number_of_replicas() -> Result<()> {
    let data = used_folder("raft replicas=1")?;

    let refusal = refusal_of_s1("raft", ABSENT_PEERS, data.path())?;

    assert_contains(&refusal.message, "replicas=1, not replicas=3");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_node_refuses_the_folder_of_another_node() -> Result<()> {
    let data = used_folder("raft")?;

    fs::remove_dir_all(data.path().join("S1"))?;
    fs::rename(data.path().join("S2"), data.path().join("S1"))?;

    let refusal = refusal_of_s1("raft", ABSENT_PEERS, data.path())?;

    assert_contains(&refusal.message, "the files of S2, not of S1");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_node_refuses_a_folder_from_another_cluster_of_the_same_shape() -> Result<()> {
    let data = used_folder("raft")?;
    let other = used_folder("raft")?;

    fs::remove_dir_all(data.path().join("S1"))?;
    fs::rename(other.path().join("S1"), data.path().join("S1"))?;

    let refusal = refusal_of_s1("raft", ABSENT_PEERS, data.path())?;

    assert_contains(&refusal.message, "are from different clusters");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_node_that_has_only_its_id_left_refuses_to_start() -> Result<()> {
    let data = used_folder("raft")?;

    for file in read_tree(&data.path().join("S1"))?.keys() {
        if !file.ends_with("node.json") {
            fs::remove_file(file)?;
        }
    }

    let refusal = refusal_of_s1("raft", ABSENT_PEERS, data.path())?;

    assert_contains(&refusal.message, "the files of S1 are missing");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_node_keeps_its_data_when_its_subfolder_moves_to_a_new_data_folder() -> Result<()> {
    let old = tempdir()?;
    let new = tempdir()?;
    let cluster = launch("local journal=on", old.path())?;
    assert_eq!(ask_until_answered(&cluster.addresses()[0], "put x 1"), "ok\n");
    drop(cluster);

    fs::rename(old.path().join("S1"), new.path().join("S1"))?;
    let cluster = launch("local journal=on", new.path())?;

    assert_eq!(ask_until_answered(&cluster.addresses()[0], "get x"), "1\n");
    Ok(())
}

#[test]
fn no_cluster_is_created_beside_the_nodes_of_another_store() -> Result<()> {
    let data = used_folder("raft")?;
    // This file marks the folder as used.
    fs::remove_file(data.path().join("has-cluster"))?;

    let (cluster, _) = start_cluster("paxos", data.path())?;

    let message = cluster.refusal()?;
    assert_contains(&message, "the store raft, not paxos");
    Ok(())
}

#[test]
fn a_damaged_node_json_stops_only_its_own_node() -> Result<()> {
    let data = used_folder("raft")?;
    fs::write(data.path().join("S1/node.json"), "{")?;

    let (_cluster, addresses) = start_cluster("raft", data.path())?;

    assert_eq!(addresses.split(',').count(), 2, "S2 and S3 should serve: {addresses}");
    Ok(())
}

#[test]
fn a_new_node_ignores_files_that_the_operating_system_has_created() -> Result<()> {
    let data = tempdir()?;
    fs::create_dir_all(data.path().join("S1/lost+found"))?;
    fs::write(data.path().join("S1/.DS_Store"), "icons")?;

    let cluster = launch("local journal=on", data.path())?;

    assert_eq!(ask_until_answered(&cluster.addresses()[0], "put x 1"), "ok\n");
    Ok(())
}

#[test]
fn a_node_refuses_its_own_subfolder_as_the_data_folder() -> Result<()> {
    let data = used_folder("raft")?;

    let refusal = refusal_of_s1("raft", ABSENT_PEERS, &data.path().join("S1"))?;

    assert_contains(&refusal.message, "the folder above it");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn the_existing_flag_refuses_an_empty_folder() -> Result<()> {
    let empty = tempdir()?;

    let refusal = refusal_of_s1("local --existing", "S1=127.0.0.1:1", empty.path())?;

    assert_contains(&refusal.message, "has no cluster.");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_node_refuses_a_folder_that_another_process_is_using() -> Result<()> {
    let data = tempdir()?;
    let [address] = free_addresses()?;
    let mut owner = Server::start("local", "S1", &format!("S1={address}"), data.path())?;
    owner.wait_for_line("accepts connections")?;

    let message = Server::start("local", "S1", "S1=127.0.0.1:1", data.path())?.refusal()?;

    assert_contains(
        &message,
        "another process is using this directory: stop it, or choose another",
    );
    let mentions_of_folder = message.matches(data.path().to_str().unwrap()).count();
    assert_eq!(mentions_of_folder, 1, "{message}");
    Ok(())
}
