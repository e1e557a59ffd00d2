//! A server reports how many answers a write waits for. This test crashes servers to see whether that number is true.

mod interpreted;
mod relay;

use kvs_process::store::ClusterConfig;
use kvs_sim::{Input, Recording, Runner};
use kvs_zoo::prelude::*;
use kvs_zoo::status::{Need, Wait};
use kvs_zoo::time::Time;

use crate::runs::parse_schedule;

/// Each store, with its options.
const STORES: [&str; 9] = [
    "copies",
    "copies wait-for-all=off",
    "small-quorums",
    "small-quorums r=3",
    "small-quorums r=1 w=3",
    "small-paxos",
    "small-raft",
    "two-phase",
    "two-phase every-vote=off",
];

/// Long enough for an answer, and shorter than any timeout.
const ROUND_TRIP: Span = Span::from_ms(300);
const SEED: u64 = 1;
/// By this time, a store that elects a leader has one.
const SETTLED: Time = Time::from_us(2_000_000);

/// Lets a cluster settle, and returns its leader, or else its first server.
fn contact(config: &ClusterConfig) -> NodeId {
    let runner = Runner::until(Recording::new(config.clone(), SEED), SETTLED);
    config.server_ids().find(|server| runner.world().node(*server).status().leads).unwrap_or(NodeId(0))
}

/// Returns a run in which a client writes at `contact`, when only this many of the other servers are up.
fn write_with(config: &ClusterConfig, contact: NodeId, others: usize) -> Recording {
    let mut recording = Recording::new(config.clone(), SEED);
    for server in config.server_ids().filter(|server| *server != contact).skip(others) {
        recording.record(SETTLED.into(), Input::Crash(server));
    }
    let put = KVSOperation::Put(Key::abridged("x"), Value::abridged("1"));
    let first_client = NodeId(config.servers);
    recording.record(SETTLED.into(), Input::call(first_client, put, Some(contact)));
    recording
}

/// Returns the waits of a server after one round trip, and before any timeout.
fn waits_in(recording: Recording, server: NodeId) -> Vec<Wait> {
    let runner = Runner::until(recording, SETTLED + ROUND_TRIP);
    runner.world().node(server).as_server().unwrap().waits(server)
}

fn is_confirmed(recording: Recording) -> bool {
    let runner = Runner::until(recording, SETTLED + Span::from_secs(1));
    let write = runner.history().operations().first().unwrap();
    write.ended.as_ref().is_some_and(|ended| ended.outcome.is_success())
}

#[test]
fn write_needs_exactly_as_many_servers_as_its_wait_reports() {
    for store in STORES {
        for replicas in 3..=5 {
            let case = format!("zoo {store} replicas={replicas}");
            let config = parse_schedule(&case).config;
            let contact = contact(&config);

            // A server that is all alone tells us what it needs.
            let wait = waits_in(write_with(&config, contact, 0), contact).pop().expect(&case);
            let Need::Answers(needed) = wait.need else { panic!("{case}: {wait:?}") };
            let others = needed - usize::from(wait.among.contains(&contact));

            let enough = write_with(&config, contact, others);
            assert!(is_confirmed(enough), "{case}: {needed} answers aren't enough");

            let one_too_few = write_with(&config, contact, others - 1);
            assert!(!is_confirmed(one_too_few.clone()), "{case}: fewer than {needed} answers are enough");
            let waits = waits_in(one_too_few, contact);
            assert_eq!(waits.first().expect(&case).answered.len(), needed - 1, "{case}");
        }
    }
}
