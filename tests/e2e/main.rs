//! End-to-end tests: the built page in a real browser.
//!
//! The tests whose names begin with `smoke_` cover the main paths. The first tier runs them on a development build.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

mod access;
mod anomaly;
mod book;
mod code;
mod compare;
mod crash;
mod embed;
mod front;
mod guest;
mod harness;
mod hydro;
mod keyboard;
mod memory;
mod puzzles;
mod releases;
mod scenes;
mod search;
mod shards;
mod share;
mod stage;
mod verdicts;
mod versioned;
mod webdriver;
mod workbench;
mod workshop;
mod zoo;

use harness::{NARROW, Page, Screen, WIDE, browse, read, read_empty};
use serde_json::Value;

const STILL: Screen = Screen { is_still: true, ..WIDE };

/// Pauses the run if it plays, as it does after each action.
fn pause(page: &Page) {
    page.script("document.querySelector('[data-testid=play][aria-label^=Pause]')?.click()");
    page.shows("[data-testid=play][aria-label^=Play]");
}

/// Pauses, and goes to an instant with the time slider.
fn seek(page: &Page, us: u64) {
    pause(page);
    let script = format!(
        "const bar = document.querySelector('[data-testid=seek]');
         bar.max = Math.max(bar.max, {us}); bar.value = {us};
         bar.dispatchEvent(new InputEvent('input', {{ bubbles: true }})); return true"
    );
    page.script(&script);
    page.until(
        "the time is there",
        &format!("return Number(document.querySelector('[data-testid=now]').dataset.us) === {us}"),
    );
}

/// Types a schedule into the dialog Embed of a store's page.
fn write_schedule(page: &Page, text: &str) {
    if page.script("return document.querySelector('[data-testid=schedule-input]') === null") == true {
        page.click("[data-testid=open-embed]");
        page.click("[data-testid=embed-text]");
        page.shows("[data-testid=schedule-input]");
    }
    let paste = "const field = document.querySelector('[data-testid=schedule-input]');
        window.linkBefore = document.querySelector('[data-testid=play-scene]').href;
        field.value = TEXT;
        field.dispatchEvent(new InputEvent('input', { bubbles: true }))";
    page.script(&paste.replace("TEXT", &Value::from(text).to_string()));
    let has_changed = "return document.querySelector('[data-testid=play-scene]').href !== window.linkBefore";
    page.until("the link leads to the new scene", has_changed);
}

/// Opens a schedule as a scene on a page of its own.
fn open_scene(page: &Page, text: &str) {
    page.visit("local?at=1us");
    write_schedule(page, text);
    page.script("sessionStorage.clear(); location.href = document.querySelector('[data-testid=play-scene]').href");
    page.shows("[data-testid=scene] :is([data-node], [data-point], [data-now]), [data-testid=replica]");
}

/// Opens the end of a schedule on the page of its store, with its drawers and with time stopped.
fn open_run(page: &Page, text: &str) {
    page.go(&format!("{}a/chapter/stranger.html", harness::site()));
    let link = format!(
        "return import('./kvs/kvs-zoo.js').then(({{ playground }}) => playground())
             .then(({{ Run }}) => new Run({{ schedule: {} }}).link)",
        Value::from(text)
    );
    page.open(page.script(&link).as_str().expect("a link"));
    page.stop_time();
}

/// Crashes a server by its menu.
fn crash(page: &Page, server: u32) {
    page.click(&format!(".server[data-id='{server}']"));
    page.click("[data-testid=crash]");
}

fn now_us(page: &Page) -> u64 {
    let now = page.script("return Number(document.querySelector('[data-testid=now]').dataset.us)");
    now.as_u64().expect("a number")
}

/// A server's value for a key, as shown in the table.
fn held(page: &Page, key: &str, server: &str) -> String {
    page.text(&format!(
        "[data-testid=holdings] tr[data-key='{key}'] td[data-server={server}]"
    ))
}

/// The outcome of the newest operation.
fn answer(page: &Page) -> String {
    page.text("[data-testid=answers] li:first-child .outcome")
}

