//! Transactions over several shards. Clients run the protocol.

pub(super) mod invariants;

use kvs_process::store::component::transactions::TransactionOptions;
use kvs_process::store::{ClusterConfig, Shards, StorageOptions, Store, StoreInfo};

const INFO: StoreInfo = StoreInfo {
    protocols: Some(&super::sharded_raft::ORDERING),
    title: "Transactions",
    summary: "A client reads and writes several keys as one transaction. It locks the keys that it writes, gets a \
              timestamp, and commits all of them or none.",
    promise: "Snapshot isolation, even if servers or clients crash or the network fails, as long as no disk is lost. \
              Two transactions that read what the other one changes can still both commit.",
    try_this: "Begin a transaction at each of two clients, read x in both, and then write x in both. Commit both: the \
               second one is refused.",
    ..StoreInfo::named("transactions")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    let storage = StorageOptions::Transactions(TransactionOptions::default());
    let raft = ClusterConfig { storage, ..super::raft::store().config() };
    Store::new(INFO, raft.sharded(Shards { spares: 0, replicas: 1, ..Shards::default() }))
}
