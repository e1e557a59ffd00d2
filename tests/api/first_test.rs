//! The tests that the book's reference prints.

// ANCHOR: first
use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;

#[test]
fn a_write_survives_the_crash_of_its_leader() -> Result<(), Error> {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, Leader).replicas(3);
    let mut cluster = Cluster::new(&store, Seed(1))?;

    cluster.client("Alice").put("city", "Rome")?;
    let leader = cluster.leader().expect("a leader has confirmed the write");
    cluster.crash(leader)?;
    cluster.run_for(Duration::from_secs(5))?;

    assert_eq!(cluster.client("Bob").get("city")?.as_deref(), Some("Rome"));
    cluster.check(Guarantee::Linearizability)
}
// ANCHOR_END: first

// ANCHOR: late
#[test]
fn late_messages_of_an_old_leader_do_no_harm() -> Result<(), Error> {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, Leader);
    let mut cluster = Cluster::new(&store, Seed(1))?;
    cluster.client("Alice").put("city", "Rome")?;
    let old = cluster.leader().expect("a leader has confirmed the write");

    cluster.messages().from(old).hold()?;
    cluster.run_for(Duration::from_secs(5))?;
    let new = cluster.leader().expect("the others have elected one");
    assert_ne!(new, old);
    cluster.client("Bob").at(new).put("city", "Oslo")?;

    cluster.messages().from(old).kind("AppendEntries").repeat()?;
    cluster.messages().from(old).release()?;
    assert_eq!(cluster.client("Alice").get("city")?.as_deref(), Some("Oslo"));
    Ok(())
}
// ANCHOR_END: late

// ANCHOR: hunt
#[test]
fn raft_is_linearizable_unless_reads_are_local() -> Result<(), Error> {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, RoundRobin);
    hunt(&store).runs(20).check(Guarantee::Linearizability)?;

    let result = hunt(&store.local_reads()).check(Guarantee::Linearizability);
    assert!(matches!(result, Err(Error::Failed(_))));
    Ok(())
}
// ANCHOR_END: hunt
