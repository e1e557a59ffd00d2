//! The features of `KVStoreSMR`, the built-in key-value store for state machine replication.

mod backends;
mod batches;
mod expiry;
mod keys;
mod metrics;
mod notifications;
mod snapshots;

use kvs_zoo::backend::{Backend, Chain, MultiPaxos, PrimaryBackup, Rabia, Raft};
use kvs_zoo::prelude::*;
use kvs_zoo::values::KVStoreSMR;

fn cluster(backend: impl Backend<KVStoreSMR>) -> Cluster<KVStoreSMR> {
    Cluster::new(&KVSServer::new(backend, Sticky), Seed(1)).unwrap()
}

/// Returns the name of each replication protocol, with a cluster that runs it.
fn cluster_of_each_protocol() -> [(&'static str, Cluster<KVStoreSMR>); 5] {
    [
        ("Rabia", cluster(Rabia)),
        ("Raft", cluster(Raft)),
        ("MultiPaxos", cluster(MultiPaxos)),
        ("PrimaryBackup", cluster(PrimaryBackup)),
        ("Chain", cluster(Chain)),
    ]
}

fn key(text: &str) -> Key {
    Key::new(text).unwrap()
}

fn value(text: &str) -> Value {
    Value::new(text).unwrap()
}
