//! The files that the report of a failing run points to.

use kvs_sim::schedule::Schedule;
use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;

use crate::fixtures::journal::hunt_journal_without_sync;
use crate::{assert_contains, failure_of};

fn read_file_named_in(report: &str, suffix: &str) -> String {
    let path = report.split([' ', '`']).find(|word| word.ends_with(suffix));
    std::fs::read_to_string(path.expect(report)).unwrap()
}

fn is_numbered(line: &str) -> bool {
    line.trim_start()
        .split_once(". ")
        .is_some_and(|(number, _)| number.parse::<u32>().is_ok())
}

fn raft_with_local_reads() -> KVSServer<KeyValue, Raft, RoundRobin> {
    KVSServer::new(Raft, RoundRobin).local_reads()
}

/// Writes `value`, and then misses it in a read at a server that is cut off.
fn report_of_a_stale_read(value: &str) -> String {
    let mut cluster = Cluster::new(&raft_with_local_reads(), Seed(1)).unwrap();
    cluster.cut([NodeId(0), NodeId(1)], [NodeId(2)]).unwrap();
    cluster.client("Alice").put("x", value).unwrap();
    assert_eq!(cluster.client("Bob").at(NodeId(2)).get("x"), Ok(None));

    failure_of(cluster.check(Guarantee::Linearizability)).to_string()
}

#[test]
fn run_file_holds_the_saved_run() {
    let failure = failure_of(hunt_journal_without_sync().check(Guarantee::Linearizability));

    let text = read_file_named_in(&failure.to_string(), ".run");

    assert_eq!(failure.saved_run(), Some(text.as_str()));
}

#[test]
fn page_shows_each_step_with_two_pictures() {
    let report = report_of_a_stale_read("1");
    let steps = report.lines().filter(|line| is_numbered(line)).count();
    assert!(steps >= 3, "too few steps: {report}");

    let page = read_file_named_in(&report, ".html");

    assert_eq!(page.matches("</li>").count(), steps);
    assert_eq!(page.matches("<section>").count(), steps);
    assert_eq!(page.matches("<svg").count(), 2 * steps);
}

#[test]
fn page_shows_a_value_that_looks_like_markup_as_text() {
    // `{steps}` looks like a placeholder of the page's template.
    let report = report_of_a_stale_read("<b>{steps}");

    let page = read_file_named_in(&report, ".html");

    assert_contains(&page, "x=&quot;&lt;b>{steps}");
    assert!(!page.contains("<b>"), "the value is not escaped: {page}");
}

#[test]
fn page_needs_no_other_file() {
    let page = read_file_named_in(&report_of_a_stale_read("1"), ".html");

    assert!(!page.contains(" src="), "{page}");
}

#[test]
fn schedule_file_reproduces_the_failure_of_a_built_in_store() {
    let failure = failure_of(hunt(&raft_with_local_reads()).check(Guarantee::Linearizability));
    let Seed(seed) = failure.seed();

    let text = read_file_named_in(&failure.to_string(), &format!("KeyValue-Raft-{seed}.kvs"));
    let schedule = Schedule::parse(&text, &kvs_core::catalog::built_in()).unwrap();
    let played = kvs_sim::check::play(&schedule, &mut ());

    // The schedule expects the violation, so playing it would fail without one.
    assert_contains(&text, "linearizable");
    assert_eq!(played.failure, None);
}
