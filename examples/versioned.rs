//! Conditional puts: each names the version that it replaces. The same server runs on three storage engines.

use kvs_zoo::backend::{Backend, EmbeddedDb, FlatFile, InMemory};
use kvs_zoo::prelude::*;
use kvs_zoo::values::{Version, Versioned};

fn main() -> Result<(), Error> {
    walk_through("In memory", InMemory)?;
    walk_through("In a flat file", FlatFile)?;
    walk_through("In an embedded database", EmbeddedDb)
}

fn walk_through(title: &str, engine: impl Backend<Versioned>) -> Result<(), Error> {
    println!("{title}:");
    let mut cluster = Cluster::new(&KVSServer::new(engine, Sticky), Seed(1))?;

    let first = cluster.client("Alice").put("x", "a", Version::ABSENT)?;
    let second = cluster.client("Bob").put("x", "b", first)?;
    println!("  Alice creates x as version {first}. Bob replaces it with version {second}.");

    if let Err(error) = cluster.client("Alice").put("x", "c", first) {
        println!("  Alice tries to replace version {first}, too. That is {error}.");
    }

    cluster.crash(NodeId(0))?;
    cluster.restart(NodeId(0))?;
    match cluster.client("Alice").get("x")? {
        Some(Versioned { value, version }) => println!("  After a crash, x is {value}, version {version}."),
        None => println!("  After a crash, x is gone."),
    }
    Ok(())
}
