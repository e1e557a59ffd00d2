//! A `NodeId` prints as `n0`, `n1`, …, which a report replaces with the names `S1`, `S2`, …. A user's data that only
//! looks like such an ID must stay as it is.

use kvs_zoo::prelude::*;

use super::{error_of_a_panic, report_of_a_lost_write};
use crate::fixtures::memory_server::{MemoryServer, RIGHT, claiming_until_a_crash};
use crate::{assert_contains, assert_inputs_at_most, failure_of};

#[test]
fn only_real_ids_are_replaced_in_the_state_of_a_machine() {
    // The machine has stored the string `n0 " n1 \` beside `NodeId(1)`.
    let error = error_of_a_panic();

    let state = r#"Words([("n0 \" n1 \\", S2)])"#;
    let ending = format!("state:   {state}\n  command: \"bad\"");
    assert!(error.failure().unwrap().reason().ends_with(&ending), "{error}");
}

#[test]
fn command_that_looks_like_ids_is_quoted_unchanged() {
    let report = error_of_a_panic().to_string();

    assert_contains(&report, r#"sends `"n0 \" n1 \\" on key n2` to S"#);
}

#[test]
fn put_that_looks_like_ids_is_quoted_unchanged() {
    assert_contains(&report_of_a_lost_write(), "C1 sends `put n0=n1` to S1");
}

#[test]
fn only_real_ids_are_replaced_in_the_message_of_an_invariant() {
    let fail_after_a_write = |servers: &[&MemoryServer<RIGHT>]| match servers.first() {
        Some(server) if server.writes > 0 => Err(format!("the owner n0 is not {:?}", NodeId(0))),
        _ => Ok(()),
    };
    let store = claiming_until_a_crash::<RIGHT>(Guarantee::Linearizability).invariant("owner", fail_after_a_write);

    let failure = failure_of(hunt(&store).check_all());

    assert_contains(failure.reason(), "the owner n0 is not S1");
    assert_inputs_at_most(&failure, 1);
}
