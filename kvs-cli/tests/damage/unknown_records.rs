//! A node refuses an intact record that it can't decode, even if it could get the data from other nodes.

use std::fs;

use kvs_process::disk::frame::framed;

use crate::program::assert_contains;
use crate::servers::{Result, read_tree, refusal_of_s1, start_cluster, unpack, used_folder};

const HEADER_BYTES: usize = 512;

#[test]
fn a_server_refuses_an_unknown_operation_and_changes_nothing() -> Result<()> {
    let sample = unpack("kvs-cli/tests/damage/unknown_record.tar.gz")?;
    let data = sample.path().join("unknown_record");

    let refusal = refusal_of_s1("local journal=on", "S1=127.0.0.1:1", &data)?;

    assert_contains(&refusal.message, "journal-1: record 3 is intact");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn each_kind_of_replica_refuses_an_unknown_snapshot_and_changes_nothing() -> Result<()> {
    for (store, node, file) in [
        ("raft", "S1", "journal-99"),
        ("rabia", "N1", "journal-99"),
        ("abd", "R1", "journal-99"),
        ("gossip", "R1", "journal-99"),
        ("paxos", "A1", "journal-99"),
        ("paxos", "R1", "journal-snapshot-99"),
        ("primary-backup", "S1", "journal-99"),
    ] {
        let data = used_folder(store)?;
        let folder = data.path().join(node);
        let header = &fs::read(folder.join("synced"))?[..HEADER_BYTES];
        fs::write(folder.join(file), [header, &framed(&[0xff; 20])].concat())?;
        let before = read_tree(&folder)?;

        let (cluster, addresses) = start_cluster(&format!("{store} --cluster 1"), data.path())?;

        assert_eq!(addresses, "", "{store} has started with {node}");
        assert_contains(&cluster.refusal()?, &format!("{file}: record 1 is intact"));
        assert!(read_tree(&folder)? == before, "{store}: {node} has changed its files");
    }
    Ok(())
}
