//! Each starter fails, each solution passes, and each mistake or cheat fails.

mod mistakes;

#[path = "../../solutions"]
#[allow(unreachable_pub, reason = "the files look like those of the tasks")]
mod solutions {
    pub mod lock;
    pub mod overload;
    pub mod ring;
    pub mod write_skew;
}

use kvs_exercises::exercises;

use crate::exercise;

#[test]
fn each_solution_passes() {
    for (name, judge) in exercises!(solutions) {
        if let Err(report) = judge() {
            panic!("{name}: {report}");
        }
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_starter_fails_for_the_reason_that_its_text_gives() {
    let reasons = [
        ("lock", "isn't greater than all earlier ones"),
        ("ring", "three different servers"),
        ("write_skew", "no doctor is on call"),
        ("overload", "doesn't recover"),
    ];
    let (code, list, _) = exercise(&[]);
    assert_eq!((code, list.lines().nth(reasons.len())), (1, Some("0 of 4 pass")), "{list}");
    for ((name, reason), line) in reasons.into_iter().zip(list.lines()) {
        assert!(line.starts_with(&format!("FAIL  {name} ")) && line.contains(reason), "{list}");
    }
}

#[test]
fn the_command_prints_the_smallest_run_and_the_file_to_edit() {
    let (code, report, _) = exercise(&["lock"]);
    assert_eq!(code, 1);
    assert!(report.contains("The smallest run") && report.contains("book/exercises/tasks/lock.rs"), "{report}");

    let (code, _, error) = exercise(&["lcok"]);
    assert!(code == 2 && error.contains("only lock, ring"), "{error}");
}
