//! A replicated state machine on Rabia, with subscriptions, atomic batches, expiry and snapshots.

use kvs_zoo::backend::Rabia;
use kvs_zoo::prelude::*;
use kvs_zoo::smr::BatchOperation;
use kvs_zoo::values::KVStoreSMR;

fn main() -> Result<(), Error> {
    let store = KVSServer::<KVStoreSMR, _, _>::new(Rabia, Sticky);
    let mut cluster = Cluster::new(&store, Seed(1))?;

    cluster.client("Bob").at(NodeId(1)).subscribe("user:")?;
    cluster.settle()?;

    let put = |key: &str, value: &str| BatchOperation::Put(Key::abridged(key), Value::abridged(value));
    let batch = [
        put("user:1", "alice"),
        put("motd", "hello"),
        BatchOperation::Get(Key::new("user:1")?),
    ];
    let results = cluster.client("Alice").batch(batch)?;
    println!("A batch returns {}, {} and {}.", results[0], results[1], results[2]);

    if let Err(error) = cluster
        .client("Alice")
        .batch([put("user:1", "mallory"), put("", "no key")])
    {
        println!(
            "Another one is {error}. user:1 is still {:?}.",
            cluster.client("Alice").get("user:1")?
        );
    }

    cluster
        .client("Alice")
        .put_for("user:2", "guest", Duration::from_secs(2))?;
    cluster.run_for(Duration::from_secs(3))?;
    println!(
        "A guest was stored for 2 s. After 3 s, it is {:?}.",
        cluster.client("Alice").get("user:2")?
    );

    cluster.settle()?;
    println!("Bob has subscribed to user:, and was told:");
    for notification in cluster.client("Bob").notifications()? {
        println!("  {notification}");
    }

    cluster.crash(NodeId(2))?;
    cluster.client("Alice").delete("motd")?;
    cluster.restart(NodeId(2))?;
    cluster.settle()?;
    let are_equal = cluster.snapshot(NodeId(2))? == cluster.snapshot(NodeId(0))?;
    println!("N3 has missed a delete, and caught up. Its snapshot equals that of N1: {are_equal}.");
    Ok(())
}
