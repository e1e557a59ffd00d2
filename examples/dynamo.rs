//! Dynamo's quorums: with R + W > N, a read finds every confirmed write. The store is still not linearizable.

// The catalog runs the same file, as the store `dynamo`.
#[path = "../kvs-core/src/stores/dynamo/server.rs"]
pub mod dynamo;

use kvs_zoo::prelude::*;

use crate::dynamo::Dynamo;

fn main() -> Result<(), Error> {
    let store = KVSServer::<KeyValue, _, _>::new(Servers::<Dynamo>::new(), RoundRobin);

    for r in [1, 2] {
        let mut cluster = Cluster::new(&store.clone().option("r", r), Seed(1))?;
        cluster.cut(["S1", "S2"], ["S3"])?;
        cluster.client("Alice").at("S1").put("card", "blocked")?;
        cluster.heal()?;
        let read = cluster.client("Bob").at("S3").get("card")?;
        println!("N = 3, W = 2, R = {r}: S3 has missed a write, and Bob reads {read:?} there.");
    }

    // The longer a write takes, the sooner the search finds reads that fall into it.
    let search = hunt(&store.option("r", 1).option("w", 3)).without(Fault::Skew).runs(100);
    println!("N = 3, W = 3, R = 1, in random runs:");
    // The book's exercise is to make the second guarantee hold.
    for guarantee in [Guarantee::ReadYourWrites, Guarantee::Linearizability] {
        match search.check(guarantee) {
            Ok(_) => println!("  {guarantee:?}: no failure found"),
            Err(Error::Failed(_)) => println!("  {guarantee:?}: broken"),
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
