//! `kvs lab` grades students' files.

use std::fs;
use std::process::Command;

use kvs_lesson::lab::{PAXOS, RAFT};
use serde_json::Value;

use crate::KVS;

const SOLVED_PAXOS: &str = include_str!("../../kvs-lesson/tests/labs/solutions/paxos.rs");

/// Grades texts as the files `0.rs`, `1.rs`, …. Returns the exit code, and the output followed by the errors.
fn grade(arguments: &str, texts: &[&str]) -> (i32, String) {
    let folder = tempfile::tempdir().unwrap();
    let mut command = Command::new(KVS);
    command.current_dir(&folder).arg("lab").args(arguments.split(' '));
    for (index, text) in texts.iter().enumerate() {
        fs::write(folder.path().join(format!("{index}.rs")), text).unwrap();
        command.arg(format!("{index}.rs"));
    }
    let output = command.output().unwrap();
    assert_eq!(
        fs::read_dir(&folder).unwrap().count(),
        texts.len(),
        "the grader writes no file"
    );
    (
        output.status.code().unwrap(),
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
    )
}

fn paxos_that_boots_with(code: &str) -> String {
    PAXOS
        .skeleton
        .replace("Self::default()", &format!("{code}; Self::default()"))
}

#[test]
fn the_first_failure_is_told_in_full_and_the_others_in_a_line() {
    let (code, report) = grade("raft --only 1", &[RAFT.skeleton]);
    assert_eq!(code, 1, "{report}");
    assert_eq!(report.matches("\nFAIL  1  ").count(), 7, "{report}");
    assert!(report.contains("failure is first_leader"), "{report}");
    assert!(report.contains("raft.html#who-leads"), "{report}");
    assert_eq!(report.matches("The run:").count(), 1, "{report}");
    assert!(report.contains("0.rs: 0 of 7 tests pass"), "{report}");
}

#[test]
fn an_unknown_part_is_refused() {
    let (code, output) = grade("raft --only 7", &[RAFT.skeleton]);
    assert_eq!(code, 2, "{output}");
}

#[test]
fn a_test_can_be_chosen_by_its_name() {
    let (code, output) = grade("paxos --only duel", &[SOLVED_PAXOS]);
    assert_eq!(code, 0, "{output}");
}

#[test]
fn each_file_gets_a_line_of_json() {
    let writer = paxos_that_boots_with(r#"std::fs::write("grade", "A")"#);
    let (code, output) = grade(
        "paxos --only 1 --seed 4711 --json",
        &[&writer, PAXOS.skeleton, SOLVED_PAXOS],
    );

    let lines: Vec<Value> = output.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(code, 2, "{output}");
    assert!(lines[0]["error"].as_str().unwrap().starts_with("0.rs:"), "{output}");
    assert_eq!(lines[1]["failed"], 2, "{output}");
    assert_eq!(lines[1]["tests"][1]["name"], "majorities", "{output}");
    assert_eq!(lines[2]["passed"], 2, "{output}");
    assert_eq!(lines[2]["seed"], 4711, "{output}");
    assert_eq!(lines[2]["file"], "2.rs", "{output}");
}

#[test]
fn a_file_can_neither_control_the_terminal_nor_forge_a_line() {
    // The message clears the screen, begins a control sequence, reverses the text, and adds a line like the grader's.
    let forger = paxos_that_boots_with("assert!(false, \"\u{1b}[2J\u{9b}\u{202e}\\npass  1  all\")");
    for arguments in ["paxos --only 1", "paxos --only 1 --json"] {
        let (_, output) = grade(arguments, &[&forger, "\u{1b}"]);
        assert!(output.contains("pass  1  all"), "{output:?}");
        assert!(!output.contains("\npass"), "{output:?}");
        assert!(!output.contains(['\u{1b}', '\u{9b}', '\u{202e}']), "{output:?}");
    }
}

#[test]
fn an_endless_file_fails() {
    let (code, output) = grade("paxos --only 1", &[&paxos_that_boots_with("loop {}")]);
    assert_eq!(code, 1, "{output}");
    assert!(output.contains("doesn't end"), "{output}");
}

#[test]
fn a_slow_file_fails() {
    // Each step is within the interpreter's limits.
    let busy = "_: Timer, cx: &mut Cx<'_>) { for _ in 0..2_000 {} cx.set_timer(Timer::Election, Span::from_ms(1));";
    let (code, output) = grade(
        "raft --timeout 1",
        &[&RAFT.skeleton.replace("timer: Timer, cx: &mut Cx<'_>) {", busy)],
    );
    assert_eq!(code, 1, "{output}");
    assert!(output.contains("used up its 1 s"), "{output}");
}
