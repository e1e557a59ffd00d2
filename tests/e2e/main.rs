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
mod harness;
mod hydro;
mod keyboard;
mod memory;
mod puzzles;
mod releases;
mod scenes;
mod shards;
mod share;
mod stage;
mod verdicts;
mod versioned;
mod workbench;
mod workshop;
mod zoo;

use harness::{NARROW, Page, Screen, WIDE, browse, read, read_empty};
use serde_json::Value;

const STILL: Screen = Screen { is_still: true, ..WIDE };

/// Pauses the run if it plays, as it does after each action.
async fn pause(page: &Page) {
    page.script("document.querySelector('[data-testid=play][aria-label^=Pause]')?.click()").await;
    page.shows("[data-testid=play][aria-label^=Play]").await;
}

/// Pauses, and goes to an instant with the time slider.
async fn seek(page: &Page, us: u64) {
    pause(page).await;
    let script = format!(
        "const bar = document.querySelector('[data-testid=seek]');
         bar.max = Math.max(bar.max, {us}); bar.value = {us};
         bar.dispatchEvent(new InputEvent('input', {{ bubbles: true }})); return true"
    );
    page.script(&script).await;
    page.until(
        "the time is there",
        &format!("return Number(document.querySelector('[data-testid=now]').dataset.us) === {us}"),
    )
    .await;
}

/// Runs a schedule in the dialog of a store's page.
async fn run_schedule(page: &Page, text: &str) {
    if page.script("return document.querySelector('[data-testid=schedule-input]') === null").await == true {
        page.click("[data-testid=open-schedule]").await;
    }
    // WebDriver clears a field without an input event, so the redrawn picture would bring the old text back.
    page.shows("[data-testid=schedule-picture], [data-testid=schedule-verdict]").await;
    let paste = "const field = document.querySelector('[data-testid=schedule-input]');
        field.value = TEXT;
        field.dispatchEvent(new InputEvent('input', { bubbles: true }))";
    page.script(&paste.replace("TEXT", &Value::from(text).to_string())).await;
    page.click("[data-testid=run-schedule]").await;
}

/// Opens a schedule as a scene on a page of its own.
async fn open_scene(page: &Page, text: &str) {
    page.visit("local?at=1us").await;
    run_schedule(page, text).await;
    page.shows("[data-testid=scene] :is([data-node], [data-point], [data-now]), [data-testid=replica]").await;
}

/// Opens the end of a schedule on the page of its store, with its drawers and with time stopped.
async fn open_run(page: &Page, text: &str) {
    page.go(&format!("{}a/chapter/stranger.html", harness::site())).await;
    let link = format!(
        "return import('./kvs/kvs-zoo.js').then(({{ playground }}) => playground())
             .then(({{ Run }}) => new Run({{ schedule: {} }}).link)",
        Value::from(text)
    );
    page.open(page.script(&link).await.as_str().expect("a link")).await;
    page.stop_time().await;
}

/// Crashes a server by its menu. While the inspector is open, a click on the server only selects it.
async fn crash(page: &Page, server: u32) {
    page.click(&format!("[data-menu='{server}']")).await;
    page.click("[data-testid=crash]").await;
}

async fn now_us(page: &Page) -> u64 {
    let now = page.script("return Number(document.querySelector('[data-testid=now]').dataset.us)").await;
    now.as_u64().expect("a number")
}

/// A server's value for a key, as shown in the table.
async fn held(page: &Page, key: &str, server: &str) -> String {
    page.text(&format!("[data-testid=holdings] tr[data-key='{key}'] td[data-server={server}]")).await
}

/// The outcome of the newest operation.
async fn answer(page: &Page) -> String {
    page.text("[data-testid=answers] li:first-child .outcome").await
}

