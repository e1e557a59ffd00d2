//! The Workshop: its cluster, its search and a lab, and that no text is lost or freezes the tab.

use crate::harness::axe::assert_clean;
use crate::harness::{LAPTOP, NARROW, browse, site};
use crate::webdriver::key;

const STORE: &str = include_str!("../../kvs-lesson/templates/store.rs");

#[test]
fn the_first_store_is_broken_by_hand_and_by_the_search() {
    let page = browse(LAPTOP);
    page.go(&format!("{}#workshop", site()));
    page.shows("[data-link=Berlin-Lima]");
    page.script("document.querySelector('[data-link=Berlin-Lima]').focus()");
    page.press(key::ENTER);
    page.shows("[data-link=Berlin-Lima].cut:focus");
    assert_clean(&page, "the Workshop");

    page.click("[data-testid=to-network]");
    page.click("[aria-label=Alice] button");
    page.says("[data-testid=caption]", "Move 1");
    page.click("[aria-label=Bob] button:last-child");
    page.verdict_is("fails");

    page.click("[data-testid=test-code]");
    page.says("[data-testid=verdict]", "Random run");
    page.shows(".bench-picture circle.f-bad");
    page.editor_says(".values", "");
    assert_eq!(
        page.script("return document.documentElement.scrollHeight <= innerHeight"),
        true
    );
}

#[test]
fn a_value_that_merges_has_a_cluster_and_its_failure_has_a_diagram() {
    let page = browse(LAPTOP);
    page.go(&format!("{}#workshop/lattice", site()));
    page.shows(".bench-replicas");
    page.click("[data-testid=to-cluster]");
    page.shows("[data-link=Berlin-Lima]");
    page.click("[data-testid=test-code]");
    page.says("[data-verdict=fails]", "Merge is not commutative");
    page.says("[data-testid=run]", "Berlin");
}

#[test]
fn several_mistakes_are_marked_at_once_and_so_is_a_test_that_fails() {
    let page = browse(LAPTOP);
    page.go(&format!("{}#workshop", site()));
    page.paste(&STORE.replace("let response", "first();\nsecond(); let response"));
    page.says("[data-testid=code-error]", "function first");
    page.says("[data-testid=code-error]", "function second");

    page.paste(&format!("{STORE}#[test] fn adds() {{ assert_eq!(1 + 1, 3) }}"));
    page.says("[data-testid=code-error]", "with 2 on the left and 3 on the right");
}

#[test]
fn a_hostile_file_stays_text_and_ends() {
    let page = browse(LAPTOP);
    page.go(&format!("{}#workshop", site()));
    page.paste(&STORE.replace("let response", "panic!(\"<img src=x>\"); let response"));
    page.click("[data-testid=explain]");
    page.shows(".bench-picture svg");
    page.says("[data-testid=verdict]", "<img src=x>");
    assert_eq!(page.script("return document.images.length"), 0);

    page.paste(&STORE.replace("Self { data", "while true {} Self { data"));
    page.go(&page.copy_link());
    page.shows("[data-testid=own-file]");
    page.verdict_is("fails");
    page.click("[data-testid=own-file]");
    page.reload();
    page.editor_says(".cm-line", "while true");
}

#[test]
fn on_a_phone_a_failed_test_of_a_lab_opens_with_its_demand() {
    let page = browse(NARROW);
    page.go(&format!("{}#workshop/raft-lab", site()));
    page.click("[data-testid=test-code]");
    page.verdict_is("fails");

    page.click("[data-testid=run-tab]");
    page.shows("[data-testid=demand] a[href^='book/raft.html#']");
    page.says(".bench-picture", "Berlin");

    page.click("[data-testid=to-parts]");
    page.shows("[data-testid=parts] .failed");
    assert_eq!(
        page.script("return document.documentElement.scrollWidth <= innerWidth"),
        true
    );
    assert_clean(&page, "a lab");
}
