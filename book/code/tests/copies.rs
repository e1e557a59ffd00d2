//! The store of `copies.md`, in which a leader copies each write to its followers. Its guarantees depend on how many of
//! them it waits for. Berlin is the first leader.

use kvs_book::copies::{Copies, server};
use kvs_zoo::prelude::*;

use crate::claims::assert_says;

const BERLIN: NodeId = NodeId(0);
const TOKYO: NodeId = NodeId(1);
const LIMA: NodeId = NodeId(2);

#[test]
fn store_is_linearizable_if_the_leader_waits_for_all() {
    for replicas in [2, 3] {
        let search = hunt(&server().replicas(replicas)).runs(50).with(Fault::EarlyTimer);

        assert_eq!(search.check(Guarantee::Linearizability).err(), None, "{replicas} servers");
    }
}

#[test]
fn store_is_linearizable_without_waiting_if_the_leader_never_changes() {
    let store = server().option("failover", "off").option("wait-for-one", "off").option("wait-for-all", "off");

    hunt(&store).runs(50).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn waiting_for_all_is_not_enough_if_followers_answer_reads() {
    let mut cluster = Cluster::new(&server().option("failover", "off").option("leader-reads", "off"), Seed(1)).unwrap();
    cluster.cut([BERLIN], [LIMA]).unwrap();

    // The write reaches Tokyo but not Lima, so it is never confirmed.
    assert_eq!(cluster.client("Alice").at(BERLIN).put("city", "Rome"), Err(Error::Unknown));

    // Bob sees it, and then no longer does.
    assert_eq!(cluster.client("Bob").at(TOKYO).get("city").unwrap().as_deref(), Some("Rome"));
    assert_eq!(cluster.client("Bob").at(LIMA).get("city").unwrap(), None);
}

#[test]
fn any_crash_stops_writes_until_the_server_is_back() {
    assert_says("copies.md", "stops when *any* of its three servers is down");
    for (down, up) in [(BERLIN, TOKYO), (TOKYO, LIMA), (LIMA, BERLIN)] {
        let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();

        cluster.crash(down).unwrap();
        cluster.run_for(Duration::from_secs(5)).unwrap();
        assert_eq!(cluster.client("Alice").at(up).put("seat", "Alice"), Err(Error::Unknown), "without {down}");

        cluster.restart(down).unwrap();
        cluster.run_for(Duration::from_secs(1)).unwrap();
        assert_eq!(cluster.client("Alice").at(up).put("seat", "Alice"), Ok(()), "with {down} back");
    }
}

/// Alice writes Rome at Berlin. Then Berlin is cut off, Tokyo takes over, and Bob writes Oslo there.
fn split_brain(store: &Servers<Copies>) -> Cluster<KeyValue, Copies> {
    let mut cluster = Cluster::new(store, Seed(1)).unwrap();
    cluster.client("Alice").at(BERLIN).put("city", "Rome").unwrap();
    cluster.run_for(Duration::from_secs(1)).unwrap();
    cluster.cut([BERLIN], [TOKYO, LIMA]).unwrap();
    cluster.run_for(Duration::from_secs(2)).unwrap();
    cluster.client("Bob").at(TOKYO).put("city", "Oslo").unwrap();
    cluster
}

#[test]
fn the_later_term_wins_against_the_later_write() {
    assert_says("copies.md", "kept Bob's Oslo because Tokyo had the later term");
    let mut cluster = split_brain(&server().option("wait-for-one", "off").option("wait-for-all", "off"));

    cluster.client("Alice").at(BERLIN).put("city", "Paris").unwrap();
    cluster.heal().unwrap();
    cluster.run_for(Duration::from_secs(1)).unwrap();

    assert_eq!(cluster.client("Alice").at(BERLIN).get("city").unwrap().as_deref(), Some("Oslo"));
}

#[test]
fn a_replaced_leader_that_waits_for_one_follower_confirms_no_write_but_answers_reads() {
    assert_says("copies.md", "keep a lone Berlin from confirming writes. But Berlin would still answer reads");
    let mut cluster = split_brain(&server().option("wait-for-all", "off"));

    assert_eq!(cluster.client("Alice").at(BERLIN).get("city").unwrap().as_deref(), Some("Rome"));
    assert_eq!(cluster.client("Alice").at(BERLIN).put("city", "Paris"), Err(Error::Unknown));
}
