//! `ScenarioInputs` gives every store the same requests and faults. Faults hit *sites*, to which the servers of each
//! role and the clients are assigned round-robin.

mod measurements;

use std::collections::{BTreeMap, BTreeSet};

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};
use kvs_sim::explore::{FaultScenario, ScenarioInputs};
use kvs_sim::world::Observer;
use kvs_sim::{History, Input, Recording, Replay};
use proptest::prelude::*;

use crate::support::catalog;

fn config(name: &str) -> ClusterConfig {
    catalog().find(name).expect("a store").config()
}

fn end_of_scenario() -> Time {
    Time::ZERO + ScenarioInputs::LENGTH
}

/// Replays a run up to an instant.
fn replay_until(recording: &Recording, until: Time, observer: &mut impl Observer) -> Replay {
    let mut replay = Replay::new(recording, observer);
    replay.advance_to(until, recording, observer);
    replay
}

/// Returns the errors for inputs that were refused, such as a fault that a configuration can't have.
fn refusals(recording: &Recording) -> Vec<String> {
    let mut copy = Recording::new(recording.config.clone(), recording.seed);
    let mut replay = Replay::new(&copy, &mut ());
    let mut refused = Vec::new();
    for (at, input) in recording.inputs() {
        replay.advance_to_moment(*at, &copy, &mut ());
        if let Err(error) = replay.act(&mut copy, input.clone(), &mut ()) {
            refused.push(format!("{input:?}: {error}"));
        }
    }
    refused
}

#[derive(Debug, PartialEq)]
struct Request {
    time: Time,
    /// Counted from the first client, whose ID differs between stores.
    client: usize,
    op: KVSOperation,
}

fn requests(recording: &Recording) -> Vec<Request> {
    let servers = recording.config.server_ids().len();
    let calls = recording.inputs().iter().filter_map(|(at, input)| match input {
        Input::Call { client, call } => Some(Request {
            time: at.time,
            client: client.index() - servers,
            op: call.op.clone(),
        }),
        _ => None,
    });
    calls.collect()
}

const SEED: u64 = 7;

#[test]
fn requests_are_spread_over_all_clients() {
    for scenario in FaultScenario::ALL {
        let recording = ScenarioInputs::new(scenario, SEED).recording(&config("local"));

        let clients: BTreeSet<_> = requests(&recording).iter().map(|request| request.client).collect();
        assert_eq!(clients.len(), ScenarioInputs::CLIENTS as usize, "{scenario:?}");
    }
}

#[test]
fn all_stores_get_the_same_requests_at_the_same_times() {
    for scenario in FaultScenario::ALL {
        let inputs = ScenarioInputs::new(scenario, SEED);
        let expected = requests(&inputs.recording(&config("local")));
        assert_eq!(expected.len(), inputs.requests(), "{scenario:?}");

        for store in catalog().stores() {
            let recording = inputs.recording(&store.config());

            assert_eq!(requests(&recording), expected, "{} under {scenario:?}", store.name);
        }
    }
}

#[test]
fn clients_eventually_begin_every_request() {
    let much_later = end_of_scenario() + Span::from_secs(600);
    for scenario in FaultScenario::ALL {
        let inputs = ScenarioInputs::new(scenario, SEED);
        for store in catalog().stores() {
            let mut history = History::default();

            replay_until(&inputs.recording(&store.config()), much_later, &mut history);

            let begun = history.operations().len();
            assert_eq!(begun, inputs.requests(), "{} under {scenario:?}", store.name);
        }
    }
}

/// Returns a recording of each scenario on each store, by the name of that case.
fn all_recordings() -> BTreeMap<String, Recording> {
    let mut recordings = BTreeMap::new();
    for (seed, scenario) in (0..).zip(FaultScenario::ALL) {
        let inputs = ScenarioInputs::new(scenario, seed);
        for store in catalog().stores() {
            let case = format!("{} under {scenario:?}", store.name);
            recordings.insert(case, inputs.recording(&store.config()));
        }
    }
    recordings
}

#[test]
fn no_store_refuses_an_input() {
    for (case, recording) in all_recordings() {
        let refused = refusals(&recording);

        assert!(refused.is_empty(), "{case}: {refused:?}");
    }
}

