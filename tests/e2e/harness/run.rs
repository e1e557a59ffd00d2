//! Controls and reads the run on the page of a store.

use serde_json::Value;

use super::page::Page;
use super::server::site;

/// Pauses the run if it plays, as it does after each action.
pub(crate) fn pause(page: &Page) {
    page.script("document.querySelector('[data-testid=play][aria-label^=Pause]')?.click()");
    page.shows("[data-testid=play][aria-label^=Play]");
}

/// Pauses, and goes to an instant with the time slider.
pub(crate) fn seek(page: &Page, us: u64) {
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

/// Opens the end of a schedule on the page of its store, with its drawers and with time stopped.
pub(crate) fn open_run(page: &Page, text: &str) {
    page.go(&format!("{}a/chapter/stranger.html", site()));
    let link = format!(
        "return import('./kvs/kvs-zoo.js').then(({{ playground }}) => playground())
             .then(({{ Run }}) => new Run({{ schedule: {} }}).link)",
        Value::from(text)
    );
    page.open(page.script(&link).as_str().expect("a link"));
    page.stop_time();
}

/// Crashes a server by its menu.
pub(crate) fn crash(page: &Page, server: u32) {
    page.click(&format!(".server[data-id='{server}']"));
    page.click("[data-testid=crash]");
}

pub(crate) fn now_us(page: &Page) -> u64 {
    let now = page.script("return Number(document.querySelector('[data-testid=now]').dataset.us)");
    now.as_u64().expect("a number")
}

/// The outcome of the newest operation.
pub(crate) fn answer(page: &Page) -> String {
    page.text("[data-testid=answers] li:first-child .outcome")
}

/// Causes a stale read with two clicks.
pub(crate) fn read_stale(page: &Page) {
    page.click("[data-testid=put]");
    page.click("[data-testid=get-Tokyo]");
    page.resume_time();
}

pub(crate) fn cut_links(page: &Page) -> Value {
    page.script("return [...document.querySelectorAll('.link.cut:not(.client)')].map((it) => it.dataset.link)")
}

/// Returns a stroke that begins before the middle of one link, and ends behind that of another.
pub(crate) fn across(page: &Page, links: [&str; 2]) -> Vec<[f64; 2]> {
    let from = page.middle(&format!("[data-link={}]", links[0]));
    let to = page.middle(&format!("[data-link={}]", links[1]));
    [-0.3, 0.1, 0.5, 1.3]
        .map(|part| [0, 1].map(|axis| from[axis] + part * (to[axis] - from[axis])))
        .into()
}
