//! The words of reports: how they name servers, quote data, and describe panics and crashes.
//!
//! A `NodeId` prints as `n0`, `n1`, …, which a report replaces with `S1`, `S2`, …. The data in these tests looks like
//! such IDs on purpose: it must not be replaced.

use kvs_zoo::backend::{Local, Raft};
use kvs_zoo::prelude::*;

use crate::assert_contains;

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

#[test]
fn node_ids_become_names_but_data_that_looks_like_them_stays() {
    let error = error_of_a_panic();

    let state = r#"Words([("n0 \" n1 \\", S2)])"#;
    let reason = error.failure().unwrap().reason();
    assert!(
        reason.ends_with(&format!("state:   {state}\n  command: \"bad\"")),
        "{error}"
    );
    let report = error.to_string();
    assert!(report.contains(r#"sends `"n0 \" n1 \\" on key n2` to S"#), "{report}");
}

#[test]
fn a_panic_is_not_called_a_crash() {
    let report = error_of_a_panic().to_string();

    assert_contains(&report, " fails.");
    for word in ["crashes", "crashed"] {
        assert!(!report.contains(word), "unexpected `{word}` in:\n{report}");
    }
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

#[test]
fn key_and_value_that_look_like_node_ids_stay() {
    assert_contains(&report_of_a_lost_write(), "C1 sends `put n0=n1` to S1");
}

#[test]
fn only_a_crash_that_undoes_a_write_says_so() {
    let report = report_of_a_lost_write();

    assert_eq!(report.matches("reboots").count(), 2, "{report}");
    assert_eq!(
        report.matches("S1 reboots before its last write is on disk").count(),
        1,
        "{report}"
    );
}
