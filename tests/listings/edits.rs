//! The simulator still checks the runs of an edited listing, and survives any mistake in it.
//!
//! A listing is the code of a store as the book prints it. Readers can edit it, and an interpreter runs the result.

use kvs_process::store::ClusterConfig;
use kvs_search::explore::first_violation;
use kvs_sim::Recording;
use kvs_zoo::time::Time;

use crate::{edited, line_in, line_of, panic_of, run};

const SEED: u64 = 1;
const SET_HEARTBEAT: &str = "cx.set_timer(Timer::Heartbeat, HEARTBEAT);";

/// Returns the Raft listing, with each old text replaced by a new one.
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
        let violation = run(&raft_with(&[(SET_HEARTBEAT, code)]), SEED).violation;

        let sentence = panic_of(violation.as_ref()).unwrap_or_else(|| panic!("`{code}` ends with {violation:?}"));
        assert!(sentence.contains(words), "{sentence}");
        assert_eq!(line_in(sentence), Some(line), "{sentence}");
    }
}

#[test]
fn endless_timers_or_messages_fail_the_run() {
    // The run must reach an instant. A limit on its events would end it even if nothing noticed the flood.
    let ten_seconds = Time::from_us(10_000_000);
    let checks_invariants = true;

    for change in [
        (SET_HEARTBEAT, "cx.set_timer(Timer::Heartbeat, Span::ZERO);"),
        ("self.try_commit(length, cx);", "self.replicate(cx);"),
    ] {
        let recording = Recording::new(raft_with(&[change]), SEED);

        let reason = first_violation(&recording, ten_seconds, checks_invariants)
            .unwrap()
            .summary();

        let causes = ["timer `Heartbeat`", "messages are in flight", "floods"];
        assert!(
            causes.iter().any(|cause| reason.contains(cause)),
            "{change:?}: {reason}"
        );
    }
}

/// Returns a Raft with a harmless new field and message: a candidate thanks its voters.
fn extended_raft() -> ClusterConfig {
    raft_with(&[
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
    ])
}

#[test]
fn listing_with_a_new_field_and_message_still_passes() {
    let store = extended_raft();

    for seed in 0..5 {
        assert_eq!(run(&store, seed).violation, None, "seed {seed}");
    }
}

#[test]
fn listing_with_a_new_field_and_message_is_still_checked_for_election_safety() {
    let mut store = extended_raft();
    store.set("majority-elects", "off").unwrap();

    let mut violations = (0..100).filter_map(|seed| run(&store, seed).violation);

    assert!(
        violations.any(|violation| violation.name() == "election safety"),
        "no run breaks election safety"
    );
}
