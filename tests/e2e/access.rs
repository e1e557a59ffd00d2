//! Accessibility: axe-core's findings, announcements for screen readers, print, and a layout that fits and holds still.

use serde_json::{Value, json};

use crate::harness::axe::assert_clean;
use crate::harness::run::{crash, pause};
use crate::harness::scene::{STORY, TASK, open_scene, phase};
use crate::harness::{NARROW, Page, WIDE, browse, read, read_empty, site};
use crate::webdriver::key;

/// Sends a put and executes three events, so that the picture has messages in flight.
fn send_messages(page: &Page) {
    page.shows("[data-testid=open-requests]");
    page.open_drawers();
    // The user's own store begins with a challenge that has another request.
    page.click("[data-testid=put], [data-testid=send-value]");
    for _ in 0..3 {
        page.click("[data-testid=step]");
    }
}

#[test]
fn axe_finds_nothing_serious_on_any_store() {
    let page = read(WIDE, "replicated");
    let stores = "return [...document.querySelectorAll('[data-store]')].map((it) => it.dataset.store)";
    let Value::Array(stores) = page.script(stores) else {
        panic!("there are stores")
    };
    assert!(stores.len() >= 11, "every store can be chosen: {stores:?}");
    for store in stores.iter().filter_map(Value::as_str) {
        page.script(&format!("document.querySelector('[data-store={store}]').click()"));
        page.shows(&format!("[data-shown={store}]"));
        send_messages(&page);
        assert_clean(&page, store);
    }
}

/// Pages as they open, each with a selector that shows that it has loaded.
const PAGES: [(&str, &str); 3] = [("zoo", ".overview"), ("", ".stores .chip"), ("compare", "svg.cluster")];

/// Opens these pages, and scenes at each kind of stop. Runs a script in each, and then axe-core.
fn assert_other_pages_clean(page: &Page, script: &str) {
    let check = |what: &str| {
        page.script(script);
        assert_clean(page, what);
    };
    for (fragment, there) in PAGES {
        page.go(&format!("{}?{fragment}#{fragment}", site()));
        page.shows(there);
        check(&format!("#{fragment}"));
    }
    open_scene(page, STORY);
    phase(page, "asking");
    check("a question");
    page.click("[data-testid=scene-answer]");
    phase(page, "end");
    check("its reasons");
    open_scene(page, TASK);
    page.click("[data-testid=scene-show]");
    page.shows("[data-success]");
    check("a task that is done");
}

#[test]
fn axe_finds_nothing_serious_on_any_other_page() {
    for is_dark in [false, true] {
        let page = browse(WIDE);
        if is_dark {
            page.in_the_dark();
        }
        assert_other_pages_clean(&page, "");
    }
}

#[test]
fn axe_finds_nothing_serious_in_what_opens_and_in_the_dark() {
    for (screen, is_dark) in [(WIDE, true), (NARROW, false)] {
        let page = read_empty(screen, "replicated");
        if is_dark {
            page.in_the_dark();
        }
        send_messages(&page);
        for dialog in ["options", "embed", "help"] {
            page.click(&format!("[data-testid=open-{dialog}]"));
            assert_clean(&page, dialog);
            page.press(key::ESCAPE);
        }
        page.click(".server[data-id='0']");
        assert_clean(&page, "the menu of a server");
        page.click("[data-testid=isolate]");
        crash(&page, 2);
        assert_clean(&page, "a partition and a crash");
    }
}

#[test]
fn buttons_and_links_can_be_read_under_the_pointer() {
    // There is only one pointer, so a class takes the place of `:hover`. Both have the same weight in a selector.
    let hover = "const change = (rule) => {
                     if (rule.selectorText) rule.selectorText = rule.selectorText.replaceAll(':hover', '.hovered');
                     [...rule.cssRules ?? []].forEach(change);
                 };
                 [...document.styleSheets].forEach(change);
                 document.querySelectorAll('a, button').forEach(({ classList }) => classList.add('hovered'));";
    for is_dark in [false, true] {
        let page = browse(WIDE);
        if is_dark {
            page.in_the_dark();
        }
        assert_other_pages_clean(&page, hover);
    }
}

