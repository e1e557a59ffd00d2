//! An element and its page keep their styles and events apart.

use serde_json::json;

use crate::harness::element::{chapter, look, until};
use crate::harness::{Page, WIDE, browse};
use crate::webdriver::key;

/// Yew handles the events of a script only when that has ended, as it handles a reader's while it is busy.
#[test]
fn clicks_and_keys_work_while_the_page_is_busy() {
    let send = |selector: &str, kind: &str, name: &str, key: &str| {
        let options = json!({ "bubbles": true, "composed": true, "cancelable": true, "key": key });
        format!("find('{selector}').dispatchEvent(new {kind}('{name}', {options}))")
    };
    let page = browse(WIDE);
    chapter(&page);

    let arrow = send("[data-testid=step]", "KeyboardEvent", "keydown", "ArrowRight");
    assert_eq!(
        look(&page, "first", &arrow),
        false,
        "the browser doesn't act on the key"
    );
    assert_eq!(page.script("return window.turned"), 0, "nor does the book");

    let tag = "<kvs-zoo id=puzzle src=/book/scenes/raft/late_append.kvs></kvs-zoo>";
    look(&page, "first", &format!("it.outerHTML = '{tag}'"));
    let read_on = "(find('[data-testid=scene-next]')?.click(), find('[data-offer]') !== null)";
    until(&page, "puzzle", "it takes moves", read_on);
    for (moves, kind, name) in [(1, "MouseEvent", "click"), (2, "KeyboardEvent", "keydown")] {
        look(&page, "puzzle", &send("[data-offer]", kind, name, "Enter"));
        until(
            &page,
            "puzzle",
            name,
            &format!("find('.board-moves ol').children.length === {moves}"),
        );
    }
}

#[test]
fn an_element_and_its_page_do_not_affect_each_other() {
    let page = browse(WIDE);
    chapter(&page);

    assert_styles_stay_apart(&page);
    assert_keys_go_only_to_the_focus(&page);
    assert_element_is_as_high_as_its_content(&page);
}

fn assert_styles_stay_apart(page: &Page) {
    let size = "parseFloat(getComputedStyle(find('[data-testid=step]')).fontSize)";
    assert!(
        look(page, "first", size).as_f64().expect("a size") < 20.0,
        "the book's styles stay outside"
    );

    let inherited = "['.stage', '.transport'].map(find).filter((part) => part !== null).every((part) => {
        const { letterSpacing, textTransform, textAlign } = getComputedStyle(part);
        return letterSpacing === 'normal' && textTransform === 'none' && textAlign === 'start';
    })";
    assert_eq!(
        look(page, "first", inherited),
        json!(true),
        "it inherits nothing from the book's text"
    );

    let color = "getComputedStyle(it.querySelector('p')).color === getComputedStyle(document.body).color";
    assert_eq!(
        look(page, "first", color),
        json!(true),
        "the text between the tags is the book's"
    );
}

fn assert_keys_go_only_to_the_focus(page: &Page) {
    look(page, "first", "find('[data-testid=step]').focus()");
    let before = look(page, "first", "run.now");
    page.press(key::RIGHT);
    until(page, "first", "an arrow is a step", &format!("run.now > {before}"));
    assert_eq!(page.script("return window.turned"), json!(0), "and no turned page");

    page.script("document.getElementById('cut').focus(); return true");
    page.press(key::RIGHT);
    page.until("outside it is the book's", "return window.turned === 1");
}

fn assert_element_is_as_high_as_its_content(page: &Page) {
    let height = "[it.getBoundingClientRect().height, find('.root').getBoundingClientRect().height]";
    let heights = look(page, "first", height);
    assert_eq!(heights[0], heights[1]);
    look(page, "first", "find('details').open = true");
    let taller = format!("{height}[0] > {} && {height}[0] === {height}[1]", heights[0]);
    until(page, "first", "it makes room for what was opened", &taller);

    look(page, "first", "find('.more:last-of-type').open = true");
    let has_styles = "find('.verdicts') !== null && getComputedStyle(find('.verdicts')).listStyleType === 'none'";
    until(page, "first", "the guarantees are shown with their styles", has_styles);
}
