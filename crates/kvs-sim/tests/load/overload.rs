//! Servers that get more requests than they can handle. With `request-time=5ms`, their limit is 200 a second.

use kvs_process::model::Key;
use kvs_process::time::{Span, Time};
use kvs_sim::Operation;

use super::{answered_during, history_of, key_of};
use crate::helpers::config;

#[test]
fn server_answers_at_most_one_request_per_service_time() {
    let history = history_of(
        "zoo local request-time=5ms retries=0 retry-after=60s
         open-traffic 300/s
         run 20s",
    );

    // Ten seconds have room for 2,000 requests of 5 ms.
    let answers = answered_during(&history, 5..15);
    assert!(answers.abs_diff(2_000) <= 40, "{answers} answers");
}

fn latency(operation: &Operation) -> Option<Span> {
    operation.ended.as_ref().map(|ended| ended.at.since(operation.called))
}

#[test]
fn popular_key_slows_down_only_its_own_shard() {
    let map = config("sharded", &[]).initial_shard_map();
    let popular_shard = map.shard_of(&Key::new("k1").expect("a key"));
    let middle_of_the_run = Time::from_us(5_000_000)..Time::from_us(15_000_000);

    let history = history_of(
        "zoo sharded routing=sticky request-time=5ms retries=0 retry-after=60s
         open-traffic 500/s keys 100 popular 50%
         run 20s",
    );

    let (popular, others): (Vec<&Operation>, Vec<&Operation>) = history
        .operations()
        .iter()
        .filter(|operation| middle_of_the_run.contains(&operation.called))
        .partition(|operation| map.shard_of(key_of(operation)) == popular_shard);
    let fastest_popular = popular.into_iter().filter_map(latency).min().expect("a reply");
    assert!(fastest_popular > Span::from_secs(1), "{fastest_popular}");

    let other_latencies = others.into_iter().map(|operation| latency(operation).expect("a reply"));
    let slowest_other = other_latencies.max().expect("a request");
    assert!(slowest_other < Span::from_ms(300), "{slowest_other}");
}

/// The answers in ten seconds, long after a spike of two seconds. About 1,200 requests arrive in that time.
fn answered_after_a_spike(options: &str) -> usize {
    let history = history_of(&format!(
        "zoo local request-time=5ms {options}
         open-traffic 120/s
         run 5s
         open-traffic 600/s
         run 2s
         open-traffic 120/s
         run 40s"
    ));
    answered_during(&history, 37..47)
}

#[test]
fn retries_keep_a_server_overloaded_after_a_spike() {
    let answers = answered_after_a_spike("");

    assert!(answers < 100, "too many answers: {answers}");
}

#[test]
fn server_recovers_from_a_spike_without_retries_or_with_a_short_queue() {
    for option in ["retries=0", "queue-limit=20"] {
        let answers = answered_after_a_spike(option);

        assert!(answers > 1_100, "{option}: too few answers: {answers}");
    }
}
