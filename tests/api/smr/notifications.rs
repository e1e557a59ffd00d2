//! What a client of `KVStoreSMR` is told after it has subscribed to a prefix of keys.

use kvs_zoo::backend::{Backend, Chain, MultiPaxos, PrimaryBackup, Rabia, Raft};
use kvs_zoo::prelude::*;
use kvs_zoo::smr::{Cause, ChangeNotification, Notice, Queued};
use kvs_zoo::values::KVStoreSMR;

use super::{cluster, key, value};

/// Returns the changes that Bob, a subscriber to `user:` at `replica`, is notified of. Alice puts a user that expires,
/// puts another key, and clears the store.
fn notified_changes(
    mut cluster: Cluster<KVStoreSMR>,
    replica: &str,
) -> Result<Vec<(Cause, ChangeNotification)>, Error> {
    let replica = cluster.node(replica)?;
    cluster.client("Bob").at(replica).subscribe("user:")?;
    cluster.settle()?;

    cluster
        .client("Alice")
        .put_for("user:1", "guest", Duration::from_secs(20))?;
    cluster.run_for(Duration::from_secs(30))?;
    cluster.client("Alice").put("motd", "hello")?;
    cluster.client("Alice").clear()?;
    cluster.settle()?;

    let mut changes = Vec::new();
    for notice in cluster.client("Bob").notifications()? {
        if let Notice::Queued(Queued::Change(published)) = notice {
            changes.push((published.cause, published.change.clone()));
        }
    }
    Ok(changes)
}

#[test]
fn subscriber_gets_each_change_to_its_prefix_with_the_cause() -> Result<(), Error> {
    let set = ChangeNotification::KeySet {
        key: key("user:1"),
        value: value("guest"),
        old_value: None,
    };
    let deleted = ChangeNotification::KeyDeleted {
        key: key("user:1"),
        old_value: value("guest"),
    };
    let cleared = ChangeNotification::StoreCleared { key_count: 1 };
    let expected = [(Cause::Client, set), (Cause::Ttl, deleted), (Cause::Client, cleared)];

    assert_eq!(notified_changes(cluster(Rabia), "N1")?, expected);
    assert_eq!(notified_changes(cluster(Raft), "S1")?, expected);
    assert_eq!(notified_changes(cluster(MultiPaxos), "R1")?, expected);
    assert_eq!(notified_changes(cluster(PrimaryBackup), "S1")?, expected);
    assert_eq!(notified_changes(cluster(Chain), "S1")?, expected);
    Ok(())
}

const S1: NodeId = NodeId(0);
const S2: NodeId = NodeId(1);
const S3: NodeId = NodeId(2);

/// Returns a cluster in which Bob has subscribed at `server`, which has a write that can't reach S3.
fn with_incomplete_write(backend: impl Backend<KVStoreSMR>, server: NodeId) -> Result<Cluster<KVStoreSMR>, Error> {
    let store = KVSServer::new(backend, Sticky)
        .option("backups", 2)
        .option("retries", 0);
    let mut cluster = Cluster::new(&store, Seed(1))?;
    cluster.client("Bob").at(server).subscribe("")?;
    cluster.settle()?;
    assert_eq!(cluster.client("Bob").notifications()?, [Notice::Subscribed]);

    cluster.cut([S1, S2], [S3])?;
    assert_eq!(cluster.client("Alice").at(S1).put("x", "1"), Err(Error::Unknown));
    assert_eq!(cluster.contents(server)?, ["x = 1"]);
    Ok(cluster)
}

#[test]
fn subscriber_hears_of_a_write_only_once_all_servers_have_it() -> Result<(), Error> {
    for (place, mut cluster) in [
        ("at a backup", with_incomplete_write(PrimaryBackup, S2)?),
        ("at the head of a chain", with_incomplete_write(Chain, S1)?),
        ("in the middle of a chain", with_incomplete_write(Chain, S2)?),
    ] {
        assert_eq!(cluster.client("Bob").notifications()?, [], "{place}");

        cluster.heal()?;
        cluster.run_for(Duration::from_secs(2))?;

        let notices = cluster.client("Bob").notifications()?;
        assert!(
            matches!(notices[..], [Notice::Queued(Queued::Change(_))]),
            "{place}: {notices:?}"
        );
    }
    Ok(())
}
