//! A `<kvs-zoo>` element is isolated from its page.
//!
//! The test chapter has intrusive styles, and turns its pages with the arrow keys, as mdBook does.

use serde_json::Value;

use crate::harness::element::{Element, open_test_chapter};
use crate::harness::{Page, WIDE, browse};
use crate::webdriver::key;

const STEP_BUTTON: &str = "[data-testid=step]";
const EVENT_OPTIONS: &str = "bubbles: true, composed: true, cancelable: true";

fn pages_turned(page: &Page) -> Value {
    page.script("return window.turned")
}

/// Sends a key from a script. Returns whether its default action was prevented.
fn dispatch_key(element: &Element<'_>, selector: &str, key: &str) -> bool {
    let event = format!("new KeyboardEvent('keydown', {{ key: '{key}', {EVENT_OPTIONS} }})");
    element.eval(&format!("find('{selector}').dispatchEvent({event})")) == false
}

fn dispatch_click(element: &Element<'_>, selector: &str) {
    element.eval(&format!(
        "find('{selector}').dispatchEvent(new MouseEvent('click', {{ {EVENT_OPTIONS} }}))"
    ));
}

#[test]
fn styles_of_the_page_stay_outside_the_element() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);

    let font_size = element.number(&format!("parseFloat(getComputedStyle(find('{STEP_BUTTON}')).fontSize)"));
    assert!(font_size < 20.0, "a button has the page's font size of {font_size} px");
    for part in [".stage", ".transport"] {
        let style = |property: &str| element.eval(&format!("getComputedStyle(find('{part}')).{property}"));
        assert_eq!(style("letterSpacing"), "normal", "{part}");
        assert_eq!(style("textTransform"), "none", "{part}");
        assert_eq!(style("textAlign"), "start", "{part}");
    }

    // The text between the tags belongs to the page.
    assert_eq!(
        element.eval("getComputedStyle(element.querySelector('p')).color"),
        page.script("return getComputedStyle(document.body).color")
    );
}

#[test]
fn element_grows_with_its_panels_instead_of_covering_the_page() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);
    let height = "element.getBoundingClientRect().height";
    let fits_content = format!("{height} === find('.root').getBoundingClientRect().height");
    assert_eq!(element.eval(&fits_content), true, "the element doesn't fit its content");
    let height_before = element.eval(height);

    element.eval("find('details').open = true");
    element.wait_until(
        "the element has grown",
        &format!("{height} > {height_before} && {fits_content}"),
    );

    element.eval("find('.more:last-of-type').open = true");
    let has_styles = "find('.verdicts') !== null && getComputedStyle(find('.verdicts')).listStyleType === 'none'";
    element.wait_until("the last panel is laid out with the element's styles", has_styles);
}

#[test]
fn arrow_key_goes_only_to_the_side_that_has_the_focus() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);

    element.focus(STEP_BUTTON);
    let before = element.eval("run.now");
    page.press(key::RIGHT);
    element.wait_until("the run has taken a step", &format!("run.now > {before}"));
    assert_eq!(pages_turned(&page), 0);

    page.focus("#cut");
    page.press(key::RIGHT);
    page.wait_until("the page is turned", "return window.turned === 1");
}

/// Yew defers an event from a script until the script has ended, just as it defers a user's event while it is busy.
#[test]
fn element_keeps_its_events_even_if_it_handles_them_late() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);

    let is_prevented = dispatch_key(&element, STEP_BUTTON, "ArrowRight");
    assert!(is_prevented, "the browser also acts on the key");
    assert_eq!(pages_turned(&page), 0);
}

#[test]
fn event_that_is_handled_late_still_finds_its_target() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);
    element.eval("element.outerHTML = '<kvs-zoo id=puzzle src=/book/scenes/raft/late_append.kvs></kvs-zoo>'");
    let puzzle = page.element("puzzle");
    puzzle.wait_for("[data-offer]");

    dispatch_click(&puzzle, "[data-offer]");
    puzzle.wait_until("the click is a move", "find('.board-moves ol').children.length === 1");
    dispatch_key(&puzzle, "[data-offer]", "Enter");
    puzzle.wait_until("the key is a move", "find('.board-moves ol').children.length === 2");
}
