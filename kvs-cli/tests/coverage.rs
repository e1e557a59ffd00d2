//! A search for violations reports what it has covered, so that a search which has tested nothing is never taken for a
//! pass.

use crate::program::{CommandExt, ERROR, SUCCESS, assert_contains, folder_with, kvs, save};

#[track_caller]
fn assert_error(words: &str, expected: &str) {
    assert_contains(&kvs(words).exits_with(ERROR).text(), expected);
}

#[test]
fn random_search_needs_a_guarantee_that_applies_to_the_store() {
    assert_error(
        "hunt abd read-quorum=1 --claims-only",
        "no guarantee to test; name one of linearizable",
    );
    assert_error("hunt local --guarantee convergent", "choose one of linearizable");
}

#[test]
fn random_search_that_loses_all_messages_is_an_error() {
    assert_error("hunt local loss=100% --safety-only --runs 3", "nothing was tested");
    assert_error("hunt local loss=100% --faults none --runs 3", "nothing was tested");
    assert_error(
        "hunt transactions loss=100% --safety-only --faults none --runs 3",
        "nothing was tested",
    );
}

#[test]
fn random_search_whose_clients_give_up_too_early_is_an_error() {
    let log = kvs("hunt --runs 20 smr retries=0 latency-max=300ms")
        .exits_with(ERROR)
        .stderr;

    assert_contains(&log, "nothing was tested");
}

#[test]
fn random_search_without_writes_is_an_error() {
    assert_error(
        "hunt local --reads 100% --safety-only --runs 3",
        "no write was answered",
    );
}

#[test]
fn random_search_that_cannot_inject_a_requested_fault_is_an_error() {
    assert_error("hunt local --faults flipped-bit --runs 20", "no run had a flipped bit");
    assert_error(
        "hunt gossip --faults crash,damaged-file --runs 5",
        "no run had a damaged file",
    );
    assert_error(
        "hunt local --faults resharding --runs 5",
        "a store whose servers can join and leave",
    );
}

#[test]
fn random_search_that_would_ignore_an_option_is_an_error() {
    assert_error(
        "hunt sharded-raft reads=local ordering=multi-paxos",
        "a later option changes `reads`",
    );
}

#[test]
fn random_search_names_its_disk_faults() {
    let report = kvs("hunt local journal=on --faults flipped-bit --runs 40")
        .exits_with(SUCCESS)
        .text();

    assert_contains(&report, "faults: flipped-bit");
}

#[test]
fn random_search_names_its_cluster_size_with_its_faults() {
    let report = kvs("hunt abd replicas=5 --faults crash,cut-link --runs 10")
        .exits_with(SUCCESS)
        .text();

    assert_contains(&report, "5 servers; faults: crash, cut-link");
}

#[test]
fn exhaustive_search_without_a_write_is_an_error() {
    let schedule = save("zoo local\nget x");

    let report = kvs("hunt --exhaustive").arg(&schedule).exits_with(ERROR).text();

    assert_contains(&report, "at least one write");
}

#[test]
fn exhaustive_search_without_a_read_passes_with_a_warning() {
    let schedule = save("zoo local\nput x=1");

    let report = kvs("hunt --exhaustive").arg(&schedule).exits_with(SUCCESS).text();

    assert_contains(&report, "has no read");
}

#[test]
fn exhaustive_search_with_too_few_timeouts_is_an_error() {
    let schedule = save("zoo raft\nput x=1");

    let report = kvs("hunt --exhaustive").arg(&schedule).exits_with(ERROR).text();

    assert_contains(&report, "allow more --timers");
}

#[test]
fn exhaustive_search_needs_a_guarantee() {
    let store = include_str!("../../kvs-lesson/templates/store.rs").replace(".claiming(claim)", "");
    let folder = folder_with(&[("silent.rs", &store), ("a.kvs", "zoo \"silent.rs\"\nput x=1")]);
    let schedule = folder.path().join("a.kvs");

    let report = kvs("hunt --exhaustive").arg(schedule).exits_with(ERROR).text();

    assert_contains(&report, "no guarantee to test");
}

#[test]
fn exhaustive_search_names_its_faults() {
    let schedule = save(
        "zoo local fifo=on
         put x=1
         get x",
    );

    let report = kvs("hunt --exhaustive --drops 1")
        .arg(&schedule)
        .exits_with(SUCCESS)
        .text();

    assert_contains(&report, "1 server; faults: drops up to 1");
}

#[test]
fn stress_run_that_loses_all_packets_is_an_error() {
    let config = r#"{
        "test_duration_seconds": 1,
        "server_packet_loss_rate": 100,
        "max_retries_server_packet_loss": 1,
        "clients": [
            { "name": "a", "keys": ["x"], "client_packet_loss_rate": 0, "success_sleep_ms": 1, "error_sleep_ms": 1 }
        ]
    }"#;
    let folder = folder_with(&[("silent.json", config)]);

    let report = kvs("stress silent.json").current_dir(&folder).exits_with(ERROR).text();

    assert_contains(&report, "nothing was tested");
}

#[test]
fn stress_run_names_its_faults() {
    let report = kvs("stress --seed 1").exits_with(SUCCESS).text();

    assert_contains(&report, "1 server; faults: lost requests, lost replies");
}

#[test]
fn search_with_an_undecided_run_is_an_error() {
    // The checker reaches no verdict on the run with this seed.
    let log = kvs("hunt rabia clients=8 --moves 160 --keys 12 --seed 4 --runs 1")
        .exits_with(ERROR)
        .stderr;

    assert_contains(&log, "could not be decided");
}

#[test]
fn search_warns_of_a_guarantee_that_an_option_has_turned_off() {
    let log = kvs("hunt raft reads=local --runs=3").printed().stderr;

    let first_line = log.lines().next().unwrap();
    assert!(first_line.contains("`--guarantee linearizable`"), "{log}");
    assert_contains(&log, "not tested: Linearizable");
}

#[test]
fn exhaustive_search_does_not_claim_to_check_convergence() {
    let schedule = save(
        "zoo gossip replicas=2
         put x=1
         get x",
    );

    let log = kvs("hunt --exhaustive").arg(&schedule).printed().stderr;

    assert_eq!(log.matches("Eventually consistent").count(), 1, "{log}");
    assert_contains(&log, "not tested: Eventually consistent");
}

#[test]
fn slow_check_is_reported_as_undecided_rather_than_as_a_hang() {
    // In this run, the linearizability check uses up its whole budget.
    let mut command = kvs("hunt rabia --seed=77320032 --runs=1");

    let log = command.env("KVS_HANG_SECONDS", "0.5").printed().stderr;

    assert_contains(&log, "could not be decided");
}
