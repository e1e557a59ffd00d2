//! A search says what it has tested, and fails if that is nothing.

use std::process::Command;

use crate::program::{CommandExt, folder_with, kvs, save};

/// Checks the exit code, and that the output or the errors contain a text.
#[track_caller]
fn assert_says(command: &mut Command, code: i32, expected: &str) {
    let printed = command.exits_with(code);
    let text = printed.stdout + &printed.stderr;
    assert!(text.contains(expected), "{command:?}: {text}");
}

#[test]
fn random_search_says_what_it_has_tested() {
    for (words, code, expected) in [
        (
            "abd read-quorum=1 --claims-only",
            2,
            "no guarantee to test; name one of linearizable",
        ),
        ("local --guarantee convergent", 2, "choose one of linearizable"),
        ("local loss=100% --safety-only --runs 3", 2, "nothing was tested"),
        (
            "transactions loss=100% --safety-only --faults none --runs 3",
            2,
            "nothing was tested",
        ),
        ("local --reads 100% --safety-only --runs 3", 2, "no write was answered"),
        ("local loss=100% --faults none --runs 3", 2, "nothing was tested"),
        ("local --faults flipped-bit --runs 20", 2, "no run had a flipped bit"),
        (
            "gossip --faults crash,damaged-file --runs 5",
            2,
            "no run had a damaged file",
        ),
        (
            "local journal=on --faults flipped-bit --runs 40",
            0,
            "faults: flipped-bit",
        ),
        (
            "local --faults resharding --runs 5",
            2,
            "a store whose servers can join and leave",
        ),
        (
            "sharded-raft reads=local ordering=multi-paxos",
            2,
            "a later option changes `reads`",
        ),
        (
            "abd replicas=5 --faults crash,cut-link --runs 10",
            0,
            "5 servers; faults: crash, cut-link",
        ),
    ] {
        assert_says(&mut kvs(&format!("hunt {words}")), code, expected);
    }
}

#[test]
fn exhaustive_search_says_what_its_schedule_lacks() {
    for (text, code, expected) in [
        ("zoo local\nget x", 2, "at least one write"),
        ("zoo local\nput x=1", 0, "has no read"),
        ("zoo raft\nput x=1", 2, "allow more --timers"),
    ] {
        let schedule = save(text);

        assert_says(kvs("hunt --exhaustive").arg(&schedule), code, expected);
    }
}

#[test]
fn exhaustive_search_needs_a_guarantee() {
    let store = include_str!("../../kvs-lesson/templates/store.rs").replace(".claiming(claim)", "");
    let folder = folder_with(&[("silent.rs", &store), ("a.kvs", "zoo \"silent.rs\"\nput x=1")]);
    let schedule = folder.path().join("a.kvs");

    assert_says(kvs("hunt --exhaustive").arg(schedule), 2, "no guarantee to test");
}

#[test]
fn exhaustive_search_names_its_faults() {
    let schedule = save("zoo local fifo=on\nput x=1\nget x");

    assert_says(
        kvs("hunt --exhaustive --drops 1").arg(&schedule),
        0,
        "1 server; faults: drops up to 1",
    );
}

#[test]
fn stress_run_that_loses_all_packets_tests_nothing() {
    let silent = r#"{"test_duration_seconds": 1, "server_packet_loss_rate": 100, "max_retries_server_packet_loss": 1,
        "clients": [{"name": "a", "keys": ["x"], "client_packet_loss_rate": 0, "success_sleep_ms": 1,
        "error_sleep_ms": 1}]}"#;
    let folder = folder_with(&[("silent.json", silent)]);

    assert_says(kvs("stress silent.json").current_dir(&folder), 2, "nothing was tested");
}

#[test]
fn stress_run_names_its_faults() {
    assert_says(
        &mut kvs("stress --seed 1"),
        0,
        "1 server; faults: lost requests, lost replies",
    );
}

#[test]
fn clients_that_do_not_wait_for_replies_test_nothing() {
    let log = kvs("hunt --runs 20 smr retries=0 latency-max=300ms")
        .exits_with(2)
        .stderr;

    assert!(log.contains("nothing was tested"), "{log}");
}

#[test]
fn run_that_cannot_be_decided_is_no_pass() {
    let log = kvs("hunt rabia clients=8 --moves 160 --keys 12 --seed 4 --runs 1")
        .exits_with(2)
        .stderr;

    assert!(log.contains("could not be decided"), "{log}");
}

#[test]
fn guarantee_that_an_option_ends_is_named_before_and_after_the_search() {
    let log = kvs("hunt raft reads=local --runs=3").printed().stderr;

    let first_line = log.lines().next().unwrap();
    assert!(first_line.contains("`--guarantee linearizable`"), "{log}");
    assert!(log.contains("not tested: Linearizable"), "{log}");
}

#[test]
fn exhaustive_search_does_not_claim_to_check_convergence() {
    let schedule = save("zoo gossip replicas=2\nput x=1\nget x");

    let log = kvs("hunt --exhaustive").arg(&schedule).printed().stderr;

    assert_eq!(log.matches("Eventually consistent").count(), 1, "{log}");
    assert!(log.contains("not tested: Eventually consistent"), "{log}");
}

#[test]
fn slow_check_is_undecided_and_no_hang() {
    // In this run, the linearizability check uses up its whole budget.
    let mut command = kvs("hunt rabia --seed=77320032 --runs=1");

    let log = command.env("KVS_HANG_SECONDS", "0.5").printed().stderr;

    assert!(log.contains("could not be decided"), "{log}");
}
