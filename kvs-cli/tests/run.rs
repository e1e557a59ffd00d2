//! `kvs run` plays a schedule, which is a script of requests, faults and expectations, and reports what happens.

use kvs_core::catalog;
use kvs_sim::schedule::Schedule;

use crate::program::{CommandExt, ERROR, FAILURE, SUCCESS, assert_contains, assert_lacks, folder_with, kvs, save};

const SCENE: &str = "../crates/kvs-sim/tests/schedules/retry_after_lost_reply.kvs";

#[test]
fn built_in_schedule_of_each_store_meets_its_expectations() {
    let catalog = catalog::built_in();
    let stores: Vec<&str> = catalog.stores().iter().map(|store| store.name).collect();

    let report = kvs("run").args(&stores).exits_with(SUCCESS).stdout;

    assert_eq!(report.matches("; ended at ").count(), stores.len(), "{report}");
}

#[test]
fn each_alias_of_a_store_selects_a_schedule_of_that_store() {
    for store in catalog::built_in().stores() {
        for name in store.other_names.iter().copied().chain([store.name]) {
            let source = kvs("run").args([name, "--source"]).printed().stdout;

            let schedule = Schedule::parse(&source, &catalog::built_in()).expect(name);
            assert_eq!(schedule.config.name(), store.name, "{name}");
            assert!(!schedule.lines.is_empty(), "{name}");
        }
    }
}

#[test]
fn run_takes_options_of_the_store() {
    // It fails, because the built-in schedule expects a conflict.
    let report = kvs("run transactions check-conflicts=off").exits_with(FAILURE).stdout;

    assert!(
        report.starts_with("== transactions: zoo transactions check-conflicts=off\n"),
        "{report}"
    );
}

/// Gossip doesn't guarantee linearizability, so this is no violation.
#[test]
fn run_explains_an_anomaly() {
    let schedule = "zoo gossip
        cut R1 | R2 R3
        C1: put k=x -> R1 expect ok
        C2: get k -> R3 expect none";

    let report = kvs("run -").input(schedule).exits_with(SUCCESS).stdout;

    assert_contains(&report, "-: anomaly at ");
    assert_contains(&report, "This stale read breaks linearizability");
    assert_contains(&report, "prevents the anomaly");
    assert_contains(&report, "Try it: zoo ");
}

#[test]
fn long_run_is_explained_by_a_shrunk_one() {
    let schedule = "zoo raft reads=local routing=sticky
        run 3s
        cut S1 | S2 S3
        traffic every 100ms keys 1 reads 50%
        run 3s";

    let report = kvs("run -q -").input(schedule).printed().stdout;

    let (long, small) = report
        .split_once("are enough to break the same guarantee")
        .expect(&report);
    assert_contains(long, "The run is too long");
    assert_lacks(long, " sends `");
    assert_contains(small, "zoo raft");
    assert_lacks(small, "traffic");
    assert_contains(small, " sends `");
}

#[test]
fn quiet_run_reports_success() {
    let report = kvs("run --quiet").arg(SCENE).exits_with(SUCCESS).stdout;

    assert_contains(&report, "all expectations hold");
}

#[test]
fn failed_expectation_is_reported_with_its_line() {
    let folder = folder_with(&[("wrong.kvs", "get k -> R1 expect x\n")]);

    let report = kvs("run --quiet wrong.kvs")
        .current_dir(&folder)
        .exits_with(FAILURE)
        .stdout;

    assert_contains(&report, "line 1: expected x, found none");
}

#[test]
fn run_past_the_limit_on_events_is_refused_without_its_timeline() {
    let folder = folder_with(&[("long.kvs", "zoo raft\nput k=x\nrun 1000000000s\n")]);

    let report = kvs("run long.kvs").current_dir(&folder).exits_with(FAILURE).stdout;

    assert_contains(&report, "line 3: this would take more than 10000000 events");
    assert_eq!(report.lines().count(), 2, "only the title and the refusal: {report}");
}

#[test]
fn parse_error_is_reported_with_its_column() {
    let folder = folder_with(&[("broken.kvs", "get k -> R7\n")]);

    let errors = kvs("run --quiet broken.kvs no-such-file")
        .current_dir(&folder)
        .exits_with(ERROR)
        .stderr;

    assert_contains(&errors, "line 1, column 10: expected a server (R1, R2, R3), not `R7`");
}

#[test]
fn stalled_request_is_explained_with_the_node_names_of_the_schedule() {
    let schedule = save(
        "zoo paxos
         run 3s
         isolate Acceptor2
         crash Acceptor3
         Alice: put cart=milk
         run 1s
         heal
         run 1s",
    );

    let printed = kvs("run").arg(&schedule).printed().stdout;

    assert_contains(&printed, "A partition cuts off Acceptor2");
    assert_contains(
        &printed,
        "Proposer1 needs 2 of 3 acceptors, but only 1 can answer. Acceptor2 is beyond the wall. Acceptor3 is down.",
    );
    assert_contains(&printed, "The network heals");
    assert_contains(&printed, "Alice gets `ok`.");
}

#[test]
fn pass_counts_the_requests_and_expectations() {
    let report = kvs("run -q -")
        .input("put x=1\nget y expect none")
        .exits_with(SUCCESS)
        .stdout;

    assert_contains(&report, "after 2 requests and 1 expectation\n");
}

#[test]
fn schedule_without_expectations_does_not_claim_that_they_hold() {
    let report = kvs("run -q -").input("put x=1\nrun 1s").exits_with(SUCCESS).stdout;

    assert_contains(&report, "the schedule has no `expect` to check");
    assert_lacks(&report, "hold");
}

#[test]
fn schedule_without_statements_is_refused() {
    for schedule in ["", "# put x=1 expect ok", "zoo raft"] {
        let errors = kvs("run -").input(schedule).exits_with(ERROR).stderr;

        assert_contains(&errors, "there is nothing to run");
    }
}

#[test]
fn export_says_that_it_leaves_out_a_second_part() {
    let schedule = "put x=1 expect ok\nfix replicas=4\nput x=2 expect ok";

    let errors = kvs("run - --export jepsen").input(schedule).exits_with(SUCCESS).stderr;

    assert_contains(&errors, "it ends at `fix`");
}

/// A confirmed write is lost in a crash, and then a read misses it.
const LOST_AND_MISSED: &str = "zoo one-server writes-wait=off reads-wait=off write-back=60s
    put city=Rome expect ok
    crash S1
    restart S1
    run 200ms
    get city
    run 1s";

#[test]
fn an_expected_violation_excuses_no_unrelated_one() {
    let schedule = format!("{LOST_AND_MISSED}\nexpect durable broken");

    let report = kvs("run -q -").input(&schedule).exits_with(FAILURE).stdout;

    assert_contains(&report, "“Linearizable” is broken");
    assert_contains(&report, "add the line `expect linearizable broken`");
}

#[test]
fn an_expected_violation_excuses_the_guarantees_that_are_part_of_it() {
    let schedule = format!("{LOST_AND_MISSED}\nexpect durable broken\nexpect linearizable broken");

    kvs("run -q -").input(&schedule).exits_with(SUCCESS);
}

#[test]
fn an_expected_violation_excuses_the_guarantees_that_imply_it() {
    let schedule = format!("{LOST_AND_MISSED}\nexpect durable broken\nexpect read-your-writes broken");

    kvs("run -q -").input(&schedule).exits_with(SUCCESS);
}
