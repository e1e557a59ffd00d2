//! The steps of a reader's text are compared with those of the book's.

use kvs_interpreter::{Aspect, DIFFERENCE, Program, listing};

use super::{Edit, VOTE};
use crate::{assert_same, editable_stores, run};

#[test]
fn a_difference_names_its_most_telling_part() {
    for (own, expected) in [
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
        assert_eq!(Edit::of_vote(own).sentence(), expected, "{own}");
    }
}

#[test]
fn a_removed_entry_is_named_by_its_request() {
    let sentence = Edit::of_vote("VOTE self.saved.log.pop();").sentence();
    assert_eq!(sentence, "removes C2's `put k2=w10` from `log` / keeps it");
}

#[test]
fn steps_with_the_same_effects_are_alike() {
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
fn a_comparison_leaves_the_run_as_it_is() {
    const SEED: u64 = 2;
    for store in editable_stores() {
        let listing = listing(&store).unwrap();
        let own_lines = 1..2;
        let program = Program::new(listing, listing.text, &[own_lines]).unwrap();
        let comparing = program.compared_with(&program).failing_at_difference().install(&store);

        let compared = run(&comparing, SEED);

        assert_eq!(compared.violation, None, "{}", listing.path);
        assert_same(&compared, &run(&store, SEED), listing.path);
        assert!(program.compared_steps() > 0, "{}: no step was compared", listing.path);
    }
}

#[test]
fn a_comment_runs_when_control_reaches_its_place() {
    for (around, runs) in [
        ("if true {\nHOLE\n}", true),
        ("if false {\nHOLE\n}", false),
        ("{ if false {}\nHOLE\n}", true),
        ("loop { if true { break }\nHOLE\n}", false),
        ("fn empty() {\nHOLE\n} empty();", true),
    ] {
        let edit = Edit::new("small-raft", "HOLE", "// Nothing.", &[(VOTE, around)]);
        assert_eq!(
            edit.first_difference().is_some_and(|step| step.ran_own_lines),
            runs,
            "{around}"
        );
    }
}

#[test]
fn the_reference_corrects_just_one_step() {
    let edit = Edit::of_vote("");
    let first = edit.first_difference().unwrap().id;

    let corrected = edit.program.corrected(vec![(first, Aspect::ALL.into())], &[]).unwrap();
    let ending = edit.run(&corrected.failing_at_difference());

    assert_eq!(ending.violation.unwrap().name(), DIFFERENCE);
    assert_ne!(ending.difference.unwrap().id, first);
}
