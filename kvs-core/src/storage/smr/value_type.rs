//! Plugs [`KVStoreSMR`] into a cluster.
//!
//! As a [`ValueType`], its configuration tells the simulator how to create the store, which operations and messages it
//! adds to those of the replication protocol, and which of the protocol's guarantees still hold.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::model::{MachineState, OperationKind, OperationKinds};
use kvs_process::store::{Claim, ClusterConfig, Guarantee, InitialState, OptionError, ValueType, Vocabulary, check};

use super::subscriptions::{KINDS, RENEW, Subscriber};
use super::{Eviction, KVStoreConfig, KVStoreSMR};

impl ValueType for KVStoreConfig {
    fn initial_state(&self) -> InitialState {
        InitialState::Machine(MachineState::new(KVStoreSMR::new(Arc::new(*self))))
    }

    fn operations(&self, protocol_operations: OperationKinds) -> OperationKinds {
        let operations = protocol_operations.with(OperationKind::Command);
        if self.enable_notifications {
            operations.with(OperationKind::Subscribe)
        } else {
            operations
        }
    }

    fn claims(&self, mut claims: Vec<Claim>) -> Vec<Claim> {
        // Eviction drops acknowledged writes, so the store can't claim durability.
        if self.evicts() {
            claims.retain(|claim| claim.guarantee != Guarantee::Durability);
        }
        claims
    }

    fn evicts(&self) -> bool {
        self.eviction != Eviction::None
    }

    fn client(&self, _config: &ClusterConfig, plain_client: ClientNode) -> ClientNode {
        plain_client.with_library(Subscriber::default())
    }

    fn vocabulary(&self) -> Vocabulary {
        if !self.enable_notifications {
            return Vocabulary::default();
        }
        Vocabulary {
            messages: KINDS,
            timers: &[RENEW],
            ..Vocabulary::default()
        }
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        check(config.sharding.is_none(), || {
            "KVStoreSMR can't be sharded: a batch, a clear or a count is atomic on all keys; use KeyValue".into()
        })
    }
}
