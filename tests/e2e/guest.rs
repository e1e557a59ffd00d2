//! The playground as a guest: on slides, in sites with scripts of their own, and under a browser's translator.

use serde_json::json;

use crate::harness::element::{alive, chapter, look, until};
use crate::harness::{Page, WIDE, browse, site};
use crate::webdriver::key;

/// Does what Chrome's translator does: replaces each text with a `<font>` element, also in text that appears later.
const TRANSLATOR: &str = "setInterval(() => {
    for (const element of document.body.querySelectorAll('*')) {
        if (!element.translate || element.closest('svg, code, pre, font, script, style, textarea, select')) continue;
        for (const node of [...element.childNodes]) {
            if (node.nodeType !== Node.TEXT_NODE || !/[a-z]{2}/i.test(node.data)) continue;
            node.replaceWith(Object.assign(document.createElement('font'), { textContent: node.data.toUpperCase() }));
        }
    }
}, 100)";

/// Opens the test chapter with this HTML at its top, and waits for the element in it that has the ID `guest`.
fn chapter_with(html: &str, style: &str) -> Page {
    let page = browse(WIDE);
    chapter(&page);
    page.script(&format!(
        "document.body.insertAdjacentHTML('afterbegin', {});
         document.body.firstChild.style = {};
         scrollTo(0, 0)",
        json!(html),
        json!(style)
    ));
    alive(&page, "guest");
    page
}

#[test]
fn a_scene_leaves_the_keys_that_it_does_not_use_to_its_page() {
    let page = chapter_with(r#"<kvs-zoo id="guest" src="story.kvs"></kvs-zoo>"#, "");
    look(&page, "guest", "find('.scene-verbs button:enabled').focus()");
    page.press(key::RIGHT);
    page.until("the page is turned", "return window.turned === 1");
}

#[test]
fn an_element_on_a_faded_slide_waits_until_it_is_shown() {
    let html = r#"<section><kvs-zoo id="guest" store="raft" autoplay></kvs-zoo></section>"#;
    let page = chapter_with(html, "opacity: 0");
    let before = look(&page, "guest", "run.now");
    page.script("return new Promise((done) => setTimeout(done, 700))");
    assert_eq!(look(&page, "guest", "run.now"), before);

    page.script("document.body.firstChild.style.opacity = 1");
    until(&page, "guest", "it plays", &format!("run.now > {before}"));
}

#[test]
fn the_zoo_keeps_its_controls_within_a_height_that_the_author_sets() {
    let page = chapter_with(r#"<kvs-zoo id="guest" preset="replicated"></kvs-zoo>"#, "height: 550px");
    let fits = "find('.transport').getBoundingClientRect().bottom <= it.getBoundingClientRect().bottom";
    until(&page, "guest", "the time controls are inside", fits);
}

#[test]
fn an_attribute_survives_a_script_that_copies_its_property_too_early() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/stranger.html", site()));
    page.script(
        "document.body.innerHTML = '<kvs-zoo id=guest src=story.kvs></kvs-zoo>';
         const element = document.getElementById('guest');
         element.src = element.src;
         import('./kvs/kvs-zoo.js')",
    );
    alive(&page, "guest");
    assert_eq!(look(&page, "guest", "it.getAttribute('src')"), "story.kvs");
}

#[test]
fn a_translated_zoo_keeps_working_and_its_texts_stay_current() {
    let page = browse(WIDE);
    page.visit("replicated");
    page.script(TRANSLATOR);
    page.says("[data-testid=caption]", "BOTH SIDES HAVE ACCEPTED");

    page.script("location.hash = 'sharded'");
    page.says("[data-testid=type]", "KeyValue");
    page.says("[data-testid=caption]", "THE PROXY HASHES");

    page.script("location.hash = 'linearizable'");
    page.says("[data-testid=type]", "MultiPaxos");
    page.says("[data-testid=caption]", "ALICE");
}
