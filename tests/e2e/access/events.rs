//! The events of a run are available as text, for those who can't watch the animation.

use crate::harness::run::pause;
use crate::harness::{Page, WIDE, open_store};

/// A store at the very start of its run, before any write.
const EMPTY_STORE: &str = "replicated?seed=1&at=1us";
/// The live region that screen readers announce.
const ANNOUNCEMENT: &str = "[data-testid=said]";
const LOG: &str = "[data-testid=log]";

/// Waits for words in the rendered text of an element, which excludes its hidden parts.
fn wait_for_rendered_text(page: &Page, selector: &str, words: &str) {
    page.wait_until(
        words,
        &format!("return document.querySelector('{selector}').innerText.includes('{words}')"),
    );
}

#[test]
fn only_key_events_are_reported_by_default() {
    let page = open_store(WIDE, EMPTY_STORE);

    page.click("[data-testid=put]");

    wait_for_rendered_text(&page, ANNOUNCEMENT, "Alice sends x = 1 to Berlin.");
    wait_for_rendered_text(&page, ANNOUNCEMENT, "The request took");
    pause(&page);
    let log = page.text(LOG);
    assert!(log.contains("Alice calls put x=1."), "{log}");
    assert!(!log.contains("gets put x=1 from"), "{log}");
}

#[test]
fn printed_page_has_the_whole_log_instead_of_the_controls() {
    let page = open_store(WIDE, EMPTY_STORE);
    page.click("[data-testid=put]");
    wait_for_rendered_text(&page, ANNOUNCEMENT, "The request took");
    pause(&page);
    page.choose("[data-testid=log-filter]", "Every message");
    wait_for_rendered_text(&page, LOG, "gets put x=1 from");

    page.use_print_styles();

    let log_scrolls =
        format!("const log = document.querySelector('{LOG}'); return log.scrollHeight > log.clientHeight");
    assert_eq!(page.script(&log_scrolls), false, "the log is cut off");
    for controls in [".transport", ".share", ".operations"] {
        let is_hidden = format!("return document.querySelector('{controls}').offsetParent === null");
        assert_eq!(page.script(&is_hidden), true, "{controls} is printed");
    }
    let height = page.number("return document.querySelector('svg.cluster').getBoundingClientRect().height");
    assert!(height > 100.0, "the cluster is only {height} px high");
}
