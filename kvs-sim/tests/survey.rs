//! Checks the survey of the stores: which side of a partition gets replies, what a crash loses, and the cost.

use kvs_check::Budget;
use kvs_process::store::Guarantee;
use kvs_process::time::{Span, Time};
use kvs_sim::check::{CheckedRun, Judge};
use kvs_sim::explore::FaultScenario;
use kvs_sim::explore::survey::{ConsistencyLevel, ScenarioRun, measure_cost, run_scenario, worst_run};
use kvs_sim::{History, Replay};

use crate::support::catalog;

const SEED: u64 = 1;

fn survey(name: &str, scenario: FaultScenario) -> ScenarioRun {
    run_scenario(
        &catalog().find(name).expect("it is in the catalog").config(),
        scenario,
        SEED,
    )
}

#[derive(Debug)]
struct Cost {
    messages_per_ten_operations: u64,
    median_latency: Span,
}

/// Measures a store without faults.
fn cost_of(name: &str) -> Cost {
    let figures = measure_cost(
        &catalog().find(name).expect("a store").config(),
        FaultScenario::Calm,
        SEED,
    );
    Cost {
        messages_per_ten_operations: figures.messages_per_ten_operations().expect("requests"),
        median_latency: figures.latency.expect("replies").p50,
    }
}

/// The served time on each side, in thousandths.
fn served(trial: &ScenarioRun) -> Vec<u32> {
    trial
        .served
        .iter()
        .map(|share| share.per_mille().expect("there are clients"))
        .collect()
}

#[test]
fn in_a_partition_gossip_serves_both_sides() {
    let sides = served(&survey("replicated", FaultScenario::Cut));

    assert_eq!(sides.len(), 2, "{sides:?}");
    assert!(sides.iter().all(|per_mille| *per_mille >= 980), "{sides:?}");
}

#[test]
fn in_a_partition_quorums_serve_one_side() {
    for name in ["abd", "raft", "linearizable", "smr"] {
        let trial = survey(name, FaultScenario::Cut);
        let [few, rest] = served(&trial)[..] else {
            panic!("a cut has two sides")
        };
        // The majority side may have to elect a new leader first.
        assert!(few < 100, "{name}: {few} and {rest}");
        assert!(rest > 250, "{name}: {few} and {rest}");
        assert_eq!(trial.level, ConsistencyLevel::Linearizable, "{name}");
    }
}

#[test]
fn single_server_is_linearizable_without_faults() {
    assert_eq!(
        survey("local", FaultScenario::Calm).level,
        ConsistencyLevel::Linearizable
    );
}

#[test]
fn single_server_loses_data_in_a_crash() {
    let crashed = survey("local", FaultScenario::OneDown);
    assert_eq!(crashed.level, ConsistencyLevel::Nothing);
    assert_eq!(crashed.durable, Some(false));
    assert!(
        served(&crashed)[0] < 100,
        "no server is up to reply: {:?}",
        crashed.served
    );
}

#[test]
fn single_server_with_a_journal_survives_a_crash() {
    let mut careful = catalog().get("local").config();
    careful.set("journal", "on").expect("an option");
    let crashed = run_scenario(&careful, FaultScenario::OneDown, SEED);
    assert_eq!(crashed.level, ConsistencyLevel::Linearizable);
    assert_eq!(crashed.durable, Some(true));
}

const REPLICATED: [&str; 5] = ["primary-backup", "abd", "raft", "linearizable", "smr"];

#[test]
fn replication_survives_a_crash() {
    for name in REPLICATED {
        let crashed = survey(name, FaultScenario::OneDown);
        assert_eq!(crashed.level, ConsistencyLevel::Linearizable, "{name}");
        assert_eq!(crashed.durable, Some(true), "{name}");
    }
}

#[test]
fn replication_costs_messages_and_latency() {
    let one = cost_of("local");
    for name in REPLICATED {
        let cost = cost_of(name);
        assert!(
            cost.messages_per_ten_operations > 3 * one.messages_per_ten_operations,
            "{name}: {cost:?}"
        );
        assert!(cost.median_latency > one.median_latency, "{name}: {cost:?}");
    }
}

#[test]
fn single_server_needs_two_messages_per_operation() {
    assert_eq!(cost_of("local").messages_per_ten_operations, 20);
}

#[test]
fn a_transaction_costs_a_second_round_trip() {
    // It asks for a timestamp, and then a shard.
    let one = cost_of("local");
    let cost = cost_of("transactions");

    assert!(
        cost.messages_per_ten_operations >= 2 * one.messages_per_ten_operations,
        "{cost:?}"
    );
    assert!(
        cost.median_latency.as_us() > one.median_latency.as_us() * 3 / 2,
        "{cost:?}"
    );
}

#[test]
fn gossip_is_inconsistent_in_a_partition_but_loses_nothing() {
    let replicated = catalog().get("replicated").config();
    let worst = worst_run(&replicated, FaultScenario::Cut, 1..4).expect("three runs");

    assert!(worst.level < ConsistencyLevel::Sequential, "{:?}", worst.level);
    assert_eq!(worst.durable, Some(true));
    assert_eq!(
        worst.served[0].total,
        Span::from_secs(3 * 5),
        "one client on this side, three times five seconds"
    );
}

#[test]
fn shown_run_has_the_reported_verdict() {
    let trial = survey("replicated", FaultScenario::Cut);
    let mut history = History::default();
    let mut replay = Replay::new(&trial.recording, &mut history);
    replay.advance_to(Time::from_us(60_000_000), &trial.recording, &mut history);
    let recording = &trial.recording;
    let world = replay.sim().world();
    let run = CheckedRun::new(
        &recording.config,
        world,
        &history,
        history.events().len(),
        recording.inputs(),
    );

    let judgments = Judge::new(&recording.config).judge(&run, Budget::LIVE);
    let linearizable = judgments
        .iter()
        .find(|judgment| judgment.guarantee == Guarantee::Linearizability);
    assert_eq!(
        linearizable.expect("it is judged").verdict.is_broken(),
        trial.level < ConsistencyLevel::Linearizable
    );
}

#[test]
fn equal_seeds_give_equal_trials() {
    assert_eq!(
        survey("replicated", FaultScenario::Cut),
        survey("replicated", FaultScenario::Cut)
    );
}