#[tokio::test]
async fn smoke_a_partition_causes_a_stale_read_and_replicas_agree_after_healing() {
    read_empty(WIDE, "replicated?seed=1", |page| {
        Box::pin(async move {
            page.click("[data-link=Berlin-Tokyo]").await;
            page.click("[data-link=Berlin-Lima]").await;
            page.until("both links are cut", "return document.querySelectorAll('.link.cut').length === 2").await;
            page.fill("[data-testid=key]", "color").await;
            page.fill("[data-testid=value]", "red").await;
            page.click("[data-testid=put]").await;
            seek(&page, 2_000_000).await;
            assert_eq!(answer(&page).await, "ok");

            page.click("[data-testid=get-Lima]").await;
            seek(&page, 3_000_000).await;
            assert_eq!(answer(&page).await, "none", "the other side has not received it");
            assert_eq!(
                (held(&page, "color", "Berlin").await, held(&page, "color", "Lima").await),
                ("red".into(), "none".into())
            );
            assert_eq!(
                page.script("return document.querySelector('[data-testid=holdings]').dataset.agree").await,
                "false"
            );

            page.click("[data-link=Berlin-Tokyo]").await;
            page.click("[data-link=Berlin-Lima]").await;
            seek(&page, 20_000_000).await;
            assert_eq!(held(&page, "color", "Lima").await, "red");
            assert_eq!(
                page.script("return document.querySelector('[data-testid=holdings]').dataset.agree").await,
                "true"
            );
            page.click("[data-testid=get-Lima]").await;
            seek(&page, 21_000_000).await;
            assert_eq!(answer(&page).await, "red");
        })
    })
    .await;
}

#[tokio::test]
async fn a_step_back_undoes_a_step() {
    read_empty(WIDE, "replicated?seed=3", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            for _ in 0..4 {
                page.click("[data-testid=step]").await;
            }
            let look = "return [document.querySelector('svg.cluster').outerHTML,
                                document.querySelector('[data-testid=now]').innerText,
                                document.querySelector('[data-testid=log]').innerText]";
            let before = page.script(look).await;
            page.click("[data-testid=step]").await;
            let after = page.script(look).await;
            assert_ne!(before, after, "a step changes something");
            page.click("[data-testid=step-back]").await;
            assert_eq!(page.script(look).await, before, "a step back shows what was there before");
            page.click("[data-testid=step]").await;
            assert_eq!(page.script(look).await, after, "and forward again, the same thing happens");
        })
    })
    .await;
}

#[tokio::test]
async fn smoke_a_shared_link_shows_the_same_run_at_the_same_moment() {
    read_empty(WIDE, "replicated?seed=9&replicas=4", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            seek(&page, 700_000).await;
            crash(&page, 1).await;
            seek(&page, 1_234_000).await;
            let link = page.script("return document.querySelector('[data-testid=link]').value").await;
            let link = link.as_str().expect("text").to_owned();
            let follows = "return location.href === document.querySelector('[data-testid=link]').value";
            page.until("the address follows", follows).await;
            assert_eq!(page.address().await, link);
            let look = "return [document.querySelector('svg.cluster').textContent,
                                document.querySelector('[data-testid=now]').innerText,
                                document.querySelector('[data-testid=log]').innerText]";
            let here = page.script(look).await;
            let fragment = link.split_once('#').expect("a fragment").1.to_owned();
            page.open(&fragment).await;
            assert_eq!(now_us(&page).await, 1_234_000);
            assert_eq!(page.script(look).await, here);
            assert_eq!(page.script("return document.querySelectorAll('.node.down').length").await, 1);
        })
    })
    .await;
}

#[tokio::test]
async fn a_damaged_link_shows_an_error_and_the_default_run() {
    browse(WIDE, |page| {
        Box::pin(async move {
            page.visit("replicated?v=1&seed=5&run=AQIDBA&sum=zzzz").await;
            let notice = page.text("[data-testid=notice] span").await;
            assert!(notice.contains("This link is damaged"), "{notice}");
            assert_eq!(page.script("return document.querySelectorAll('.node.server').length").await, 3);
            page.click("[data-testid=notice] button").await;
            page.until("the sentence is gone", "return document.querySelector('[data-testid=notice]') === null").await;
        })
    })
    .await;
}

