//! The figure of a lattice is computed from the code in the editor.

use kvs_lesson::workbench::lattice::{EventCause, TimelineEvent};
use kvs_lesson::workbench::{Draft, Exercise};

use super::Page;
use crate::scenes::scenes_with;
use crate::sweep::sweep;

/// Returns the wrong answers that the page suggests, and then the code with which the reader begins.
fn wrong_drafts(exercise: &Exercise) -> Vec<Draft> {
    let wrong = exercise.hole.suggestions.iter().filter(|suggestion| !suggestion.answer.is_right);
    wrong.map(|suggestion| exercise.with_suggestion(suggestion)).chain([exercise.start.clone()]).collect()
}

/// Counts the lines that connect a value to a next larger one.
fn count_edges(page: &mut Page) -> usize {
    page.view().svg.matches("f-faint").count()
}

#[test]
fn figure_shows_a_violation_until_the_code_is_correct() {
    // A scene with a `break` line asks the reader to break its lattice.
    sweep(scenes_with("break"), |name, _| {
        let mut page = Page::open(name);

        for draft in wrong_drafts(page.bench.exercise()) {
            let case = format!("{name} with `{}`", draft.code);
            page.bench.edit(draft);

            assert_ne!(page.failed_check(), None, "{case} passes");
            assert_ne!(page.view().violation, None, "{case} shows no violation");
        }

        // The figure keeps the moves of the last counterexample.
        page.bench.edit(page.bench.exercise().with_solution());
        assert_eq!(page.view().violation, None, "{name} with the book's answer");
    });
}

#[test]
fn merge_of_two_independent_counts_is_drawn_as_a_grid() {
    let mut page = Page::open("merge/climb");

    assert_eq!(count_edges(&mut page), 12, "a grid of 3 by 3 values");
}

#[test]
fn figure_becomes_a_chain_if_the_merge_picks_one_side() {
    let mut page = Page::open("merge/climb");
    page.view();

    page.write("if (theirs.milk, theirs.eggs) > (mine.milk, mine.eggs) { theirs } else { mine }");

    assert_eq!(count_edges(&mut page), 4, "a chain of 5 values");
}

/// Writes an event as its lane, its inputs and its result.
fn describe(event: &TimelineEvent) -> String {
    let inputs = match &event.cause {
        EventCause::Update(name) => name.clone(),
        EventCause::Gossip { mine: Some(mine), theirs, .. } => format!("{} and {}", mine.label, theirs.label),
        EventCause::Gossip { mine: None, theirs, .. } => theirs.label.clone(),
    };
    format!("{}: {inputs} → {}", event.replica, event.result.label)
}

#[test]
fn timeline_has_the_inputs_and_the_result_of_the_readers_merge() {
    let mut page = Page::open("merge/swap");
    page.press("Berlin", "I want 2");
    page.press("Tokyo", "I want 3");
    page.press("Berlin", "⇄");

    page.write("mine * 10 + theirs");

    let events: Vec<String> = page.view().events.iter().map(describe).collect();
    let merges = ["1: 3 bottles and 2 bottles → 32 bottles", "0: 2 bottles and 3 bottles → 23 bottles"];
    assert_eq!(events[..2], ["0: I want 2 → 2 bottles", "1: I want 3 → 3 bottles"]);
    assert_eq!(events[2..], merges);
}
