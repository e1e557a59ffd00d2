//! The text and the scripts of a page control its elements.

use serde_json::json;

use crate::harness::element::{alive, chapter, look, until};
use crate::harness::scene::{STORY, TASK};
use crate::harness::{WIDE, browse, site};
use crate::webdriver::key;

#[test]
fn text_can_highlight_nodes_and_control_the_element() {
    let page = browse(WIDE);
    chapter(&page);
    let words = "document.getElementById('light')";
    page.script(&format!(
        "{words}.dispatchEvent(new PointerEvent('pointerover', {{ bubbles: true }})); return true"
    ));
    until(
        &page,
        "first",
        "Tokyo is lit",
        "find('.node.lit')?.dataset.node === 'Tokyo'",
    );
    page.script(&format!(
        "{words}.dispatchEvent(new PointerEvent('pointerout', {{ bubbles: true }})); return true"
    ));
    until(&page, "first", "nothing is", "find('.lit') === null");

    // Controls in the text before the first playground refer to the first one.
    page.click("#cut");
    until(&page, "first", "both links are cut", "run.state().cuts.length === 4");
    page.script("document.getElementById('seek').focus(); return true");
    page.press(key::ENTER);
    until(&page, "first", "two seconds have passed", "run.now === 2000");

    page.click("#named");
    until(
        &page,
        "second",
        "Berlin of the second is down",
        "run.state().nodes[0].isUp === false",
    );
    assert_eq!(look(&page, "first", "run.state().nodes[0].isUp"), json!(true));

    page.click("#nonsense");
    page.until(
        "it is said",
        "return document.getElementById('nonsense').dataset.kvsTrouble?.startsWith('Line 1, column 1')",
    );
}

#[test]
fn a_click_on_a_text_does_not_scroll_it_away() {
    let page = browse(WIDE);
    chapter(&page);
    let add = "const link = document.createElement('a');
         Object.assign(link, { id: 'link', href: '#', textContent: 'Crash Berlin' });
         Object.assign(link.dataset, { kvsFor: 'first', kvsDo: 'crash Berlin' });
         document.querySelector('.far').after(link); return true";
    page.script(add);

    page.click("#link");
    until(&page, "first", "Berlin is down", "run.state().nodes[0].isUp === false");
    let is_visible = "const { top, bottom } = document.getElementById('link').getBoundingClientRect(); return \
        top >= 0 && bottom <= innerHeight";
    assert_eq!(page.script(is_visible), json!(true));
}

#[test]
fn a_scene_goes_on_after_its_element_was_moved_and_ends_with_another_run() {
    let page = browse(WIDE);
    chapter(&page);
    // Time passes only in view.
    look(&page, "second", "it.scrollIntoView()");
    alive(&page, "second");
    let phase = "find('[data-testid=scene]')?.dataset.phase";
    until(
        &page,
        "second",
        "the question is shown",
        &format!("{phase} === 'asking'"),
    );
    look(&page, "second", "find('[data-testid=scene-answer]').click()");
    until(&page, "second", "the outcome has played", &format!("{phase} === 'end'"));

    look(&page, "second", "it.parentElement.append(it)");
    until(
        &page,
        "second",
        "the reasons are still shown",
        "find('[data-testid=scene-reasons]') !== null",
    );

    look(&page, "second", &format!("run.load({{ schedule: {} }})", json!(STORY)));
    until(
        &page,
        "second",
        "the scene begins again",
        &format!("{phase} === 'playing'"),
    );

    look(&page, "second", "run.load({ store: 'replicated' })");
    until(&page, "second", "the scene is gone", &format!("{phase} === undefined"));
}

#[test]
fn a_script_can_give_an_element_a_task_and_do_it() {
    let page = browse(WIDE);
    chapter(&page);
    look(
        &page,
        "first",
        &format!("[it.store = it.seed = null, it.schedule = {}]", json!(TASK)),
    );
    until(
        &page,
        "first",
        "the task is shown",
        "find('[data-phase=turn]') !== null",
    );

    let solution = "isolate Berlin; put x=2 -> Berlin expect ok; Bob: get x -> Tokyo expect 1";
    look(&page, "first", &format!("run.input('{solution}')"));
    until(&page, "first", "it is won", "find('[data-success=reader]') !== null");
}

#[test]
fn elements_and_text_that_a_framework_adds_later_work() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/stranger.html", site()));
    // The properties are set before the element is defined, and the page loads the script from two addresses.
    let add = "window.warnings = []; console.warn = window.onerror = (text) => { window.warnings.push(text); };
         const element = document.createElement('kvs-zoo');
         Object.assign(element, { id: 'late', run: 'replicated?v=1&seed=7', autoplay: false });
         for (const name of ['draggable', 'itemprop', 'stroe']) element.setAttribute(name, 'x');
         document.body.append(element);
         for (const address of ['kvs/kvs-zoo.js', 'kvs/kvs-zoo.js?again']) {
             const script = document.createElement('script');
             script.type = 'module'; script.src = address; document.head.append(script);
         }
         return true";
    page.script(add);
    alive(&page, "late");

    let attributes = "[it.getAttribute('run'), it.hasAttribute('autoplay')]";
    assert_eq!(look(&page, "late", attributes), json!(["replicated?v=1&seed=7", false]));
    let warning = "kvs-zoo: there is no attribute \"stroe\". Did you mean \"store\"?";
    assert_eq!(page.script("return window.warnings"), json!([warning]));

    let write = "const text = document.createElement('span');
         text.id = 'text'; text.dataset.kvsDo = 'put x=1 -> Berlin'; text.append('Write');
         document.body.prepend(text); return true";
    page.script(write);
    page.until(
        "it is a button",
        "return document.getElementById('text').getAttribute('role') === 'button'",
    );
    page.script("document.getElementById('text').focus(); return true");
    page.press(key::ENTER);
    until(&page, "late", "the write is sent once", "run.history().length === 1");

    look(&page, "late", "[it.run = null, it.src = 'story.kvs']");
    until(
        &page,
        "late",
        "the scene replaces the run",
        "find('[data-testid=scene]') !== null",
    );
}
