//! Runs one fault scenario on several stores: all of them get the same requests and faults, and the measurements are
//! correct.

use std::collections::BTreeSet;

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};
use kvs_sim::explore::{FaultScenario, Measurements, ScenarioInputs};
use kvs_sim::world::Observer;
use kvs_sim::{History, Input, Recording, Replay};
use proptest::prelude::*;

use crate::support::{catalog, parse_schedule};

fn config(name: &str) -> ClusterConfig {
    catalog().find(name).expect("a store").config()
}

fn horizon() -> Time {
    Time::ZERO + ScenarioInputs::LENGTH
}

/// Replays a run up to an instant.
fn replay_until(recording: &Recording, until: Time, observer: &mut impl Observer) -> Replay {
    let mut replay = Replay::new(recording, observer);
    replay.advance_to(until, recording, observer);
    replay
}

/// Runs a schedule. Returns its recording and its end.
fn run_schedule(text: &str) -> (Recording, Time) {
    let schedule = parse_schedule(text).expect("a schedule");
    let outcome = kvs_sim::check::play(&schedule, &mut ());
    assert_eq!(outcome.failure.map(|failure| failure.to_string()), None);
    (outcome.recording, outcome.end)
}

/// Returns the errors for inputs that were refused, such as a fault that a configuration can't have.
fn refusals(recording: &Recording) -> Vec<String> {
    let mut lived = Recording::new(recording.config.clone(), recording.seed);
    let mut replay = Replay::new(&lived, &mut ());
    let mut refused = Vec::new();
    for (at, input) in recording.inputs() {
        replay.advance_to_moment(*at, &lived, &mut ());
        if let Err(error) = replay.act(&mut lived, input.clone(), &mut ()) {
            refused.push(format!("{input:?}: {error}"));
        }
    }
    refused
}

/// Returns the time, the index of the client, and the operation of each request.
fn asked(recording: &Recording) -> Vec<(Time, u32, KVSOperation)> {
    let servers = recording.config.servers;
    let calls = recording.inputs().iter().filter_map(|(at, input)| match input {
        Input::Call { client, call } => Some((at.time, client.0 - servers, call.op.clone())),
        _ => None,
    });
    calls.collect()
}

#[test]
fn all_stores_get_the_same_requests_at_the_same_times() {
    for scenario in FaultScenario::ALL {
        let run = ScenarioInputs::new(scenario, 7);
        let expected = asked(&run.recording(&config("local")));
        assert_eq!(expected.len(), run.requests());
        let clients: BTreeSet<_> = expected.iter().map(|(_, client, _)| client).collect();
        assert_eq!(clients.len(), ScenarioInputs::CLIENTS as usize);

        for store in catalog().stores() {
            let recording = run.recording(&store.config());
            assert_eq!(asked(&recording), expected, "{} under {}", store.name, scenario.title());
            let mut history = History::default();
            replay_until(&recording, horizon() + Span::from_secs(600), &mut history);
            // In the end, every request has started, in the order of its client's requests.
            assert_eq!(
                history.operations().len(),
                expected.len(),
                "{} under {}",
                store.name,
                scenario.title()
            );
        }
    }
}

#[test]
fn every_fault_can_be_applied_and_ends() {
    for (seed, scenario) in (0..).zip(FaultScenario::ALL) {
        let run = ScenarioInputs::new(scenario, seed);
        for store in catalog().stores() {
            let recording = run.recording(&store.config());
            assert_eq!(
                refusals(&recording),
                Vec::<String>::new(),
                "{} with seed {seed}",
                store.name
            );

            let replay = replay_until(&recording, horizon(), &mut ());
            let world = replay.sim().world();
            assert_eq!(world.cuts().count(), 0, "{} with seed {seed}", store.name);
            let is_well = |server: NodeId| world.is_up(server) && !world.is_paused(server);
            assert!(
                recording.config.server_ids().all(is_well),
                "{} with seed {seed}",
                store.name
            );
        }
    }
}

