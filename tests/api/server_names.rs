//! The servers of each built-in backend have the names that the docs list.

use kvs_zoo::backend::{Abd, Backend, Chain, FlatFile, Gossip, Local, PrimaryBackup, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::values::Siblings;

fn names<V>(backend: impl Backend<V>) -> String {
    let cluster = Cluster::new(&KVSServer::new(backend, Sticky), Seed(1)).unwrap();
    let names: Vec<_> = cluster
        .servers()
        .into_iter()
        .map(|server| cluster.name(server))
        .collect();
    names.join(" ")
}

#[test]
fn unsharded_servers_are_numbered_from_one() {
    assert_eq!(names(Local), "S1");
    assert_eq!(names::<Siblings>(Gossip::default()), "R1 R2 R3");
    assert_eq!(names::<KeyValue>(Raft), "S1 S2 S3");
    assert_eq!(names::<KeyValue>(PrimaryBackup), "S1 S2 S3 VS");
    assert_eq!(names::<KeyValue>(Chain), "S1 S2 S3 VS");
    assert_eq!(names::<KeyValue>(Rabia), "N1 N2 N3");
    assert_eq!(names(Abd), "R1 R2 R3");
    assert_eq!(names(FlatFile), "S1");
}

#[test]
fn shards_of_one_server_are_numbered_from_one() {
    // The third shard is a spare.
    assert_eq!(names(Sharded::new(2, Local)), "S1 S2 S3");
}

#[test]
fn replicas_of_a_shard_share_its_letter() {
    // The spare shard C uses `CR`, because `C1` is a client.
    assert_eq!(
        names::<KeyValue>(Sharded::new(2, Raft)),
        "A1 A2 A3 B1 B2 B3 CR1 CR2 CR3"
    );
}
