//! Shards of replicas that gossip, with values that carry their dependencies.

use kvs_process::component::sharding::{Misrouted, ShardingOptions};
use kvs_process::time::Span;
use kvs_process::zoo::{Architecture, Figure, Shards, StorageOptions, Store, StoreInfo};

use crate::crdt::Values;
use crate::gossip::GossipConfig;

const INFO: StoreInfo = StoreInfo {
    title: "Sharded causal",
    summary: "Several shards with replicas. Every version knows which versions it depends on, and clients remember \
              what they have seen.",
    promise: "Causally consistent across all shards, as long as no server crashes: a client that sees a write also \
              sees what it depends on. A write never waits for other replicas; a read waits for missing dependencies, \
              for ever if a crash has erased them.",
    try_this: "Cut the links between the replicas of one shard. Put x at one replica and read it there. Then the same \
               client reads x at the other one, and has to wait.",
    figure: Some(Figure::Versions),
    ..StoreInfo::named("sharded-causal")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    let options = ShardingOptions { misrouted: Misrouted::Forwarded, ..ShardingOptions::default() };
    let shards = Shards { shards: 2, replicas: 2, spares: 1, options, ..Shards::default() };
    let gossip = GossipConfig {
        direct_mail: true,
        rumor_mongering: false,
        anti_entropy_interval: Span::from_secs(2),
        ..GossipConfig::default()
    };
    let storage = StorageOptions::Lattice(Values::CausalWrapper);
    Store::new(INFO, Architecture { clients: 3, storage, ..Architecture::new(gossip) }.sharded(shards))
}
