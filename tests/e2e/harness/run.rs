//! Controls and reads the run on the page of a store.

use serde_json::Value;

use super::element::open_blank_page;
use super::page::Page;

// The request buttons below the clients, as the page of a store opens.
pub(crate) const ALICE_PUTS: &str = "[data-button='0']";
pub(crate) const ALICE_GETS: &str = "[data-button='1']";
pub(crate) const BOB_GETS: &str = "[data-button='3']";

/// A JavaScript expression for the simulated time, in microseconds.
pub(crate) const NOW_US: &str = "Number(document.querySelector('[data-testid=now]').dataset.us)";

/// Returns the names of all stores that the page offers.
pub(crate) fn store_names(page: &Page) -> Vec<String> {
    page.strings("return [...document.querySelectorAll('[data-store]')].map(({ dataset }) => dataset.store)")
}

/// Pauses the run if it plays, as it does after each action.
pub(crate) fn pause(page: &Page) {
    page.script("document.querySelector('[data-testid=play][aria-label^=Pause]')?.click()");
    page.wait_for("[data-testid=play][aria-label^=Play]");
}

/// Pauses, and goes to an instant with the time slider.
pub(crate) fn seek_ms(page: &Page, ms: u64) {
    let us = ms * 1_000;
    pause(page);
    let script = format!(
        "const bar = document.querySelector('[data-testid=seek]');
         bar.max = Math.max(bar.max, {us}); bar.value = {us};
         bar.dispatchEvent(new InputEvent('input', {{ bubbles: true }})); return true"
    );
    page.script(&script);
    page.wait_until("the time is there", &format!("return {NOW_US} === {us}"));
}

/// Opens the end of a schedule on the page of its store, with its drawers and with time stopped.
pub(crate) fn open_run(page: &Page, text: &str) {
    open_blank_page(page);
    let link = format!(
        "return import('./kvs/kvs-zoo.js').then(({{ playground }}) => playground())
             .then(({{ Run }}) => new Run({{ schedule: {} }}).link)",
        Value::from(text)
    );
    page.open(page.script(&link).as_str().expect("a link"));
    page.stop_time();
}

/// Crashes a server by its menu.
pub(crate) fn crash(page: &Page, server: &str) {
    page.click(&format!("[data-node={server}]"));
    page.click("[data-testid=crash]");
}

pub(crate) fn now_us(page: &Page) -> u64 {
    let now = page.script(&format!("return {NOW_US}"));
    now.as_u64().expect("a number")
}

/// Waits until the simulated time has passed an instant.
pub(crate) fn wait_until_after_us(page: &Page, us: u64) {
    page.wait_until(&format!("{us} µs have passed"), &format!("return {NOW_US} > {us}"));
}

/// Returns the link to the run that the drawer Share offers.
pub(crate) fn share_link(page: &Page) -> String {
    page.string("return document.querySelector('[data-testid=link]').value")
}

/// Waits until the address has caught up with the run.
pub(crate) fn wait_until_address_is_current(page: &Page) {
    let is_current = "return location.href === document.querySelector('[data-testid=link]').value";
    page.wait_until("the address is the link to the run", is_current);
}

/// The outcome of the newest operation.
pub(crate) fn last_outcome(page: &Page) -> String {
    page.text("[data-testid=answers] li:first-child .outcome")
}

/// Causes a stale read with two clicks.
pub(crate) fn read_stale(page: &Page) {
    page.click("[data-testid=put]");
    page.click("[data-testid=get-Tokyo]");
    page.resume_time();
}

pub(crate) fn cut_links(page: &Page) -> Value {
    page.script("return [...document.querySelectorAll('.link.cut:not(.client)')].map((link) => link.dataset.link)")
}

/// Returns a stroke that begins before the middle of one link, and ends behind that of another.
pub(crate) fn stroke_across(page: &Page, links: [&str; 2]) -> Vec<[f64; 2]> {
    let [from, to] = links.map(|link| page.middle(&format!("[data-link={link}]")));
    stroke_through(from, to)
}

/// Returns a straight stroke through two points, which overshoots each by 30% of their distance.
pub(crate) fn stroke_through(from: [f64; 2], to: [f64; 2]) -> Vec<[f64; 2]> {
    [-0.3, 0.1, 0.5, 1.3]
        .map(|part| [0, 1].map(|axis| from[axis] + part * (to[axis] - from[axis])))
        .into()
}