#[tokio::test]
async fn a_message_in_flight_can_be_held_and_dropped() {
    read_empty(WIDE, "local?seed=2", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            seek(&page, 10_000).await;
            page.click("[data-message]").await;
            page.click("[data-testid=hold]").await;
            page.until("it is held", "return document.querySelector('.message.held') !== null").await;
            seek(&page, 250_000).await;
            assert_eq!(page.script("return document.querySelectorAll('.message.held').length").await, 1);
            page.click("[data-message]").await;
            page.click("[data-testid=drop]").await;
            page.until("it is gone", "return document.querySelector('[data-message]') === null").await;
            let log = page.text("[data-testid=log]").await;
            assert!(log.contains("Request from Alice to Berlin is lost: it was dropped"), "{log}");
            // The client retries automatically.
            seek(&page, 900_000).await;
            assert_eq!(answer(&page).await, "ok");
        })
    })
    .await;
}

#[tokio::test]
async fn a_store_opens_alive_pausing_stops_time_and_an_action_starts_it() {
    read(WIDE, "raft", |page| {
        Box::pin(async move {
            page.shows(".node.leads[aria-label*='price = 11']").await;
            let passes = |us| format!("return Number(document.querySelector('[data-testid=now]').dataset.us) > {us}");
            page.until("time passes", &passes(now_us(&page).await)).await;
            pause(&page).await;
            let then = now_us(&page).await;
            page.script("return new Promise(resolve => setTimeout(resolve, 300))").await;
            assert_eq!(now_us(&page).await, then);

            page.click("[data-button='0']").await;
            page.until("time passes again", &passes(then)).await;
            page.shows("[data-message]").await;
            let place = "document.querySelector('[data-message]')?.getAttribute('transform')";
            let before = page.script(&format!("return {place}")).await;
            page.until("a message moves", &format!("return {place} !== {before}")).await;
        })
    })
    .await;
}

#[tokio::test]
async fn smoke_the_page_can_be_operated_by_keyboard() {
    read_empty(STILL, "replicated", |page| {
        Box::pin(async move {
            let press = |key: &str, on: &str| {
                format!(
                    "{on}.dispatchEvent(new KeyboardEvent('keydown', {{ key: '{key}', bubbles: true, composed: \
                         true, cancelable: true }})); return true"
                )
            };
            let link = "document.querySelector('[data-link=Berlin-Tokyo]')";
            page.script(&format!("{link}.focus(); {}", press("Enter", link))).await;
            page.until(
                "the link is cut",
                "return document.querySelector('[data-link=Berlin-Tokyo]').getAttribute('aria-pressed') === 'true'",
            )
            .await;
            assert_eq!(
                page.script("return document.activeElement.dataset.link").await,
                "Berlin-Tokyo",
                "the focus stays"
            );
            page.script(&press("2", "document.body")).await;
            page.script(&press("c", "document.body")).await;
            page.until(
                "Tokyo is down",
                "return document.querySelector('[data-node=Tokyo]').classList.contains('down')",
            )
            .await;
            page.script(&press("u", "document.body")).await;
            page.until("undone", "return document.querySelector('[data-node=Tokyo]').classList.contains('up')").await;
            let before = now_us(&page).await;
            page.script(&press(".", "document.body")).await;
            let now = "Number(document.querySelector('[data-testid=now]').dataset.us)";
            page.until("a step", &format!("return {now} > {before}")).await;
            page.script(&press("?", "document.body")).await;
            page.until("the help opens", "return document.querySelector('[data-testid=help]') !== null").await;
            page.script(&press("Escape", "document.body")).await;
            page.until("and closes", "return document.querySelector('[data-testid=help]') === null").await;
        })
    })
    .await;
}

#[tokio::test]
async fn invalid_options_show_an_error_at_the_field() {
    read_empty(WIDE, "replicated", |page| {
        Box::pin(async move {
            page.click("[data-testid=open-options]").await;
            page.script(
                "const field = document.getElementById('option-replicas'); field.value = '9000';
                         field.dispatchEvent(new Event('change', { bubbles: true })); return true",
            )
            .await;
            page.until("a sentence", "return document.querySelector('.options .trouble') !== null").await;
            let sentence = page.text(".options .trouble").await;
            assert!(sentence.contains("must be a number from 1 to 1000"), "{sentence}");
            assert_eq!(page.script("return document.querySelectorAll('.node.server').length").await, 3);
            page.script(
                "const field = document.getElementById('option-replicas'); field.value = '5';
                         field.dispatchEvent(new Event('change', { bubbles: true })); return true",
            )
            .await;
            page.until("five replicas", "return document.querySelectorAll('.node.server').length === 5").await;
            page.choose("#option-values", "lww").await;
            page.until("the address has it", "return location.hash.includes('values=lww')").await;
        })
    })
    .await;
}

