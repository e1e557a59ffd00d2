//! Smoke tests of the page on which a user runs a store. A partition is drawn as a *wall*.

use serde_json::json;

use crate::harness::run::{
    ALICE_PUTS, crash, cut_links, last_outcome, now_us, seek_ms, share_link, stroke_across,
    wait_until_address_is_current, wait_until_after_us,
};
use crate::harness::text::fragment_of;
use crate::harness::{LAPTOP, Page, REDUCED_MOTION, WIDE, browse, open_empty_store};
use crate::webdriver::key;

/// A server's value for a key, as shown in the table.
fn stored_value(page: &Page, key: &str, server: &str) -> String {
    page.text(&format!(
        "[data-testid=holdings] tr[data-key='{key}'] td[data-server={server}]"
    ))
}

fn replicas_agree(page: &Page) -> bool {
    let flag = page.string("return document.querySelector('[data-testid=holdings]').dataset.agree");
    flag.parse().expect("a boolean")
}

/// Sends a `keydown` event to an element, wherever the focus is.
fn send_key(page: &Page, selector: &str, key: &str) {
    let options = json!({ "key": key, "bubbles": true, "composed": true, "cancelable": true });
    page.script(&format!(
        "document.querySelector('{selector}').dispatchEvent(new KeyboardEvent('keydown', {options}))"
    ));
}

#[test]
fn reads_are_stale_until_the_partition_heals() {
    let page = open_empty_store(WIDE, "replicated?seed=1");

    // Isolate Berlin, and write there.
    page.toggle_link("Berlin-Tokyo");
    page.toggle_link("Berlin-Lima");
    page.wait_for_count(".link.cut", 2);
    page.fill("[data-testid=key]", "color");
    page.fill("[data-testid=value]", "red");
    page.click("[data-testid=put]");
    seek_ms(&page, 2_000);
    assert_eq!(last_outcome(&page), "ok");

    page.click("[data-testid=get-Lima]");
    seek_ms(&page, 3_000);
    assert_eq!(last_outcome(&page), "none", "the other side has not received it");
    assert_eq!(stored_value(&page, "color", "Berlin"), "red");
    assert_eq!(stored_value(&page, "color", "Lima"), "none");
    assert!(!replicas_agree(&page));

    // Heal both links.
    page.toggle_link("Berlin-Tokyo");
    page.toggle_link("Berlin-Lima");
    seek_ms(&page, 20_000);
    assert_eq!(stored_value(&page, "color", "Lima"), "red");
    assert!(replicas_agree(&page));
    page.click("[data-testid=get-Lima]");
    seek_ms(&page, 21_000);
    assert_eq!(last_outcome(&page), "red");
}

#[test]
fn shared_link_shows_the_same_run_at_the_same_moment() {
    let page = open_empty_store(WIDE, "replicated?seed=9&replicas=4");
    page.click("[data-testid=put]");
    seek_ms(&page, 700);
    crash(&page, "Tokyo");
    seek_ms(&page, 1_234);

    let link = share_link(&page);
    wait_until_address_is_current(&page);
    assert_eq!(page.address(), link);
    let view = "return {
        cluster: document.querySelector('svg.cluster').textContent,
        time: document.querySelector('[data-testid=now]').innerText,
        log: document.querySelector('[data-testid=log]').innerText,
    }";
    let original = page.script(view);

    page.open(fragment_of(&link));

    assert_eq!(now_us(&page), 1_234_000);
    assert_eq!(page.script(view), original);
    assert_eq!(page.count(".node.down"), 1);
}

#[test]
fn page_can_be_operated_by_keyboard() {
    let page = open_empty_store(REDUCED_MOTION, "replicated");

    // Cut a link through its menu, which then returns the focus.
    page.focus("[data-link=Berlin-Tokyo]");
    send_key(&page, "[data-link=Berlin-Tokyo]", "Enter");
    page.wait_for("[data-testid=cut-link]:focus");
    page.press(key::ENTER);
    page.wait_for("[data-link=Berlin-Tokyo][aria-pressed=true]");
    assert_eq!(
        page.script("return document.activeElement.dataset.link"),
        "Berlin-Tokyo"
    );

    // Select the second server, crash it, and undo that.
    send_key(&page, "body", "2");
    send_key(&page, "body", "c");
    page.wait_for("[data-node=Tokyo].down");
    send_key(&page, "body", "u");
    page.wait_for("[data-node=Tokyo].up");

    // Step forward.
    let before = now_us(&page);
    send_key(&page, "body", "PageDown");
    wait_until_after_us(&page, before);

    send_key(&page, "body", "?");
    page.wait_for("[data-testid=help]");
    send_key(&page, "body", "Escape");
    page.wait_until_gone("[data-testid=help]");
}

#[test]
fn each_stroke_cuts_its_links_until_its_wall_is_clicked() {
    let page = open_empty_store(WIDE, "raft");
    page.drag(&stroke_across(&page, ["Berlin-Tokyo", "Berlin-Lima"]));
    page.wait_for("[data-wall]");
    assert_eq!(cut_links(&page), json!(["Berlin-Tokyo", "Berlin-Lima"]));

    page.drag(&stroke_across(&page, ["Berlin-Tokyo", "Tokyo-Lima"]));
    assert_eq!(
        cut_links(&page),
        json!(["Berlin-Tokyo", "Berlin-Lima", "Tokyo-Lima"]),
        "walls add up"
    );

    // Remove the first wall. The second one also crosses Berlin-Tokyo.
    page.click("[data-wall]");
    assert_eq!(cut_links(&page), json!(["Berlin-Tokyo", "Tokyo-Lima"]));
}

#[test]
fn put_is_followed_step_by_step() {
    let paused = "[data-testid=play][aria-label^=Play]";
    let page = browse(LAPTOP);
    page.visit("sharded");
    page.click(ALICE_PUTS);
    page.wait_for_text("[data-testid=caption]", "Alice sends cart = tea to Proxy.");

    // Go to the first round. The run pauses at its end, and after each step.
    page.click("[data-testid=steps] button");
    page.wait_for(paused);
    page.click("[data-testid=step]");
    page.wait_for_text("[data-testid=caption]", "the key “cart” belongs to Lima");
    page.wait_for(paused);
    page.click("[data-testid=step]");
    page.wait_for_text("[data-testid=steps] [aria-current]", "3 ok");
    page.wait_for(paused);

    // Playing to the end gives a summary.
    page.click("[data-testid=play]");
    page.wait_for_text("[data-testid=reason]", "4 messages in a row");
    page.wait_for_text(
        "[data-testid=suggestion]",
        "Which server has the cart, and what if it fails?",
    );
}
