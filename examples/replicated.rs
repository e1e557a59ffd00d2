//! Three replicas that gossip, with eventual consistency. Vector clocks order the writes of each key, and concurrent
//! writes are both kept.

use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;
use kvs_zoo::values::Siblings;

pub(crate) fn store() -> KVSServer<Siblings, Gossip, Failover> {
    KVSServer::new(Gossip::default(), Failover).replicas(3)
}

fn main() -> Result<(), Error> {
    let store = store();
    let mut cluster = Cluster::new(&store, Seed(1))?;

    cluster.cut([NodeId(0)], [NodeId(1), NodeId(2)])?;
    cluster.client("Alice").at(NodeId(0)).put("alpha", "a1")?;
    cluster.client("Bob").at(NodeId(1)).put("alpha", "a2")?;
    cluster.client("Carol").at(NodeId(2)).put("beta", "b1")?;
    show("R1 is cut off, and each replica has taken one write:", &cluster)?;

    cluster.heal()?;
    cluster.settle()?;
    show(
        "After gossip, all replicas keep both writes of alpha, because neither knew of the other:",
        &cluster,
    )?;

    let siblings = cluster.client("Carol").get("alpha")?;
    cluster.client("Carol").put("alpha", &siblings.join("+"))?;
    cluster.settle()?;
    show(
        "Carol reads both. Her write comes after them, and replaces them:",
        &cluster,
    )?;

    let summary = hunt(&store).runs(50).check(Guarantee::Convergence)?;
    println!("Eventual consistency: {summary}");

    // Each key has its own vector clock, so a write can overtake an earlier write to another key.
    let causal = store.option("delivery", "causal");
    let summary = hunt(&causal)
        .runs(50)
        .without(Fault::Crash)
        .check(Guarantee::CausalConsistency)?;
    println!("Causal consistency also needs the option delivery=causal: {summary}");
    Ok(())
}

fn show(title: &str, cluster: &Cluster<Siblings>) -> Result<(), Error> {
    println!("{title}");
    for server in cluster.servers() {
        println!("  {}: {}", cluster.name(server), cluster.contents(server)?.join(", "));
    }
    Ok(())
}
