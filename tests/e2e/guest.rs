//! The playground works where other software controls the page, such as a slide deck or a browser's translator.

use serde_json::json;

use crate::harness::element::{open_blank_page, open_test_chapter};
use crate::harness::{Page, WIDE, browse};
use crate::webdriver::key;

/// Does what Chrome's translator does: replaces each text with a `<font>` element, also in text that appears later.
/// Its "translation" is the text in uppercase.
const TRANSLATOR: &str = "setInterval(() => {
    for (const element of document.body.querySelectorAll('*')) {
        if (!element.translate || element.closest('svg, code, pre, font, script, style, textarea, select')) continue;
        for (const node of [...element.childNodes]) {
            if (node.nodeType !== Node.TEXT_NODE || !/[a-z]{2}/i.test(node.data)) continue;
            node.replaceWith(Object.assign(document.createElement('font'), { textContent: node.data.toUpperCase() }));
        }
    }
}, 100)";

/// Opens the test chapter, and adds this HTML at its top with an inline style.
fn chapter_with(html: &str, style: &str) -> Page {
    let page = browse(WIDE);
    open_test_chapter(&page);
    page.script(&format!(
        "document.body.insertAdjacentHTML('afterbegin', {});
         document.body.firstChild.style = {};
         scrollTo(0, 0)",
        json!(html),
        json!(style)
    ));
    page
}

/// A scene of two steps.
const TWO_STEPS: &str = r#"<kvs-zoo id="guest" schedule='say "One."
put x=1
say "Two."
get x'></kvs-zoo>"#;

#[test]
fn page_down_steps_through_a_scene_and_then_reaches_its_page() {
    let page = chapter_with(TWO_STEPS, "");
    let guest = page.live_element("guest");
    page.script("document.addEventListener('keydown', (event) => { window.isUsed = event.defaultPrevented; })");
    guest.wait_for("[data-phase=waiting]");

    guest.focus("[data-testid=scene-again]");
    page.press(key::PAGE_DOWN);
    guest.wait_for("[data-phase=end]");
    assert_ne!(page.script("return window.isUsed"), false);
    page.press(key::PAGE_DOWN);

    page.wait_until("the page has received the key", "return window.isUsed === false");
}

#[test]
fn arrow_keys_step_through_a_scene_and_never_turn_its_page() {
    let page = chapter_with(TWO_STEPS, "");
    let guest = page.live_element("guest");
    guest.wait_for("[data-phase=waiting]");

    page.drag(&[guest.middle("[data-testid=scene-head]")]);
    page.press(key::RIGHT);
    guest.wait_for("[data-phase=end]");
    page.press(key::RIGHT);
    page.press(key::LEFT);

    guest.wait_for_text("[data-testid=scene-head]", "One.");
    assert_eq!(page.script("return window.turned"), 0);
}

#[test]
fn element_on_a_transparent_slide_plays_only_once_it_is_shown() {
    let slide = r#"<section><kvs-zoo id="guest" store="raft" autoplay></kvs-zoo></section>"#;
    let page = chapter_with(slide, "opacity: 0");
    let guest = page.live_element("guest");

    let before = guest.eval("run.now");
    page.sleep_ms(700);
    assert_eq!(guest.eval("run.now"), before);

    page.script("document.body.firstChild.style.opacity = 1");
    guest.wait_until("the run plays", &format!("run.now > {before}"));
}

#[test]
fn controls_stay_within_a_height_that_the_page_sets() {
    let page = chapter_with(r#"<kvs-zoo id="guest" preset="replicated"></kvs-zoo>"#, "height: 550px");
    let guest = page.live_element("guest");

    let fits = "find('.transport').getBoundingClientRect().bottom <= element.getBoundingClientRect().bottom";
    guest.wait_until("the time controls are inside", fits);
}

#[test]
fn attribute_survives_a_script_that_copies_its_property_before_the_element_is_defined() {
    let page = browse(WIDE);
    open_blank_page(&page);

    page.script(
        "document.body.innerHTML = '<kvs-zoo id=guest src=story.kvs></kvs-zoo>';
         const element = document.getElementById('guest');
         element.src = element.src;
         import('./kvs/kvs-zoo.js')",
    );

    let guest = page.live_element("guest");
    assert_eq!(guest.eval("element.getAttribute('src')"), "story.kvs");
}

#[test]
fn translated_page_keeps_updating_its_texts() {
    let page = browse(WIDE);
    page.visit("replicated");
    page.script(TRANSLATOR);
    page.wait_for_text("[data-testid=caption]", "EACH HAVE A COPY");

    page.script("location.hash = 'sharded'");
    page.wait_for_text("[data-testid=open-options]", "KeyValue");
    page.wait_for_text("[data-testid=caption]", "EACH SERVER HAS ONE");

    page.script("location.hash = 'linearizable'");
    page.wait_for_text("[data-testid=open-options]", "MultiPaxos");
    page.wait_for_text("[data-testid=caption]", "ALICE");
}