#[tokio::test]
async fn special_characters_in_keys_and_values_are_escaped() {
    read_empty(WIDE, "local", |page| {
        Box::pin(async move {
            for (key, value) in [("", ""), ("🦓", "שלום"), ("<b>", "\\\"&\\\"")] {
                let set = |id: &str, text: &str| {
                    format!(
                        "{{ const f = document.querySelector('[data-testid={id}]'); \
                    f.value = \"{text}\"; f.dispatchEvent(new InputEvent('input', {{ bubbles: true }})); }}"
                    )
                };
                page.script(&format!("{} {} return true", set("key", key), set("value", value))).await;
                page.click("[data-testid=put]").await;
            }
            seek(&page, 3_000_000).await;
            let table = page.text("[data-testid=holdings]").await;
            for shown in ["🦓", "שלום", "<b>", r#""\"&\"""#] {
                assert!(table.contains(shown), "{shown} in {table}");
            }
            let long = "x".repeat(65);
            page.fill("[data-testid=key]", &long).await;
            page.until("it is refused", "return document.querySelector('.operations .trouble') !== null").await;
            let sentence = page.text(".operations .trouble").await;
            assert!(sentence.contains("A key has at most 64 characters, this one has 65."), "{sentence}");
            assert_eq!(
                page.script("return document.querySelector('[data-testid=put]').disabled").await,
                Value::Bool(true)
            );
        })
    })
    .await;
}

#[tokio::test]
async fn a_schedule_opens_as_a_scene_with_an_address_unless_it_fails() {
    read_empty(WIDE, "replicated", |page| {
        Box::pin(async move {
            run_schedule(&page, "put alpha=a3 -> Berlin expect ok\nget alpha -> Berlin expect a4").await;
            page.says("[data-testid=schedule-verdict].trouble", "line 2").await;
            assert_eq!(held(&page, "alpha", "Berlin").await, "a3", "the run up to the failure is shown");
            run_schedule(&page, "put k=x -> Berlin\nfrob").await;
            page.says("[data-testid=schedule-verdict].trouble", "line 2, column 1: expected a statement").await;
            assert_eq!(held(&page, "alpha", "Berlin").await, "a3", "the run is untouched");

            run_schedule(&page, "title \"My own\"\nput alpha=a5 -> Berlin expect ok").await;
            page.shows("[data-testid=scene]").await;
            let address = page.address().await;
            page.go("about:blank").await;
            page.go(&address).await;
            page.says("[data-testid=scene] [data-node=Berlin]", "a5").await;
            assert_eq!(page.script("return document.title").await, "My own – KVS Zoo");
        })
    })
    .await;
}

#[tokio::test]
async fn stores_and_dialogs_fit_a_narrow_screen() {
    browse(NARROW, |page| {
        Box::pin(async move {
            for store in ["sharded", "sharded-replicated", "sharded-causal"] {
                page.open_empty(store).await;
                page.click("[data-testid=put]").await;
                page.choose("[data-testid=choose-figure]", "ring").await;
                page.click("[data-testid=fill]").await;
                let overflow = page.script("return document.documentElement.scrollWidth - innerWidth").await;
                assert!(overflow.as_i64().expect("a number") <= 0, "{store}: {overflow} pixels too wide");
            }
            page.open_empty("replicated").await;
            page.click("[data-testid=put]").await;
            for open in ["open-options", "open-schedule", "open-help"] {
                page.click(&format!("[data-testid={open}]")).await;
                let overflow = page.script("return document.documentElement.scrollWidth - innerWidth").await;
                assert!(overflow.as_i64().expect("a number") <= 0, "{open}: {overflow} pixels too wide");
            }
            let small = page
                .script(
                    "return [...document.querySelectorAll('button, select, input')].filter(e => e.offsetParent)
                        .filter(e => { const r = e.getBoundingClientRect(); return r.height < 23.5 || r.width < 23.5 })
                        .map(e => e.outerHTML.slice(0, 80))",
                )
                .await;
            assert_eq!(small, serde_json::json!([]), "everything is large enough for a finger");
        })
    })
    .await;
}
