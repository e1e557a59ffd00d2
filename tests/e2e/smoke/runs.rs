//! A run on the page of a store: requests, partitions, links and keys.

use serde_json::json;

use crate::harness::run::{across, answer, crash, cut_links, now_us, seek};
use crate::harness::{LAPTOP, Page, STILL, WIDE, browse, read_empty};
use crate::webdriver::key;

/// A server's value for a key, as shown in the table.
fn held(page: &Page, key: &str, server: &str) -> String {
    page.text(&format!(
        "[data-testid=holdings] tr[data-key='{key}'] td[data-server={server}]"
    ))
}

#[test]
fn a_partition_causes_a_stale_read_and_replicas_agree_after_healing() {
    let page = read_empty(WIDE, "replicated?seed=1");
    page.toggle_link("Berlin-Tokyo");
    page.toggle_link("Berlin-Lima");
    page.until(
        "both links are cut",
        "return document.querySelectorAll('.link.cut').length === 2",
    );
    page.fill("[data-testid=key]", "color");
    page.fill("[data-testid=value]", "red");
    page.click("[data-testid=put]");
    seek(&page, 2_000_000);
    assert_eq!(answer(&page), "ok");

    page.click("[data-testid=get-Lima]");
    seek(&page, 3_000_000);
    assert_eq!(answer(&page), "none", "the other side has not received it");
    assert_eq!(held(&page, "color", "Berlin"), "red");
    assert_eq!(held(&page, "color", "Lima"), "none");
    assert_eq!(
        page.script("return document.querySelector('[data-testid=holdings]').dataset.agree"),
        "false"
    );

    page.toggle_link("Berlin-Tokyo");
    page.toggle_link("Berlin-Lima");
    seek(&page, 20_000_000);
    assert_eq!(held(&page, "color", "Lima"), "red");
    assert_eq!(
        page.script("return document.querySelector('[data-testid=holdings]').dataset.agree"),
        "true"
    );
    page.click("[data-testid=get-Lima]");
    seek(&page, 21_000_000);
    assert_eq!(answer(&page), "red");
}

#[test]
fn a_shared_link_shows_the_same_run_at_the_same_moment() {
    let page = read_empty(WIDE, "replicated?seed=9&replicas=4");
    page.click("[data-testid=put]");
    seek(&page, 700_000);
    crash(&page, 1);
    seek(&page, 1_234_000);

    let link = page.script("return document.querySelector('[data-testid=link]').value");
    let link = link.as_str().expect("text").to_owned();
    let follows = "return location.href === document.querySelector('[data-testid=link]').value";
    page.until("the address follows", follows);
    assert_eq!(page.address(), link);
    let look = "return [document.querySelector('svg.cluster').textContent,
                        document.querySelector('[data-testid=now]').innerText,
                        document.querySelector('[data-testid=log]').innerText]";
    let here = page.script(look);

    let fragment = link.split_once('#').expect("a fragment").1.to_owned();
    page.open(&fragment);
    assert_eq!(now_us(&page), 1_234_000);
    assert_eq!(page.script(look), here);
    assert_eq!(page.count(".node.down"), 1);
}

/// Returns a script that sends a key to an element.
fn key_down(key: &str, element: &str) -> String {
    let options = json!({ "key": key, "bubbles": true, "composed": true, "cancelable": true });
    format!("{element}.dispatchEvent(new KeyboardEvent('keydown', {options})); return true")
}

#[test]
fn the_page_can_be_operated_by_keyboard() {
    let page = read_empty(STILL, "replicated");

    let link = "document.querySelector('[data-link=Berlin-Tokyo]')";
    page.script(&format!("{link}.focus(); {}", key_down("Enter", link)));
    page.shows("[data-testid=cut-link]:focus");
    page.press(key::ENTER);
    page.until(
        "the link is cut",
        "return document.querySelector('[data-link=Berlin-Tokyo]').getAttribute('aria-pressed') === 'true'",
    );
    assert_eq!(
        page.script("return document.activeElement.dataset.link"),
        "Berlin-Tokyo",
        "the focus stays"
    );

    page.script(&key_down("2", "document.body"));
    page.script(&key_down("c", "document.body"));
    page.until(
        "Tokyo is down",
        "return document.querySelector('[data-node=Tokyo]').classList.contains('down')",
    );
    page.script(&key_down("u", "document.body"));
    page.until(
        "undone",
        "return document.querySelector('[data-node=Tokyo]').classList.contains('up')",
    );

    let before = now_us(&page);
    page.script(&key_down("PageDown", "document.body"));
    let now = "Number(document.querySelector('[data-testid=now]').dataset.us)";
    page.until("a step", &format!("return {now} > {before}"));

    page.script(&key_down("?", "document.body"));
    page.shows("[data-testid=help]");
    page.script(&key_down("Escape", "document.body"));
    page.lacks("[data-testid=help]");
}

#[test]
fn a_stroke_draws_a_partition_and_a_click_on_its_wall_heals_it() {
    let page = read_empty(WIDE, "raft");
    page.drag(&across(&page, ["Berlin-Tokyo", "Berlin-Lima"]));
    page.shows("[data-wall]");
    assert_eq!(cut_links(&page), json!(["Berlin-Tokyo", "Berlin-Lima"]));

    page.drag(&across(&page, ["Berlin-Tokyo", "Tokyo-Lima"]));
    assert_eq!(
        cut_links(&page),
        json!(["Berlin-Tokyo", "Berlin-Lima", "Tokyo-Lima"]),
        "walls add up"
    );

    page.click("[data-wall]");
    assert_eq!(cut_links(&page), json!(["Berlin-Tokyo", "Tokyo-Lima"]));
}

#[test]
fn a_put_is_followed_step_by_step() {
    let page = browse(LAPTOP);
    page.visit("sharded");
    page.click("[data-button='0']");
    page.says("[data-testid=caption]", "Step 1. Alice sends put cart=tea to Proxy.");

    page.click("[data-testid=hops] button");
    page.shows("[data-testid=play][aria-label^=Play]");
    page.click("[data-testid=step]");
    page.says("[data-testid=caption]", "because cart hashes to its shard");
    page.shows("[data-testid=play][aria-label^=Play]");
    page.click("[data-testid=step]");
    page.says("[data-testid=hops] [aria-current]", "Lima → Proxy");
    page.shows("[data-testid=play][aria-label^=Play]");

    page.click("[data-testid=play]");
    page.says("[data-testid=caption]", "4 messages in a row");
    page.says("[data-testid=explanation]", "Only one server has this key");
}
