//! A *trigger* is text whose `data-kvs-*` attribute controls a `<kvs-zoo>` element. See `pages/chapter.html`.

use crate::harness::element::open_test_chapter;
use crate::harness::{Page, WIDE, browse};
use crate::webdriver::key;

fn send_pointer_event(page: &Page, selector: &str, kind: &str) {
    page.script(&format!(
        "document.querySelector('{selector}').dispatchEvent(new PointerEvent('{kind}', {{ bubbles: true }}))"
    ));
}

#[test]
fn trigger_highlights_its_node_while_it_is_hovered() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);

    send_pointer_event(&page, "#light", "pointerover");
    element.wait_until("Tokyo is highlighted", "find('.node.lit')?.dataset.node === 'Tokyo'");

    send_pointer_event(&page, "#light", "pointerout");
    element.wait_until_gone(".lit");
}

#[test]
fn trigger_above_all_elements_controls_the_first() {
    let page = browse(WIDE);
    let first = open_test_chapter(&page);

    page.click("#cut");

    first.wait_for_cut_links(2);
}

#[test]
fn enter_key_activates_a_trigger() {
    let page = browse(WIDE);
    let first = open_test_chapter(&page);

    page.focus("#seek");
    page.press(key::ENTER);

    first.wait_until("two seconds have passed", "run.now === 2000");
}

#[test]
fn trigger_controls_only_the_element_that_it_names() {
    let page = browse(WIDE);
    let first = open_test_chapter(&page);
    let second = page.live_element("second");

    page.click("#named");

    second.wait_until_down("Berlin");
    assert!(first.is_up("Berlin"), "the first element got the command, too");
}

#[test]
fn trigger_with_an_invalid_command_gets_the_error() {
    let page = browse(WIDE);
    let first = open_test_chapter(&page);
    first.set("{ controls: 'none' }");

    page.click("#nonsense");

    page.wait_for("#nonsense[data-kvs-trouble^='Line 1, column 1']");
    first.wait_for_text(".notice-place", "Line 1, column 1");
    assert!(first.is_visible(".notice-place"));
}

#[test]
fn trigger_with_a_mistyped_name_does_nothing_and_says_why() {
    let page = browse(WIDE);
    let first = open_test_chapter(&page);

    for (attributes, error) in [
        ("data-kvs-doo='crash Berlin'", "no attribute data-kvs-doo"),
        (
            "data-kvs-do='crash Berlin' data-kvs-for='first secnod'",
            "the ID \"secnod\"",
        ),
    ] {
        page.prepend_html(&format!("<button id=slip {attributes}>Crash</button>"));
        page.click("#slip");

        first.wait_for_text(".notice-place", error);
        assert!(first.is_up("Berlin"), "{attributes}");
    }
}

#[test]
fn trigger_far_below_its_element_stays_in_view_when_clicked() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);
    let add = "const link = document.createElement('a');
         Object.assign(link, { id: 'link', href: '#', textContent: 'Crash Berlin' });
         Object.assign(link.dataset, { kvsFor: 'first', kvsDo: 'crash Berlin' });
         document.querySelector('.far').after(link)";
    page.script(add);

    page.click("#link");

    element.wait_until_down("Berlin");
    let is_visible = "const { top, bottom } = document.getElementById('link').getBoundingClientRect();
        return top >= 0 && bottom <= innerHeight";
    assert_eq!(page.script(is_visible), true, "the trigger is out of view");
}
