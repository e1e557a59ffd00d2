//! `capacity` predicts how many requests a second a store can take. These tests compare that with runs under load.

use std::collections::BTreeMap;

use kvs_process::store::ClusterConfig;
use kvs_process::time::Span;
use kvs_sim::explore::load_curve::{Capacity, LoadPoint, capacity, measure, with_service_times};
use kvs_sim::{History, Replay};

use super::key_of;
use crate::helpers::config;

/// Runs a store at this rate. Returns the busiest shard's share of the requests, in thousandths.
fn share_of_the_busiest_shard(config: &ClusterConfig, rate: u32) -> u64 {
    let LoadPoint { recording, until, .. } = measure(config, rate);
    let mut history = History::default();
    Replay::new(&recording, &mut history).advance_to(until, &recording, &mut history);

    let map = config.initial_shard_map();
    let mut requests: BTreeMap<_, u64> = BTreeMap::new();
    for operation in history.operations() {
        *requests.entry(&map.shard_of(key_of(operation)).name).or_default() += 1;
    }
    let busiest = requests.into_values().max().expect("a request");
    1_000 * busiest / history.operations().len() as u64
}

fn sharded(shards: &str) -> ClusterConfig {
    config(
        "sharded",
        &[("request-time", "5ms"), ("routing", "sticky"), ("shards", shards)],
    )
}

#[test]
fn capacity_is_the_rate_that_saturates_the_busiest_server() {
    /// Each request takes 5 ms.
    const RATE_OF_ONE_SERVER: u64 = 200;
    for (case, store, expected_bottleneck) in [
        ("one server", config("local", &[("request-time", "5ms")]), "the server"),
        ("3 shards", sharded("3"), "one shard"),
        ("6 shards", sharded("6"), "one shard"),
    ] {
        let Capacity { rate, bottleneck } = capacity(&store).expect("requests take time");

        let expected = RATE_OF_ONE_SERVER * 1_000 / share_of_the_busiest_shard(&store, rate);
        let two_percent = expected / 50;
        assert!(
            u64::from(rate).abs_diff(expected) <= two_percent,
            "{case}: {rate}/s, not {expected}/s"
        );
        assert_eq!(bottleneck, expected_bottleneck, "{case}");
    }
}

fn raft(replicas: &str) -> ClusterConfig {
    let mut store = with_service_times(&config("raft", &[]));
    for (name, value) in [
        ("latency-min", "1ms"),
        ("latency-max", "2ms"),
        ("replicas", replicas),
        ("retry-after", "60s"),
    ] {
        store.set(name, value).expect("an option");
    }
    store
}

#[track_caller]
fn assert_latency_soars_at(store: &ClusterConfig, rate: u32) {
    let below = measure(store, rate * 90 / 100).latency.expect("replies").p50;
    let above = measure(store, rate * 120 / 100).latency.expect("replies").p50;

    assert!(below < Span::from_ms(100), "{below} at 90% of {rate}/s");
    assert!(above > Span::from_ms(500), "{above} at 120% of {rate}/s");
}

#[test]
fn raft_leader_saturates_at_a_lower_rate_with_more_replicas() {
    let of_three = capacity(&raft("3")).expect("requests take time");
    let of_five = capacity(&raft("5")).expect("requests take time");

    assert_eq!(of_three.bottleneck, "the leader");
    assert_eq!(of_five.bottleneck, "the leader");
    assert_latency_soars_at(&raft("3"), of_three.rate);
    assert_latency_soars_at(&raft("5"), of_five.rate);
    assert!(
        of_three.rate * 100 > of_five.rate * 110,
        "{}/s is not 10% more than {}/s",
        of_three.rate,
        of_five.rate
    );
}
