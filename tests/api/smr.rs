//! The features of `KVStoreSMR`, on each protocol.

use kvs_zoo::backend::{Backend, Chain, MultiPaxos, PrimaryBackup, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::smr::{BatchOperation, BatchResult, Cause, ChangeNotification, Metrics, Notice, Queued, SnapshotError};
use kvs_zoo::values::{KVStoreError, KVStoreSMR};

use crate::{assert_contains, invalid, passes};

fn cluster(backend: impl Backend<KVStoreSMR>) -> Cluster<KVStoreSMR> {
    Cluster::new(&KVSServer::new(backend, Sticky), Seed(1)).unwrap()
}

/// Returns for each protocol its name, a cluster, and the name of one of its replicas.
fn clusters() -> [(&'static str, Cluster<KVStoreSMR>, &'static str); 5] {
    [
        ("Rabia", cluster(Rabia), "N1"),
        ("Raft", cluster(Raft), "S1"),
        ("MultiPaxos", cluster(MultiPaxos), "R1"),
        ("PrimaryBackup", cluster(PrimaryBackup), "S1"),
        ("Chain", cluster(Chain), "S1"),
    ]
}

fn key(text: &str) -> Key {
    Key::new(text).unwrap()
}

fn value(text: &str) -> Value {
    Value::new(text).unwrap()
}

#[test]
fn keys_are_listed_counted_and_cleared() -> Result<(), Error> {
    for (protocol, mut cluster, _) in clusters() {
        let mut alice = cluster.client("Alice");
        alice.put("b", "1")?;
        alice.put("a", "2")?;
        assert!(alice.exists("a")?, "{protocol}");
        assert!(!alice.exists("c")?, "{protocol}");
        assert_eq!(alice.size()?, 2, "{protocol}");
        assert_eq!(alice.list_keys()?, ["a", "b"], "{protocol}");

        alice.clear()?;
        assert!(!alice.exists("a")?, "{protocol}");
        assert_eq!(alice.size()?, 0, "{protocol}");
    }
    Ok(())
}

#[test]
fn batch_deletes_atomically() -> Result<(), Error> {
    for (protocol, mut cluster, _) in clusters() {
        let mut alice = cluster.client("Alice");
        alice.put("old", "1")?;

        let refused = alice.batch([
            BatchOperation::Delete(key("old")),
            BatchOperation::Put(key(""), value("no key")),
        ]);
        assert_eq!(refused, Err(Error::Refused(KVStoreError::InvalidKey)), "{protocol}");
        assert_eq!(
            alice.batch([BatchOperation::Get(key("old"))])?,
            [BatchResult::success(value("1"))],
            "{protocol}"
        );

        let results = alice.batch([
            BatchOperation::Put(key("new"), value("1")),
            BatchOperation::Delete(key("old")),
            BatchOperation::Delete(key("old")),
        ])?;
        assert_eq!(
            results,
            [BatchResult::DONE, BatchResult::DONE, BatchResult::NotFound],
            "{protocol}"
        );
        assert_eq!(alice.list_keys()?, ["new"], "{protocol}");
    }
    Ok(())
}

#[test]
fn values_expire_and_subscribers_get_typed_changes() -> Result<(), Error> {
    for (protocol, mut cluster, replica) in clusters() {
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
        let expected = [
            (
                Cause::Client,
                ChangeNotification::KeySet {
                    key: key("user:1"),
                    value: value("guest"),
                    old_value: None,
                },
            ),
            (
                Cause::Ttl,
                ChangeNotification::KeyDeleted {
                    key: key("user:1"),
                    old_value: value("guest"),
                },
            ),
            (Cause::Client, ChangeNotification::StoreCleared { key_count: 1 }),
        ];
        assert_eq!(changes, expected, "{protocol}");
    }
    Ok(())
}

#[test]
fn subscribers_hear_of_a_write_when_all_servers_have_it() -> Result<(), Error> {
    fn check(backend: impl Backend<KVStoreSMR>, subscribed: &str) -> Result<(), Error> {
        let store = KVSServer::new(backend, Sticky)
            .option("backups", 2)
            .option("retries", 0);
        let mut cluster = Cluster::new(&store, Seed(1))?;
        let subscribed = cluster.node(subscribed)?;
        cluster.client("Bob").at(subscribed).subscribe("")?;
        cluster.settle()?;
        assert_eq!(cluster.client("Bob").notifications()?, [Notice::Subscribed]);

        cluster.cut([NodeId(0), NodeId(1)], [NodeId(2)])?;
        assert!(cluster.client("Alice").at(NodeId(0)).put("x", "1").is_err());
        assert_eq!(cluster.contents(subscribed)?, ["x = 1"]);
        assert_eq!(cluster.client("Bob").notifications()?, [], "{subscribed}");

        cluster.heal()?;
        cluster.run_for(Duration::from_secs(2))?;
        let notices = cluster.client("Bob").notifications()?;
        assert!(
            matches!(notices[..], [Notice::Queued(Queued::Change(_))]),
            "{subscribed}: {notices:?}"
        );
        Ok(())
    }

    check(PrimaryBackup, "S2")?;
    check(Chain, "S1")?;
    check(Chain, "S2")
}

#[test]
fn values_expire_in_every_read_mode() -> Result<(), Error> {
    fn check(backend: impl Backend<KVStoreSMR>, option: &str, mode: &str) -> Result<(), Error> {
        let mut cluster = Cluster::new(&KVSServer::new(backend, Sticky).option(option, mode), Seed(1))?;
        for key in ["x", "y"] {
            cluster.client("Alice").put_for(key, "1", Duration::from_secs(20))?;
            cluster.run_for(Duration::from_secs(15))?;
        }

        assert_eq!(cluster.client("Alice").get("x")?, None, "{mode}");
        cluster.settle()?;
        assert_eq!(cluster.client("Alice").list_keys()?, ["y"], "{mode}");
        cluster.run_for(Duration::from_secs(15))?;
        assert_eq!(cluster.client("Alice").size()?, 0, "{mode}");
        Ok(())
    }

    for mode in ["read-index", "lease", "local"] {
        check(Raft, "reads", mode)?;
        check(MultiPaxos, "reads", mode)?;
    }
    check(Rabia, "reads", "local")?;
    check(PrimaryBackup, "primary-reads", "lease")?;
    check(Chain, "primary-reads", "lease")
}

#[test]
fn snapshot_restores_a_store_unless_it_is_damaged() -> Result<(), Error> {
    let mut cluster = cluster(Raft);
    cluster.client("Alice").put("x", "1")?;
    cluster.settle()?;
    let mut snapshot = cluster.snapshot(NodeId(1))?;

    let mut restored = KVStoreSMR::default();
    assert_eq!(restored.deserialize_state(&snapshot), Ok(()));
    assert_eq!(restored.size(), 1);
    assert_eq!(restored.get(&key("x")), Some(&value("1")));

    *snapshot.last_mut().unwrap() ^= 1;
    assert_eq!(restored.deserialize_state(&snapshot), Err(SnapshotError::Damaged));
    Ok(())
}

#[test]
fn replicas_count_their_commands() -> Result<(), Error> {
    let mut cluster = cluster(Raft);
    let mut alice = cluster.client("Alice");
    alice.put("x", "1")?;
    assert_eq!(alice.get("x")?.as_deref(), Some("1"));
    assert_eq!(alice.get("y")?, None);
    assert!(alice.put("", "no key").is_err());
    cluster.settle()?;

    assert_eq!(
        cluster.metrics(NodeId(2))?,
        Metrics {
            done: 3,
            refused: 1,
            hits: 1,
            misses: 1,
            ..Metrics::default()
        }
    );
    Ok(())
}

#[test]
fn it_is_linearizable_on_every_protocol() {
    fn check(backend: impl Backend<KVStoreSMR>) {
        passes(
            hunt(&KVSServer::new(backend, Sticky))
                .runs(15)
                .check(Guarantee::Linearizability),
        );
    }
    check(Raft);
    check(MultiPaxos);
    check(PrimaryBackup);
    check(Chain);
}

#[test]
fn shards_are_refused() {
    let store = KVSServer::<KVStoreSMR, _, _>::new(Sharded::new(2, Rabia), Sticky);

    assert_contains(&invalid(Cluster::new(&store, Seed(1))), "can't be sharded");
}
