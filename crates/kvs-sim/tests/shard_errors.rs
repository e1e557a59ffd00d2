//! The error messages for invalid schedules of sharded stores.

use crate::helpers::{failure_of, parse_error};

#[test]
fn invalid_options_and_statements_do_not_parse() {
    let schedules = [
        "zoo sharded shards=0",
        "zoo sharded virtual-nodes=0",
        "zoo sharded replicas=3",
        "zoo sharded router=modulo virtual-nodes=8",
        "zoo sharded-replicated fanout=3",
        "zoo sharded-replicated shards=12 replicas=9",
        "zoo sharded routing=sticky\nview S1 = S9",
        "zoo sharded\nview S1",
        "zoo sharded\njoin C1",
        "zoo sharded\nmget",
    ];

    let errors = schedules.map(|text| format!("{text}\n=> {}", parse_error(text)));

    insta::assert_snapshot!(errors.join("\n\n"));
}

#[test]
fn impossible_view_changes_are_refused() {
    let schedules = [
        "zoo replicated\njoin R1",
        "zoo raft spares=0\nleave S1",
        "zoo primary-backup\njoin S1",
        "zoo sharded\nview 1: S1 = S1",
        "zoo sharded\nview S1 = S1 | S1 = S2",
        "zoo sharded\nview S1 = S1 | S2 = S1",
        "zoo sharded\nview S1 = S1 S2",
        "zoo sharded\nleave S1 S2 S3",
        "zoo sharded-replicated values=mv-register delivery=causal\nleave A1",
    ];

    let errors = schedules.map(|text| format!("{text}\n=> {}", failure_of(text)));

    insta::assert_snapshot!(errors.join("\n\n"));
}
