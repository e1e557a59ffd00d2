//! A leader's guarantees depend on how many followers it waits for.

use kvs_book::copies::{Copies, server};
use kvs_zoo::prelude::*;

use crate::claims::assert_says;

#[test]
fn it_is_linearizable_if_it_waits_for_all() {
    for replicas in [2, 3] {
        hunt(&server().replicas(replicas)).runs(50).with(Fault::EarlyTimer).check(Guarantee::Linearizability).unwrap();
    }
}

#[test]
fn it_is_linearizable_without_waiting_if_the_leader_never_changes() {
    let store = server().option("failover", "off").option("wait-for-one", "off").option("wait-for-all", "off");
    hunt(&store).runs(50).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn waiting_for_all_is_not_enough_if_followers_answer_reads() {
    let mut cluster = Cluster::new(&server().option("failover", "off").option("leader-reads", "off"), Seed(1)).unwrap();
    cluster.cut([NodeId(0)], [NodeId(2)]).unwrap();
    assert!(cluster.client("Alice").at(NodeId(0)).put("city", "Rome").is_err());
    assert_eq!(cluster.client("Bob").at(NodeId(1)).get("city").unwrap().as_deref(), Some("Rome"));
    assert_eq!(cluster.client("Bob").at(NodeId(2)).get("city").unwrap(), None);
}

#[test]
fn any_crash_stops_writes_until_the_server_is_back() {
    assert_says("copies.md", "stops when *any* of its three servers is down");
    for (down, up) in [(NodeId(0), NodeId(1)), (NodeId(1), NodeId(2)), (NodeId(2), NodeId(0))] {
        let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
        cluster.crash(down).unwrap();
        cluster.run_for(Duration::from_secs(5)).unwrap();
        assert!(cluster.client("Alice").at(up).put("seat", "Alice").is_err(), "without {down}");

        cluster.restart(down).unwrap();
        cluster.run_for(Duration::from_secs(1)).unwrap();
        cluster.client("Alice").at(up).put("seat", "Alice").unwrap();
    }
}

/// Lets Bob write Oslo at a new leader, while Berlin is cut off.
fn split(store: &Servers<Copies>) -> Cluster<KeyValue, Copies> {
    let mut cluster = Cluster::new(store, Seed(1)).unwrap();
    cluster.client("Alice").at(NodeId(0)).put("city", "Rome").unwrap();
    cluster.run_for(Duration::from_secs(1)).unwrap();
    cluster.cut([NodeId(0)], [NodeId(1), NodeId(2)]).unwrap();
    cluster.run_for(Duration::from_secs(2)).unwrap();
    cluster.client("Bob").at(NodeId(1)).put("city", "Oslo").unwrap();
    cluster
}

#[test]
fn the_later_term_wins_against_the_later_write() {
    assert_says("copies.md", "kept Bob's Oslo because Tokyo had the later term");
    let mut cluster = split(&server().option("wait-for-one", "off").option("wait-for-all", "off"));
    cluster.client("Alice").at(NodeId(0)).put("city", "Paris").unwrap();
    cluster.heal().unwrap();
    cluster.run_for(Duration::from_secs(1)).unwrap();

    assert_eq!(cluster.client("Alice").at(NodeId(0)).get("city").unwrap().as_deref(), Some("Oslo"));
}

#[test]
fn a_replaced_leader_that_waits_for_one_confirms_no_write_but_answers_reads() {
    assert_says("copies.md", "keep a lone Berlin from confirming writes. But Berlin would still answer reads");
    let mut cluster = split(&server().option("wait-for-all", "off"));

    assert_eq!(cluster.client("Alice").at(NodeId(0)).get("city").unwrap().as_deref(), Some("Rome"));
    assert!(cluster.client("Alice").at(NodeId(0)).put("city", "Paris").is_err());
}
