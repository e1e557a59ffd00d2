//! A store that claims to survive transient faults must answer every kind of request once the faults are over.

use kvs_zoo::prelude::*;

use crate::fixtures::caching_server::{IGNORES_RETRIES, IGNORES_RETRIES_OF_WRITES, caching_server};
use crate::fixtures::memory_server::{NEVER_ANSWERS_DELETES, claiming_until_a_crash};
use crate::{assert_contains, assert_inputs_at_most, failure_of};

#[test]
fn server_must_answer_the_retry_of_a_read() {
    let store = caching_server::<IGNORES_RETRIES>()
        .surviving(Survives::TransientFaults)
        .retries(1);

    let failure = failure_of(hunt(&store).runs(5).check_all());

    assert_contains(failure.reason(), "no retry succeeds");
    assert_inputs_at_most(&failure, 6);
    assert_contains(failure.reason(), "C1's `get");
}

#[test]
fn server_must_answer_the_retry_of_a_write() {
    let store = caching_server::<IGNORES_RETRIES_OF_WRITES>()
        .surviving(Survives::TransientFaults)
        .retries(1);

    let failure = failure_of(hunt(&store).runs(5).check_all());

    assert_contains(failure.reason(), "no retry succeeds");
    assert_inputs_at_most(&failure, 6);
    assert_contains(failure.reason(), "C1's `put");
}

#[test]
fn server_must_answer_a_delete() {
    let store = claiming_until_a_crash::<NEVER_ANSWERS_DELETES>(Guarantee::Linearizability)
        .surviving(Survives::TransientFaults);

    let failure = failure_of(hunt(&store).runs(5).check_all());

    assert_contains(failure.reason(), "`delete k1` never succeeds");
    assert_inputs_at_most(&failure, 1);
}
