//! `<kvs-zoo>` elements in the mdBook of another author: `tests/mdbook`.

use std::path::Path;

use serde_json::Value;

use crate::harness::element::Element;
use crate::harness::{Page, WIDE, browse, site};
use crate::webdriver::key;

fn open_page(page: &Page, path: &str) {
    let folder = std::env::var("KVS_ZOO_BOOK").expect("KVS_ZOO_BOOK names the book; `scripts/test e2e` builds it");
    assert!(Path::new(&folder).join("print.html").exists(), "no book in {folder}");
    page.go(&format!("{}other/{path}", site()));
}

/// Loads an element whose `src` is relative to the top folder of the book, and waits until it runs.
fn load_scene_from_file(page: &Page) {
    page.script("document.getElementById('crash').load().catch(() => {})");
    page.element("crash").wait_until_live();
}

/// Opens a chapter, and waits until its element runs.
fn open_chapter(page: &Page) -> Element<'_> {
    open_page(page, "copies.html");
    let element = page.element("stale");
    element.scroll_into_view();
    element.wait_until_live();
    element
}

#[test]
fn text_of_a_chapter_controls_its_element() {
    let page = browse(WIDE);
    let element = open_chapter(&page);

    page.click("[data-kvs-do]");

    element.wait_for_cut_links(2);
}

#[test]
fn arrow_key_steps_the_run_instead_of_turning_the_page() {
    let page = browse(WIDE);
    let element = open_chapter(&page);

    element.focus("[data-testid=step]");
    page.press(key::RIGHT);

    element.wait_until("the run has taken a step", "run.now > 0");
    assert_eq!(page.address(), format!("{}other/copies.html", site()));
}

#[test]
fn elements_run_in_a_subfolder() {
    let page = browse(WIDE);

    open_page(&page, "deeper/leader.html");

    page.element("leader").wait_until_live();
    load_scene_from_file(&page);
}

#[test]
fn code_block_becomes_an_element() {
    let page = browse(WIDE);

    open_page(&page, "deeper/blocks.html");

    page.assign_id("kvs-zoo", "block").wait_until_live();
}

/// mdBook prints this page at once, and Firefox would wait for an answer to its dialog.
#[test]
fn print_page_has_the_elements_of_all_chapters_in_chromium() {
    let page = browse(WIDE);

    open_page(&page, "print.html");

    page.wait_for_count("kvs-zoo", 7);
    page.wait_for("kvs-zoo:defined");
    load_scene_from_file(&page);
    // The content between the tags is rendered as Markdown.
    assert_ne!(page.count("#stale img"), 0, "the image is missing");
    assert_ne!(page.count("#stale em"), 0, "the emphasis is missing");
}

#[test]
fn exercise_on_the_authors_store_fails_until_its_code_is_filled_in() {
    let page = browse(WIDE);
    open_page(&page, "own/store.html");
    let exercise = page.assign_id("kvs-zoo", "hole");
    exercise.wait_until(
        "the puzzle is drawn",
        "run !== undefined && find('.bench-scene svg') !== null",
    );

    exercise.click("[data-testid=fix-it]");
    exercise.wait_for("[data-testid=show-attack]");
    exercise.click("[data-testid=show-attack]");
    exercise.wait_for("[data-verdict=fails]");

    exercise.click("[data-testid=suggestions]");
    exercise.wait_for("[data-testid=show-code]");
    exercise.click("[data-testid=show-code]");
    exercise.wait_for("[data-verdict=alike]");
}

#[test]
fn authors_store_shows_its_code_instead_of_a_link_to_the_playground() {
    let page = browse(WIDE);
    open_page(&page, "own/store.html");
    let cluster = page.element("finished");
    cluster.scroll_into_view();
    cluster.wait_until_live();

    cluster.input("put x=1 expect ok");

    cluster.wait_for_text(".marked", "PutOk");
    assert_eq!(cluster.eval("find('[data-testid=open-page]')"), Value::Null);
}

#[test]
fn address_of_a_frame_cannot_load_the_authors_store() {
    let page = browse(WIDE);

    open_page(&page, "kvs/embed.html?schedule=zoo+own/chain.rs");

    let frame = page.assign_id("kvs-zoo", "frame");
    frame.wait_until(
        "the frame refuses",
        "/files of this site/.test(element.shadowRoot?.textContent)",
    );
}
