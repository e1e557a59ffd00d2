//! Looks into the `<kvs-zoo>` elements of a page.

use serde_json::Value;

use super::page::Page;
use super::server::site;

/// Opens a test page, and waits until its first playground is running.
pub(crate) fn chapter(page: &Page) {
    page.go(&format!("{}a/chapter/chapter.html", site()));
    alive(page, "first");
}

pub(crate) fn alive(page: &Page, id: &str) {
    let script = format!(
        "return document.getElementById('{id}').shadowRoot?.querySelector('[data-node], .figure-box svg') != null"
    );
    page.until(&format!("`{id}` is alive"), &script);
}

/// Evaluates a script for an embedded playground. In it, `it` is the element, `run` its run, and `find` searches inside
/// it.
pub(crate) fn look(page: &Page, id: &str, script: &str) -> Value {
    page.script(&within(id, script))
}

fn within(id: &str, script: &str) -> String {
    format!(
        "const it = document.getElementById('{id}'), run = it.run, find = (text) => it.shadowRoot.querySelector(text);
         return {script}"
    )
}

pub(crate) fn until(page: &Page, id: &str, what: &str, script: &str) {
    page.until(what, &within(id, script));
}
