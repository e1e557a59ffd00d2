//! A sharded store that is causally consistent across shards.
//!
//! A *site* has one replica of every shard. Each value carries the versions that it depends on, and a replica hides the
//! value until its site has received all of them.

use kvs_process::routing::RoutingOptions;
use kvs_process::store::component::sharding::{Misrouted, ShardingOptions};
use kvs_process::store::{ClusterConfig, Figure, Shards, Store, StoreInfo};
use kvs_process::time::Span;

use crate::crdt::CrdtType;
use crate::gossip::GossipConfig;

const INFO: StoreInfo = StoreInfo {
    title: "Sharded causal",
    summary: "Each site has a replica of every shard. Every version names the versions that it depends on, and a site \
              shows it only after those have arrived.",
    promise: "Causally consistent across all shards, as long as no server crashes. A client that stays at its site \
              always gets a reply, even if the site is cut off. When shards move, reads stay causal, but can wait for \
              another site.",
    figure: Some(Figure::Versions),
    opening: include_str!("opening.kvs"),
    ..StoreInfo::named("sharded-causal")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    let options = ShardingOptions {
        misrouted: Misrouted::Forwarded,
        ..ShardingOptions::default()
    };
    let shards = Shards {
        shards: 2,
        replicas: 3,
        spares: 1,
        options,
        ..Shards::default()
    };
    let gossip = GossipConfig {
        direct_mail: true,
        rumor_mongering: false,
        anti_entropy_interval: Span::from_secs(2),
        ..GossipConfig::default()
    };
    let causal = ClusterConfig::new(gossip)
        .with_values(CrdtType::named("causal"))
        .routed(RoutingOptions::Failover);
    Store::new(INFO, ClusterConfig { clients: 3, ..causal }.sharded(shards))
}
