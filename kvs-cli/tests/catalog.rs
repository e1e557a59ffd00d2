//! `kvs stores` describes a store.

use kvs_core::catalog;

use crate::program::{CommandExt, SUCCESS, assert_contains, assert_lacks, kvs};

#[test]
fn store_lists_its_messages_and_timers() {
    let text = kvs("stores raft").printed().stdout;

    assert_contains(&text, "\n  RequestVote ");
    assert_contains(&text, "\n  Election, ");
}

#[test]
fn unsharded_store_lists_no_handoff() {
    let text = kvs("stores raft").exits_with(SUCCESS).stdout;

    assert_lacks(&text, "Handoff");
}

#[test]
fn store_is_found_by_each_of_its_names() {
    for store in catalog::built_in().stores() {
        for name in store.other_names.iter().copied().chain([store.name]) {
            kvs("stores").arg(name).exits_with(SUCCESS);
        }
    }
}
