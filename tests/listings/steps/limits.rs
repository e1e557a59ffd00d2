//! The interpreter stops a reader's code that gets out of hand, and blames the reader's line.
//!
//! The violation is a `PANIC` if compiled code would panic or hang too, and an `ERROR` if the code only exceeds a limit
//! of the interpreter.

use kvs_interpreter::{ERROR, PANIC};

use super::Edit;
use crate::line_in;

/// Code that makes a vector `v` of 128 KiB.
const LARGE: &str = "let mut v = vec![0u8]; for _ in 0..17 { v.extend_from_slice(&v.clone()); }";
/// Code that makes a string `s` of 511 characters.
const LONG: &str = r#"let mut s = String::new(); for _ in 0..9 { s = format!("{s}{s}x"); }"#;

/// Why a run has failed.
#[derive(Debug)]
struct Stop {
    kind: &'static str,
    reason: String,
    first_added_line: u32,
}

/// Runs the book's Raft with more lines in a follower's `on_append`. They can use `saved.kept` and `Timer::New`.
fn run_with_lines(lines: &[&str]) -> Stop {
    const LINE: &str = "self.commit(committed.min(length), cx);";
    let changes = [
        ("struct Saved {", "struct Saved { kept: Vec<Vec<u8>>,"),
        ("enum Timer {", "enum Timer { New(u32),"),
    ];
    let code = format!("{LINE}\n{}", lines.join("\n"));
    let edit = Edit::new("small-raft", LINE, &code, &changes);

    let violation = edit.run(&edit.program).violation.unwrap();
    Stop {
        kind: violation.name(),
        reason: violation.what,
        first_added_line: edit.own.start + 1,
    }
}

#[track_caller]
fn assert_blames_first_line(stop: &Stop) {
    assert_eq!(line_in(&stop.reason), Some(stop.first_added_line), "{stop:?}");
}

#[test]
fn endless_loop_is_blamed_instead_of_a_call_in_its_body() {
    let stop = run_with_lines(&["loop {", "wait_for_leader(cx); }"]);

    assert_eq!(stop.kind, PANIC, "{stop:?}");
    assert!(stop.reason.contains("doesn't end"), "{stop:?}");
    assert_blames_first_line(&stop);
}

#[test]
fn endless_loop_is_blamed_instead_of_a_finite_loop_in_its_body() {
    let stop = run_with_lines(&["loop {", "for _ in 0..9_000 {} }"]);

    assert_eq!(stop.kind, PANIC, "{stop:?}");
    assert!(stop.reason.contains("doesn't end"), "{stop:?}");
    assert_blames_first_line(&stop);
}

#[test]
fn panic_in_the_books_code_is_blamed_on_the_readers_call() {
    let stop = run_with_lines(&["self.commit(99, cx);"]);

    assert_eq!(stop.kind, PANIC, "{stop:?}");
    assert!(stop.reason.contains("out of bounds"), "{stop:?}");
    assert_blames_first_line(&stop);
}

#[test]
fn depth_of_calls_is_limited() {
    let stop = run_with_lines(&["self.on_append(leader, Append { after, entries, committed }, cx);"]);

    assert_eq!(stop.kind, ERROR, "{stop:?}");
    assert!(stop.reason.contains("nest so deeply"), "{stop:?}");
    assert_blames_first_line(&stop);
}

#[test]
fn running_time_is_limited() {
    let stop = run_with_lines(&["for _ in 0..100_000 {}"]);

    assert_eq!(stop.kind, ERROR, "{stop:?}");
    assert!(stop.reason.contains("too slow"), "{stop:?}");
    assert_blames_first_line(&stop);
}

#[test]
fn length_of_a_file_name_is_limited() {
    let stop = run_with_lines(&[&format!("{LONG} cx.disk().sync(&s);")]);

    assert_eq!(stop.kind, ERROR, "{stop:?}");
    assert!(stop.reason.contains("file name"), "{stop:?}");
    assert_blames_first_line(&stop);
}

#[test]
fn size_of_a_saved_value_is_limited() {
    let stop = run_with_lines(&[&format!("{LARGE} cx.save(&v);")]);

    assert_eq!(stop.kind, ERROR, "{stop:?}");
    assert!(stop.reason.contains("saving so much"), "{stop:?}");
    assert_blames_first_line(&stop);
}

#[test]
fn size_of_a_disk_is_limited() {
    let stop = run_with_lines(&[&format!("{LARGE} for _ in 0..3 {{ cx.disk().append(\"a\", &v); }}")]);

    assert_eq!(stop.kind, ERROR, "{stop:?}");
    assert!(stop.reason.contains("data on a disk"), "{stop:?}");
    assert_blames_first_line(&stop);
}

#[test]
fn number_of_timers_is_limited() {
    let stop = run_with_lines(&["for n in 0..999 { cx.set_timer(Timer::New(n), HEARTBEAT); }"]);

    assert_eq!(stop.kind, ERROR, "{stop:?}");
    assert!(stop.reason.contains("many timers"), "{stop:?}");
    assert_blames_first_line(&stop);
}

#[test]
fn size_of_a_servers_state_is_limited() {
    let stop = run_with_lines(&[&format!("{LARGE} self.saved.kept.push(v[..1].to_vec());")]);

    assert_eq!(stop.kind, ERROR, "{stop:?}");
    assert!(stop.reason.contains("large state"), "{stop:?}");
    assert_blames_first_line(&stop);
}
