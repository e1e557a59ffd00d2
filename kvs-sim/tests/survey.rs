//! The survey runs each store under the same faults. These tests check what it reports for well-understood stores.

mod cost;

use kvs_check::Budget;
use kvs_process::store::Guarantee;
use kvs_process::time::{Span, Time};
use kvs_sim::Runner;
use kvs_sim::check::{CheckedRun, Judge};
use kvs_sim::explore::FaultScenario;
use kvs_sim::explore::survey::{ConsistencyLevel, ScenarioRun, run_scenario, worst_run};

use crate::support::catalog;

const REPLICATED: [&str; 5] = ["primary-backup", "abd", "raft", "linearizable", "smr"];

const SEED: u64 = 1;

fn survey(name: &str, scenario: FaultScenario) -> ScenarioRun {
    run_scenario(
        &catalog().find(name).expect("it is in the catalog").config(),
        scenario,
        SEED,
    )
}

/// The share of the time in which clients were served. A partition has two entries: the minority, then the majority.
fn served_per_mille(trial: &ScenarioRun) -> Vec<u32> {
    trial
        .served
        .iter()
        .map(|share| share.per_mille().expect("there are clients"))
        .collect()
}

#[test]
fn in_a_partition_gossip_serves_both_sides() {
    let sides = served_per_mille(&survey("replicated", FaultScenario::Cut));

    assert_eq!(sides.len(), 2, "{sides:?}");
    assert!(sides.iter().all(|per_mille| *per_mille >= 980), "{sides:?}");
}

#[test]
fn in_a_partition_quorums_stay_linearizable_by_serving_only_the_majority() {
    for name in ["abd", "raft", "linearizable", "smr"] {
        let trial = survey(name, FaultScenario::Cut);

        let [minority, majority] = served_per_mille(&trial)[..] else {
            panic!("a cut has two sides")
        };
        // The majority side may have to elect a new leader first.
        assert!(minority < 100, "{name}: {minority} and {majority}");
        assert!(majority > 250, "{name}: {minority} and {majority}");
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
fn single_server_keeps_no_guarantee_in_a_crash() {
    let crashed = survey("local", FaultScenario::OneDown);

    assert_eq!(crashed.level, ConsistencyLevel::Nothing);
    assert_eq!(crashed.durable, Some(false));
    let [served] = served_per_mille(&crashed)[..] else {
        panic!("expected one entry for all clients: {:?}", crashed.served)
    };
    assert!(served < 100, "no server is up to reply: {served}");
}

#[test]
fn single_server_with_a_journal_survives_a_crash() {
    let mut with_journal = catalog().get("local").config();
    with_journal.set("journal", "on").expect("an option");
    let crashed = run_scenario(&with_journal, FaultScenario::OneDown, SEED);

    assert_eq!(crashed.level, ConsistencyLevel::Linearizable);
    assert_eq!(crashed.durable, Some(true));
}

#[test]
fn replication_survives_a_crash() {
    for name in REPLICATED {
        let crashed = survey(name, FaultScenario::OneDown);

        assert_eq!(crashed.level, ConsistencyLevel::Linearizable, "{name}");
        assert_eq!(crashed.durable, Some(true), "{name}");
    }
}

#[test]
fn worst_of_three_partitions_leaves_gossip_inconsistent_but_durable() {
    let replicated = catalog().get("replicated").config();
    let seeds = 1..4;

    let worst = worst_run(&replicated, FaultScenario::Cut, seeds).expect("three runs");

    assert!(worst.level < ConsistencyLevel::Sequential, "{:?}", worst.level);
    assert_eq!(worst.durable, Some(true));
    let minority = worst.served.first().expect("two sides");
    assert_eq!(
        minority.total,
        Span::from_secs(3 * 5),
        "its one client is cut off for five seconds in each run"
    );
}

#[test]
fn replay_of_the_recording_confirms_the_reported_consistency() {
    let trial = survey("replicated", FaultScenario::Cut);
    let long_after_the_end = Time::from_us(60_000_000);

    let runner = Runner::until(trial.recording, long_after_the_end);
    let judgments = Judge::new(runner.config()).judge(&CheckedRun::so_far(&runner), Budget::LIVE);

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
