//! The listings, the table and the links of the chapter "Which store when?".

use kvs_process::store::ClusterConfig;
use kvs_web::model::route::PageRoute;
use kvs_zoo::backend::{Abd, Chain, Gossip, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::values::{LastWriteWins, Siblings};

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

/// The time that each message takes in the table's runs.
const HOP: Duration = Duration::from_millis(50);
const CALM: Duration = Duration::from_secs(5);

/// Measures a store, and returns its row. A macro, because `put` and `get` belong to no trait.
macro_rules! row {
    ($name:literal, $Values:ty, $store:expr) => {{
        let store: KVSServer<$Values, _, _> = $store.latency(HOP, HOP);
        let start = || {
            let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
            cluster.run_for(CALM).unwrap();
            // The client finds the servers that it should ask.
            cluster.client("Alice").put("x", "1").unwrap();
            cluster.client("Alice").get("x").unwrap();
            cluster.run_for(CALM).unwrap();
            cluster
        };

        let mut cluster = start();
        let mut write = u128::MAX;
        let mut read = u128::MAX;
        for _ in 0..3 {
            let before = cluster.now();
            cluster.client("Alice").put("x", "1").unwrap();
            write = write.min(hops(cluster.now() - before));
        }
        for _ in 0..3 {
            let before = cluster.now();
            cluster.client("Alice").get("x").unwrap();
            read = read.min(hops(cluster.now() - before));
        }

        let mut cluster = start();
        let servers = cluster.servers();
        for (index, server) in servers.iter().enumerate().skip(1) {
            cluster.cut([*server], servers[..index].iter().copied()).unwrap();
        }
        cluster.run_for(CALM).unwrap();
        let reads = cluster.client("Alice").get("x").is_ok();
        let alone = match (reads, cluster.client("Alice").put("x", "2").is_ok()) {
            (true, true) => "reads, writes",
            (true, false) => "reads",
            (false, true) => "writes",
            (false, false) => "nothing",
        };

        let mut cluster = start();
        servers.iter().for_each(|&server| cluster.crash(server).unwrap());
        servers.iter().for_each(|&server| cluster.restart(server).unwrap());
        cluster.run_for(CALM).unwrap();
        let after_reboot = match cluster.client("Alice").get("x") {
            Ok(Some(_)) => "has the data",
            Ok(None) => "is empty",
            Err(_) => "is stuck",
        };

        let claims = ClusterConfig::try_from(store).unwrap().claims();
        let is_linearizable = claims.iter().any(|claim| claim.guarantee == Guarantee::Linearizability);
        let linearizable = if is_linearizable { "yes" } else { "no" };
        format!("| {} | {linearizable} | {write} | {read} | {alone} | {after_reboot} |\n", $name)
    }};
}

/// Rounds down, because the disk adds a little.
fn hops(time: Duration) -> u128 {
    time.as_millis() / HOP.as_millis()
}

#[test]
fn the_table() {
    let table = [
        "| store | linearizable | write | read | a lone server serves | after all reboot |\n".into(),
        "|---|---|--:|--:|---|---|\n".into(),
        row!("Gossip", LastWriteWins, KVSServer::new(Gossip::default(), Sticky).journal()),
        row!("ABD", KeyValue, KVSServer::new(Abd, Sticky)),
        row!("Raft", KeyValue, KVSServer::new(Raft, Leader)),
        row!("Raft, local reads", KeyValue, KVSServer::new(Raft, Leader).local_reads()),
        row!("Rabia", KeyValue, KVSServer::new(Rabia, Sticky)),
        row!("Chain", KeyValue, KVSServer::new(Chain, Leader).journal().option("backups", 2)),
    ]
    .concat();
    // The chapter says that only stores without linearizability serve alone, or in two messages.
    for row in table.lines().skip(2) {
        assert_eq!(row.contains("| yes |"), row.contains("| nothing |"), "{row}");
        assert_eq!(row.contains("| no |"), row.contains("| 2 |"), "{row}");
    }
    insta::assert_snapshot!(table);
}

#[test]
fn each_link_to_the_page_opens() {
    let links = include_str!("../../src/which-store.md").split("index.html#").skip(1);
    let fragments: Vec<&str> = links.filter_map(|rest| rest.split([')', '\n']).next()).collect();
    assert!(!fragments.is_empty());
    for fragment in fragments {
        assert!(PageRoute::parse(fragment, crate::library()).is_ok(), "{fragment}");
    }
}
