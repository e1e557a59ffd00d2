//! How the Workshop tests a lab: an assignment in numbered parts, in which the reader completes a skeleton of a server.

use kvs_lesson::workbench::TaskReply;
use kvs_lesson::workshop::LabProgress;

use super::{PICTURE_SIZE, ask_worker, template, test_file};

#[test]
fn untouched_skeleton_fails_with_a_run_that_the_page_can_show() {
    for file in ["raft-lab", "paxos-lab"].map(template) {
        let first_test = LabProgress::new(file.lab().unwrap(), 1).current_test();

        let bench = test_file(&file.text, first_test).expect_failure();

        let headline = &bench.test().unwrap().traced_run().expect("a failing run").headline;
        assert!(!headline.contains("S1"), "{}: a server is numbered instead of named: {headline}", file.name());
        let reply = ask_worker(bench.draw_task(PICTURE_SIZE).unwrap());
        assert!(matches!(reply, TaskReply::Drawn(_)), "{}: {reply:?}", file.name());
    }
}

/// Passes each test, and returns the order in which the parts have come up.
fn order_of_parts(mut progress: LabProgress) -> Vec<usize> {
    let mut parts = Vec::new();
    while let Some(part) = progress.part() {
        parts.push(part);
        progress.pass(String::new());
    }
    parts.dedup();
    parts
}

#[test]
fn lab_that_starts_at_a_later_part_tests_the_earlier_parts_last() {
    let lab = template("raft-lab").lab().unwrap();

    let from_part_3 = LabProgress::new(lab, 3);

    assert_eq!(order_of_parts(from_part_3), [3, 4, 5, 6, 1, 2]);
}

#[test]
fn resumed_lab_postpones_only_the_random_runs_of_earlier_parts() {
    let lab = template("raft-lab").lab().unwrap();

    let from_part_4 = LabProgress::resumed(lab, 4);

    assert_eq!(order_of_parts(from_part_4), [1, 2, 3, 4, 5, 6, 3], "of parts 1 to 3, only 3 has random runs");
}
