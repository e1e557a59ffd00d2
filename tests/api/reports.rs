//! The words of reports.

use kvs_zoo::backend::{Local, Raft};
use kvs_zoo::prelude::*;

use crate::assert_contains;

/// A list of words that must not have "bad".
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

#[test]
fn data_keeps_its_words_and_a_panic_is_no_crash() {
    let mut cluster = Cluster::new(&KVSServer::<Words, _, _>::new(Raft, Leader), Seed(1)).unwrap();
    cluster.client("Alice").call(r#"n0 " n1 \"#.into()).unwrap();

    let error = cluster.client("Alice").call("bad".into()).unwrap_err();

    let state = r#"Words([("n0 \" n1 \\", S2)])"#;
    let reason = error.failure().unwrap().reason();
    assert!(
        reason.ends_with(&format!("state:   {state}\n  command: \"bad\"")),
        "{error}"
    );
    let report = error.to_string();
    assert!(report.contains(r#"sends `"n0 \" n1 \\" on key n2` to S"#), "{report}");
    assert_contains(&report, " fails.");
    assert!(!report.contains("crashe"), "{report}");
}

#[test]
fn only_a_crash_that_undoes_a_write_says_so() {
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

    let report = cluster.check(Guarantee::Linearizability).unwrap_err().to_string();

    assert_contains(&report, "C1 sends `put n0=n1` to S1");
    assert_eq!(report.matches("reboots").count(), 2, "{report}");
    assert_eq!(
        report.matches("S1 reboots before its last write is on disk").count(),
        1,
        "{report}"
    );
}
