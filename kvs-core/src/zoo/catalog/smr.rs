use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::consensus::ReadMode;
use crate::consensus::rabia::{Rabia, RabiaOptions};
use crate::fault::Fault;
use crate::process::NodeId;
use crate::server::{Agreement, Node};
use crate::storage::smr::{Eviction, KVStoreConfig};
use crate::time::Span;
use crate::zoo::architecture::StoreProtocol;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::error::check;
use crate::zoo::{Architecture, Claim, Guarantee, OptionError, OrderingOptions, Role, StorageOptions, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Smr,
    name: "smr",
    title: "Rabia",
    summary: "Three replicas fill one slot of the log after another, without a leader. If no request has a majority, \
              the slot stays empty.",
    promise: "Linearizable and durable, even if servers crash or the network fails, as long as no disk is lost. A \
              majority is enough to reply, without an election. A batch happens completely or not at all.",
    try_this: "Let three clients put at once: the proposals differ, the slot stays empty, and the replicas agree in \
               the next one. Then subscribe to changes, and put a value that expires.",
    picture: "put x=1 expect ok\ntraffic every 400ms\nrun 450ms",
    letter: 'N',
    architecture,
    claims,
};

fn architecture() -> Architecture {
    Architecture {
        kind: StoreKind::Smr,
        servers: 3,
        clients: 3,
        ordering: OrderingOptions::Rabia(RabiaOptions::default()),
        storage: StorageOptions::Smr(KVStoreConfig { snapshot_every: 16, ..KVStoreConfig::default() }),
        ..super::local::INFO.architecture()
    }
}

fn claims(store: &Architecture) -> Vec<Claim> {
    let mut claims = Vec::new();
    if store.reads() != Some(ReadMode::Local) {
        claims.push(Claim::new(Guarantee::Linearizability, &[Fault::Wipe]));
    }
    // A store that evicts entries does not guarantee durability.
    if store.smr().is_none_or(|config| config.eviction == Eviction::None) {
        claims.push(Claim::new(Guarantee::Durability, &[Fault::Wipe]));
    }
    claims
}

impl StoreProtocol for RabiaOptions {
    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Node> {
        let options = Arc::new(self.clone());
        let replica = |me| Rabia::new(options.clone(), servers.clone(), me);
        servers.iter().map(|me| store.replicated_log(*me, Agreement::Rabia(replica(*me).into()))).collect()
    }

    fn role(&self, _server: NodeId) -> Role {
        Role::Replica
    }

    fn reacts_within(&self) -> Option<Span> {
        Some(self.resend_after)
    }

    fn reads(&self) -> Option<ReadMode> {
        Some(self.reads)
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        check((3..=7).contains(&store.group_size()), || {
            format!("Rabia needs 3 to 7 replicas, not {}", store.group_size())
        })?;
        check(matches!(self.reads, ReadMode::Log | ReadMode::Local), || {
            "Rabia has no leader and no leases: reads must be log or local".into()
        })
    }
}