#[test]
fn all_faults_are_repaired_by_the_end() {
    for (case, recording) in all_recordings() {
        let replay = replay_until(&recording, end_of_scenario(), &mut ());

        let world = replay.sim().world();
        assert_eq!(world.cuts().count(), 0, "{case}");
        for server in recording.config.server_ids() {
            assert!(world.is_up(server), "{case}: {server:?} is down");
            assert!(!world.is_paused(server), "{case}: {server:?} is paused");
        }
    }
}

/// Whether a link such as "R1->R2" is cut.
fn is_cut(replay: &Replay, config: &ClusterConfig, link: &str) -> bool {
    let names = Names::new(config);
    let (from, to) = link.split_once("->").expect(link);
    let world = replay.sim().world();
    world.is_cut(names.node(from).expect(from), names.node(to).expect(to))
}

fn partition_of_the_second_site() -> ScenarioInputs {
    let spares_the_other_sites = |inputs: &ScenarioInputs| {
        let recording = inputs.recording(&config("replicated"));
        let replay = replay_until(&recording, ScenarioInputs::FAULTS_FROM, &mut ());
        !is_cut(&replay, &recording.config, "R1->R3")
    };
    (0..20)
        .map(|seed| ScenarioInputs::new(FaultScenario::Cut, seed))
        .find(spares_the_other_sites)
        .expect("some seed cuts the second site off")
}

#[test]
fn partition_isolates_a_site_with_its_servers_and_client() {
    let inputs = partition_of_the_second_site();
    for (store, cut, intact) in [
        ("replicated", ["R2->R1", "C2->R3", "C1->R2"], ["R1->R3", "C2->R2"]),
        ("linearizable", ["A2->A1", "R2->L1", "C2->P1"], ["A1->R3", "A2->R2"]),
        ("primary-backup", ["S2->S1", "S2->VS", "C2->S1"], ["S1->VS", "C2->S2"]),
        ("local", ["C2->S1", "S1->C2", "C2->C1"], ["C1->S1", "C3->S1"]),
    ] {
        let recording = inputs.recording(&config(store));

        let replay = replay_until(&recording, ScenarioInputs::FAULTS_FROM + Span::from_ms(1), &mut ());

        for link in cut {
            assert!(is_cut(&replay, &recording.config, link), "{store}: {link} is intact");
        }
        for link in intact {
            assert!(!is_cut(&replay, &recording.config, link), "{store}: {link} is cut");
        }
    }
}

#[test]
fn crash_at_a_site_without_servers_hits_another_server() {
    const ONLY_SERVER: NodeId = NodeId(0);
    for seed in 0..6 {
        let inputs = ScenarioInputs::new(FaultScenario::OneDown, seed);
        let recording = inputs.recording(&config("local"));

        let replay = replay_until(&recording, ScenarioInputs::FAULTS_FROM + Span::from_ms(1), &mut ());

        assert!(!replay.sim().world().is_up(ONLY_SERVER), "seed {seed}");
    }
}

fn any_scenario() -> impl Strategy<Value = FaultScenario> {
    prop::sample::select(FaultScenario::ALL.to_vec())
}

fn any_store() -> impl Strategy<Value = ClusterConfig> {
    (0..catalog().stores().len()).prop_map(|index| catalog().stores()[index].config())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn equal_seeds_give_equal_recordings(seed: u64, scenario in any_scenario(), store in any_store()) {
        let first = ScenarioInputs::new(scenario, seed).recording(&store);
        let second = ScenarioInputs::new(scenario, seed).recording(&store);

        prop_assert_eq!(first, second);
    }

    #[test]
    fn recordings_are_well_formed(seed: u64, scenario in any_scenario(), store in any_store()) {
        let recording = ScenarioInputs::new(scenario, seed).recording(&store);

        let inputs = recording.inputs();
        prop_assert!(inputs.is_sorted_by_key(|(at, _)| *at), "{:?}", inputs);
        prop_assert_eq!(recording.config.clients, ScenarioInputs::CLIENTS);
    }
}
