//! `kvs run` plays a schedule, and explains or exports the run.

use kvs_core::catalog;
use kvs_sim::schedule::Schedule;

use crate::program::{CommandExt, folder_with, kvs, save};

const SCENE: &str = "../kvs-sim/tests/schedules/retry_after_lost_reply.kvs";

/// The openings have expectations of their own.
#[test]
fn openings_run_as_they_say() {
    let catalog = catalog::built_in();
    let stores: Vec<&str> = catalog.stores().iter().map(|store| store.name).collect();

    let report = kvs("run").args(&stores).exits_with(0).stdout;

    assert_eq!(
        report.matches("all expectations hold").count(),
        stores.len(),
        "{report}"
    );
}

#[test]
fn every_name_of_a_store_runs_a_story_of_that_store() {
    for store in catalog::built_in().stores() {
        for name in store.other_names.iter().copied().chain([store.name]) {
            let source = kvs("run").args([name, "--source"]).printed().stdout;

            let schedule = Schedule::parse(&source, &catalog::built_in()).expect(name);
            assert_eq!(schedule.config.name(), store.name, "{name}");
            assert!(!schedule.lines.is_empty(), "{name}");
            kvs("stores").arg(name).exits_with(0);
        }
    }
}

#[test]
fn run_takes_options_of_the_store() {
    // It fails, because the story expects a conflict.
    let report = kvs("run transactions check-conflicts=off").exits_with(1).stdout;

    assert!(
        report.starts_with("== transactions: zoo transactions check-conflicts=off\n"),
        "{report}"
    );
}

/// Gossip doesn't guarantee linearizability, so this is no violation. The page explains it all the same.
#[test]
fn run_explains_an_anomaly() {
    let schedule = "zoo gossip\ncut R1 | R2 R3\nC1: put k=x -> R1 expect ok\nC2: get k -> R3 expect none\n";

    let report = kvs("run -").input(schedule).exits_with(0).stdout;

    assert!(report.contains("-: anomaly at "), "{report}");
    assert!(report.contains("This stale read breaks linearizability"), "{report}");
    assert!(report.contains("prevents the anomaly"), "{report}");
    assert!(report.contains("Try it: zoo "), "{report}");
}

#[test]
fn run_shrinks_a_long_run_before_it_says_why() {
    let schedule =
        "zoo raft reads=local routing=sticky\nrun 3s\ncut S1 | S2 S3\ntraffic every 100ms keys 1 reads 50%\nrun 3s\n";

    let report = kvs("run -q -").input(schedule).printed().stdout;

    let (long, small) = report
        .split_once("are enough to break the same guarantee")
        .expect(&report);
    assert!(long.contains("The run is too long"), "{long}");
    assert!(!long.contains(" sends `"), "{long}");
    assert!(small.contains("zoo raft"), "{small}");
    assert!(!small.contains("traffic"), "{small}");
    assert!(small.contains(" sends `"), "{small}");
}

#[test]
fn quiet_run_reports_success() {
    let report = kvs("run --quiet").arg(SCENE).exits_with(0).stdout;

    assert!(report.contains("all expectations hold"), "{report}");
}

#[test]
fn failed_expectation_is_reported_with_its_line() {
    let folder = folder_with(&[("wrong.kvs", "get k -> R1 expect x\n")]);

    let report = kvs("run --quiet wrong.kvs").current_dir(&folder).exits_with(1).stdout;

    assert!(report.contains("line 1: expected x, found none"), "{report}");
}

#[test]
fn parse_error_is_reported_with_its_column() {
    let folder = folder_with(&[("broken.kvs", "get k -> R7\n")]);

    let errors = kvs("run --quiet broken.kvs no-such-file")
        .current_dir(&folder)
        .exits_with(2)
        .stderr;

    assert!(
        errors.contains("line 1, column 10: expected a server (R1, R2, R3), not `R7`"),
        "{errors}"
    );
}

#[test]
fn run_exports_one_run_without_other_output() {
    let printed = kvs("run --export jepsen").arg(SCENE).exits_with(0);

    let history = printed.stdout;
    let first =
        "; kvs-zoo model: map\n{:process 0, :type :invoke, :f :put, :key \"x\", :value \"1\", :time 0, :index 0}\n";
    assert!(history.starts_with(first), "{history}");
    assert!(history.contains(":type :ok"), "{history}");
    assert!(!history.contains("all expectations hold"), "{history}");
    assert_eq!(printed.stderr, "");
}

#[test]
fn export_needs_a_known_format_and_one_schedule() {
    for arguments in [&[][..], &["pdf", SCENE], &["jepsen", SCENE, SCENE]] {
        let printed = kvs("run --export").args(arguments).exits_with(2);

        assert_eq!(printed.stdout, "", "{arguments:?}");
        assert_ne!(printed.stderr, "", "{arguments:?}");
    }
}

#[test]
fn exported_history_gets_the_same_verdict() {
    for (scene, verdict) in [
        ("stale_read", "not linearizable"),
        ("raft_candidate_behind", "linearizable"),
    ] {
        let file = format!("../book/src/scenes/{scene}.kvs");
        let history = kvs("run --export jepsen").arg(file).printed().stdout;

        let report = kvs("check -").input(&history).printed().stdout;

        assert!(report.starts_with(&format!("-: {verdict}\n")), "{scene}: {report}");
    }
}

#[test]
fn run_uses_the_names_of_its_schedule_and_says_what_a_request_lacks() {
    let schedule =
        save("zoo paxos\nrun 3s\nisolate Acceptor2\ncrash Acceptor3\nAlice: put cart=milk\nrun 1s\nheal\nrun 1s");

    let printed = kvs("run").arg(&schedule).printed().stdout;

    for expected in [
        "A partition cuts off Acceptor2",
        "Proposer1 needs 2 of 3 acceptors, but only 1 can answer. Acceptor2 is behind the wall. Acceptor3 is down.",
        "The network heals",
        "Alice gets `ok`.",
    ] {
        assert!(printed.contains(expected), "{expected} is missing in:\n{printed}");
    }
}
