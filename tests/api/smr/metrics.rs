//! The counters that each replica of `KVStoreSMR` keeps.

use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;
use kvs_zoo::smr::Metrics;
use kvs_zoo::values::KVStoreError;

use super::cluster;

#[test]
fn replica_counts_commands_by_their_outcome() -> Result<(), Error> {
    let mut cluster = cluster(Raft);
    let mut alice = cluster.client("Alice");

    alice.put("x", "1")?;
    assert_eq!(alice.get("x")?.as_deref(), Some("1"));
    assert_eq!(alice.get("y")?, None);
    assert_eq!(alice.put("", "no key"), Err(Error::Refused(KVStoreError::InvalidKey)));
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
