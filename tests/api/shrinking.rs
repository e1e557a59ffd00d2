//! A search shrinks a failing run before it reports it: it removes the inputs (requests and faults) that the failure
//! doesn't need.

use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;

use crate::fixtures::caching_server::{LOSES_ALL_IN_COMPACTION, caching_server};
use crate::fixtures::forwarder::{Original, SERVERS, hunt_without_crashes};
use crate::fixtures::memory_server::{HAS_TWO_PANICS, claiming_until_a_crash};
use crate::{assert_contains, assert_inputs_at_most, failure_of};

#[test]
fn bug_that_needs_a_long_run_gets_a_short_report() {
    // The server compacts its data at the 128th write.
    let store = caching_server::<LOSES_ALL_IN_COMPACTION>();

    let failure = failure_of(hunt(&store).runs(250).check_all());

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 170);
    assert!(failure.to_string().lines().count() < 50, "too many lines: {failure}");
}

#[test]
fn shrinking_does_not_swap_one_panic_for_another() {
    // The server panics at its fourth write, and also at a read before any write. Removing the first requests of a run
    // would often turn the former panic into the latter.
    let store = claiming_until_a_crash::<HAS_TWO_PANICS>(Guarantee::Linearizability);

    let errors = (1..30).filter_map(|seed| hunt(&store).seed(Seed(seed)).runs(1).check_all().err());
    let kept = errors
        .filter(|error| error.to_string().contains("too many writes"))
        .count();

    assert!(kept >= 10, "only {kept} runs still panic at the fourth write");
}

#[test]
fn shrunk_run_keeps_its_times_if_timers_must_not_fire_early() {
    let search = hunt_without_crashes(&Original::new(SERVERS)).without(Fault::EarlyTimer);

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(&failure.to_string(), " ms ");
}

#[test]
fn reported_seed_shrinks_to_the_same_short_run_again() {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, RoundRobin).local_reads();
    let first = failure_of(hunt(&store).check(Guarantee::Linearizability));

    let one_run = hunt(&store).seed(first.seed()).runs(1);
    let second = failure_of(one_run.check(Guarantee::Linearizability));

    assert_eq!(second, first);
    assert_inputs_at_most(&second, 6);
}
