//! The editor shows a listing without the switches that turn its rules off.

use super::Store;
use crate::without_switches;

#[test]
fn plain_listings_have_no_switches_and_no_errors() {
    for name in [
        "copies",
        "database",
        "lsm",
        "one_server",
        "paxos",
        "quorums",
        "raft",
        "shards",
        "time",
        "two_phase",
    ] {
        let store = Store::new(name);
        for rest in [
            "cx.rule",
            "Rule::",
            "ANCHOR",
            "mistake",
            "if true",
            "|| true",
            "{ true }",
            "durably_if",
            "switch",
        ] {
            assert!(!store.text.contains(rest), "{name} has `{rest}`");
        }
        assert_eq!(store.error(&store.text), None, "{name}");
    }
}

#[test]
fn a_hole_outlives_the_switch_below_it() {
    let text = "let mut a = 1;\n// HOLE\n// Forgets.\nif !cx.rule(Rule::Keep, true) {\n    a = 0;\n}\na\n";
    assert_eq!(without_switches(text), "let mut a = 1;\n// HOLE\na\n");
}
