//! `kvs lab` grades students' files. A lab has numbered parts with tests, and a skeleton with which students begin.

use std::fs;

use kvs_lesson::lab::{PAXOS, RAFT};
use serde_json::Value;

use crate::program::{CommandExt, ERROR, FAILURE, SUCCESS, assert_contains, kvs};

const SOLVED_PAXOS: &str = include_str!("../../kvs-lesson/tests/labs/solutions/paxos.rs");

/// Grades texts as the files `0.rs`, `1.rs`, …, and returns all output. Panics if grading creates a file.
#[track_caller]
fn grade(arguments: &str, texts: &[&str], exit_code: i32) -> String {
    let folder = tempfile::tempdir().unwrap();
    let mut command = kvs(&format!("lab {arguments}"));
    for (index, text) in texts.iter().enumerate() {
        let name = format!("{index}.rs");
        fs::write(folder.path().join(&name), text).unwrap();
        command.arg(name);
    }

    let output = command.current_dir(&folder).exits_with(exit_code).text();

    let files = fs::read_dir(&folder).unwrap().count();
    assert_eq!(files, texts.len(), "grading has created a file");
    output
}

fn paxos_that_boots_with(code: &str) -> String {
    PAXOS
        .skeleton
        .replace("Self::default()", &format!("{code}; Self::default()"))
}

#[test]
fn only_the_first_of_several_failures_is_explained_in_full() {
    let report = grade("raft --only 1", &[RAFT.skeleton], FAILURE);

    assert_eq!(report.matches("\nFAIL  1  ").count(), 7, "{report}");
    assert_contains(&report, "failure is first_leader");
    assert_contains(&report, "raft.html#who-leads");
    assert_eq!(report.matches("The run:").count(), 1, "{report}");
    assert_contains(&report, "0.rs: 0 of 7 tests pass");
}

#[test]
fn an_unknown_part_is_refused() {
    let output = grade("raft --only 7", &[RAFT.skeleton], ERROR);

    assert_contains(&output, "--only takes a part from 1 to 6");
}

#[test]
fn a_test_can_be_chosen_by_its_name() {
    let output = grade("paxos --only duel", &[SOLVED_PAXOS], SUCCESS);

    assert_contains(&output, "1 of 1");
}

#[test]
fn each_file_gets_a_line_of_json() {
    let uses_file_system = paxos_that_boots_with(r#"std::fs::write("grade", "A")"#);
    let files = [uses_file_system.as_str(), PAXOS.skeleton, SOLVED_PAXOS];

    let output = grade("paxos --only 1 --seed 4711 --json", &files, ERROR);

    let lines: Vec<Value> = output.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let [rejected, skeleton, solved] = &lines[..] else {
        panic!("expected three lines:\n{output}")
    };
    assert!(rejected["error"].as_str().unwrap().starts_with("0.rs:"), "{rejected}");
    assert_eq!(skeleton["failed"], 2, "{skeleton}");
    assert_eq!(skeleton["tests"][1]["name"], "majorities", "{skeleton}");
    assert_eq!(solved["passed"], 2, "{solved}");
    assert_eq!(solved["seed"], 4711, "{solved}");
    assert_eq!(solved["file"], "2.rs", "{solved}");
}

#[test]
fn control_characters_from_a_file_never_reach_the_terminal() {
    // The message clears the screen, begins a control sequence, reverses the text, and adds a line like the grader's.
    let forger = paxos_that_boots_with("assert!(false, \"\u{1b}[2J\u{9b}\u{202e}\\npass  1  all\")");
    let syntax_error = "\u{1b}";

    for arguments in ["paxos --only 1", "paxos --only 1 --json"] {
        let output = grade(arguments, &[&forger, syntax_error], ERROR);

        assert!(output.contains("pass  1  all"), "{arguments}: {output:?}");
        assert!(!output.contains("\npass"), "{arguments}: {output:?}");
        assert!(
            !output.contains(['\u{1b}', '\u{9b}', '\u{202e}']),
            "{arguments}: {output:?}"
        );
    }
}

#[test]
fn a_file_with_an_endless_loop_fails() {
    let endless = paxos_that_boots_with("loop {}");

    let output = grade("paxos --only 1", &[&endless], FAILURE);

    assert_contains(&output, "doesn't end");
}

#[test]
fn a_file_that_exceeds_the_timeout_fails() {
    // The timer's handler runs every millisecond, but each call is within the interpreter's limits.
    let busy_handler = "_: Timer, cx: &mut Cx<'_>) {
        for _ in 0..2_000 {}
        cx.set_timer(Timer::Election, Span::from_ms(1));";
    let slow = RAFT.skeleton.replace("timer: Timer, cx: &mut Cx<'_>) {", busy_handler);

    let output = grade("raft --timeout 1", &[&slow], FAILURE);

    assert_contains(&output, "used up its 1 s");
}
