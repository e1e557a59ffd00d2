//! The simulator can test a store that is written in the dataflow framework Hydro. Its servers gossip their writes.

use std::thread;

use kvs_hydro::store;
use kvs_zoo::prelude::*;
use kvs_zoo::{Failure, Hunt};

#[track_caller]
fn counterexample(hunt: &Hunt) -> Failure {
    let error = hunt.check(Guarantee::Linearizability).unwrap_err();
    error.failure().unwrap_or_else(|| panic!("{error}")).clone()
}

#[test]
fn a_hunt_finds_the_stale_read() {
    let failure = counterexample(&hunt(&store()));
    println!("{failure}");

    assert!(failure.reason().contains("not linearizable"), "{failure}");
    assert_eq!(failure.inputs(), 2, "a put and a get are enough");
}

#[test]
fn the_servers_converge() -> Result<(), Error> {
    hunt(&store()).runs(30).check(Guarantee::Convergence).map(drop)
}

#[test]
fn a_restarted_server_catches_up_by_gossip() -> Result<(), Error> {
    let mut cluster = Cluster::new(&store(), Seed(1))?;
    cluster.client("Alice").at(NodeId(0)).put("city", "Rome")?;
    cluster.client("Alice").at(NodeId(1)).put("city", "Oslo")?;
    assert_eq!(cluster.contents(NodeId(0))?, [r#"data: {"city": "Rome"}"#]);

    cluster.crash(NodeId(0))?;
    cluster.restart(NodeId(0))?;
    assert_eq!(cluster.contents(NodeId(0))?, ["data: {}"]);

    cluster.run_for(Duration::from_secs(1))?;
    assert_eq!(cluster.contents(NodeId(0))?, [r#"data: {"city": "Oslo"}"#]);
    assert_eq!(
        cluster.client("Bob").at(NodeId(0)).get("city")?.as_deref(),
        Some("Oslo")
    );
    Ok(())
}

fn on_another_thread(search: impl FnOnce() -> Failure + Send) -> Failure {
    thread::scope(|scope| scope.spawn(search).join().unwrap())
}

#[test]
fn a_run_repeats_on_another_thread() {
    let store = store();
    let found = counterexample(&hunt(&store));
    let saved = found.saved_run().unwrap();

    let found_again = on_another_thread(|| counterexample(&hunt(&store)));
    let replayed = on_another_thread(|| counterexample(&hunt(&store).replay(saved)));

    // A saved run ends with the hash of all its events.
    assert_eq!(found_again.saved_run(), Some(saved));
    assert_eq!(replayed.reason(), found.reason());
}
