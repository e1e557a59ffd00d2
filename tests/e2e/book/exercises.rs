//! The exercises can be solved inside their chapters.

use crate::harness::book::{LAPTOP_PAGE, open_book, solve_tasks};
use crate::harness::{LAPTOP, browse};

#[test]
fn caption_appears_when_the_task_is_done() {
    let page = browse(LAPTOP);
    open_book(&page, "raft.html");
    let caption = "document.querySelector('kvs-zoo > p').checkVisibility({ visibilityProperty: true })";
    let show = "document.querySelector('kvs-zoo').shadowRoot.querySelector('[data-testid=scene-show]')";
    page.script("document.querySelector('kvs-zoo').scrollIntoView()");
    page.wait_until("the task is open", &format!("return {show} !== null && !{caption}"));

    page.script(&format!("{show}.click()"));
    page.wait_until("the caption is shown", &format!("return {caption}"));
}

/// The module `tasks` does this for the whole book, which takes much longer.
#[test]
fn tasks_of_one_chapter_can_be_solved_by_clicks() {
    let failures = solve_tasks("scenes/quorums/", LAPTOP_PAGE);

    assert!(failures.is_empty(), "{failures:#?}");
}
