//! How the Workshop tests the parts of a lab.

use kvs_lesson::workbench::TaskReply;
use kvs_lesson::workshop::LabProgress;

use super::{ROOM, ask, template, test};

#[test]
fn a_skeleton_fails_its_lab_with_a_run() {
    for file in ["raft-lab", "paxos-lab"].map(template) {
        let bench = test(&file.text, LabProgress::new(file.lab().unwrap(), 1).current_test()).unwrap();

        let headline = &bench.test().unwrap().traced_run().expect("a failing run").headline;
        assert!(!headline.contains("S1"), "{}: a server has no name: {headline}", file.name());
        let reply = ask(bench.draw_task(ROOM).unwrap());
        assert!(matches!(reply, TaskReply::Drawn(_)), "{}: {reply:?}", file.name());
    }
}

fn parts_of(mut exam: LabProgress) -> Vec<usize> {
    let mut parts = Vec::new();
    while let Some(part) = exam.part() {
        parts.push(part);
        exam.pass(String::new());
    }
    parts.dedup();
    parts
}

#[test]
fn earlier_parts_come_last() {
    let lab = template("raft-lab").lab().unwrap();
    assert_eq!(parts_of(LabProgress::new(lab, 3)), [3, 4, 5, 6, 1, 2]);
}

#[test]
fn a_resumed_lab_puts_off_only_the_random_runs_of_earlier_parts() {
    let lab = template("raft-lab").lab().unwrap();
    assert_eq!(
        parts_of(LabProgress::resumed(lab, 4)),
        [1, 2, 3, 4, 5, 6, 3],
        "of parts 1 to 3, only 3 has random runs"
    );
}