#[test]
fn smoke_a_partition_causes_a_stale_read_and_replicas_agree_after_healing() {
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
    assert_eq!(
        (held(&page, "color", "Berlin"), held(&page, "color", "Lima")),
        ("red".into(), "none".into())
    );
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
fn a_step_back_undoes_a_step() {
    let page = read_empty(WIDE, "replicated?seed=3");
    // Otherwise, a step would be one of the request's path.
    page.click("[data-testid=show-request]");
    page.click("[data-testid=follow]");
    page.click("[data-testid=put]");
    for _ in 0..4 {
        page.click("[data-testid=step]");
    }
    let look = "return [document.querySelector('svg.cluster').outerHTML,
                        document.querySelector('[data-testid=now]').innerText,
                        document.querySelector('[data-testid=log]').innerText]";
    let before = page.script(look);
    page.click("[data-testid=step]");
    let after = page.script(look);
    assert_ne!(before, after, "a step changes something");
    page.click("[data-testid=step-back]");
    assert_eq!(page.script(look), before, "a step back shows what was there before");
    page.click("[data-testid=step]");
    assert_eq!(page.script(look), after, "and forward again, the same thing happens");
}

#[test]
fn smoke_a_shared_link_shows_the_same_run_at_the_same_moment() {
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
    assert_eq!(page.script("return document.querySelectorAll('.node.down').length"), 1);
}

#[test]
fn a_damaged_link_shows_an_error_and_the_default_run() {
    let page = browse(WIDE);
    page.visit("replicated?v=1&seed=5&run=AQIDBA&sum=zzzz");
    let notice = page.text("[data-testid=notice] span");
    assert!(notice.contains("This link is damaged"), "{notice}");
    assert_eq!(
        page.script("return document.querySelectorAll('.node.server').length"),
        3
    );
    page.click("[data-testid=notice] button");
    page.until(
        "the sentence is gone",
        "return document.querySelector('[data-testid=notice]') === null",
    );
}

#[test]
fn a_message_in_flight_can_be_held_and_dropped() {
    let page = read_empty(WIDE, "local?seed=2");
    page.click("[data-testid=put]");
    seek(&page, 10_000);
    page.click("[data-message]");
    page.click("[data-testid=hold]");
    page.until("it is held", "return document.querySelector('.message.held') !== null");
    seek(&page, 250_000);
    assert_eq!(
        page.script("return document.querySelectorAll('.message.held').length"),
        1
    );
    page.click("[data-message]");
    page.click("[data-testid=drop]");
    page.until("it is gone", "return document.querySelector('[data-message]') === null");
    let log = page.text("[data-testid=log]");
    assert!(log.contains("Alice's Request to Berlin is lost on the way"), "{log}");
    // The client retries automatically.
    seek(&page, 900_000);
    assert_eq!(answer(&page), "ok");
}

#[test]
fn a_store_opens_alive_and_a_pause_lasts_until_space_is_pressed() {
    let page = read(WIDE, "raft");
    page.shows(".node.leads[aria-label*='price = 11']");
    let passes = |us| format!("return Number(document.querySelector('[data-testid=now]').dataset.us) > {us}");
    page.until("time passes", &passes(now_us(&page)));
    pause(&page);
    let then = now_us(&page);
    page.script("return new Promise(resolve => setTimeout(resolve, 300))");
    assert_eq!(now_us(&page), then);

    page.click("[data-button='0']");
    page.says(".stage-tools", "Paused");
    assert_eq!(now_us(&page), then);
    page.press(' ');
    page.until("time passes again", &passes(then));
    page.shows("[data-message]");
    let place = "document.querySelector('[data-message]')?.getAttribute('transform')";
    let before = page.script(&format!("return {place}"));
    page.until("a message moves", &format!("return {place} !== {before}"));
}

