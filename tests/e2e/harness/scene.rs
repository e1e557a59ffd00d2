//! Opens scenes on a page of their own.

use serde_json::Value;

use super::page::Page;

/// A caption and a question, and a second part.
pub(crate) const STORY: &str = include_str!("../pages/story.kvs");
/// A task with a setting.
pub(crate) const TASK: &str = include_str!("../pages/task.kvs");
/// Alice's write in [`TASK`].
pub(crate) const TASK_PUT_BUTTON: &str = "[data-button='0']";
/// Bob's read in [`TASK`].
pub(crate) const TASK_GET_BUTTON: &str = "[data-button='1']";

/// A puzzle: get a server of Raft elected whose log is behind.
pub(crate) const WHO_MAY_LEAD: &str = include_str!("../../../book/src/scenes/raft/who_may_lead.kvs");

/// Types a schedule into the dialog Embed of a store's page.
pub(crate) fn write_schedule(page: &Page, text: &str) {
    if page.script("return document.querySelector('[data-testid=schedule-input]') === null") == true {
        page.click("[data-testid=open-embed]");
        page.click("[data-testid=embed-text]");
        page.wait_for("[data-testid=schedule-input]");
    }
    let paste = "const field = document.querySelector('[data-testid=schedule-input]');
        window.linkBefore = document.querySelector('[data-testid=play-scene]').href;
        field.value = TEXT;
        field.dispatchEvent(new InputEvent('input', { bubbles: true }))";
    page.script(&paste.replace("TEXT", &Value::from(text).to_string()));
    let has_changed = "return document.querySelector('[data-testid=play-scene]').href !== window.linkBefore";
    page.wait_until("the link leads to the new scene", has_changed);
}

/// Opens a schedule as a scene on a page of its own.
pub(crate) fn open_scene(page: &Page, text: &str) {
    page.visit("local?at=1us");
    write_schedule(page, text);
    page.script("sessionStorage.clear(); location.href = document.querySelector('[data-testid=play-scene]').href");
    page.wait_for("[data-testid=scene] :is([data-node], [data-point], .board > svg), [data-testid=replica]");
}

/// Waits until the scene is in a phase.
pub(crate) fn wait_for_phase(page: &Page, name: &str) {
    page.wait_for(&format!("[data-testid=scene][data-phase={name}]"));
}

pub(crate) fn scene_height(page: &Page) -> Value {
    page.script("return document.querySelector('[data-testid=scene]').offsetHeight")
}
