//! Transactions across shards, with a two-phase commit that the clients run.
//!
//! The protocol follows Peng and Dabek, *Large-scale Incremental Processing Using Distributed Transactions and
//! Notifications* (Percolator), OSDI 2010. It works on top of any replicated log.
//!
//! - [`records`] is the state machine of a shard: the versions and the lock of each key.
//! - `coordinator` decides which command a client sends next, and `client` connects it to the network.
//! - The [`TimestampServer`] issues the start and commit timestamps.
//! - `bank` generates random transfers between accounts, as a workload.

mod bank;
mod client;
mod coordinator;
mod options;
pub mod records;
mod timestamps;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::model::{MachineState, OperationKind, OperationKinds};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::{Claim, ClusterConfig, Guarantee, InitialState, ValueType};

pub use self::client::AWAITS_LOCK;
use self::client::TransactionClient;
pub use self::options::{Isolation, Rule, TimestampSource, TransactionOptions};
use self::records::Records;
pub use self::timestamps::{RESERVED, TimestampServer};

impl ValueType for TransactionOptions {
    fn initial_state(&self) -> InitialState {
        InitialState::Machine(MachineState::new(Records::new(*self)))
    }

    fn operations(&self, of_protocol: OperationKinds) -> OperationKinds {
        of_protocol.with(OperationKind::Transaction)
    }

    fn claims(&self, mut claims: Vec<Claim>) -> Vec<Claim> {
        // Transactions are isolated only as long as the shards are linearizable, because a stale read may miss a lock.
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
