//! A reader keeps her place in a counterexample while the workers go on.

use kvs_lesson::workbench::{TaskReply, TestVerdict, TracedRun};

use super::Page;

/// Returns a page that shows a failing run, and a shorter version of that run.
fn page_and_shrunk_run() -> (Page, Box<TracedRun>) {
    let mut page = Page::open("raft/long_log");
    page.test();
    let mut shrunk = Box::new(page.replay().clone());
    shrunk.steps.pop();
    (page, shrunk)
}

#[test]
fn shrunk_run_replaces_a_run_that_the_reader_has_not_touched() {
    let (mut page, shrunk) = page_and_shrunk_run();

    page.bench.receive(TaskReply::Tested(TestVerdict::Fails(shrunk.clone())));

    assert_eq!(*page.replay(), *shrunk);
}

#[test]
fn shrunk_run_waits_until_the_reader_asks_for_it() {
    let (mut page, shrunk) = page_and_shrunk_run();
    let first = page.replay().clone();
    page.bench.show_step(1);

    page.bench.receive(TaskReply::Tested(TestVerdict::Fails(shrunk.clone())));
    assert_eq!(*page.replay(), first);
    assert_eq!(page.bench.test().unwrap().step, 1);

    page.bench.show_shrunk_run();
    assert_eq!(*page.replay(), *shrunk);
}

#[test]
fn failure_replaces_a_mere_difference_at_once() {
    let (mut page, run) = page_and_shrunk_run();
    page.bench.receive(TaskReply::Tested(TestVerdict::Differs(run.clone())));
    page.bench.show_step(1);

    page.bench.receive(TaskReply::Preview(TestVerdict::Fails(run.clone())));

    assert_eq!(*page.verdict(), TestVerdict::Fails(run));
}
