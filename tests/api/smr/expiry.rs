//! A value of `KVStoreSMR` expires after its time to live, even in the read modes that bypass the log.

use kvs_zoo::backend::{Backend, Chain, MultiPaxos, PrimaryBackup, Rabia, Raft};
use kvs_zoo::prelude::*;
use kvs_zoo::values::KVStoreSMR;

const TIME_TO_LIVE: Duration = Duration::from_secs(20);
/// A value survives one such wait, but not two.
const WAIT: Duration = Duration::from_secs(15);

/// Returns a description of the store, and its cluster.
fn case(backend: impl Backend<KVStoreSMR>, option: &str, mode: &str) -> (String, Cluster<KVStoreSMR>) {
    let store = KVSServer::new(backend, Sticky).option(option, mode);
    (format!("{store:?}"), Cluster::new(&store, Seed(1)).unwrap())
}

fn cluster_of_each_read_mode() -> Vec<(String, Cluster<KVStoreSMR>)> {
    vec![
        case(Raft, "reads", "read-index"),
        case(Raft, "reads", "lease"),
        case(Raft, "reads", "local"),
        case(MultiPaxos, "reads", "local"),
        case(Rabia, "reads", "local"),
        case(PrimaryBackup, "primary-reads", "local"),
        case(Chain, "primary-reads", "local"),
    ]
}

#[test]
fn reads_do_not_see_expired_values_in_any_read_mode() -> Result<(), Error> {
    for (store, mut cluster) in cluster_of_each_read_mode() {
        cluster.client("Alice").put_for("x", "1", TIME_TO_LIVE)?;
        cluster.run_for(WAIT)?;
        cluster.client("Alice").put_for("y", "1", TIME_TO_LIVE)?;

        // Only x expires.
        cluster.run_for(WAIT)?;
        assert_eq!(cluster.client("Alice").get("x")?, None, "{store}");
        cluster.settle()?;
        assert_eq!(cluster.client("Alice").list_keys()?, ["y"], "{store}");

        // Now y expires, too.
        cluster.run_for(WAIT)?;
        assert_eq!(cluster.client("Alice").size()?, 0, "{store}");
    }
    Ok(())
}
