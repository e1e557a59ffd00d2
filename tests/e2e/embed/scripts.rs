//! The scripts of a page control its `<kvs-zoo>` elements. A *scene* is a scripted run with a question or a task.

use serde_json::json;

use super::DEFINE_ELEMENT;
use crate::harness::element::{Element, open_blank_page, open_test_chapter};
use crate::harness::scene::{STORY, TASK};
use crate::harness::{Page, WIDE, browse};
use crate::webdriver::key;

const SCENE: &str = "[data-testid=scene]";

/// Does what a framework may do: sets properties before the element is defined, adds attributes of its own, and loads
/// the definition from two addresses.
const MOUNT_LIKE_A_FRAMEWORK: &str = "
    const element = document.createElement('kvs-zoo');
    Object.assign(element, { id: 'late', run: 'replicated?v=1&seed=7', autoplay: false });
    for (const name of ['draggable', 'itemprop', '_ngcontent-c1']) element.setAttribute(name, 'x');
    document.body.append(element);
    for (const src of ['kvs/kvs-zoo.js', 'kvs/kvs-zoo.js?again'])
        document.head.append(Object.assign(document.createElement('script'), { type: 'module', src }))";

#[test]
fn scene_keeps_its_state_until_a_script_loads_another_run() {
    let page = browse(WIDE);
    open_test_chapter(&page);
    let scene = page.element("second");
    // Time passes only in view.
    scene.scroll_into_view();
    scene.wait_until_live();
    scene.wait_for("[data-testid=scene][data-phase=asking]");
    scene.click("[data-testid=scene-answer]");
    scene.wait_for("[data-testid=scene][data-phase=end]");

    // Moving the element keeps the question answered.
    scene.eval("element.parentElement.append(element)");
    scene.wait_for("[data-testid=scene-reasons]");

    scene.eval(&format!("run.load({{ schedule: {} }})", json!(STORY)));
    scene.wait_for("[data-testid=scene][data-phase=playing]");

    scene.eval("run.load({ store: 'replicated' })");
    scene.wait_until_gone(SCENE);
}

#[test]
fn run_survives_the_same_value_and_a_change_of_style() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);
    element.input("crash Berlin");

    element.set("{ store: 'replicated', seed: 1, theme: 'dark', controls: 'none' }");
    element.wait_until("the controls are hidden", "!find('.transport').checkVisibility()");
    // Changes take effect in their order, so this error shows that the others are done.
    element.set("{ theme: 'sepia' }");
    element.wait_for_error("not `sepia`");

    assert!(!element.is_up("Berlin"), "the run has started again");
}

#[test]
fn input_from_a_script_solves_a_task() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);
    element.set(&format!("{{ seed: null, store: null, schedule: {} }}", json!(TASK)));
    element.wait_for("[data-phase=turn]");

    element.input("isolate Berlin; put x=2 -> Berlin expect ok; Bob: get x -> Tokyo expect 1");

    element.wait_for("[data-success=reader]");
}

/// Mounts an element in a blank page, and collects warnings and errors in `window.warnings`.
fn mount_like_a_framework(page: &Page) -> Element<'_> {
    open_blank_page(page);
    page.script("window.warnings = []; console.warn = window.onerror = (text) => { window.warnings.push(text); }");

    page.script(MOUNT_LIKE_A_FRAMEWORK);
    page.live_element("late")
}

#[test]
fn element_adopts_the_settings_from_before_its_definition() {
    let page = browse(WIDE);
    let element = mount_like_a_framework(&page);

    assert_eq!(element.eval("element.getAttribute('run')"), "replicated?v=1&seed=7");
    assert_eq!(
        element.eval("element.hasAttribute('autoplay')"),
        false,
        "autoplay is on"
    );
    assert_eq!(page.script("return window.warnings"), json!([]));
}

#[test]
fn button_acts_once_although_the_definition_was_loaded_twice() {
    let page = browse(WIDE);
    let element = mount_like_a_framework(&page);

    page.prepend_html(r#"<span id="text" data-kvs-do="put x=1 -> Berlin">Write</span>"#);
    page.wait_for("#text[role=button]");
    page.focus("#text");
    page.press(key::ENTER);

    element.wait_until("the write is sent once", "run.history().length === 1");
}

#[test]
fn property_from_before_the_definition_can_be_updated() {
    let page = browse(WIDE);
    let element = mount_like_a_framework(&page);

    element.set("{ run: null, src: 'story.kvs' }");

    element.wait_for(SCENE);
}

#[test]
fn scene_whose_src_is_set_before_the_definition_shows_its_caption() {
    let page = browse(WIDE);
    open_blank_page(&page);
    page.prepend_html("<kvs-zoo id=early><p>A caption.</p></kvs-zoo>");
    page.script("document.getElementById('early').src = 'story.kvs'");

    page.script(DEFINE_ELEMENT);

    let element = page.live_element("early");
    assert!(element.number("element.querySelector('p').offsetHeight") > 0.0);
}
