//! Transactions over several shards. Clients run the protocol.
//!
//! Each shard keeps [`records`] of versions and locks in a replicated log. The `client` asks the `coordinator` what to
//! send next, and gets its timestamps from the [`TimestampServer`]. Random traffic moves money at a `bank`.

mod bank;
mod client;
mod coordinator;
pub(super) mod invariants;
mod options;
pub mod records;
mod timestamps;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::model::{MachineState, OperationKind, OperationKinds};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::{Claim, ClusterConfig, Guarantee, InitialState, Shards, Store, StoreInfo, ValueType};

use self::client::TransactionClient;
pub use self::options::{Isolation, Rule, TimestampSource, TransactionOptions};
use self::records::Records;
pub use self::timestamps::{RESERVED, TimestampServer};

const INFO: StoreInfo = StoreInfo {
    protocols: Some(&super::sharded_raft::ORDERING),
    title: "Transactions",
    summary: "A client reads and writes several keys as one transaction. It locks the keys that it writes, gets a \
              timestamp, and commits all of them or none.",
    promise: "Snapshot isolation, even if servers or clients crash or the network fails, as long as no disk is lost. \
              Two transactions can still both commit if each reads what the other one changes.",
    try_this: "Begin a transaction at each of two clients, read x in both, and then write x in both. Commit both: the \
               second one is refused.",
    opening: include_str!("opening.kvs"),
    ..StoreInfo::named("transactions")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    let raft = super::raft::store().config().with_values(TransactionOptions::default());
    Store::new(INFO, raft.sharded(Shards { spares: 0, replicas: 1, ..Shards::default() }))
}

impl ValueType for TransactionOptions {
    fn initial_state(&self) -> InitialState {
        InitialState::Machine(MachineState::new(Records::new(*self)))
    }

    fn operations(&self, of_protocol: OperationKinds) -> OperationKinds {
        of_protocol.with(OperationKind::Transaction)
    }

    fn claims(&self, mut claims: Vec<Claim>) -> Vec<Claim> {
        // Transactions are isolated as long as the shards are linearizable. A stale read may miss a lock.
        claims.retain(|claim| claim.guarantee == Guarantee::Linearizability);
        for claim in &mut claims {
            claim.guarantee = match self.isolation {
                Isolation::ReadCommitted => Guarantee::ReadCommitted,
                Isolation::Snapshot => Guarantee::SnapshotIsolation,
                Isolation::Serializable => Guarantee::StrictSerializability,
            };
        }
        claims
    }

    fn client(&self, config: &ClusterConfig, plain: ClientNode) -> ClientNode {
        match config.timestamp_server() {
            Some(server) => plain.with_library(TransactionClient::new(*self, server)),
            None => plain,
        }
    }

    fn timestamp_server(&self) -> Option<fn(NodeId) -> Server> {
        Some(|me| Server::new::<TimestampServer, _>(Arc::default(), [me].into()).without_values())
    }
}
