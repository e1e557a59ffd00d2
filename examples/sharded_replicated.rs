//! Three shards, each with three replicas that gossip. Values carry their dependencies, so the store is causally
//! consistent even across shards.

use kvs_zoo::backend::{Gossip, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::values::Causal;

pub(crate) fn store() -> KVSServer<Causal, Sharded<Gossip>, Failover> {
    // ANCHOR: compose
    let store = KVSServer::<Causal, _, _>::new(Sharded::new(3, Gossip::default()), Failover).replicas(3);
    // ANCHOR_END: compose
    store.option("spares", 0)
}

fn main() -> Result<(), Error> {
    let store = store();
    let mut cluster = Cluster::new(&store, Seed(1))?;

    cluster.client("Alice").put("picture", "zebra.jpg")?;
    cluster.client("Alice").put("album", "picture")?;
    println!("Alice uploads a picture, and then adds it to her album. The two keys are on different shards.");

    while cluster.client("Bob").get("album")?.is_none() {}
    let picture = cluster.client("Bob").get("picture")?;
    println!("As soon as Bob sees the album, he also sees the picture: {picture:?}.");

    cluster.settle()?;
    println!("Gossip stays within each shard:");
    for server in cluster.servers() {
        println!("  {}: [{}]", cluster.name(server), cluster.contents(server)?.join(", "));
    }

    for name in ["A1", "B1", "CR1"] {
        cluster.crash(cluster.node(name)?)?;
    }
    let picture = (0..3).find_map(|_| cluster.client("Carol").get("picture").ok());
    println!(
        "One replica of each shard crashes. Carol still reads {:?}.",
        picture.flatten()
    );

    let summary = hunt(&store)
        .runs(50)
        .without(Fault::Crash)
        .check(Guarantee::CausalConsistency)?;
    println!("Causal consistency: {summary}");
    Ok(())
}
