//! A leader with followers: a failover loses a confirmed write, unless the leader has waited for a follower.

// The catalog runs the same file, as the store `followers`.
#[path = "../kvs-core/src/stores/followers/server.rs"]
pub mod followers;

use kvs_zoo::prelude::*;

use crate::followers::Followers;

fn main() -> Result<(), Error> {
    let store = KVSServer::<KeyValue, _, _>::new(Servers::<Followers>::new(), Sticky);

    for followers in [0, 1] {
        let store = store.clone().option("failover", "on").option("wait-for", followers);
        println!("wait-for={followers}: {}", book(&store, Duration::ZERO)?);
    }
    // The book's exercise: by now, the leader could know that it is alone.
    let late = book(&store.clone().option("failover", "on"), Duration::from_secs(2))?;
    println!("wait-for=0, two seconds into the partition: {late}");

    hunt(&store.option("leader-reads", "on")).runs(50).check(Guarantee::Linearizability)?;
    println!("Without failover, and with reads at the leader: linearizable in 50 random runs.");
    Ok(())
}

/// Cuts the leader off, and lets Alice book a seat there after a delay. Says what she is told, and what she reads after
/// the failover.
fn book(store: &KVSServer<KeyValue, Servers<Followers>, Sticky>, delay: Duration) -> Result<String, Error> {
    let mut cluster = Cluster::new(store, Seed(1))?;
    cluster.cut(["S1"], ["S2", "S3"])?;
    cluster.run_for(delay)?;
    let told = match cluster.client("Alice").at("S1").put("seat", "Alice") {
        Ok(()) => "confirmed",
        Err(Error::Unknown) => "no reply",
        Err(Error::Refused(_)) => "refused",
        Err(error) => return Err(error),
    };
    cluster.run_for(Duration::from_secs(2))?;
    cluster.heal()?;
    cluster.settle()?;
    let seat = cluster.client("Alice").at("S1").get("seat")?;
    Ok(format!("{told}, and {}", if seat.is_some() { "kept" } else { "gone" }))
}
