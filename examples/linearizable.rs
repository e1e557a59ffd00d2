//! Multi-Paxos puts all requests in one order: a proxy, three proposers, three acceptors and three replicas.

use kvs_zoo::backend::MultiPaxos;
use kvs_zoo::prelude::*;

pub(crate) fn store() -> KVSServer<KeyValue, MultiPaxos, Sticky> {
    KVSServer::new(MultiPaxos, Sticky).replicas(3)
}

fn main() -> Result<(), Error> {
    let store = store();
    let mut cluster = Cluster::new(&store, Seed(1))?;
    let names: Vec<&str> = cluster
        .servers()
        .into_iter()
        .map(|server| cluster.name(server))
        .collect();
    println!("The servers are {}.", names.join(", "));

    cluster.client("Alice").put("alpha", "1")?;
    println!(
        "Alice puts alpha = 1. Bob reads {:?} at once.",
        cluster.client("Bob").get("alpha")?
    );

    cluster.crash(cluster.node("L1")?)?;
    cluster.crash(cluster.node("A1")?)?;
    cluster.client("Bob").put("alpha", "2")?;
    println!("The leader L1 and the acceptor A1 crash. Another proposer takes over, and Bob puts alpha = 2.");

    cluster.crash(cluster.node("A2")?)?;
    if let Err(error) = cluster.client("Alice").get("alpha") {
        println!("A2 crashes, too. Without a majority of acceptors, Alice gets {error}.");
    }

    cluster.restart(cluster.node("A2")?)?;
    println!(
        "A2 restarts from its journal. Alice reads {:?}.",
        cluster.client("Alice").get("alpha")?
    );

    cluster.check(Guarantee::Linearizability)?;
    println!(
        "This run is linearizable. Random ones: {}",
        hunt(&store).runs(20).check(Guarantee::Linearizability)?
    );
    Ok(())
}
