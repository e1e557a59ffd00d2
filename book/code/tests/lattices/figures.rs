//! The figure of a lattice is computed from the code in the editor.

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
