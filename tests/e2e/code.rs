//! The code panel shows a store's source beside its run, and marks the line that explains what happens.

use crate::harness::{Page, WIDE, browse, site};

const MARKED_LINE: &str = ".marked";

/// Opens a run of Raft whose safety rule `vote-once` is off, and shows its space-time diagram.
fn open_raft_diagram() -> Page {
    let page = browse(WIDE);
    page.visit("raft?seed=1&vote-once=off&at=2s");
    page.click("[data-testid=show-figure]");
    page.choose("[data-testid=choose-figure]", "time");
    page
}

fn select_vote_request(page: &Page) {
    let click = "const arrows = [...document.querySelectorAll('.own [data-id]')];
        const request = arrows.find((arrow) => arrow.textContent.startsWith('RequestVote'));
        return request?.dispatchEvent(new MouseEvent('click', { bubbles: true }))";
    page.wait_until("a vote request is clicked", click);
}

/// Opens a test page with this HTML at its top.
fn page_with(html: &str) -> Page {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/chapter.html", site()));
    page.prepend_html(html);
    page
}

#[test]
fn code_of_the_selected_message_is_loaded_on_demand() {
    let page = open_raft_diagram();
    select_vote_request(&page);
    let is_fetched = "return performance.getEntriesByType('resource').some(({ name }) => /_code[.]js/.test(name))";
    assert_eq!(page.script(is_fetched), false, "the code is fetched too early");

    page.click("[data-testid=open-code]");

    page.wait_for_text(MARKED_LINE, "Message::RequestVote");
    let is_in_view = "const { top, bottom } = document.querySelector('.marked').getBoundingClientRect();
        return top > 0 && bottom < innerHeight";
    assert_eq!(page.script(is_in_view), true, "the marked line is out of view");
    assert_eq!(page.vertical_overflow(), 0);
}

#[test]
fn disabled_rule_can_be_looked_up_without_losing_the_diagram() {
    let page = open_raft_diagram();
    select_vote_request(&page);
    page.click("[data-testid=open-code]");
    page.wait_for_text(MARKED_LINE, "Message::RequestVote");

    page.click("kvs-code .rules button");
    page.wait_for_text(MARKED_LINE, "Rule::VoteOnce");

    page.click(".code .close");
    page.wait_until(
        "the diagram is back",
        "return document.querySelector('.own').clientHeight > 100",
    );
}

#[test]
fn marked_line_follows_the_run_of_an_embedded_store() {
    let page = page_with(r#"<kvs-zoo id="store" store="replicated" options="values=set" code></kvs-zoo>"#);
    let store = page.live_element("store");

    store.input("add milk -> Berlin; run 3s");

    store.wait_for_text(MARKED_LINE, "store.merge(");
}

#[test]
fn embedded_store_of_the_book_shows_the_code_of_its_chapter() {
    let page = page_with(r#"<kvs-zoo id="store" store="one-server" code></kvs-zoo>"#);
    let store = page.live_element("store");

    // The input fails unless the value survives the crash, as it does with the chapter's code.
    store.input("put x=1 expect ok; crash Berlin; restart Berlin; get x expect 1");

    store.wait_for_text("kvs-code .file", "book/code/src/one_server.rs");
}
