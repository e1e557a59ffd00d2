//! Open traffic: requests arrive at a given rate, whether or not earlier ones have been answered.

use std::ops::Range;

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::Operation;

use super::{answered_during, history_of, key_of};
use crate::helpers::run;

/// In seconds.
const WHOLE_RUN: Range<u64> = 0..60;

#[track_caller]
fn assert_within_five_percent(found: usize, expected: usize) {
    assert!(found.abs_diff(expected) * 20 < expected, "{found}, not {expected}");
}

#[test]
fn open_traffic_has_the_configured_rate_for_each_kind_of_request() {
    const C1: NodeId = NodeId(1);
    let history = history_of(
        "zoo local clients=3
         open-traffic 200/s keys 9 reads 30% popular 50%
         run 50s
         open-traffic off
         settle",
    );

    let operations = history.operations();
    let reads = operations.iter().filter(|operation| !operation.op().is_write());
    let popular = operations.iter().filter(|operation| key_of(operation).as_str() == "k1");
    let of_one_client = operations.iter().filter(|operation| operation.client() == C1);

    assert_within_five_percent(operations.len(), 10_000);
    assert_within_five_percent(reads.count(), 3_000);
    // Half of all requests, and a ninth of the other half.
    assert_within_five_percent(popular.count(), 5_556);
    assert_within_five_percent(of_one_client.count(), 3_333);
    assert_eq!(answered_during(&history, WHOLE_RUN), operations.len());
}

/// These requests overlap. A server must not conclude from a newer one that the client has given up on an older one.
const OVERLAPPING_REQUESTS: &str = "open-traffic 50/s keys 3 reads 50%
    run 5s
    open-traffic off
    settle";

#[test]
fn overlapping_requests_are_all_answered_without_retries() {
    for store in ["abd", "linearizable", "raft reads=read-index"] {
        let history = history_of(&format!(
            "zoo {store} retry-after=500ms retries=0
             run 2s
             {OVERLAPPING_REQUESTS}"
        ));

        assert_eq!(
            answered_during(&history, WHOLE_RUN),
            history.operations().len(),
            "{store}"
        );
    }
}

#[test]
fn gossip_store_loses_no_overlapping_write() {
    run(&format!(
        "zoo replicated clients=1 routing=round-robin
         {OVERLAPPING_REQUESTS}
         expect durable holds"
    ));
}

#[derive(Debug, PartialEq)]
struct Arrival {
    time: Time,
    client: NodeId,
    op: KVSOperation,
}

fn arrivals_after(faults: &str) -> Vec<Arrival> {
    let history = history_of(&format!(
        "zoo raft
         {faults}
         run 1s
         open-traffic 50/s
         run 5s"
    ));
    let arrival = |operation: &Operation| Arrival {
        time: operation.called,
        client: operation.client(),
        op: operation.op().clone(),
    };
    history.operations().iter().map(arrival).collect()
}

#[test]
fn faults_do_not_change_which_requests_arrive() {
    let without_faults = arrivals_after("");
    let with_crashes = arrivals_after("crash S1\ncrash S2");

    assert!(!without_faults.is_empty(), "no request has arrived");
    assert_eq!(with_crashes, without_faults);
}
