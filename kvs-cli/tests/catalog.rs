//! `kvs stores` describes a store.

use crate::program::{CommandExt, kvs};

#[test]
fn store_lists_its_messages_and_timers() {
    let text = kvs("stores raft").printed().stdout;

    assert!(text.contains("\n  RequestVote "), "{text}");
    assert!(text.contains("\n  Election, "), "{text}");
}

#[test]
fn unsharded_store_lists_no_handoff() {
    let text = kvs("stores raft").exits_with(0).stdout;

    assert!(!text.contains("Handoff"), "{text}");
}
