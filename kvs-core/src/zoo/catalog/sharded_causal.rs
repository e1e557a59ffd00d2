use crate::crdt::Values;
use crate::gossip::GossipConfig;
use crate::sharding::{Misrouted, ShardingOptions};
use crate::time::Span;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::{Architecture, ReplicationOptions, Shards, StorageOptions, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::ShardedCausal,
    name: "sharded-causal",
    title: "Sharded causal",
    summary: "Several shards with replicas. Every version knows which versions it depends on, and clients remember \
              what they have seen.",
    promise: "Causally consistent across all shards, as long as no server crashes: a client that sees a write also \
              sees what it depends on. A write never waits for other replicas; a read waits for missing dependencies.",
    try_this: "Cut the links between the replicas of one shard. Put x at one replica and read it there. Then the same \
               client reads x at the other one, and has to wait.",
    picture: "cut B1 | B2\nput x=1 expect ok\ntraffic every 400ms\nrun 450ms",
    letter: 'S',
    architecture,
    claims: super::replicated::claims,
};

fn architecture() -> Architecture {
    let several = super::sharded_replicated::INFO.architecture();
    let shards = several.sharding.clone().map(|shards| Shards {
        shards: 2,
        replicas: 2,
        spares: 1,
        options: ShardingOptions { misrouted: Misrouted::Forwarded, ..shards.options },
        ..shards
    });
    let gossip = GossipConfig {
        direct_mail: true,
        rumor_mongering: false,
        anti_entropy_interval: Span::from_secs(2),
        ..GossipConfig::default()
    };
    Architecture {
        kind: StoreKind::ShardedCausal,
        servers: shards.as_ref().map_or(0, Shards::servers),
        clients: 3,
        sharding: shards,
        storage: StorageOptions::Lattice(Values::CausalWrapper),
        replication: ReplicationOptions::EpidemicGossip(gossip),
        ..several
    }
}
