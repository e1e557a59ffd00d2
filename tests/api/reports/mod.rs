//! The text of the report of a failing run.
//!
//! The data in these runs looks like node IDs (`n0`, `n1`, …) on purpose: see [`node_names`].

mod node_names;
mod notes;
mod server_down;

use kvs_zoo::backend::{Local, Raft};
use kvs_zoo::prelude::*;

/// A list of words that must not have "bad". Each word is stored beside a real ID, that of S2.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Words(Vec<(String, NodeId)>);

impl StateMachine for Words {
    type Command = String;
    type Response = ();

    fn apply_command(&mut self, word: &String) {
        assert!(word != "bad", "a bad word");
        self.0.push((word.clone(), NodeId(1)));
    }

    fn random_command(_random: &mut Random<'_>) -> String {
        "good".into()
    }

    fn key(_word: &String) -> String {
        "n2".into()
    }
}

/// Stores a word with quoting characters between its false IDs, and then makes the machine panic.
fn error_of_a_panic() -> Error {
    let mut cluster = Cluster::new(&KVSServer::<Words, _, _>::new(Raft, Leader), Seed(1)).unwrap();
    cluster.client("Alice").call(r#"n0 " n1 \"#.into()).unwrap();

    cluster.client("Alice").call("bad".into()).unwrap_err()
}

/// Crashes a server twice. The first crash undoes a write that wasn't synced.
fn report_of_a_lost_write() -> String {
    let store = KVSServer::<KeyValue, _, _>::new(Local, Sticky)
        .journal()
        .option("sync-before-reply", "off");
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap().without_invariants();
    cluster.client("Alice").put("n0", "n1").unwrap();
    for _ in 0..2 {
        cluster.crash(NodeId(0)).unwrap();
        cluster.restart(NodeId(0)).unwrap();
    }
    assert_eq!(cluster.client("Alice").get("n0"), Ok(None));

    cluster.check(Guarantee::Linearizability).unwrap_err().to_string()
}
