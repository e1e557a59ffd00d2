//! Each step of a reader's edited code is compared with the same step of the reference, the book's own code.
//!
//! Most tests replace the line with which a Raft server votes. In the new code, `VOTE` stands for that line. A
//! difference is written as "what the edit does / what the reference does".

use kvs_interpreter::{Aspect, DIFFERENCE, Program, listing};

use super::{Edit, VOTE};
use crate::{assert_same, editable_stores, run};

#[test]
fn difference_names_the_effect_that_the_edit_has_changed() {
    for (code, expected) in [
        ("// No vote.", "sends nothing / sends `Vote` to S2"),
        ("VOTE VOTE", "sends `Vote` to S2 twice / does that once"),
        (
            "cx.send(candidate, (self.saved.term, Message::Vote));",
            "sends `Vote` to S2 immediately / waits for the disk",
        ),
        (
            "cx.durably().send(candidate, (99, Message::Vote));",
            "sends `Vote` to S2 with `(99, Vote)` / sends that message with `(1, Vote)`",
        ),
        (
            "VOTE self.committed = 2;",
            "changes `committed` from 0 to 2 / leaves it at 0",
        ),
        (
            "VOTE cx.save(&Saved { term: 99, ..self.saved.clone() });",
            "saves `term: 99` / saves `term: 1`",
        ),
        ("VOTE cx.disk().truncate(\"notes\");", "empties `notes` / doesn't"),
        ("VOTE return;", "doesn't set its `Election` timer / sets it"),
    ] {
        assert_eq!(Edit::of_vote(code).sentence(), expected, "{code}");
    }
}

#[test]
fn a_removed_entry_is_named_by_its_request() {
    let sentence = Edit::of_vote("VOTE self.saved.log.pop();").sentence();

    assert_eq!(sentence, "removes C2's `put k2=w10` from `log` / keeps it");
}

#[test]
fn edit_that_keeps_all_effects_makes_no_difference() {
    let saved = "struct Saved {";
    let with_field = "struct Saved { votes: u32,";
    let count_votes = format!("self.saved.votes += 1; {VOTE}");
    let redundant = "cx.save(&0); VOTE cx.save(&self.saved); cx.cancel_timer(Timer::Heartbeat);";

    for (case, edit) in [
        ("redundant effects", Edit::of_vote(redundant)),
        (
            "a new field",
            Edit::new("small-raft", VOTE, &count_votes, &[(saved, with_field)]),
        ),
        ("an unused field", Edit::new("small-raft", saved, with_field, &[])),
        ("no change", Edit::new("small-lsm", "const LOG", "const LOG", &[])),
    ] {
        assert!(edit.first_difference().is_none(), "{case}: {}", edit.sentence());
        assert!(edit.program.compared_steps() > 0, "{case}: no step was compared");
    }
}

#[test]
fn comparing_a_listing_with_itself_does_not_change_its_run() {
    const SEED: u64 = 2;
    let stores = editable_stores();
    assert!(!stores.is_empty(), "no store has a listing");

    for store in stores {
        let listing = listing(&store).unwrap();
        // If a reader's line is outside of all functions, every step is compared.
        let own_lines = 1..2;
        let program = Program::new(listing, listing.text, &[own_lines]).unwrap();
        let comparing = program.compared_with(&program).failing_at_difference().install(&store);

        let compared = run(&comparing, SEED);

        assert_eq!(compared.violation, None, "{}", listing.path);
        assert_same(&compared, &run(&store, SEED), listing.path);
        assert!(program.compared_steps() > 0, "{}: no step was compared", listing.path);
    }
}

/// Replaces the vote with `code`, in which the reader has written only a comment, at `HOLE`. Returns whether a step
/// that differs has run the reader's line.
fn runs_comment_in(code: &str) -> bool {
    let code = code.replace(" HOLE ", "\nHOLE\n");
    let edit = Edit::new("small-raft", "HOLE", "// Nothing.", &[(VOTE, code.as_str())]);
    edit.first_difference().is_some_and(|step| step.ran_own_lines)
}

#[test]
fn readers_comment_counts_as_run_if_control_reaches_it() {
    assert!(runs_comment_in("if true { HOLE }"));
    assert!(runs_comment_in("{ if false {} HOLE }"));
    assert!(runs_comment_in("fn empty() { HOLE } empty();"));
}

#[test]
fn readers_comment_does_not_count_as_run_if_control_skips_it() {
    assert!(!runs_comment_in("if false { HOLE }"));
    assert!(!runs_comment_in("loop { if true { break } HOLE }"));
}

#[test]
fn correcting_the_first_different_step_leaves_a_later_difference() {
    let edit = Edit::of_vote("");
    let first = edit.first_difference().unwrap().id;

    // That step takes all its effects from the reference, and no other step takes any.
    let corrected = edit.program.corrected(vec![(first, Aspect::ALL.into())], &[]).unwrap();
    let ending = edit.run(&corrected.failing_at_difference());

    assert_eq!(ending.violation.unwrap().name(), DIFFERENCE);
    assert_ne!(ending.difference.unwrap().id, first);
}
