//! `Measurements` sums up the cost of a run.

use kvs_process::time::{Span, Time};
use kvs_sim::Recording;
use kvs_sim::explore::{FaultScenario, Measurements, Percentiles, ScenarioInputs};
use proptest::prelude::*;

use super::{any_scenario, any_store, config, end_of_scenario, requests};
use crate::helpers::{run, sent_messages};

const ONE_OF_THREE_ANSWERED: &str = "zoo local
    put k=a
    run 1s
    crash S1
    put k=b
    get k
    run 60s";

#[test]
fn messages_are_averaged_over_all_requests_even_unanswered_ones() {
    let outcome = run(ONE_OF_THREE_ANSWERED);
    let sent: u64 = sent_messages(ONE_OF_THREE_ANSWERED).into_values().map(u64::from).sum();

    let measured = Measurements::from_recording(&outcome.recording, outcome.end);

    assert_eq!(measured.requested, 3);
    assert_eq!(measured.messages, sent);
    assert_eq!(measured.messages_per_ten_operations(), Some(sent * 10 / 3));
}

fn latency_of(recording: &Recording, until: Time) -> Percentiles {
    Measurements::from_recording(recording, until).latency.expect("a reply")
}

#[test]
fn latency_leaves_out_unanswered_requests() {
    let outcome = run(ONE_OF_THREE_ANSWERED);
    let answered = outcome.history.operations().first().expect("a request");
    let duration = answered.ended.as_ref().expect("a reply").at.since(answered.called);

    let latency = latency_of(&outcome.recording, outcome.end);

    assert_eq!(latency.p50, duration);
    assert_eq!(latency.p99, duration);
}

#[test]
fn latency_includes_waiting_for_a_busy_client() {
    // One client gets three requests at once, so the third waits for the first two.
    let outcome = run("zoo local clients=1
        put k=a
        put k=b
        put k=c
        run 5s");
    let [_, _, third] = outcome.history.operations() else {
        panic!("expected three operations: {:?}", outcome.history)
    };
    let last_reply = third.ended.as_ref().expect("a reply").at;

    let latency = latency_of(&outcome.recording, outcome.end);

    assert_eq!(latency.p99, last_reply.since(Time::ZERO));
}

#[test]
fn in_a_partition_all_percentiles_of_gossip_are_below_the_tail_latency_of_raft() {
    const SEED: u64 = 1;
    let inputs = ScenarioInputs::new(FaultScenario::Cut, SEED);

    let gossip = latency_of(&inputs.recording(&config("replicated")), end_of_scenario());
    let raft = latency_of(&inputs.recording(&config("raft")), end_of_scenario());

    assert!([gossip.p50, gossip.p95, gossip.p99].is_sorted(), "{gossip:?}");
    assert!(gossip.p99 < raft.p99, "gossip: {gossip:?}, Raft: {raft:?}");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn measurements_follow_from_the_recording(seed: u64, scenario in any_scenario(), store in any_store()) {
        let recording = ScenarioInputs::new(scenario, seed).recording(&store);
        let end = Time::ZERO + Span::from_secs(5);
        let requested = requests(&recording).iter().filter(|request| request.time <= end).count();

        let first = Measurements::from_recording(&recording, end);
        let second = Measurements::from_recording(&recording, end);

        prop_assert_eq!(first.requested, requested as u64);
        prop_assert_eq!(first, second);
    }
}