#[test]
fn partition_isolates_a_site_with_its_servers_and_client() {
    let cuts_off_second_site = |run: &ScenarioInputs| {
        let recording = run.recording(&config("replicated"));
        let replay = replay_until(&recording, ScenarioInputs::FAULTS_FROM, &mut ());
        !replay.sim().world().is_cut(NodeId(0), NodeId(2))
    };
    let mut runs = (0..20).map(|seed| ScenarioInputs::new(FaultScenario::Cut, seed));
    let run = runs
        .find(cuts_off_second_site)
        .expect("some seed cuts the second site off");

    for (name, apart, together) in [
        (
            "replicated",
            [("R2", "R1"), ("C2", "R3"), ("C1", "R2")],
            [("R1", "R3"), ("C2", "R2")],
        ),
        (
            "linearizable",
            [("A2", "A1"), ("R2", "L1"), ("C2", "P1")],
            [("A1", "R3"), ("A2", "R2")],
        ),
        (
            "primary-backup",
            [("S2", "S1"), ("S2", "VS"), ("C2", "S1")],
            [("S1", "VS"), ("C2", "S2")],
        ),
        (
            "local",
            [("C2", "S1"), ("S1", "C2"), ("C2", "C1")],
            [("C1", "S1"), ("C3", "S1")],
        ),
    ] {
        let recording = run.recording(&config(name));
        let names = Names::new(&recording.config);
        let node = |name: &str| names.node(name).unwrap_or_else(|| panic!("{name} is there"));
        let replay = replay_until(&recording, ScenarioInputs::FAULTS_FROM + Span::from_ms(1), &mut ());
        let is_cut = |(from, to): &(&str, &str)| replay.sim().world().is_cut(node(from), node(to));

        assert!(apart.iter().all(is_cut), "{name}");
        assert!(!together.iter().any(is_cut), "{name}");
    }
}

#[test]
fn crash_at_a_site_without_servers_hits_another_server() {
    for seed in 0..6 {
        let run = ScenarioInputs::new(FaultScenario::OneDown, seed);
        let recording = run.recording(&config("local"));
        let replay = replay_until(&recording, ScenarioInputs::FAULTS_FROM + Span::from_ms(1), &mut ());
        assert!(!replay.sim().world().is_up(NodeId(0)), "seed {seed}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]
    #[test]
    fn equal_seeds_give_equal_runs(seed: u64, scenario in 0..5_usize, kind in 0..catalog().stores().len()) {
        let scenario = FaultScenario::ALL[scenario];
        let config = catalog().stores()[kind].config();
        let recording = ScenarioInputs::new(scenario, seed).recording(&config);
        prop_assert_eq!(&recording, &ScenarioInputs::new(scenario, seed).recording(&config));
        prop_assert!(recording.inputs().is_sorted_by_key(|(at, _)| *at));
        prop_assert_eq!(recording.config.clients, ScenarioInputs::CLIENTS);

        let end = Time::ZERO + Span::from_secs(5);
        let figures = Measurements::from_recording(&recording, end);
        prop_assert_eq!(&figures, &Measurements::from_recording(&recording, end));
        let inputs = recording.inputs().iter();
        let asked = inputs.filter(|(at, input)| at.time <= end && matches!(input, Input::Call { .. }));
        prop_assert_eq!(figures.requested, asked.count() as u64);
    }
}

#[test]
fn in_a_partition_raft_replies_later_than_gossip() {
    let run = ScenarioInputs::new(FaultScenario::Cut, 1);
    let latency = |name: &str| {
        let figures = Measurements::from_recording(&run.recording(&config(name)), horizon());
        figures.latency.expect("some requests are answered")
    };

    let [gossip, raft] = ["replicated", "raft"].map(latency);

    assert!(gossip.p99 < raft.p99);
    assert!([gossip.p50, gossip.p95, gossip.p99].is_sorted());
}

/// Counts the sent messages independently.
#[derive(Default)]
struct Sent(u64);

impl Observer for Sent {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Sent { .. } = event {
            self.0 += 1;
        }
    }
}

#[test]
fn requests_and_messages_are_counted() {
    let (recording, end) = run_schedule("zoo local\nput k=a\nrun 1s\ncrash S1\nput k=b\nget k\nrun 60s\n");
    let figures = Measurements::from_recording(&recording, end);
    let mut sent = Sent::default();
    let mut history = History::default();
    replay_until(&recording, end, &mut (&mut sent, &mut history));

    assert_eq!(figures.requested, 3);
    assert_eq!(figures.messages, sent.0);
    assert_eq!(figures.messages_per_ten_operations(), Some(sent.0 * 10 / 3));

    let first = &history.operations()[0];
    let took = first.ended.as_ref().map(|ended| ended.at.since(first.called));
    let latency = figures.latency.expect("the first request is answered");
    assert_eq!(Some(latency.p50), took);
    assert_eq!(Some(latency.p99), took);
}

#[test]
fn latency_includes_waiting_for_a_busy_client() {
    // One client gets three requests at once, so the third waits for the first two.
    let (recording, end) = run_schedule("zoo local clients=1\nput k=a\nput k=b\nput k=c\nrun 5s\n");
    let mut history = History::default();
    replay_until(&recording, end, &mut history);
    let last = history.operations()[2].ended.as_ref().expect("it is answered").at;
    let figures = Measurements::from_recording(&recording, end);
    assert_eq!(figures.latency.map(|latency| latency.p99), Some(last.since(Time::ZERO)));
}
