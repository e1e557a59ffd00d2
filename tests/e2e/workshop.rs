//! The Workshop: the page on which a reader edits a whole file, starting from a template, and tests it.

use crate::harness::axe::assert_accessible;
use crate::harness::{LAPTOP, NARROW, Page, Screen, browse, site};
use crate::webdriver::key;

/// The default template: a store that can return stale values.
const STORE: &str = include_str!("../../kvs-lesson/templates/store.rs");

fn open_workshop(screen: Screen, fragment: &str) -> Page {
    let page = browse(screen);
    page.go(&format!("{}#{fragment}", site()));
    page
}

/// Returns the default template with more code in its request handler.
fn store_with(code: &str) -> String {
    STORE.replace("let response", &format!("{code} let response"))
}

#[test]
fn link_of_the_running_cluster_can_be_cut() {
    let page = open_workshop(LAPTOP, "workshop");

    page.wait_for("[data-link=Berlin-Lima]");
    page.focus("[data-link=Berlin-Lima]");
    page.press(key::ENTER);

    page.wait_for("[data-link=Berlin-Lima].cut:focus");
    assert_accessible(&page, "the Workshop");
}

#[test]
fn running_cluster_has_the_menus_and_the_time_controls_of_the_zoo() {
    let page = open_workshop(LAPTOP, "workshop");
    page.click("[data-node=Lima]");
    page.click("[data-testid=menu-item]");
    page.wait_for("[data-node=Lima].down");

    page.click("[data-testid=by-hand]");
    page.wait_for_text("[data-testid=caption]", "You are the network");
    page.click("[data-button='2']");
    page.wait_for_text("[data-testid=caption]", "Bob sends");

    page.click("[data-testid=scene-undo]");
    page.wait_for_text("[data-testid=caption]", "You are the network");
}

#[test]
fn default_store_can_be_refuted_move_by_move() {
    let page = open_workshop(LAPTOP, "workshop");
    page.wait_for("[data-link=Berlin-Lima]");

    // Let Bob miss Alice's write.
    page.click("[data-testid=to-network]");
    page.click("[aria-label=Alice] button");
    page.wait_for_text("[data-testid=caption]", "Move 1");
    page.click("[aria-label=Bob] button:last-child");
    page.wait_for_verdict("fails");
}

#[test]
fn search_refutes_the_default_store() {
    let page = open_workshop(LAPTOP, "workshop");
    page.wait_for("[data-link=Berlin-Lima]");

    page.click("[data-testid=test-code]");

    page.wait_for_text("[data-testid=verdict]", "Random run");
    page.wait_for(".bench-picture circle.f-bad");
    page.wait_for_editor_text(".values", "");
    assert_eq!(page.vertical_overflow(), 0);
}

#[test]
fn lattice_template_fails_with_a_diagram_of_its_cluster() {
    let page = open_workshop(LAPTOP, "workshop/lattice");
    page.wait_for("[data-testid=replica]");
    page.click("[data-testid=to-cluster]");
    page.wait_for("[data-link=Berlin-Lima]");

    page.click("[data-testid=test-code]");

    page.wait_for_text("[data-verdict=fails]", "Merge is not commutative");
    page.wait_for_text("[data-testid=run]", "Berlin");
}

#[test]
fn all_compile_errors_are_listed_at_once() {
    let page = open_workshop(LAPTOP, "workshop");

    page.paste_code(&store_with("first();\nsecond();"));
    page.wait_for_text("[data-testid=code-error]", "function first");
    page.wait_for_text("[data-testid=code-error]", "function second");
}

#[test]
fn failing_unit_test_in_the_file_is_reported() {
    let page = open_workshop(LAPTOP, "workshop");

    page.paste_code(&format!("{STORE}#[test] fn adds() {{ assert_eq!(1 + 1, 3) }}"));
    page.wait_for_text("[data-testid=code-error]", "with 2 on the left and 3 on the right");
}

#[test]
fn html_in_a_panic_message_is_escaped() {
    let page = open_workshop(LAPTOP, "workshop");
    page.paste_code(&store_with(r#"panic!("<img src=x>");"#));

    page.click("[data-testid=explain]");

    page.wait_for(".bench-picture svg");
    page.wait_for_text("[data-testid=verdict]", "<img src=x>");
    assert_eq!(page.script("return document.images.length"), 0);
}

#[test]
fn link_to_an_endless_loop_does_not_lock_the_reader_out() {
    let page = open_workshop(LAPTOP, "workshop");
    page.paste_code(&STORE.replace("Self { data", "while true {} Self { data"));

    page.go(&page.copy_link());
    page.wait_for("[data-testid=own-file]");
    page.wait_for_verdict("fails");

    page.click("[data-testid=own-file]");
    page.reload();
    page.wait_for_editor_text(".cm-line", "while true");
}

/// A lab is a template with a test suite, whose requirements link to the book.
#[test]
fn failed_test_of_a_lab_is_explained_on_a_phone() {
    let page = open_workshop(NARROW, "workshop/raft-lab");
    page.click("[data-testid=test-code]");
    page.wait_for_verdict("fails");

    page.click("[data-testid=run-tab]");
    page.wait_for("[data-testid=demand] a[href^='book/raft.html#']");
    page.wait_for_text(".bench-picture", "Berlin");

    page.click("[data-testid=to-parts]");
    page.wait_for("[data-testid=parts] .failed");
    assert_eq!(page.horizontal_overflow(), 0);
    assert_accessible(&page, "a lab");
}
