//! The code beside the picture.

use serde_json::json;

use crate::harness::element::{alive, until};
use crate::harness::{Page, WIDE, browse, site};

/// Waits until the marked line contains a text.
fn marks(page: &Page, text: &str) {
    let script = format!(
        "return document.querySelector('.marked')?.textContent.includes({})",
        json!(text)
    );
    page.until(&format!("`{text}` is marked"), &script);
}

#[test]
fn a_click_on_a_message_shows_its_line_and_a_rule_that_is_off_has_one() {
    let page = browse(WIDE);
    page.visit("raft?seed=1&vote-once=off&at=2s");
    let is_fetched = "return performance.getEntriesByType('resource').some((it) => /_code[.]js/.test(it.name))";
    assert_eq!(page.script(is_fetched), false);

    page.click("[data-testid=show-figure]");
    page.choose("[data-testid=choose-figure]", "time");
    let click = "const arrows = [...document.querySelectorAll('.own [data-id]')];
        return arrows.find((it) => it.textContent.startsWith('RequestVote'))
            ?.dispatchEvent(new MouseEvent('click', { bubbles: true }))";
    page.until("a request for a vote is clicked", click);
    assert_eq!(page.script(is_fetched), false, "the code opens only when asked for");

    page.click("[data-testid=open-code]");
    marks(&page, "Message::RequestVote");
    let fits = "const { top, bottom } = document.querySelector('.marked').getBoundingClientRect();
        return top > 0 && bottom < innerHeight && document.documentElement.scrollHeight <= innerHeight";
    assert_eq!(page.script(fits), true);

    page.click("kvs-code .rules button");
    marks(&page, "Rule::VoteOnce");

    page.click(".code .close");
    page.until(
        "the figure is back",
        "return document.querySelector('.own').clientHeight > 100",
    );
}

#[test]
fn the_code_of_an_element_follows_its_run() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/chapter.html", site()));
    let add = "document.body.insertAdjacentHTML('afterbegin',
        '<kvs-zoo id=\"coded\" store=\"replicated\" options=\"values=set\" code></kvs-zoo>')";
    page.script(add);
    alive(&page, "coded");

    page.script("document.getElementById('coded').run.input('add milk -> Berlin; run 3s')");
    until(
        &page,
        "coded",
        "the merge is marked",
        "find('.marked')?.textContent.includes('store.merge(')",
    );
}

#[test]
fn an_element_runs_a_store_of_the_book_and_shows_its_code() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/chapter.html", site()));
    let add = "document.body.insertAdjacentHTML('afterbegin',
        '<kvs-zoo id=\"one-server\" store=\"one-server\" code></kvs-zoo>')";
    page.script(add);
    alive(&page, "one-server");

    // The script fails unless the value survives the crash.
    let steps = "put x=1 expect ok; crash Berlin; restart Berlin; get x expect 1";
    page.script(&format!("document.getElementById('one-server').run.input('{steps}')"));
    let is_shown = "find('kvs-code .file')?.textContent.includes('book/code/src/one_server.rs')";
    until(&page, "one-server", "the chapter's code is shown", is_shown);
}
