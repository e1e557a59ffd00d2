//! Servers that need time, and open traffic.

use std::collections::BTreeMap;

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::explore::load_curve::{Capacity, LoadPoint, capacity, measure, with_service_times};
use kvs_sim::{History, Operation, Replay};

use crate::support::{catalog, parse_schedule};

fn run(text: &str) -> History {
    let outcome = parse_schedule(text).expect("it parses").run(&mut ());
    assert_eq!(outcome.failure, None);
    outcome.history
}

/// The number of operations that were answered in a period, in seconds.
fn answered(history: &History, from: u64, until: u64) -> usize {
    let period = Time::ZERO + Span::from_secs(from)..Time::ZERO + Span::from_secs(until);
    let is_answered = |operation: &&Operation| {
        operation
            .ended
            .as_ref()
            .is_some_and(|ended| period.contains(&ended.at) && ended.outcome.is_success())
    };
    history.operations().iter().filter(is_answered).count()
}

#[track_caller]
fn assert_within_five_percent(found: usize, expected: usize) {
    assert!(found.abs_diff(expected) * 20 < expected, "{found}, not {expected}");
}

#[test]
fn open_traffic_arrives_at_its_rate() {
    let history =
        run("zoo local clients=3\nopen-traffic 200/s keys 9 reads 30% popular 50%\nrun 50s\nopen-traffic off\nsettle");

    let operations = history.operations();
    let reads = operations.iter().filter(|operation| !operation.op().is_write());
    let popular = operations
        .iter()
        .filter(|operation| operation.op().keys()[0].as_str() == "k1");
    let of_one_client = operations.iter().filter(|operation| operation.client() == NodeId(1));
    assert_within_five_percent(operations.len(), 10_000);
    assert_within_five_percent(reads.count(), 3_000);
    // Half of all requests, and a ninth of the other half.
    assert_within_five_percent(popular.count(), 5_556);
    assert_within_five_percent(of_one_client.count(), 3_333);
    assert_eq!(answered(&history, 0, 60), operations.len());
}

/// Servers must not take requests that are open at the same time for those of a single client, which sends one after
/// the other.
#[test]
fn requests_of_open_traffic_do_not_replace_each_other() {
    let traffic = "open-traffic 50/s keys 3 reads 50%\nrun 5s\nopen-traffic off\nsettle";
    for store in ["abd", "linearizable", "linearizable reads=read-index"] {
        let history = run(&format!("zoo {store} retry-after=500ms retries=0\nrun 2s\n{traffic}"));
        assert_eq!(answered(&history, 0, 60), history.operations().len(), "{store}");
    }
    run(&format!(
        "zoo replicated clients=1 routing=round-robin\n{traffic}\nexpect durable holds"
    ));
}

#[test]
fn faults_do_not_change_which_requests_arrive() {
    let requests = |faults: &str| {
        let history = run(&format!("zoo raft\n{faults}\nrun 1s\nopen-traffic 50/s\nrun 5s"));
        let request = |operation: &Operation| (operation.called, operation.client(), operation.op().clone());
        history.operations().iter().map(request).collect::<Vec<_>>()
    };
    assert_eq!(requests("crash S1\ncrash S2"), requests(""));
}

#[test]
fn server_answers_at_most_one_request_per_service_time() {
    let history = run("zoo local request-time=5ms retries=0 retry-after=60s\nopen-traffic 300/s\nrun 20s");

    // Ten seconds have room for 2,000 requests of 5 ms.
    let answers = answered(&history, 5, 15);
    assert!(answers.abs_diff(2_000) <= 40, "{answers} answers");
}

/// The share of requests for the busiest shard, in thousandths.
fn share_of_the_busiest(config: &ClusterConfig, history: &History) -> u64 {
    let map = config.initial_shard_map();
    let mut requests = BTreeMap::new();
    for operation in history.operations() {
        *requests
            .entry(&map.shard_of(&operation.op().keys()[0]).name)
            .or_insert(0) += 1_000;
    }
    requests.values().max().expect("a request") / history.operations().len() as u64
}

