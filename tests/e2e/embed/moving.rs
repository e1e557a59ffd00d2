//! A page may take a `<kvs-zoo>` element out of the document, and put it back or drop it.

use serde_json::json;

use super::{HOLE, open_editor};
use crate::harness::element::{Element, open_test_chapter};
use crate::harness::text::assert_contains;
use crate::harness::{Page, WIDE, browse};
use crate::webdriver::key;

const RIGHT_RULE: &str = "WORK * (ahead + 1) > TIMEOUT";
const EDITOR: &str = "find('kvs-editor').shadowRoot";

/// Adds a scene with a hole to the test chapter, types a rule, and starts its test.
fn test_rule<'a>(page: &'a Page, rule: &str) -> Element<'a> {
    open_test_chapter(page);
    page.prepend_html(&format!("<kvs-zoo id=hole src=/{HOLE}></kvs-zoo>"));
    let element = page.element("hole");
    element.scroll_into_view();
    open_editor(&element);

    element.eval(&format!("{EDITOR}.querySelector('.cm-content').focus()"));
    page.press_with_control('a');
    page.type_in(rule);
    page.press_with_control(key::ENTER);
    element
}

fn take_out(page: &Page) {
    page.script("window.tab = document.getElementById('hole'); tab.remove()");
}

fn put_back(page: &Page) {
    page.script("document.body.prepend(window.tab)");
}

#[test]
fn hole_keeps_its_code_and_its_verdict_while_the_page_shows_another_tab() {
    let page = browse(WIDE);
    let element = test_rule(&page, "ahead > 0");
    element.wait_for("[data-verdict=fails]:not(.stale)");
    let height = element.height();

    take_out(&page);
    put_back(&page);

    element.wait_until("it has its old height", &format!("element.offsetHeight === {height}"));
    element.wait_for("[data-verdict=fails]:not(.stale)");
    let code = element.eval(&format!("{EDITOR}.querySelector('.hole').textContent"));
    assert_contains(&code.to_string(), "ahead > 0");
}

#[test]
fn page_hears_of_a_test_that_has_passed_in_another_tab() {
    let page = browse(WIDE);
    let element = test_rule(&page, RIGHT_RULE);
    page.script("window.solved = []; addEventListener('kvs-zoo:solved', ({ detail }) => solved.push(detail))");
    element.eval("void (window.content = find('.root'))");

    take_out(&page);
    let has_passed = "return window.content.querySelector('[data-verdict=alike]') !== null";
    page.wait_until("the test has passed", has_passed);
    put_back(&page);

    assert_eq!(page.script("return window.solved"), json!(["reader"]));
}

/// Adds elements of three kinds to the page, and removes each once it is shown.
fn add_and_drop(page: &Page, count: usize) {
    let tags = ["src=story.kvs".into(), "store=raft".into(), format!("src=/{HOLE}")];
    for attribute in tags.iter().cycle().take(count) {
        page.prepend_html(&format!("<kvs-zoo id=visitor {attribute}></kvs-zoo>"));
        page.script("scrollTo(0, 0)");
        let visitor = page.element("visitor");
        visitor.wait_for("[data-testid=embedded] svg");
        // An element that the reader has used is freed later than the others.
        if attribute == "store=raft" {
            visitor.click("[data-testid=step]");
        }
        visitor.eval("element.remove()");
    }
}

#[test]
fn dropped_elements_leave_no_listeners_behind_in_chromium() {
    let page = browse(WIDE);
    open_test_chapter(&page);
    page.live_element("second");
    // The scripts that the first elements load stay, with their own listeners.
    add_and_drop(&page, 3);
    page.collect_garbage();
    let before = page.listener_count();

    add_and_drop(&page, 25);

    // The page frees an element in one collection, and its listeners in a later one.
    for _attempt in 0..50 {
        page.collect_garbage();
        if page.listener_count() <= before {
            return;
        }
        page.sleep_ms(100);
    }
    panic!("{before} listeners have become {}", page.listener_count());
}
