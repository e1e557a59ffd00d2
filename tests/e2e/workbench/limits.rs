//! A reader's code can't freeze the page, even if it never terminates.

use super::{LONG_LOG, TWO_VOTES};
use crate::harness::scene::open_scene;
use crate::harness::{LAPTOP, browse};
use crate::webdriver::key;

#[test]
fn endless_loop_is_stopped_at_its_line() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);

    page.type_code("loop {}");
    page.click("[data-testid=test-code]");

    page.wait_for_text("[data-testid=code-error]", "doesn't end");
    page.wait_for_editor_text(".hole .cm-lintRange", "loop");
}

#[test]
fn a_recursion_without_an_end_is_explained() {
    let page = browse(LAPTOP);
    open_scene(&page, LONG_LOG);

    page.type_code("fn f(n: u64) -> u64 { f(n + 1) + 1 } f(0);");
    page.press_with_control(key::ENTER);

    page.wait_for_text(".workbench", "does this recursion end?");
}

#[test]
fn code_is_not_run_without_a_background_worker() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    page.type_code("loop {}");
    page.prepare_pages("delete window.Worker");
    page.reload();

    page.click("[data-testid=test-code]");

    page.wait_for_text("[data-testid=code-error]", "can't start a background worker");
    page.wait_for_verdict("none");
}