#[test]
fn most_requests_a_second_follow_from_the_service_time_and_the_busiest_shard() {
    for (name, shards) in [("local", 1), ("sharded", 3), ("sharded", 6)] {
        let mut config = catalog().find(name).expect("a store").config();
        config.set("request-time", "5ms").expect("an option");
        if shards > 1 {
            config.set("routing", "sticky").expect("an option");
            config.set("shards", &shards.to_string()).expect("an option");
        }

        let Capacity { rate, bottleneck } = capacity(&config).expect("requests take time");
        let mut history = History::default();
        let LoadPoint { recording, until, .. } = measure(&config, rate);
        Replay::new(&recording, &mut history).advance_to(until, &recording, &mut history);

        // A server handles 200 requests a second, and the share is in thousandths.
        let expected = 200_000 / share_of_the_busiest(&config, &history);
        assert!(
            u64::from(rate).abs_diff(expected) * 50 <= expected,
            "{name}, {shards}: {rate}/s, not {expected}/s"
        );
        assert_eq!(bottleneck, if shards == 1 { "the server" } else { "one shard" });
    }
}

#[test]
fn popular_key_keeps_its_shard_busy_and_no_other() {
    let options = "request-time=5ms retries=0 retry-after=60s";
    let history = run(&format!(
        "zoo sharded routing=sticky {options}\nopen-traffic 500/s keys 100 popular 50%\nrun 20s"
    ));
    let map = catalog().find("sharded").expect("a store").config().initial_shard_map();
    let popular = map.shard_of(&Key::new("k1").expect("a key"));
    let (of_popular, others): (Vec<_>, Vec<_>) = (history.operations().iter())
        .filter(|operation| (5_000_000..15_000_000).contains(&operation.called.as_us()))
        .partition(|operation| map.shard_of(&operation.op().keys()[0]) == popular);
    let took = |operation: &Operation| operation.ended.as_ref().map(|ended| ended.at.since(operation.called));

    for operation in others {
        assert!(
            took(operation).is_some_and(|took| took < Span::from_ms(300)),
            "{operation:?}"
        );
    }
    for operation in of_popular {
        assert!(
            took(operation).is_none_or(|took| took > Span::from_secs(1)),
            "{operation:?}"
        );
    }
}

#[test]
fn more_replicas_take_fewer_requests() {
    let rates = ["3", "5"].map(|replicas| {
        let mut store = with_service_times(&catalog().find("raft").expect("a store").config());
        let options = [
            ("latency-min", "1ms"),
            ("latency-max", "2ms"),
            ("replicas", replicas),
            ("retry-after", "60s"),
        ];
        options
            .into_iter()
            .for_each(|(name, value)| store.set(name, value).expect("an option"));

        let Capacity { rate, bottleneck } = capacity(&store).expect("requests take time");
        assert_eq!(bottleneck, "the leader");

        // The predicted limit is where replies begin to take long.
        let [below, above] =
            [90, 120].map(|percent| measure(&store, rate * percent / 100).latency.expect("replies").p50);
        assert!(below < Span::from_ms(100), "{replicas}: {below} below {rate}/s");
        assert!(above > Span::from_ms(500), "{replicas}: {above} above {rate}/s");
        rate
    });
    assert!(rates[0] * 10 > rates[1] * 11, "at most 10% apart: {rates:?}");
}

/// The answers in ten seconds, long after a spike of two seconds. About 1,200 requests arrive in that time.
fn answered_after_a_spike(options: &str) -> usize {
    let traffic =
        ["120/s\nrun 5s", "600/s\nrun 2s", "120/s\nrun 40s"].map(|traffic| format!("\nopen-traffic {traffic}"));
    answered(
        &run(&format!("zoo local request-time=5ms {options}{}", traffic.concat())),
        37,
        47,
    )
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
