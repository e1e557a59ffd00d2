//! [`KVStoreSMR`] as the values of a store.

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

    fn operations(&self, of_protocol: OperationKinds) -> OperationKinds {
        let operations = of_protocol.with(OperationKind::Command);
        if self.enable_notifications { operations.with(OperationKind::Subscribe) } else { operations }
    }

    fn claims(&self, mut claims: Vec<Claim>) -> Vec<Claim> {
        // A store that evicts entries loses writes.
        if self.evicts() {
            claims.retain(|claim| claim.guarantee != Guarantee::Durability);
        }
        claims
    }

    fn evicts(&self) -> bool {
        self.eviction != Eviction::None
    }

    fn client(&self, _config: &ClusterConfig, plain: ClientNode) -> ClientNode {
        plain.with_library(Subscriber::default())
    }

    fn vocabulary(&self) -> Vocabulary {
        if !self.enable_notifications {
            return Vocabulary::default();
        }
        Vocabulary { messages: KINDS, timers: &[RENEW], ..Vocabulary::default() }
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        check(config.sharding.is_none(), || {
            "KVStoreSMR can't be sharded: a batch, a clear or a count is atomic on all keys; use KeyValue".into()
        })
    }
}
