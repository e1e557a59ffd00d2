//! The small Paxos is right with all its rules, and the chapter shows all of it.

use kvs_book::paxos::server;
use kvs_zoo::prelude::*;

#[test]
#[ignore = "slow: the second tier runs it"]
fn it_is_linearizable() {
    for replicas in [1, 3, 5] {
        let hunt = hunt(&server().replicas(replicas)).runs(60).with(Fault::EarlyTimer);
        hunt.check(Guarantee::Linearizability).unwrap();
    }
}

#[test]
fn any_two_servers_go_on_and_the_seat_stays_sold() {
    let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
    cluster.client("Alice").at(NodeId(0)).put("seat", "Alice").unwrap();
    for (down, up) in [(NodeId(0), NodeId(1)), (NodeId(1), NodeId(2)), (NodeId(2), NodeId(0))] {
        cluster.crash(down).unwrap();
        assert!(cluster.client("Bob").at(up).put("seat", "Bob").is_err());
        assert_eq!(cluster.client("Bob").at(up).get("seat").unwrap().as_deref(), Some("Alice"), "without {down}");
        cluster.restart(down).unwrap();
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_most_frequent_value_passes_with_three_servers() {
    let store = server().option("take-highest", "off").option("take-frequent", "on");
    hunt(&store).runs(100).check(Guarantee::Linearizability).unwrap();
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn tiny_runs_find_an_acceptor_that_goes_back_to_a_lower_ballot() {
    use kvs_sim::explore::{Hunt, first_violation};
    let mut config = kvs_book::paxos::store().unwrap().config();
    config.set("accepting-promises", "off").unwrap();
    let search = Hunt::new(config);
    let found =
        crate::known_seed::find_from("accepting-promises", 79, 1..=1_000, |seed| search.tiny_runs(seed)).unwrap();
    // The run may have gone on from the states of others, but its recording is complete.
    assert_eq!(first_violation(&found.recording, found.at, true).unwrap().violation, found.violation);
}
