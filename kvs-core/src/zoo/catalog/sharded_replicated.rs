use crate::crdt::Values;
use crate::gossip::GossipConfig;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::{Architecture, ReplicationOptions, Shards, StorageOptions, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::ShardedReplicated,
    name: "sharded-replicated",
    title: "Sharded + replicated",
    summary: "Each key belongs to one shard, and each shard has several replicas that exchange updates by gossip.",
    promise: "Eventually consistent within each shard: every replica replies, even when it is cut off, and they become \
              equal later. There is no guarantee across shards.",
    try_this: "Put a value, wait two seconds, crash two of the three replicas of its shard, and read it from the \
               third. Then try it without waiting.",
    picture: "put x=1 expect ok\ntraffic every 300ms\nrun 620ms",
    letter: 'S',
    architecture,
    claims: super::replicated::claims,
};

fn architecture() -> Architecture {
    let one = super::sharded::INFO.architecture();
    let shards = one.sharding.clone().map(|shards| Shards { replicas: 3, spares: 0, ..shards });
    Architecture {
        kind: StoreKind::ShardedReplicated,
        servers: shards.as_ref().map_or(0, Shards::servers),
        sharding: shards,
        storage: StorageOptions::Lattice(Values::MvRegister),
        replication: ReplicationOptions::EpidemicGossip(GossipConfig::default()),
        ..one
    }
}
