//! The verdicts on the code that a reader writes into a *hole*, a gap in a listing.
//!
//! The code `fails` in some run, is `alike` to the book's code, or `differs` from it without failing.

use serde_json::Value;

use super::{LONG_LOG, TWO_VOTES};
use crate::harness::axe::assert_accessible;
use crate::harness::editor::EDITOR;
use crate::harness::scene::open_scene;
use crate::harness::{LAPTOP, NARROW, Page, browse};
use crate::webdriver::key;

/// An exercise of the first chapter that comes with suggested code.
const OLD_IDS: &str = include_str!("../../../book/src/scenes/one_server/old_ids.kvs");
/// The note in the editor that shows how a condition was evaluated.
const CONDITION: &str = ".hole .condition";

/// Tabs past the three buttons below the code, and steps from the start of the run to its first vote request.
fn step_to_first_vote_request(page: &Page) {
    for _ in 0..4 {
        page.press(key::TAB);
    }
    page.press(key::HOME);
    page.press(key::RIGHT);
    page.press(key::RIGHT);
}

#[test]
fn editor_helps_with_names_while_the_reader_types() {
    let page = browse(LAPTOP);
    open_scene(&page, LONG_LOG);

    page.type_code("if theirs.");
    page.wait_for_editor_text(".cm-completionLabel", "length");

    page.type_in("length < end().length { return; }");
    page.wait_for_text("[data-testid=code-error]", "self.end");
}

/// Submits a rule that ignores the terms of two logs, and waits until it is refuted.
fn submit_wrong_rule() -> Page {
    let page = browse(LAPTOP);
    open_scene(&page, LONG_LOG);
    page.type_code("if theirs.length < self.end().length { return; }");
    page.press_with_control(key::ENTER);
    page.wait_for_verdict("fails");
    page
}

#[test]
fn failure_shows_how_the_rule_was_evaluated_at_each_step() {
    let page = submit_wrong_rule();

    page.wait_for_text(
        "[data-testid=verdict]",
        "Lima sends Vote to Berlin. With the book's rule, it sends nothing",
    );
    page.wait_for_editor_text(CONDITION, "2 < 1 is false");
    page.wait_for(".bench-picture circle.f-bad");

    step_to_first_vote_request(&page);
    page.wait_for_editor_text(CONDITION, "0 < 0 is false");
}

#[test]
fn keys_that_arrive_before_the_next_render_all_count() {
    let page = submit_wrong_rule();

    page.script(
        "const diagram = document.querySelector('[data-testid=run]');
         for (const key of ['Home', 'ArrowRight', 'ArrowRight'])
             diagram.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }))",
    );

    page.wait_for("[data-testid=run][aria-valuenow='2']");
}

#[test]
fn failure_is_readable_on_a_laptop_without_revealing_the_answer() {
    let page = submit_wrong_rule();
    page.wait_for_editor_text(CONDITION, "is false");
    page.wait_for(".bench-picture circle.f-bad");

    let height = page.number("return document.querySelector('.workbench').offsetHeight");
    assert!(height <= 710.0, "the workbench is {height} px high");
    let spoiler = page.script(&format!("return {EDITOR}.textContent.match(/cx.rule|has_voted/)"));
    assert_eq!(spoiler, Value::Null);
    assert_accessible(&page, "a workbench with a failure");
}

#[test]
fn wrong_suggestion_is_refuted_as_soon_as_it_is_picked_on_a_phone() {
    let page = browse(NARROW);
    open_scene(&page, OLD_IDS);
    page.click("[data-testid=fix-it]");

    page.click("[data-testid=suggestions]");
    page.click("[data-testid=suggestion]");

    page.wait_for_text("[data-testid=verdict]", "can still be on its way");
    page.click("[data-testid=run-tab]");
    page.wait_for_text(".bench-picture", "Server");
    assert_eq!(page.horizontal_overflow(), 0);

    // The reader can go back and pick again.
    page.click("[data-testid=code-tab]");
    page.click("[data-testid=suggestions]");
    page.wait_for("[data-testid=show-code]");
}

#[test]
fn books_answer_passes_the_whole_search() {
    let page = browse(NARROW);
    open_scene(&page, OLD_IDS);
    page.click("[data-testid=fix-it]");

    page.click("[data-testid=suggestions]");
    page.click("[data-testid=show-code]");

    page.wait_for_verdict("alike");
    page.wait_for_text("[data-testid=verdict]", "That is not a proof");
    page.click("[data-testid=run-tab]");
    page.wait_for_text("[data-testid=checks] ul", "1000 random runs");
}

#[test]
fn reader_may_accept_a_rule_that_differs_without_failing() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);

    // Unlike the book's rule, this also refuses a candidate that asks again.
    page.type_code("if self.saved.voted_for != None { return; }");
    page.click("[data-testid=test-code]");
    page.wait_until(
        "some runs have passed",
        "return document.querySelector('progress')?.value > 10",
    );
    page.wait_for_text("[data-verdict=differs]", "No failure found so far");
    page.wait_for(".bench-picture circle.f-now");
    page.wait_for_text("[data-testid=fate]", "Different code can still be right");

    page.click("[data-testid=accept-rule]");
    page.wait_until_gone("[data-testid=accept-rule]");
}
