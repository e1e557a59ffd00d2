//! How the Workshop tests the parts of a lab.

use kvs_lesson::workbench::TaskReply;
use kvs_lesson::workshop::LabProgress;

use super::{ROOM, ask, template, test};

#[test]
fn a_skeleton_fails_its_lab_with_a_run() {
    for file in ["raft-lab", "paxos-lab"].map(template) {
        let bench = test(&file.text, LabProgress::new(file.lab().unwrap(), 1).current_test()).unwrap();
        assert!(!bench.test().unwrap().traced_run().unwrap().headline.contains("S1"));
        assert!(matches!(ask(bench.draw_task(ROOM).unwrap()), TaskReply::Drawn(_)));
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
    assert_eq!(parts_of(LabProgress::resumed(lab, 4)), [1, 2, 3, 4, 5, 6, 3], "only random runs are put off");
}