#[test]
fn key_events_are_announced_and_the_whole_log_is_printed() {
    let page = read(WIDE, "replicated?seed=1&at=1us");
    page.click("[data-testid=put]");
    let said = "return document.querySelector('[data-testid=said]').innerText";
    page.until("it is said aloud", &format!("{said}.includes('Alice calls put x=1.')"));
    page.until("the answer, too", &format!("{said}.includes('Alice gets ok')"));
    pause(&page);

    let log = page.text("[data-testid=log]");
    assert!(log.contains("Alice calls put x=1."), "{log}");
    assert!(!log.contains("gets put x=1 from"), "{log}");
    page.choose("[data-testid=log-filter]", "Every message");
    page.until(
        "every message",
        "return document.querySelector('[data-testid=log]').innerText.includes('gets put x=1 from')",
    );

    page.on_paper(true);
    let height = "const list = document.querySelector('[data-testid=log]'); return list.scrollHeight <= \
                  list.clientHeight";
    assert_eq!(page.script(height), json!(true), "paper does not scroll");
    let shown = "return ['.transport', '.share', '.operations'].every(
                     (part) => document.querySelector(part).offsetParent === null)
                     && document.querySelector('svg.cluster').getBoundingClientRect().height > 100";
    assert_eq!(page.script(shown), json!(true), "buttons are of no use on paper");
    page.on_paper(false);
}

/// The layout shift since the page was opened (browsers advise to stay below 0.1), and the elements that moved.
fn layout_shift(page: &Page) -> (f64, String) {
    let script = "const observer = new PerformanceObserver(() => {});
                  observer.observe({ type: 'layout-shift', buffered: true });
                  const moved = observer.takeRecords().filter(({ hadRecentInput }) => !hadRecentInput);
                  const name = ({ node, previousRect: from, currentRect: to }) =>
                      `${node?.className?.baseVal ?? node?.className ?? node?.nodeName} ` +
                      `from ${from.y} (${from.height} high) to ${to.y} (${to.height})`;
                  return [moved.reduce((sum, { value }) => sum + value, 0),
                          moved.flatMap(({ sources }) => sources.map(name)).join('; ')]";
    let moved = page.script(script);
    (moved[0].as_f64().expect("a number"), moved[1].to_string())
}

#[test]
fn the_layout_does_not_shift_while_a_page_loads() {
    let pages = [
        ("", "document.querySelector('.stores .chip') !== null"),
        ("replicated", "document.querySelector('[data-node]') !== null"),
        ("raft", "document.querySelector('[data-node]') !== null"),
        ("compare", "document.querySelector('[data-node]') !== null"),
    ];
    for screen in [WIDE, NARROW] {
        let page = browse(screen);
        for (fragment, is_there) in pages {
            page.go("about:blank");
            page.go(&format!("{}#{fragment}", site()));
            page.until("the page is there", &format!("return {is_there}"));
            let (shift, elements) = layout_shift(&page);
            assert!(
                shift < 0.01,
                "#{fragment} at {} pixels: {shift}: {elements}",
                screen.width
            );
        }
    }
}

#[test]
fn stores_and_dialogs_fit_a_narrow_screen() {
    let page = browse(NARROW);
    for store in ["sharded", "sharded-replicated", "sharded-causal"] {
        page.open_empty(store);
        page.click("[data-testid=put]");
        page.choose("[data-testid=choose-figure]", "ring");
        page.click("[data-testid=fill]");
        let overflow = page.script("return document.documentElement.scrollWidth - innerWidth");
        assert!(
            overflow.as_i64().expect("a number") <= 0,
            "{store}: {overflow} pixels too wide"
        );
    }

    page.open_empty("replicated");
    page.click("[data-testid=put]");
    for open in ["open-options", "open-embed", "open-help"] {
        page.click(&format!("[data-testid={open}]"));
        let overflow = page.script("return document.documentElement.scrollWidth - innerWidth");
        assert!(
            overflow.as_i64().expect("a number") <= 0,
            "{open}: {overflow} pixels too wide"
        );
    }

    let small = page.script(
        "return [...document.querySelectorAll('button, select, input')].filter(e => e.offsetParent)
                .filter(e => { const r = e.getBoundingClientRect(); return r.height < 23.5 || r.width < 23.5 })
                .map(e => e.outerHTML.slice(0, 80))",
    );
    assert_eq!(small, json!([]), "everything is large enough for a finger");
}
