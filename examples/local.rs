//! One server, no replication. A crash loses everything, unless the server has a journal.

use kvs_zoo::backend::Local;
use kvs_zoo::prelude::*;

pub(crate) fn store() -> KVSServer<KeyValue, Local, Sticky> {
    KVSServer::new(Local, Sticky)
}

fn main() -> Result<(), Error> {
    for (title, store) in [("In memory", store()), ("With a journal", store().journal())] {
        println!("{title}:");
        let mut cluster = Cluster::new(&store, Seed(1))?;

        cluster.client("Alice").put("alpha", "1")?;
        cluster.client("Bob").put("alpha", "2")?;
        println!("  Alice puts alpha = 1, then Bob puts alpha = 2.");
        println!(
            "  Alice reads {:?}: the last write wins.",
            cluster.client("Alice").get("alpha")?
        );

        cluster.crash(NodeId(0))?;
        cluster.restart(NodeId(0))?;
        println!(
            "  After a crash of S1, she reads {:?}.",
            cluster.client("Alice").get("alpha")?
        );
    }
    Ok(())
}
