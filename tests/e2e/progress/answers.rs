//! The text that gives away the answer to an exercise is folded until the reader needs it.

use super::book_address;
use crate::harness::{LAPTOP, browse};

/// Returns the titles of the rules that are visible in the chapter's answers.
const VISIBLE_RULES: &str = "return [...document.querySelectorAll('.answer blockquote strong')]
    .filter((title) => title.checkVisibility())
    .map((title) => title.textContent)
    .join(' ')";

/// Scrolls to a heading, reports an exercise above it as solved, and returns by how many pixels the heading moves.
/// Scroll anchoring is off, because not all browsers have it.
const SOLVE_ABOVE_THE_VIEWPORT: &str = r#"
    document.documentElement.style.overflowAnchor = 'none';
    const heading = document.getElementById('bloom-filters');
    heading.scrollIntoView();
    const before = heading.getBoundingClientRect().top;
    document.querySelector('[src$="/delete.kvs"]')
        .dispatchEvent(new CustomEvent('kvs-zoo:solved', { detail: 'reader' }));
    return Math.floor(Math.abs(heading.getBoundingClientRect().top - before))"#;

#[test]
fn answer_stays_folded_until_the_reader_opens_it() {
    let page = browse(LAPTOP);
    page.go(&book_address("disk.html"));
    assert_eq!(page.script(VISIBLE_RULES), "");

    page.focus(".answer summary");
    page.press(' ');
    assert_eq!(page.script(VISIBLE_RULES), "Rule 1.");
}

#[test]
fn solving_unfolds_the_answer_without_moving_the_text_in_view() {
    let page = browse(LAPTOP);
    page.go(&book_address("disk.html"));

    let shift = page.script(SOLVE_ABOVE_THE_VIEWPORT);

    assert_eq!(shift, 0, "unfolding has moved the text in view");
    assert_eq!(page.script(VISIBLE_RULES), "Rule 3.");
}

#[test]
fn all_answers_are_printed() {
    let page = browse(LAPTOP);
    page.go(&book_address("disk.html"));

    page.use_print_styles();

    assert_eq!(page.script(VISIBLE_RULES), "Rule 1. Rule 3. Rule 4.");
}
