//! Three shards, each with three replicas that gossip. Values carry their dependencies, so the store is causally
//! consistent even across shards.

use kvs_zoo::prelude::*;

fn main() -> Result<(), Error> {
    // ANCHOR: compose
    let store = KVSServer::<Causal, _, _>::new(Sharded::new(3, Gossip::default()), RoundRobin).replicas(3);
    // ANCHOR_END: compose
    let mut cluster = Cluster::new(&store, Seed(1))?;

    cluster.client("Alice").put("photo", "zebra.jpg")?;
    cluster.client("Alice").put("album", "photo")?;
    println!("Alice uploads a photo, and then adds it to her album. The two keys are on different shards.");

    while cluster.client("Bob").get("album")?.is_none() {}
    let photo = cluster.client("Bob").get("photo")?;
    println!("As soon as Bob sees the album, he also sees the photo: {photo:?}.");

    cluster.settle()?;
    println!("Gossip stays within each shard. E is a spare one, which has not joined:");
    for server in cluster.servers() {
        println!("  {server}: [{}]", cluster.contents(&server)?.join(", "));
    }

    for server in ["A1", "B1", "D1"] {
        cluster.crash(server)?;
    }
    let photo = (0..3).find_map(|_| cluster.client("Carol").get("photo").ok());
    println!("One replica of each shard crashes. Carol still reads {:?}.", photo.flatten());

    let summary = hunt(&store).runs(50).without(Fault::Crash).check(Guarantee::CausalConsistency)?;
    println!("Causal consistency: {summary}");
    Ok(())
}
