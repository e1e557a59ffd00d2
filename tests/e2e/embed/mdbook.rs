//! Elements in the mdBook of another author: `tests/mdbook`.

use serde_json::{Value, json};

use crate::harness::element::{alive, look, until};
use crate::harness::{Page, WIDE, browse, has_devtools, site};
use crate::webdriver::key;

const LOAD_CRASH_SCENE: &str = "document.getElementById('crash').load().catch(() => {}); return true";

#[test]
fn elements_work_in_an_mdbook_and_in_print() {
    let folder = std::env::var("KVS_ZOO_BOOK").expect("KVS_ZOO_BOOK names the book; `scripts/test e2e` builds it");
    assert!(
        std::path::Path::new(&folder).join("print.html").exists(),
        "the book was not built"
    );
    let page = browse(WIDE);

    page.go(&format!("{}other/copies.html", site()));
    page.script("document.getElementById('stale').scrollIntoView(); return true");
    alive(&page, "stale");
    page.click("[data-kvs-do]");
    until(&page, "stale", "the links are cut", "run.state().cuts.length === 4");
    look(&page, "stale", "find('[data-testid=step]').focus()");
    page.press(key::RIGHT);
    until(&page, "stale", "an arrow is a step", "run.now > 0");
    assert!(
        page.address().ends_with("/other/copies.html"),
        "and the book's page is the same"
    );

    page.go(&format!("{}other/deeper/leader.html", site()));
    alive(&page, "leader");
    // Its schedule is in a file, with a path from the top folder of the book.
    page.script(LOAD_CRASH_SCENE);
    alive(&page, "crash");

    page.go(&format!("{}other/deeper/blocks.html", site()));
    page.script("document.querySelector('kvs-zoo').id = 'block'; return true");
    alive(&page, "block");

    // mdBook prints this page at once, and Firefox then waits for an answer to its dialog.
    if has_devtools() {
        assert_print_page_has_all_elements(&page);
    }
}

fn assert_print_page_has_all_elements(page: &Page) {
    page.go(&format!("{}other/print.html", site()));
    page.until(
        "all chapters are there",
        "return document.querySelectorAll('kvs-zoo').length === 7",
    );
    page.until(
        "the element is defined",
        "return customElements.get('kvs-zoo') !== undefined",
    );
    page.script(LOAD_CRASH_SCENE);
    alive(page, "crash");
    let text = "return document.querySelector('#stale img') !== null && document.querySelector('#stale em') !== null";
    assert_eq!(
        page.script(text),
        json!(true),
        "what is between the tags was read as Markdown"
    );
}

#[test]
fn an_authors_own_store_has_a_hole_and_no_link_brings_code_for_it() {
    let page = browse(WIDE);
    page.go(&format!("{}other/own/store.html", site()));
    page.script("document.querySelector('kvs-zoo').id = 'hole'; return true");
    until(
        &page,
        "hole",
        "the puzzle is drawn",
        "run !== undefined && find('.bench-scene svg') !== null",
    );

    for (button, result) in [
        ("fix-it", "[data-testid=show-attack]"),
        ("show-attack", "[data-verdict=fails]"),
        ("suggestions", "[data-testid=show-code]"),
        ("show-code", "[data-verdict=alike]"),
    ] {
        look(&page, "hole", &format!("find('[data-testid={button}]').click()"));
        until(&page, "hole", result, &format!("find('{result}') !== null"));
    }

    look(&page, "finished", "it.scrollIntoView()");
    alive(&page, "finished");
    look(&page, "finished", "run.input('put x=1 expect ok')");
    until(
        &page,
        "finished",
        "her line is marked",
        "/PutOk/.test(find('.marked')?.textContent)",
    );
    assert_eq!(look(&page, "finished", "find('[data-testid=open-page]')"), Value::Null);

    page.go(&format!("{}other/kvs/embed.html?schedule=zoo+own/chain.rs", site()));
    page.script("document.querySelector('kvs-zoo').id = 'frame'; return true");
    until(
        &page,
        "frame",
        "it refuses",
        "/files of this site/.test(it.shadowRoot?.textContent)",
    );
}
