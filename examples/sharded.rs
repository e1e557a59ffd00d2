//! A proxy spreads the keys over three independent servers, by consistent hashing. A fourth one joins.

use kvs_zoo::backend::{Local, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Proxy;

pub(crate) fn store() -> KVSServer<KeyValue, Sharded<Local>, Proxy> {
    KVSServer::new(Sharded::new(3, Local), Proxy)
}

fn main() -> Result<(), Error> {
    let mut cluster = Cluster::new(&store(), Seed(1))?;

    let animals = [
        "ant", "bear", "cat", "dog", "elk", "fox", "gnu", "hen", "ibis", "jay", "kiwi", "lynx",
    ];
    for (number, animal) in animals.into_iter().enumerate() {
        cluster.client("Alice").put(animal, &number.to_string())?;
    }
    show("The hash of a key determines its server. S4 is a spare:", &cluster)?;

    cluster.join(NodeId(3))?;
    cluster.settle()?;
    show("S4 joins. Keys move only to it:", &cluster)?;

    cluster.crash(NodeId(0))?;
    let lost: Vec<_> = animals
        .into_iter()
        .filter(|animal| cluster.client("Alice").get(animal).is_err())
        .collect();
    println!("S1 crashes. Only its keys are unavailable: {}.", lost.join(", "));
    Ok(())
}

fn show(title: &str, cluster: &Cluster<KeyValue>) -> Result<(), Error> {
    println!("{title}");
    for server in (0..4).map(NodeId) {
        println!("  {}: [{}]", cluster.name(server), cluster.contents(server)?.join(", "));
    }
    Ok(())
}
