//! No edit of a listing can crash the simulator, hang it, or escape its checks.

use kvs_interpreter::listing;
use kvs_process::store::ClusterConfig;
use kvs_sim::Recording;
use kvs_sim::explore::first_violation;
use kvs_zoo::time::Time;

use crate::{edited, line_in, line_of, panic_of, run};

const SET_HEARTBEAT: &str = "cx.set_timer(Timer::Heartbeat, HEARTBEAT);";

fn raft_with(changes: &[(&str, &str)]) -> ClusterConfig {
    edited("small-raft", |text| {
        for (old, new) in changes {
            assert!(text.contains(old), "{old}");
            *text = text.replacen(old, new, 1);
        }
    })
}

#[test]
fn a_step_that_would_panic_or_hang_fails_the_run_at_its_line() {
    let line = line_of(include_str!("../../book/code/src/raft.rs"), SET_HEARTBEAT);
    for (code, words) in [
        ("let _ = self.committed - 1;", "0 - 1 overflows `usize`"),
        ("let _ = self.saved.log[99].term;", "the index 99 is out of bounds"),
        ("while self.committed == 0 {}", "doesn't end"),
        ("cx.send(NodeId(99), (0, Message::Vote));", "is not a server"),
        ("let _: Option<bool> = cx.load();", "saved with another type"),
        ("loop { cx.cancel_timer(Timer::Election) }", "doesn't end"),
    ] {
        let violation = run(&raft_with(&[(SET_HEARTBEAT, code)]), 1).violation;

        let sentence = panic_of(violation.as_ref()).unwrap_or_else(|| panic!("`{code}` ends with {violation:?}"));
        assert!(sentence.contains(words), "{sentence}");
        assert_eq!(line_in(sentence), Some(line), "{sentence}");
    }
}

#[test]
fn endless_timers_or_messages_fail_the_run() {
    // A random run may end after a number of events. One that has to reach an instant would never end.
    for change in [
        (SET_HEARTBEAT, "cx.set_timer(Timer::Heartbeat, Span::ZERO);"),
        ("self.try_commit(length, cx);", "self.replicate(cx);"),
    ] {
        let recording = Recording::new(raft_with(&[change]), 1);

        let what = first_violation(&recording, Time::from_us(10_000_000), true)
            .unwrap()
            .summary();

        let causes = ["timer `Heartbeat`", "messages are in flight", "floods"];
        assert!(causes.iter().any(|cause| what.contains(cause)), "{what}");
    }
}

#[test]
fn new_fields_and_messages_leave_the_checks_in_force() {
    let mut store = raft_with(&[
        ("struct Saved {", "struct Saved { voters: Vec<NodeId>,"),
        ("pub enum Message {", "pub enum Message { Thanks,"),
        (
            "Message::Vote => ",
            "Message::Thanks => self.saved.voters.push(from), Message::Vote => ",
        ),
        (
            "votes.insert(voter);",
            "votes.insert(voter); cx.send(voter, (0, Message::Thanks));",
        ),
    ]);
    for seed in 0..5 {
        assert_eq!(run(&store, seed).violation, None, "seed {seed}");
    }

    store.set("majority-elects", "off").unwrap();
    let mut violations = (0..100).filter_map(|seed| run(&store, seed).violation);
    assert!(
        violations.any(|violation| violation.name() == "election safety"),
        "no run breaks election safety"
    );
}

#[test]
fn a_text_cannot_hide_from_the_checks() {
    for (old, new, words) in [
        (
            "show::status(self)",
            "ServerStatus::default()",
            "describes or checks a server",
        ),
        (
            "voted_for: Option<NodeId>,",
            "vote: Option<NodeId>,",
            "read `voted_for`",
        ),
        ("enum Role {", "enum Role { Secret,", "a new variant"),
    ] {
        let raft = listing(&raft_with(&[])).unwrap();
        let error = raft.check(&raft.text.replacen(old, new, 1)).unwrap_err().to_string();
        assert!(error.contains(words), "{error}");
    }
}

#[test]
fn a_stray_sign_in_the_process_is_an_error_and_no_endless_loop() {
    let raft = listing(&raft_with(&[])).unwrap();
    let text = raft
        .text
        .replace("show::timer(timer)\n    }", "show::timer(timer)\n    }\n/ stray");

    assert!(raft.check(&text).is_err());
}

#[test]
fn a_listing_with_a_piece_cut_out_is_checked_without_a_panic() {
    let raft = listing(&raft_with(&[])).unwrap();
    let longest = 30;
    // Trying every position would take too long.
    let starts = (0..raft.text.len() - longest).step_by(41);
    let lengths = [1, 2, 5, longest].into_iter().cycle();

    for (start, length) in starts.zip(lengths) {
        let text = [&raft.text[..start], &raft.text[start + length..]].concat();
        if let Err(error) = raft.check(&text) {
            assert!(
                (1..=text.lines().count()).contains(&(error.line as usize)),
                "without {length} bytes at {start}: {error}"
            );
        }
    }
}