#[test]
fn smoke_the_page_can_be_operated_by_keyboard() {
    let page = read_empty(STILL, "replicated");
    let press = |key: &str, on: &str| {
        format!(
            "{on}.dispatchEvent(new KeyboardEvent('keydown', {{ key: '{key}', bubbles: true, composed: \
                 true, cancelable: true }})); return true"
        )
    };
    let link = "document.querySelector('[data-link=Berlin-Tokyo]')";
    page.script(&format!("{link}.focus(); {}", press("Enter", link)));
    page.shows("[data-testid=cut-link]:focus");
    page.press(webdriver::key::ENTER);
    page.until(
        "the link is cut",
        "return document.querySelector('[data-link=Berlin-Tokyo]').getAttribute('aria-pressed') === 'true'",
    );
    assert_eq!(
        page.script("return document.activeElement.dataset.link"),
        "Berlin-Tokyo",
        "the focus stays"
    );
    page.script(&press("2", "document.body"));
    page.script(&press("c", "document.body"));
    page.until(
        "Tokyo is down",
        "return document.querySelector('[data-node=Tokyo]').classList.contains('down')",
    );
    page.script(&press("u", "document.body"));
    page.until(
        "undone",
        "return document.querySelector('[data-node=Tokyo]').classList.contains('up')",
    );
    let before = now_us(&page);
    page.script(&press("PageDown", "document.body"));
    let now = "Number(document.querySelector('[data-testid=now]').dataset.us)";
    page.until("a step", &format!("return {now} > {before}"));
    page.script(&press("?", "document.body"));
    page.until(
        "the help opens",
        "return document.querySelector('[data-testid=help]') !== null",
    );
    page.script(&press("Escape", "document.body"));
    page.until(
        "and closes",
        "return document.querySelector('[data-testid=help]') === null",
    );
}

#[test]
fn invalid_options_show_an_error_at_the_field() {
    let page = read_empty(WIDE, "replicated");
    page.click("[data-testid=open-options]");
    page.script(
        "const field = document.getElementById('option-replicas'); field.value = '9000';
                 field.dispatchEvent(new Event('change', { bubbles: true })); return true",
    );
    page.until(
        "a sentence",
        "return document.querySelector('.options .trouble') !== null",
    );
    let sentence = page.text(".options .trouble");
    assert!(sentence.contains("must be a number from 1 to 1000"), "{sentence}");
    assert_eq!(
        page.script("return document.querySelectorAll('.node.server').length"),
        3
    );
    page.script(
        "const field = document.getElementById('option-replicas'); field.value = '5';
                 field.dispatchEvent(new Event('change', { bubbles: true })); return true",
    );
    page.until(
        "five replicas",
        "return document.querySelectorAll('.node.server').length === 5",
    );
    page.choose("#option-values", "lww");
    page.until("the address has it", "return location.hash.includes('values=lww')");
}

#[test]
fn special_characters_in_keys_and_values_are_escaped() {
    let page = read_empty(WIDE, "local");
    for (key, value) in [("", ""), ("🦓", "שלום"), ("<b>", "\\\"&\\\"")] {
        let set = |id: &str, text: &str| {
            format!(
                "{{ const f = document.querySelector('[data-testid={id}]'); \
            f.value = \"{text}\"; f.dispatchEvent(new InputEvent('input', {{ bubbles: true }})); }}"
            )
        };
        page.script(&format!("{} {} return true", set("key", key), set("value", value)));
        page.click("[data-testid=put]");
    }
    seek(&page, 3_000_000);
    let table = page.text("[data-testid=holdings]");
    for shown in ["🦓", "שלום", "<b>", r#""\"&\"""#] {
        assert!(table.contains(shown), "{shown} in {table}");
    }
    let long = "x".repeat(65);
    page.fill("[data-testid=key]", &long);
    page.until(
        "it is refused",
        "return document.querySelector('.operations .trouble') !== null",
    );
    let sentence = page.text(".operations .trouble");
    assert!(
        sentence.contains("A key has at most 64 characters, but this one has 65."),
        "{sentence}"
    );
    assert_eq!(
        page.script("return document.querySelector('[data-testid=put]').disabled"),
        Value::Bool(true)
    );
}

#[test]
fn a_schedule_opens_as_a_scene_with_an_address_unless_it_fails() {
    let page = read_empty(WIDE, "replicated");
    write_schedule(&page, "put alpha=a3 -> Berlin expect ok\nget alpha -> Berlin expect a4");
    page.says(
        "[data-testid=scene-mistake]",
        "line 2 of the schedule: expected a4, found a3",
    );
    write_schedule(&page, "put k=x -> Berlin\nfrob");
    page.says(
        "[data-testid=scene-mistake]",
        "line 2 of the schedule: expected a statement",
    );

    open_scene(&page, "title \"My own\"\nput alpha=a5 -> Berlin expect ok");
    page.shows("[data-testid=scene]");
    let address = page.address();
    page.go("about:blank");
    page.go(&address);
    page.says("[data-testid=scene] [data-node=Berlin]", "a5");
    assert_eq!(page.script("return document.title"), "My own – KVS Zoo");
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
    assert_eq!(small, serde_json::json!([]), "everything is large enough for a finger");
}
