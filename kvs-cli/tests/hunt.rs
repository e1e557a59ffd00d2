//! `kvs hunt` says what it has checked, and the schedule that it prints is the run of its story.

use std::fs;
use std::process::Command;

use crate::KVS;

const HANDOFF: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stores/handoff.rs");

fn hunt(arguments: &[&str]) -> Command {
    let mut command = Command::new(KVS);
    command.arg("hunt").args(arguments);
    command
}

fn stdout(command: &mut Command) -> String {
    String::from_utf8(command.output().unwrap().stdout).unwrap()
}

fn stderr(command: &mut Command) -> String {
    String::from_utf8(command.output().unwrap().stderr).unwrap()
}

/// Writes a schedule into a file, and returns its path. The file is deleted when the path is dropped.
fn save(schedule: &str) -> tempfile::TempPath {
    let path = tempfile::NamedTempFile::with_suffix(".kvs").unwrap().into_temp_path();
    fs::write(&path, schedule).unwrap();
    path
}

/// Returns the requests that the comments tell of, such as `C1: get k1`.
fn requests_in_story(printed: &str) -> Vec<String> {
    let mut requests = Vec::new();
    let story = printed
        .split_whitespace()
        .filter(|word| *word != "#")
        .collect::<Vec<_>>()
        .join(" ");
    for sentence in story.split(". ") {
        if let Some((client, rest)) = sentence.split_once(" sends `")
            && client.starts_with('C')
            && let Some((op, _)) = rest.split_once("` to ")
        {
            requests.push(format!("{client}: {op}"));
        }
    }
    requests
}

fn requests_in_schedule(printed: &str) -> Vec<&str> {
    let calls = printed.lines().filter(|line| line.starts_with('C'));
    calls.map(|line| line.split(" -> ").next().unwrap()).collect()
}

#[track_caller]
fn assert_is_one_run(printed: &str) {
    assert_eq!(requests_in_schedule(printed), requests_in_story(printed), "{printed}");

    let schedule = save(printed);
    let replayed = stdout(Command::new(KVS).args(["run", "--quiet"]).arg(&schedule));
    assert!(printed.ends_with(" broken\n"), "{printed}");
    assert!(replayed.contains("all expectations hold"), "{printed}{replayed}");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn schedule_of_a_late_handoff_has_only_three_requests() {
    let printed = stdout(&mut hunt(&[HANDOFF]));

    assert_eq!(requests_in_schedule(&printed).len(), 3, "{printed}");
    assert_is_one_run(&printed);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn schedule_is_the_run_of_the_story() {
    for arguments in [
        ["local", "dedupe=off"],
        ["gossip", "--guarantee=linearizable"],
        ["raft", "keep-vote=off"],
        ["abd", "ask-majority=off"],
    ] {
        assert_is_one_run(&stdout(&mut hunt(&arguments)));
    }
}

#[test]
fn timed_story_has_the_redirect_the_idle_step_and_their_true_times() {
    let store = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stores/late_opening.rs");

    let printed = stdout(&mut hunt(&[store, "--faults=none", "--seed=50"]));

    for expected in [
        "S2 redirects C2 to S1.",
        "147 ms  S1 now has `written at: 147.42 ms`",
        "S1 gets `Ask(#2)` from S2",
    ] {
        assert!(printed.contains(expected), "{expected} is missing in:\n{printed}");
    }
}

#[test]
fn run_uses_the_names_of_its_schedule_and_says_what_a_request_lacks() {
    let schedule =
        save("zoo paxos\nrun 3s\nisolate Acceptor2\ncrash Acceptor3\nAlice: put cart=milk\nrun 1s\nheal\nrun 1s");

    let printed = stdout(Command::new(KVS).arg("run").arg(&schedule));

    for expected in [
        "A partition cuts off Acceptor2",
        "Proposer1 needs 2 of 3 acceptors, but only 1 can answer. Acceptor2 is behind the wall. Acceptor3 is down.",
        "The network heals",
        "Alice gets `ok`.",
    ] {
        assert!(printed.contains(expected), "{expected} is missing in:\n{printed}");
    }
}

#[test]
fn guarantee_that_an_option_ends_is_named_before_and_after_the_search() {
    let log = stderr(&mut hunt(&["raft", "reads=local", "--runs=3"]));

    let first_line = log.lines().next().unwrap();
    assert!(first_line.contains("`--guarantee linearizable`"), "{log}");
    assert!(log.contains("not tested: Linearizable"), "{log}");
}

#[test]
fn exhaustive_search_does_not_claim_to_check_convergence() {
    let schedule = save("zoo gossip replicas=2\nput x=1\nget x");

    let log = stderr(hunt(&["--exhaustive"]).arg(&schedule));

    assert_eq!(log.matches("Eventually consistent").count(), 1, "{log}");
    assert!(log.contains("not tested: Eventually consistent"), "{log}");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn slow_check_is_undecided_and_no_hang() {
    // In this run, the linearizability check uses up its whole budget.
    let mut command = hunt(&["rabia", "--seed=77320032", "--runs=1"]);

    let log = stderr(command.env("KVS_HANG_SECONDS", "0.5"));

    assert!(log.contains("could not be decided"), "{log}");
}
