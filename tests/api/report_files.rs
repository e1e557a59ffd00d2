//! The files that a report points to: a saved run, a page and a schedule.

use kvs_sim::schedule::Schedule;
use kvs_zoo::backend::{Local, Raft};
use kvs_zoo::prelude::*;
use kvs_zoo::{Hunt, Replayed};

use crate::{assert_contains, assert_starts_with, fails};

fn read_file_named_in(report: &str, suffix: &str) -> String {
    let path = report.split([' ', '`']).find(|word| word.ends_with(suffix));
    std::fs::read_to_string(path.expect(report)).unwrap()
}

fn indented_lines(error: &Error) -> Vec<String> {
    let report = error.to_string();
    report
        .lines()
        .filter(|line| line.starts_with(' '))
        .map(String::from)
        .collect()
}

fn is_numbered(line: &str) -> bool {
    line.trim_start()
        .split_once(". ")
        .is_some_and(|(number, _)| number.parse::<u32>().is_ok())
}

fn journaled() -> KVSServer<KeyValue, Local, Sticky> {
    KVSServer::new(Local, Sticky).journal()
}

fn with_sync() -> Hunt {
    hunt(&journaled()).without_invariants()
}

fn without_sync() -> Hunt {
    hunt(&journaled().option("sync-before-reply", "off")).without_invariants()
}

#[test]
fn a_saved_run_fails_in_the_same_way_until_the_bug_is_fixed() {
    let found = without_sync().check(Guarantee::Linearizability).unwrap_err();
    let saved = read_file_named_in(&found.to_string(), ".run");
    assert_eq!(found.failure().unwrap().saved_run(), Some(&*saved));

    let replayed = without_sync().replay(&saved).check(Guarantee::Linearizability);
    assert_eq!(indented_lines(&replayed.unwrap_err()), indented_lines(&found));

    // The fix changes the run, so 300 nearby runs are tried, too.
    let fixed = with_sync().replay(&saved).check(Guarantee::Linearizability).unwrap();
    assert_eq!(fixed.replayed, Some(Replayed::Nearby));
    assert_eq!(fixed.runs, 1 + 300);
    assert_starts_with(&fixed.to_string(), "the run no longer happens as it was saved");

    // A weaker check doesn't change the run, so one replay is enough.
    let weaker = without_sync().replay(&saved).check_assertions().unwrap();
    assert_eq!(weaker.replayed, Some(Replayed::AsSaved));
    assert_eq!(weaker.runs, 1);
    assert_eq!(weaker.requests, 2);
}

#[test]
fn text_that_is_no_saved_run_is_refused() {
    let result = with_sync().replay("put x=1").check(Guarantee::Linearizability);

    assert_starts_with(&result.unwrap_err().to_string(), "this is no saved run");
}

#[test]
fn a_failure_is_one_page_with_pictures_of_each_step() {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, RoundRobin).local_reads();
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    cluster.cut([NodeId(0), NodeId(1)], [NodeId(2)]).unwrap();
    // The value looks like HTML and like a placeholder, and the page must take it for neither.
    cluster.client("Alice").put("x", "<b>{steps}").unwrap();
    assert_eq!(cluster.client("Bob").at(NodeId(2)).get("x"), Ok(None));

    let report = cluster.check(Guarantee::Linearizability).unwrap_err().to_string();
    let page = read_file_named_in(&report, ".html");

    let steps = report.lines().filter(|line| is_numbered(line)).count();
    assert!(steps >= 3, "too few steps: {report}");
    assert_eq!(page.matches("</li>").count(), steps);
    assert_eq!(page.matches("<section>").count(), steps);
    assert_eq!(page.matches("<svg").count(), 2 * steps);
    assert_contains(&page, "x=&quot;&lt;b>{steps}");
    assert!(!page.contains("<b>"), "the value is not escaped");
    assert!(!page.contains(" src="), "the page needs another file");
}

#[test]
fn failure_of_a_built_in_store_is_a_schedule_that_breaks_the_guarantee() {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, RoundRobin).local_reads();
    let failure = fails(hunt(&store).check(Guarantee::Linearizability), "", 6);

    let text = read_file_named_in(&failure.to_string(), &format!("KeyValue-Raft-{}.kvs", failure.seed().0));
    assert_contains(&text, "linearizable");
    let schedule = Schedule::parse(&text, &kvs_core::catalog::built_in()).unwrap();
    assert_eq!(kvs_sim::check::play(&schedule, &mut ()).failure, None);

    let again = hunt(&store)
        .seed(failure.seed())
        .runs(1)
        .check(Guarantee::Linearizability);
    assert_eq!(again.unwrap_err().failure(), Some(&failure));
}
