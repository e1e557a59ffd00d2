//! What the chapter "Which store when?" prints is true. It includes the anchored code and the snapshot.

mod measure;

use kvs_web::model::route::PageRoute;
use kvs_zoo::backend::{Abd, Chain, Gossip, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::values::{LastWriteWins, Siblings};

use self::measure::{HOP, Row, measure};

// ANCHOR: compose
#[test]
fn a_shop_needs_three_stores() -> Result<(), Error> {
    let carts = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky).journal();
    let seats = KVSServer::<KeyValue, _, _>::new(Raft, Leader);
    let orders = KVSServer::<KeyValue, _, _>::new(Sharded::new(2, Raft), Leader);

    hunt(&carts).runs(20).check(Guarantee::Convergence)?;
    hunt(&seats).runs(20).check(Guarantee::Linearizability)?;
    hunt(&orders).runs(20).check(Guarantee::Linearizability)?;

    // One harmless optimization later:
    let faster = seats.local_reads();
    assert!(matches!(hunt(&faster).check(Guarantee::Linearizability), Err(Error::Failed(_))));
    Ok(())
}
// ANCHOR_END: compose

// ANCHOR: seat
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Seat(Option<String>);

impl StateMachine for Seat {
    /// The name of the customer who wants the seat.
    type Command = String;
    /// The name of the one who has it.
    type Response = String;

    fn apply_command(&mut self, customer: &String) -> String {
        self.0.get_or_insert_with(|| customer.clone()).clone()
    }

    fn random_command(random: &mut Random<'_>) -> String {
        random.pick(&["Alice", "Bob"]).into()
    }
}
// ANCHOR_END: seat

#[test]
fn a_state_machine_sells_the_seat_once() -> Result<(), Error> {
    // ANCHOR: book
    let mut cluster = Cluster::new(&KVSServer::<Seat, _, _>::new(Raft, Leader), Seed(1))?;
    assert_eq!(cluster.client("Alice").call("Alice".into())?, "Alice");
    assert_eq!(cluster.client("Bob").call("Bob".into())?, "Alice");
    // ANCHOR_END: book
    Ok(())
}

/// Measures the stores that the chapter compares.
fn rows() -> [Row; 6] {
    let gossip = KVSServer::<LastWriteWins, _, _>::new(Gossip::default(), Sticky).journal();
    let abd = KVSServer::<KeyValue, _, _>::new(Abd, Sticky);
    let raft = KVSServer::<KeyValue, _, _>::new(Raft, Leader);
    let rabia = KVSServer::<KeyValue, _, _>::new(Rabia, Sticky);
    let chain = KVSServer::<KeyValue, _, _>::new(Chain, Leader).journal().option("backups", 2);
    [
        measure("Gossip", gossip.latency(HOP, HOP)),
        measure("ABD", abd.latency(HOP, HOP)),
        measure("Raft", raft.clone().latency(HOP, HOP)),
        measure("Raft, local reads", raft.local_reads().latency(HOP, HOP)),
        measure("Rabia", rabia.latency(HOP, HOP)),
        measure("Chain", chain.latency(HOP, HOP)),
    ]
}

#[test]
fn table_shows_that_linearizability_costs_availability_and_latency() {
    let rows = rows();

    for row in &rows {
        let serves_alone = row.lone_server_serves != "nothing";
        let answers_in_one_round_trip = row.write_hops == 2 || row.read_hops == 2;
        assert_eq!(serves_alone, !row.is_linearizable, "{row:?}");
        assert_eq!(answers_in_one_round_trip, !row.is_linearizable, "{row:?}");
    }
    let table = Row::to_markdown(&rows);
    insta::assert_snapshot!("the_table", table);
}

#[test]
fn each_link_to_the_playground_is_valid() {
    let links = include_str!("../../src/which-store.md").split("index.html#").skip(1);
    let fragments: Vec<&str> = links.filter_map(|rest| rest.split([')', '\n']).next()).collect();
    assert!(!fragments.is_empty(), "the chapter has no links");

    for fragment in fragments {
        assert_eq!(PageRoute::parse(fragment, crate::library()).err(), None, "{fragment}");
    }
}
