//! A text that panics or takes too much stops at the reader's line.

use kvs_interpreter::{ERROR, PANIC};

use super::Edit;
use crate::line_in;

/// Code that makes a vector `v` of 128 KiB.
const LARGE: &str = "let mut v = vec![0u8]; for _ in 0..17 { v.extend_from_slice(&v.clone()); }";

/// Adds code to a Raft follower. The run must fail at the code's first line, with this violation and these words.
#[track_caller]
fn assert_stops(own: &str, name: &str, words: &str) {
    const LINE: &str = "self.commit(committed.min(length), cx);";
    let changes = [
        ("struct Saved {", "struct Saved { kept: Vec<Vec<u8>>,"),
        ("enum Timer {", "enum Timer { New(u32),"),
    ];
    let edit = Edit::new("small-raft", LINE, &format!("{LINE}\n{own}"), &changes);

    let violation = edit.run(&edit.program).violation.unwrap();

    assert!(violation.what.contains(words), "no {words:?} in: {}", violation.what);
    assert_eq!(violation.name(), name, "{own}");
    assert_eq!(line_in(&violation.what), Some(edit.own.start + 1), "{own}");
}

#[test]
fn an_endless_loop_is_blamed_and_not_its_body() {
    assert_stops("loop {\nwait_for_leader(cx); }", PANIC, "doesn't end");
    assert_stops("loop {\nfor _ in 0..9_000 {} }", PANIC, "doesn't end");
}

#[test]
fn a_panic_in_the_listing_is_blamed_on_the_readers_call() {
    assert_stops("self.commit(99, cx);", PANIC, "out of bounds");
}

#[test]
fn the_depth_and_the_time_of_a_step_are_limited() {
    assert_stops(
        "self.on_append(leader, Append { after, entries, committed }, cx);",
        ERROR,
        "nest so deeply",
    );
    assert_stops("for _ in 0..100_000 {}", ERROR, "too slow");
}

#[test]
fn the_use_of_the_disk_is_limited() {
    assert_stops(
        "let mut s = String::new(); for _ in 0..9 { s = format!(\"{s}{s}x\"); } cx.disk().sync(&s);",
        ERROR,
        "file name",
    );
    assert_stops(&format!("{LARGE} cx.save(&v);"), ERROR, "saving so much");
    assert_stops(
        &format!("{LARGE} for _ in 0..3 {{ cx.disk().append(\"a\", &v); }}"),
        ERROR,
        "data on a disk",
    );
}

#[test]
fn the_timers_and_the_state_of_a_server_are_limited() {
    assert_stops(
        "for n in 0..999 { cx.set_timer(Timer::New(n), HEARTBEAT); }",
        ERROR,
        "many timers",
    );
    assert_stops(
        &format!("{LARGE} self.saved.kept.push(v[..1].to_vec());"),
        ERROR,
        "large state",
    );
}
