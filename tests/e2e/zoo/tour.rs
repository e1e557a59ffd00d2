//! The suggestion below the stage leads a visitor from one store to the next.

use crate::harness::{NARROW, browse};

#[test]
fn suggested_steps_end_with_the_lesson_and_lead_to_the_next_store() {
    let page = browse(NARROW);
    page.visit("zoo");

    for step in ["Let Alice read", "Crash Berlin"] {
        page.wait_for_text("[data-testid=try]", step);
        page.click("[data-testid=try]");
    }
    page.wait_for_text("[data-testid=caption]", "A confirmed write is lost.");

    page.click("[data-testid=onward]");
    page.wait_for("[data-store=replicated][aria-current]");
}

#[test]
fn term_of_a_caption_is_explained_below_the_stage() {
    let page = browse(NARROW);
    page.visit("replicated");

    page.click("[data-testid=caption] .glossary");
    page.wait_for_text("[data-testid=suggestion]", "Replica. One of several servers");

    page.click("[data-testid=close-term]");
    page.wait_for("[data-testid=try]");
}
