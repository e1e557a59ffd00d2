//! The search passes a user's correct protocol, and finds each mistake that is planted in it.
//!
//! In the protocol `Central`, the first server executes all commands, and the others forward them to it.

use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

use super::{
    Central, FORGETS_IDS, FRAGILE_BOOT, NO_DEDUPE, NO_SYNC, READS_EARLY, RETIRES, RIGHT, SILENT, TWO_LEADERS,
    hunt_central, hunt_surviving,
};
use crate::fixtures::queue::{Queue, SINGLE_QUEUE};
use crate::{assert_contains, assert_inputs_at_most, assert_passes, failure_of, why_invalid};

/// A machine on which a command that is executed twice has a visible effect.
type OneQueue = Queue<SINGLE_QUEUE>;

#[test]
fn correct_protocol_is_linearizable() {
    let search = hunt_surviving::<KeyValue, RIGHT>(Survives::TransientFaults);

    assert_passes(search.check(Guarantee::Linearizability));
}

#[test]
fn correct_protocol_converges() {
    assert_passes(hunt_central::<KeyValue, RIGHT>().runs(50).check(Guarantee::Convergence));
}

#[test]
fn correct_protocol_is_linearizable_with_a_users_machine() {
    let search = hunt_surviving::<OneQueue, RIGHT>(Survives::TransientFaults).runs(50);

    assert_passes(search.check(Guarantee::Linearizability));
}

#[test]
fn correct_protocol_survives_torn_writes() {
    let store = Servers::<Central<KeyValue, RIGHT>>::new(3).option("crash-fate", "torn");

    assert_passes(hunt(&store).runs(100).check(Guarantee::Linearizability));
}

#[test]
fn single_server_needs_no_deduplication_if_clients_do_not_retry() {
    let store = Servers::<Central<OneQueue, NO_DEDUPE>, _>::new(1);

    assert_passes(hunt(&store).runs(200).check(Guarantee::Linearizability));
}

#[test]
fn retries_expose_missing_deduplication() {
    let store = Servers::<Central<OneQueue, NO_DEDUPE>, _>::new(1).option("retries", 3);

    let failure = failure_of(hunt(&store).check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 5);
}

#[test]
fn forwarded_requests_expose_missing_deduplication() {
    let failure = failure_of(hunt_central::<OneQueue, NO_DEDUPE>().check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 5);
}

#[test]
fn search_finds_a_missing_sync() {
    let failure = failure_of(hunt_central::<KeyValue, NO_SYNC>().check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 4);
}

#[test]
fn search_finds_a_panic_during_recovery() {
    let failure = failure_of(hunt_central::<KeyValue, FRAGILE_BOOT>().check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "S1: panicked at tests");
    assert_inputs_at_most(&failure, 3);
}

#[test]
fn search_finds_a_second_leader() {
    let failure = failure_of(hunt_central::<KeyValue, TWO_LEADERS>().check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "the invariant \"one leader\" is broken: two leaders");
    assert_inputs_at_most(&failure, 1);
}

#[test]
fn search_finds_a_leader_that_stops_serving_after_a_restart() {
    let search = hunt_surviving::<KeyValue, RETIRES>(Survives::TransientFaults);

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "All servers are up");
    assert_inputs_at_most(&failure, 4);
}

#[test]
fn protocol_that_never_replies_does_not_pass() {
    let why = why_invalid(hunt_central::<KeyValue, SILENT>().check(Guarantee::Linearizability));

    assert_eq!(why, "no read was answered in any run, so nothing was tested");
}

fn hunt_one_server_with_retries<const BUG: u8>() -> Hunt {
    let store = Servers::<Central<KeyValue, BUG>>::new(1).invariant("one leader", Central::one_leader);
    hunt(&store.option("retries", 3).option("retry-after", "300ms")).runs(200)
}

#[test]
fn correct_single_server_passes_with_retries() {
    assert_passes(hunt_one_server_with_retries::<RIGHT>().check(Guarantee::Linearizability));
}

#[test]
fn search_finds_a_read_of_data_that_is_not_on_disk_yet() {
    let failure = failure_of(hunt_one_server_with_retries::<READS_EARLY>().check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 8);
}

#[test]
fn search_finds_a_server_that_forgets_request_ids_in_a_restart() {
    let failure = failure_of(hunt_one_server_with_retries::<FORGETS_IDS>().check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 10);
}
