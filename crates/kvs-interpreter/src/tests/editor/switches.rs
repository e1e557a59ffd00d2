//! The book's listings have switches, `cx.rule(..)`, that turn safety rules off. The editor shows them without these.

use super::{Store, read};
use crate::without_switches;

const LISTINGS: [&str; 10] = [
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
];

/// Texts that would show that a switch was not removed completely.
const LEFTOVERS: [&str; 9] = [
    "cx.rule",
    "Rule::",
    "ANCHOR",
    "mistake",
    "if true",
    "|| true",
    "{ true }",
    "durably_if",
    "switch",
];

#[test]
fn no_trace_of_a_switch_is_left_in_any_listing() {
    for name in LISTINGS {
        let text = without_switches(&read(name));

        for leftover in LEFTOVERS {
            assert!(!text.contains(leftover), "{name} has `{leftover}`");
        }
    }
}

#[test]
fn each_listing_compiles_without_its_switches() {
    for name in LISTINGS {
        let store = Store::new(name);

        assert_eq!(store.error(&store.text), None, "{name}");
    }
}

/// `// HOLE` marks where the reader writes code. Other comments are removed with the switch below them.
#[test]
fn hole_marker_above_a_switch_is_kept() {
    let listing = "\
let mut a = 1;
// HOLE
// Forgets.
if !cx.rule(Rule::Keep, true) {
    a = 0;
}
a
";
    let expected = "\
let mut a = 1;
// HOLE
a
";

    assert_eq!(without_switches(listing), expected);
}
